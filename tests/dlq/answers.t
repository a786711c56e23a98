#!/bin/bash
#
# What `lilyq dlq` says of names, origins and counts. The cases are in answers.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # answers.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/dlq/answers.py" "$@"
