#!/bin/bash
#
# plan, apply, diff, migrate, prune and rehearse on three nodes, with all of them
# and without one. The cases are in members.py.

cluster_size=3
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

node_ctl eval 'application:set_env(rabbit, collect_statistics_interval, 5000).' >/dev/null ||
    bail_out 'cannot configure the broker'

tap_done=true # members.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release BROKER_NODES=$nodes \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate:$root/tests/broker \
    /usr/bin/python3 -B "$root/tests/cluster/members.py" "$@"
