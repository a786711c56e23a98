#!/bin/bash
#
# lilyq sync on a broker that changes during the run, or that a killed run has left.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/progress_cases.py
