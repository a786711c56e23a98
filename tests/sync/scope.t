#!/bin/bash
#
# Where the list of an owner counts, on a real broker. The cases are in scope_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/scope_cases.py
