#!/bin/bash
#
# What is reviewed is what happens: a seed makes several edits of a definitions file at
# once, and the broker's changes are compared with the three views of a dry run.
#
#     tests/sync/review.t [-l] [-v] [-j JOBS] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else 1 to 8. LILYQ names another program to test.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/review.py "$@"
