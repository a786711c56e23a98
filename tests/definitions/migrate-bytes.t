#!/bin/bash
#
# lilyq migrate where headers count towards a byte limit, as in the quorum queues
# of RabbitMQ 4.3. The cases are in migrate_bytes.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

at_least 4.3 || skip_all 'headers count towards a byte limit from 4.3 on'

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
tap_done=true # migrate_bytes.py prints the plan
LILYQ=$lilyq UNGUARDED=$build/tests/migrate/unguarded BROKER_VERSION=$release \
    PYTHONPATH=$root/tests/conservation:$root/tests/migrate \
    /usr/bin/python3 -B "$root/tests/definitions/migrate_bytes.py"
