#!/bin/bash
#
# What `lilyq mcp` tells a model. The cases are in answers.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD BROKER_VERSION=$release
tap_done=true # answers.py prints the plan
LILYQ=$lilyq PYTHONPATH=$root/tests/conservation:$root/tests/dlq \
    /usr/bin/python3 -B "$root/tests/mcp/answers.py" "$@"
