#!/bin/bash
#
# Lily and lilyq read a file alike. Arguments, or SEEDS, choose seeds such as 1-5000.
#
# Both planners give the same plan or both refuse, for each key's limits and for seeded entries,
# also with manage_external. lilyq names the keys that Lily refuses, and no others.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/lily/lib.sh
. "$root/tests/lily/lib.sh"

python_test lily/files.py "$@"
