#!/bin/bash
#
# lilyq migrate --rename. The cases are in rename.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # rename.py prints the plan
LILYQ=$lilyq UNGUARDED=$build/tests/migrate/unguarded BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate \
    /usr/bin/python3 -B "$root/tests/definitions/rename.py"
