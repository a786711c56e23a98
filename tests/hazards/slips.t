#!/bin/bash
#
# A real broker judges what `plan --fail-on` passes. Each right topology gets one slip at a
# time, and messages are sent through it. slip_verdict.py has the rules.
#
#     [LILYQ=PROGRAM] tests/hazards/slips.t [-v] [REGEX]
#
# REGEX chooses slips by name, and -v shows the harmed messages and the findings of each.
# LILYQ names another program to test, so that the counts at the end can be compared.
#
# A slip is a dropped binding, a misspelt key, a value pasted from the neighbour or a policy
# for .*, for example. The test deploys it with the broker's own import, and then publishes,
# rejects, and sends an unroutable message.
#
# A slip that loses, strands, loops or misdelivers a message must give a finding that the right
# topology lacks, unless slip_verdict.py states why no file can show it. A reason that no slip
# needs fails the test. A harmless slip gives no error, and a right topology no error or warning.
#
# Where policies tie, the test forces each possible set of winners by priorities. The slip is
# harmless only if all of these files are, and its highest severity must equal the highest
# among them.
#
# .ci/run plays a sample. The last lines give the counts, such as the harmful slips that
# `--fail-on warning` and `--fail-on error` fail.

. "${BASH_SOURCE[0]%/*}/lib.sh"

python_test hazards/slips.py "$@"
