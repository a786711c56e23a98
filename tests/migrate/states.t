#!/bin/bash
#
# lilyq migrate finishes, refuses or rolls back, and the queue is in service
# afterwards. The cases are in states.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # states.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/migrate/states.py"
