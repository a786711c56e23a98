#!/bin/bash
#
# lilyq sync on a real broker. The cases are in sync_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/sync_cases.py
