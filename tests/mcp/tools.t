#!/bin/bash
#
# The tools of `lilyq mcp` on a real broker. The cases are in tools.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # tools.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation:$root/tests/dlq \
    /usr/bin/python3 -B "$root/tests/mcp/tools.py" "$@"
