#!/bin/bash
#
# apply, sync and migrate refuse the errors of lint that they would introduce.
# The cases are in lint_errors.py.

. "${BASH_SOURCE[0]%/*}/lib.sh"

python_test broker/lint_errors.py
