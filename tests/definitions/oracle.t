#!/bin/bash
#
# apply and diff of drawn definitions, with the broker's own import as the oracle.
#
#     tests/definitions/oracle.t [SEED...]

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/oracle.py "$@"
