#!/bin/bash
#
# What `sync --live` reviews, refuses and protects. tests/conservation/live.t draws the rest.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/live_applications.py
