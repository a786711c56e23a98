#!/bin/bash
#
# Full quorum queues that were deployed without policies get them, and lose nothing.
# The cases are in upgrade.py.
#
#   RELEASED=PROGRAM   deploys with that program, such as 1.3.0, not with --no-policies

. "${BASH_SOURCE[0]%/*}/lib.sh"

python_test broker/upgrade.py
