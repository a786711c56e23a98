#!/bin/bash
#
# Lily runs on what lilyq deploys. Arguments choose the cases whose names contain them.
#
# Both programs declare the same objects. Retries, dead letters and a replay work, also with only
# the printed permissions. The verdict is right on both sides of each bound for headers, and Lily
# refuses the routes of LQ075.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/lily/lib.sh
. "$root/tests/lily/lib.sh"

python_test lily/runtime.py "$@"
