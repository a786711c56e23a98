#!/bin/bash
#
# What a run says of its claims, on a real broker. The cases are in claims_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/claims_cases.py
