#!/bin/bash
#
# apply, migrate, replay and rollbacks on three nodes, behind a load balancer or
# with a node that lags or is cut off. The cases are in balanced.py.

cluster_size=3
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test cluster/balanced.py "$@"
