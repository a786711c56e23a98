#!/bin/bash
#
# A series of reads leaves a dead-letter queue as it was. Each seed is one
# scenario; see reads.py.
#
#     tests/conservation/reads.t [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else a few that cover every kind of queue.
# It raises alarms, so it shares its broker with no other script.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export SEEDS=${SEEDS:-1-12}

# Statistics lag as on a default broker.
node_ctl eval 'application:set_env(rabbit, collect_statistics_interval, 5000).' \
    >/dev/null || bail_out 'cannot configure the broker'

python_test conservation/reads.py "$@"
