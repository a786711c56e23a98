#!/bin/bash
#
# The recipes for a release, under traffic. Arguments choose the cases whose names contain them.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/lily/lib.sh
. "$root/tests/lily/lib.sh"

python_test lily/releases.py "$@"
