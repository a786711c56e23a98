#!/bin/bash
#
# Where a replay sends messages, and what stops it. The cases are in origins.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # origins.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/dlq/origins.py" "$@"
