#!/bin/bash
#
# Rule 9 of agreement: a deployment does not harm another team that uses the same exchange.
# teams.py has the neighbours, the kinds of file and the edits; neighbours.py has the checks.
#
#     [EDITS=REGEX] tests/agreement/neighbours.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# With seeds, which SEEDS may also give, it plays only what they draw. EDITS chooses among the
# names that -l prints, and LILYQ names another program to test.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=${VECTORS:-$build/tests/agreement/vectors}
python_test agreement/neighbours.py "$@"
