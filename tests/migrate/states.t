#!/bin/bash
#
# lilyq migrate finishes, refuses or rolls back, and the queue is in service
# afterwards. The cases are in states.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test migrate/states.py
