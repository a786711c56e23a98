#!/bin/bash
#
# Where a replay sends messages, and what stops it. The cases are in origins.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/origins.py "$@"
