#!/bin/bash
#
# Two owners deploy a history of commits to one virtual host, each with the same
# `sync --yes`. The broker follows the files, and no confirmed message is lost.
# In a second history, environments of one owner share the broker, and no sync changes
# anything outside its deployment. Each seed draws both; see owners_history.py and
# owners_scope_history.py. KINDS=teams or KINDS=environments plays only one.
#
#     [NODES=3] tests/conservation/owners.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else the first commits of a few. With NODES=3, lilyq
# connects through a balancer.
# LILYQ names another program to test, and BROKER_ROOT another RabbitMQ. RELEASED names
# the program of release 0.7.0; without it, the test writes lists in that release's form.

# shellcheck disable=SC2034 # for lib.sh and node.sh
node_settings='collect_statistics_interval = 5000'
# shellcheck disable=SC2034
[[ ${NODES:-1} == 1 ]] || cluster_size=$NODES
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

[[ -z ${RELEASED:-} ]] || RELEASED=$(cd "$root" && realpath -m -- "$RELEASED")
python_test conservation/owners_main.py "$@"
