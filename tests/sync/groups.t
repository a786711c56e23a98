#!/bin/bash
#
# Queues that share round trips, disturbed between the steps of one and the next.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # groups_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/compare \
    /usr/bin/python3 -B "$root/tests/sync/groups_cases.py"
