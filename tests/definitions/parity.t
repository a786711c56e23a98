#!/bin/bash
#
# diff and apply judge a drawn v2 topology alike as entries and as definitions.
#
#     tests/definitions/parity.t [SEED...]

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # parity.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/definitions/parity.py" "$@"
