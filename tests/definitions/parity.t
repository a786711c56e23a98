#!/bin/bash
#
# diff and apply judge a drawn v2 topology alike as entries and as definitions.
#
#     tests/definitions/parity.t [SEED...]

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/parity.py "$@"
