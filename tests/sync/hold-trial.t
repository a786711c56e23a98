#!/bin/bash
#
# `--hold-publishers` during the trial of `--live`, and on the way back. It raises alarms, so
# it has a broker of its own. An argument chooses the cases whose names contain it.

unset BROKER_PORT
# shellcheck disable=SC2034 # for lib.sh: the API lists a consumer with the next statistics
node_settings='collect_statistics_interval = 1000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/hold_trial_cases.py "$@"
