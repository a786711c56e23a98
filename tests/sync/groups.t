#!/bin/bash
#
# Queues that share round trips, disturbed between the steps of one and the next.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/groups_cases.py
