#!/bin/bash
#
# How lilyq migrate replaces exchanges. The cases are in migrate_exchanges.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/migrate_exchanges.py
