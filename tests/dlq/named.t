#!/bin/bash
#
# The dlq commands work on any queue with --dlq. The cases are in named.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # named.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/dlq/named.py" "$@"
