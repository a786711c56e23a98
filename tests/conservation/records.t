#!/bin/bash
#
# Records change or go while a shovel and a federation link hold a backlog. No confirmed
# message is lost unannounced, and no login. Each seed is one scenario; see records_main.py.
#
#     tests/conservation/records.t [-v] [SEED | FIRST-LAST]...
#
# Without seeds it runs $SEEDS, or else one seed for each change.

unset BROKER_PORT # a broker of its own, since an upstream set restarts every link
# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_shovel,rabbitmq_federation
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test conservation/records_main.py "$@"
