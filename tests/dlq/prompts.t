#!/bin/bash
#
# The numbers in every question at a terminal. The cases are in prompts.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test dlq/prompts.py "$@"
