#!/bin/bash
#
# `sync --preview` shows a user without permissions the list of a dry run.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/preview_cases.py
