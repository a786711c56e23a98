#!/bin/bash
#
# The dlq commands work on any queue with --dlq. The cases are in named.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/named.py "$@"
