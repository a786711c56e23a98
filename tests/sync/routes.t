#!/bin/bash
#
# What lilyq sync does about the routes of waiting messages and of publishers.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/routes_cases.py
