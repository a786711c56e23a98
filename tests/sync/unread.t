#!/bin/bash
#
# What sync does beside a file with further bindings that the run does not read.
# The cases are in unread_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/unread_cases.py
