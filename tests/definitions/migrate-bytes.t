#!/bin/bash
#
# lilyq migrate where headers count towards a byte limit, as in the quorum queues
# of RabbitMQ 4.3. The cases are in migrate_bytes.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

at_least 4.3 || skip_all 'headers count towards a byte limit from 4.3 on'

UNGUARDED=$build/tests/migrate/unguarded python_test definitions/migrate_bytes.py
