#!/bin/bash
#
# What a retired queue keeps, on a real broker. The cases are in retired_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=$build/tests/agreement/vectors
python_test sync/retired_cases.py
