#!/bin/bash
#
# Lily starts after lilyq's advice is followed. Arguments choose the cases whose names contain them.
#
# A setting, comment or option that is copied from the advice must also end the finding.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/lily/lib.sh
. "$root/tests/lily/lib.sh"

python_test lily/advice.py "$@"
