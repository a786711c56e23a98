#!/bin/bash
#
# Messages are rejected between the writes of policies. The cases are in order_traffic.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test definitions/order_traffic.py
