#!/bin/bash
#
# The options that stay in a pipeline. The cases are in pipeline_cases.py.

unset BROKER_PORT # a node of its own, with shovels
# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_shovel node_settings='collect_statistics_interval = 1000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/pipeline_cases.py
