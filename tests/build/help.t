#!/bin/bash
#
# `make help` lists every target that is no file.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

is "$(MAKEFLAGS='' make -s -C "$root" help | awk '/^  / { print $1 }' | sort)" \
    "$(sed -nE 's/^([a-z][a-z0-9-]*):.*/\1/p' "$root/Makefile" "$root"/.mk/*.mk | sort -u)" \
    'each target has its line'

done_testing
