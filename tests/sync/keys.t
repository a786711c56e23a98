#!/bin/bash
#
# Which keys lilyq sync expects in a queue, and what it keeps or refuses for them.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/keys_cases.py
