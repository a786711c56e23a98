#!/bin/bash
#
# The plan of sync is complete, and saved steps are that plan. The cases are in plan_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/plan_cases.py
