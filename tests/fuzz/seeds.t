#!/bin/bash
#
# Each fuzzer passes on its seeds, which include the inputs that once made it fail.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

for source in "$root"/tests/fuzz/fuzz_*.c; do
    name=${source##*/fuzz_}
    name=${name%.c}
    seeds=("$root/tests/fuzz/seeds/$name"/*)
    run "$build/fuzz_$name" "${seeds[@]}"
    exits 0 "fuzz_$name passes on its seeds"
    is "$(grep -c '^Executed ' "$err_file")" ${#seeds[@]} 'and runs all of them'
done

done_testing
