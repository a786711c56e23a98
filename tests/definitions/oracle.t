#!/bin/bash
#
# apply and diff of drawn definitions, with the broker's own import as the oracle.
#
#     tests/definitions/oracle.t [SEED...]

# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_consistent_hash_exchange
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # oracle.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/definitions/oracle.py" "$@"
