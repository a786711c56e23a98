#!/bin/bash
#
# lilyq migrate warns when a full temporary queue may have stalled at-least-once
# dead-lettering. Other commands count held messages, and refuse what these would
# block. Each piece of advice works. The cases are in stall.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

# Held dead letters are retried after three seconds instead of three minutes.
node_ctl eval 'application:set_env(rabbit, dead_letter_worker_publisher_confirm_timeout, 3000).' \
    >/dev/null || bail_out 'cannot configure the broker'
at_exit "node_ctl eval 'application:set_env(rabbit, dead_letter_worker_publisher_confirm_timeout,
    180000).' >/dev/null"

python_test migrate/stall.py
