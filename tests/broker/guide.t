#!/bin/bash
#
# Every command of the README and of the four guides, as it is written there.
# The output that they show is compared, and two recipes of lilyq-apply(1) run too.
#
# The guide's consumer runs with full and missing queues. The guide's pipeline deploys each
# ordinary edit and its revert under traffic. With the additions of lilyq-deploy(7), it deploys
# a history of twelve commits, with its own commands and variables only.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

mkdir bin && ln -s "$lilyq" bin/lilyq
PATH=$PWD/bin:$PATH python_test broker/guide.py "$@"
