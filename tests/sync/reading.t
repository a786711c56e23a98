#!/bin/bash
#
# When a run reads messages, on a real broker. The cases are in reading_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/reading_cases.py
