#!/bin/bash
#
# What lilyq migrate counts, and the policies that it sets for a while. The
# cases are in migrate_counts.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # migrate_counts.py prints the plan
LILYQ=$lilyq UNGUARDED=$build/tests/migrate/unguarded BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate \
    /usr/bin/python3 -B "$root/tests/definitions/migrate_counts.py"
