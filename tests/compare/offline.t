#!/bin/bash
#
# Without a broker, this build does what the last release did. See lib.sh.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/compare/lib.sh
. "$root/tests/compare/lib.sh"

compare offline.py
