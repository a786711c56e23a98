#!/bin/bash
#
# The sections [exchange:NAME] and [bindings:NAME] in each command that uses a broker.
# The cases are in sections_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/sections_cases.py
