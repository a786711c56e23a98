#!/bin/bash
#
# The numbers in every question at a terminal. The cases are in prompts.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # prompts.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/dlq/prompts.py" "$@"
