#!/bin/bash
#
# Files that retire or forget queues, or revert a rename, on a real broker.
# The cases are in removals_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # removals_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/definitions \
    /usr/bin/python3 -B "$root/tests/sync/removals_cases.py"
