#!/bin/bash
#
# `sync --preview` shows a user without permissions the list of a dry run.

unset BROKER_PORT # a broker of its own, for the next setting
# shellcheck disable=SC2034 # for lib.sh: the API lists a consumer with the next statistics
node_settings='collect_statistics_interval = 1000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/preview_cases.py
