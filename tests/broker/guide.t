#!/bin/bash
#
# Every command of the README and of the four guides, as it is written there.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

mkdir bin && ln -s "$lilyq" bin/lilyq
PATH=$PWD/bin:$PATH python_test broker/guide.py "$@"
