#!/bin/bash
#
# What one more queue costs in round trips, which a distant broker makes slow.
# round_trips_cases.py has the limits, and `make bench BENCHMARKS=distant` times these jobs.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

[[ -d /proc/self/task ]] || skip_all 'only /proc shows whether lilyq waits'

python_test sync/round_trips_cases.py
