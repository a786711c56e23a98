#!/bin/bash
#
# What `lilyq dlq` says of names, origins and counts. The cases are in answers.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/answers.py "$@"
