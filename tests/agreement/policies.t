#!/bin/bash
#
# One run makes each edit of POLICY_EDITS in table.py, or the same command finishes it after
# a kill at a policy write. No dead letter is lost.
#
#     [ALL=1] [EDITS=REGEX] tests/agreement/policies.t [-l] [-v] [-j JOBS]
#
# The commands take turns; with ALL, each command makes each edit.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test agreement/policies.py "$@"
