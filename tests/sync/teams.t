#!/bin/bash
#
# What each command says and does beside another team. The cases are in teams_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=$build/tests/agreement/vectors
python_test sync/teams_cases.py
