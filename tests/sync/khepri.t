#!/bin/bash
#
# Bindings that differ only in their arguments, before and after Khepri is enabled. That
# cannot be undone, so the script has a broker of its own.

unset BROKER_PORT
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

at_least 4.0 || skip_all 'Khepri is experimental or missing'
python_test sync/khepri_cases.py
