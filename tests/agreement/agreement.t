#!/bin/bash
#
# plan, apply, diff and sync agree about every edit of table.py and its revert, in every
# kind of file, and about the pairs of edits that seeds draw. rules.py has the rules.
#
#     [EDITS=REGEX] tests/agreement/agreement.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# With seeds it plays only their pairs. EDITS chooses among the names that -l prints, and
# LILYQ names another program to test.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test agreement/main.py "$@"
