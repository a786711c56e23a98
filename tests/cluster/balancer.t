#!/bin/bash
#
# apply, migrate, replay and rollbacks on three nodes, behind a load balancer or
# with a node that lags or is cut off. The cases are in balanced.py.

cluster_size=3
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

tap_done=true # balanced.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release BROKER_NODES=$nodes \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/broker \
    /usr/bin/python3 -B "$root/tests/cluster/balanced.py" "$@"
