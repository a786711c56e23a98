#!/bin/bash
#
# What `lilyq mcp` tells a model. The cases are in answers.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test mcp/answers.py "$@"
