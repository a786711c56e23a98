#!/bin/bash
#
# `sync --live` replaces a queue under real clients; see live/clients.py.
# `make check-frameworks` installs them.
#
#     tests/frameworks/live.t [CLIENT...]

# shellcheck disable=SC2034 # for node.sh
node_settings='collect_statistics_interval = 5000'
# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD
export NODE_PATH=$build/frameworks/node_modules
tap_done=true # clients.py prints the plan
LILYQ=$lilyq BROKER_VERSION=$release PYTHONPATH=$root/tests/conservation:$root/tests/migrate \
    /usr/bin/python3 -B "$root/tests/frameworks/live/clients.py" "$@"
