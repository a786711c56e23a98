#!/bin/bash
#
# No command loses a confirmed message or leaves a queue out of service, whatever
# state the broker is in. Each seed draws two scenarios; see main.py.
#
#     tests/conservation/conservation.t [OPTION...] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else a few seeds that cover every command.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export SEEDS=${SEEDS:-8 12 23 41 71 84 128 177 239 242 321 793 1019 1786}

# Statistics lag as on a default broker, but held dead letters are retried after
# three seconds instead of three minutes.
node_ctl eval 'application:set_env(rabbit, collect_statistics_interval, 5000),
    application:set_env(rabbit, dead_letter_worker_publisher_confirm_timeout, 3000).' \
    >/dev/null || bail_out 'cannot configure the broker'

python_test conservation/main.py "$@"
