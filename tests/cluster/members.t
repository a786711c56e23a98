#!/bin/bash
#
# plan, apply, diff, migrate, prune and rehearse on three nodes, with all of them
# and without one. The cases are in members.py, deletions.py, hidden.py,
# late_policies.py and partitions.py. Arguments name the cases to run; --slow
# chooses the slow cases.

cluster_size=3
# shellcheck disable=SC2034 # for node.sh
node_settings='collect_statistics_interval = 2000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test cluster/members.py "$@"
