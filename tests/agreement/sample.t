#!/bin/bash
#
# A sample of agreement.t: each edit in one kind of file, and a few pairs.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export SAMPLE=1
export VECTORS=${VECTORS:-$build/tests/agreement/vectors}
python_test agreement/main.py "$@"
