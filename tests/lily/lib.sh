# shellcheck shell=bash
# shellcheck disable=SC2154 # tests/lib/tap.sh sets $build
#
# Tells lily.py where Lily's programs are.

export SERVICE_PROGRAMS=$build/lily/bin
[[ -x $SERVICE_PROGRAMS/lily-client ]] ||
    bail_out "Lily's programs are missing: run 'make check-lily' or 'tests/lily/build build'"
