#!/bin/bash
#
# What plan, lint and apply say that a broker refuses, against its own answers.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

new_vhost
asked=$vhost
new_vhost
python_test definitions/violations.py "$release" "$asked" "$vhost"
