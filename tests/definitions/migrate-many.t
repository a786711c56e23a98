#!/bin/bash
#
# lilyq migrate with many queues in one run. The cases are in migrate_many.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/migrate_many.py
