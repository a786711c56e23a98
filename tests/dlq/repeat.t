#!/bin/bash
#
# Saved selections, and the copy of a replay. The cases are in repeat.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/repeat.py "$@"
