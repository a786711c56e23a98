#!/bin/bash
#
# The printed commands and the vectors, in states that the edits of agreement.t do not reach.
# The cases are in advice_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export VECTORS=${VECTORS:-$build/tests/agreement/vectors}
python_test agreement/advice_cases.py
