#!/bin/bash
#
# The conservation test on three nodes, of which one fails, lags or is cut off.
# It takes the arguments of conservation.t; see cluster.py.

cluster_size=3
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

SEEDS=${CLUSTER_SEEDS:-1-80} python_test conservation/main.py "$@"
