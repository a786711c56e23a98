#!/bin/bash
#
# lilyq migrate with definitions files. The cases are in migrate.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/migrate.py
