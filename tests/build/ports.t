#!/bin/bash
#
# A new node does not take the ports of a node that is stopped.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/broker/node.sh
. "$root/tests/broker/node.sh"

mkdir -p lilyq-a/node lilyq-b/nodes/3
echo BROKER_PORT=2 >lilyq-a/node/settings
printf '%s\n' BROKER_API_PORT=4 BROKER_DIST_PORT=30 >lilyq-b/nodes/3/settings

chosen=''
for _ in {1..8}; do
    TMPDIR=$PWD LILYQ_TEST_PORTS=2-4 node_free_ports 1
    chosen+=${node_ports[0]}
done
is "$chosen" 33333333 'only the port that no node has is chosen'

done_testing
