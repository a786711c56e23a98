#!/bin/bash
#
# What one more queue costs in round trips, which a distant broker makes slow.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

[[ -d /proc/self/task ]] || skip_all 'only /proc shows whether lilyq waits'

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # round_trips_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/broker \
    /usr/bin/python3 -B "$root/tests/sync/round_trips_cases.py"
