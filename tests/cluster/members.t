#!/bin/bash
#
# plan, apply, diff, migrate, prune and rehearse on three nodes, with all of them
# and without one. The cases are in members.py, deletions.py, hidden.py and
# partitions.py.

cluster_size=3
# shellcheck disable=SC2034 # for node.sh
node_settings='collect_statistics_interval = 2000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

tap_done=true # members.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release BROKER_NODES=$nodes \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/broker \
    /usr/bin/python3 -B "$root/tests/cluster/members.py" "$@"
