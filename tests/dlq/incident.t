#!/bin/bash
#
# The incident steps of the README and the guide, word for word, at a terminal.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # incident.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation:$root/tests/mcp \
    /usr/bin/python3 -B "$root/tests/dlq/incident.py" "$@"
