#!/bin/bash
#
# Reads that are repeated, or meet other readers. The cases are in scans.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # scans.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release PYTHONPATH=$root/tests/conservation \
    /usr/bin/python3 -B "$root/tests/dlq/scans.py" "$@"
