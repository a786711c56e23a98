#!/bin/bash
#
# On equal states of a broker, this build prints and writes what the last release
# did. See lib.sh.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/compare/lib.sh
. "$root/tests/compare/lib.sh"

# Each comparison waits until the statistics are up to date.
interval=$(node_ctl eval 'Old = application:get_env(rabbit, collect_statistics_interval, 5000),
    application:set_env(rabbit, collect_statistics_interval, 1000), Old.') ||
    bail_out 'cannot configure the broker'
at_exit "node_ctl eval 'application:set_env(rabbit, collect_statistics_interval, $interval).' \
    >/dev/null"

compare online.py
