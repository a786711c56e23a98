#!/bin/bash
#
# A replay heeds its destination: the room, the consumers and the entry. See destination.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/destination.py "$@"
