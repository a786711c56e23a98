#!/bin/bash
#
# What lilyq migrate counts, and the policies that it sets for a while. The
# cases are in migrate_counts.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

UNGUARDED=$build/tests/migrate/unguarded python_test definitions/migrate_counts.py
