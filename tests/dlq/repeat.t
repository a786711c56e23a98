#!/bin/bash
#
# Saved selections, and the copy of a replay. The cases are in repeat.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # repeat.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/dlq/repeat.py" "$@"
