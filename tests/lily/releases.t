#!/bin/bash
#
# The recipes for a release, under traffic. Arguments choose the cases whose names contain them.
#
# With the recipes of lilyq-lily(7), every command exits with 0, no consumer exits, no publish
# fails, and every message is handled.
#
# On an overloaded machine, this test can fail because a consumer exits with BROKER_TRANSPORT.
# RabbitMQ 3.13 ends the connection of a client that subscribes to a quorum queue during its
# deletion, and Lily sometimes exits then.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/lily/lib.sh
. "$root/tests/lily/lib.sh"

python_test lily/releases.py "$@"
