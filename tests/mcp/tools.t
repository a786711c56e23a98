#!/bin/bash
#
# The tools of `lilyq mcp` on a real broker. The cases are in tools.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test mcp/tools.py "$@"
