#!/bin/bash
#
# What plan, lint and apply say that a broker refuses, against its own answers.

# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_consistent_hash_exchange,rabbitmq_recent_history_exchange
node_plugins+=,rabbitmq_federation
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
new_vhost
asked=$vhost
new_vhost
tap_done=true # violations.py prints the plan
LILYQ=$lilyq /usr/bin/python3 -B "$root/tests/definitions/violations.py" \
    "$release" "$asked" "$vhost"
