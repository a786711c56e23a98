#!/bin/bash
#
# The conservation test on three nodes, of which one is down, restarts or stalls.
# It takes the arguments of conservation.t; see cluster.py.

cluster_size=3
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

tap_done=true # main.py prints the plan
SEEDS=${CLUSTER_SEEDS:-1-48} LILYQ=$lilyq BROKER_VERSION=$release BROKER_NODES=$nodes \
    /usr/bin/python3 "$root/tests/conservation/main.py" "$@"
