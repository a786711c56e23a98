#!/bin/bash
#
# Files that retire or forget queues, or revert a rename, on a real broker.
# The cases are in removals_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/removals_cases.py
