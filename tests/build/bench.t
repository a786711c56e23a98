#!/bin/bash
#
# The verdicts of the benchmarks; see tests/bench/test_verdict.py.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

python_test bench/test_verdict.py
