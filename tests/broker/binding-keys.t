#!/bin/bash
#
# A key must fit the type of its exchange, whether the files or the broker give that type.
# The cases are in binding_keys.py.

. "${BASH_SOURCE[0]%/*}/lib.sh"

python_test broker/binding_keys.py
