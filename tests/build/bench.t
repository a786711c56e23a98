#!/bin/bash
#
# The verdicts of the benchmarks; see tests/bench/test_verdict.py.

exec /usr/bin/python3 -B "${BASH_SOURCE[0]%/*}/../bench/test_verdict.py"
