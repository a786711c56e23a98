#!/bin/bash
#
# Drift costs diff and a refused apply few requests more than a broker in sync does.
# The cases are in request_cases.py.
# `make bench BENCHMARKS=apply.drift` times both commands.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test agreement/request_cases.py
