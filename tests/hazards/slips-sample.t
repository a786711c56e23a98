#!/bin/bash
#
# A sample of slips.t: some slips of each kind and of each topology.

. "${BASH_SOURCE[0]%/*}/lib.sh"

python_test hazards/slips.py --sample "$@"
