#!/bin/bash
#
# A rename, or a key that moves, neither strands a backlog nor doubles messages.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/successors_cases.py
