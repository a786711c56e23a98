#!/bin/bash
#
# lilyq migrate --rename. The cases are in rename.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

UNGUARDED=$build/tests/migrate/unguarded python_test definitions/rename.py
