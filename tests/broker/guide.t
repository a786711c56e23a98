#!/bin/bash
#
# Every command of the README and of lilyq-guide(7), as it is written there.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

export BROKER_PORT BROKER_API_PORT BROKER_USER BROKER_PASSWORD BROKER_VERSION=$release
mkdir bin && ln -s "$lilyq" bin/lilyq
tap_done=true # guide.py prints the plan
PATH=$PWD/bin:$PATH PYTHONPATH=$root/tests/conservation:$root/tests/dlq \
    /usr/bin/python3 -B "$root/tests/broker/guide.py" "$@"
