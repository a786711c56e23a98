#!/bin/bash
#
# What lilyq sync leaves or refuses for the sake of clients that still run.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/clients_cases.py
