#!/bin/bash
#
# sync and diff agree about drift, and sync can end it.
# The cases are in drift_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=$build/tests/agreement/vectors
python_test sync/drift_cases.py
