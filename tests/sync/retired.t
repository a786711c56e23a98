#!/bin/bash
#
# What a retired queue keeps, on a real broker. The cases are in retired_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # retired_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/definitions \
    /usr/bin/python3 -B "$root/tests/sync/retired_cases.py"
