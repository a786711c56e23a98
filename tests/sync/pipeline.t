#!/bin/bash
#
# The options that stay in a pipeline. The cases are in pipeline_cases.py.

unset BROKER_PORT # a node of its own, with shovels
# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_shovel node_settings='collect_statistics_interval = 1000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # pipeline_cases.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release \
    PYTHONPATH=$(printf %s: "$root"/tests/{conservation,migrate,definitions,compare}) \
    /usr/bin/python3 -B "$root/tests/sync/pipeline_cases.py"
