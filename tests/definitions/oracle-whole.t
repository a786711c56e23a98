#!/bin/bash
#
# The same as oracle.t for --whole-file, and the round trip of lilyq export.
#
#     tests/definitions/oracle-whole.t [SEED...]

unset BROKER_PORT # a broker of its own, since all of it is compared
# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_consistent_hash_exchange,rabbitmq_shovel,rabbitmq_federation
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/oracle.py --whole-file "$@"
