#!/bin/bash
#
# A review warns of what its run does, and its advice works.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/warnings_cases.py
