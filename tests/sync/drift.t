#!/bin/bash
#
# sync and diff agree about drift, and sync can end it.
# The cases are in drift_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # drift_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/definitions \
    /usr/bin/python3 -B "$root/tests/sync/drift_cases.py"
