#!/bin/bash
#
# lilyq migrate with many queues in one run. The cases are in migrate_many.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # migrate_many.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate \
    /usr/bin/python3 -B "$root/tests/definitions/migrate_many.py"
