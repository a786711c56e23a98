#!/bin/bash
#
# How lilyq migrate replaces exchanges. The cases are in migrate_exchanges.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # migrate_exchanges.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate \
    /usr/bin/python3 -B "$root/tests/definitions/migrate_exchanges.py"
