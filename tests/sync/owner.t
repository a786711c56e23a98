#!/bin/bash
#
# Deployments with an owner, on a real broker. The cases are in owner_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/owner_cases.py
