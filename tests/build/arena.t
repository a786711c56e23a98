#!/bin/bash
#
# AddressSanitizer reports faults inside a block of an arena, with both compilers.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

for compiler in gcc clang; do
    "$compiler" -std=c11 -fsanitize=address -I "$root/lib" -o faults \
        "$root/tests/build/arena_faults.c" "$root/lib/core/base/arena.c" ||
        bail_out "$compiler cannot build with AddressSanitizer"
    export ASAN_OPTIONS=detect_leaks=0:symbolize=0
    run ./faults
    is "$status $err" '0 ' "$compiler: correct use gives no report"
    for fault in padding next-byte overflow released dropped; do
        run ./faults "$fault"
        has "$err" 'ERROR: AddressSanitizer' "$compiler: the fault '$fault' is reported"
    done
done

done_testing
