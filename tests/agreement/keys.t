#!/bin/bash
#
# Each key of lilyq.ini has an edit in table.py, or a reason why it has none.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

python_test agreement/keys.py "$root/lib/core/model/keys.def"
