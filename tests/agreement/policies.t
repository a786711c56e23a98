#!/bin/bash
#
# One run makes each edit of POLICY_EDITS in table.py, or the same command finishes it after
# a kill at a policy write. No dead letter is lost.
# These edits create or end the policies of an entry, while dead letters wait.
#
#     [ALL=1] [EDITS=REGEX] tests/agreement/policies.t [-l] [-v] [-j JOBS]
#
# Most edits interrupt only `sync --steps`; with ALL, each edit interrupts each command.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test agreement/policies.py "$@"
