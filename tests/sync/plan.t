#!/bin/bash
#
# The plan of sync is complete, and saved steps are that plan. The cases are in plan_cases.py.

unset BROKER_PORT # a node of its own, with shovels
# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_shovel node_settings='collect_statistics_interval = 1000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/plan_cases.py
