#!/bin/bash
#
# Quorum entries that were deployed without any option keep the retries that fall due
# while the broker is down. The test is in restart.py.

unset BROKER_PORT # a broker of its own
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test faults/restart.py
