#!/bin/bash
#
# plan, apply, diff and sync agree about every edit of table.py and its revert, in every
# kind of file, and about the pairs of edits that seeds draw. rules.py has the rules.
#
#     [EDITS=REGEX] tests/agreement/agreement.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# With seeds it plays only their pairs. EDITS chooses among the names that -l prints, and
# LILYQ names another program to test. VECTORS names vectors.c linked with another library.
#
# vectors.c prints what lilyq_command_at() gives. Of an edit and its revert, one follows these
# vectors and the other the printed command. Dry runs check the deletion limit in both.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=${VECTORS:-$build/tests/agreement/vectors}
python_test agreement/main.py "$@"
