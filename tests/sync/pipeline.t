#!/bin/bash
#
# The options that stay in a pipeline. The cases are in pipeline_cases.py.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

python_test sync/pipeline_cases.py
