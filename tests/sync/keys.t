#!/bin/bash
#
# Which keys lilyq sync expects in a queue, and what it keeps or refuses for them.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # keys_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/definitions:$root/tests/compare \
    /usr/bin/python3 -B "$root/tests/sync/keys_cases.py"
