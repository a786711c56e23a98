#!/bin/bash
#
# Reads that are repeated, or meet other readers. The cases are in scans.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/scans.py "$@"
