#!/bin/bash
#
# A real broker judges what `plan --fail-on` passes. Each right topology gets one slip at a
# time, and messages are sent through it. slip_verdict.py has the rules.
#
#     [LILYQ=PROGRAM] tests/hazards/slips.t [-v] [REGEX]
#
# REGEX chooses slips by name, and -v shows the harmed messages and the findings of each.
# LILYQ names another program to test, so that the counts at the end can be compared.

. "${BASH_SOURCE[0]%/*}/lib.sh"

python_test hazards/slips.py "$@"
