#!/bin/bash
#
# Source written for any release compiles without a warning, and works.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/release/list.sh
. "$root/tests/release/list.sh"

strict=(-Wall -Wextra -Wpedantic -Wconversion -Wcast-qual -Werror)
compilers=('gcc -std=c99' 'clang -std=c11' 'g++ -x c++ -std=c++11'
    'clang -x c++ -std=c++17')

# works COMPILER HEADER_DIRECTORY SOURCE...
works() {
    $1 "${strict[@]}" -I"$2" -o program "${@:3}" -L"$build" -llilyq &&
        LD_LIBRARY_PATH=$build ./program
}

# detects SED NAME: the uses do not compile with a header changed in this way.
detects() {
    sed "$1" "$root/lib/lilyq.h" >lilyq.h
    run gcc "${strict[@]}" -I. -fsyntax-only ./*.c
    like "$err" '([0-9a-f]{7}|\.[0-9]+)\.c:[0-9:]+ error' "$2 is detected"
}

sed 's/^retry_attempts.*/queue_type = quorum/' "$releases/44a0f29/lilyq.ini" >lilyq.ini
/usr/bin/python3 "$releases/uses.py" "$releases/a433360/lilyq.h" >a433360.c
for name in $(release_folders 44a0f29); do
    /usr/bin/python3 "$releases/uses.py" "$releases/$name/lilyq.h" --values >"$name.c"
done
cp "$releases/59e909c8/definitions.json" "$releases/cdc40787/whole.json" .

for name in $(release_folders); do
    run gcc "${strict[@]}" -I"$releases/$name" -fsyntax-only \
        "$releases/$name/program.c" "$name.c"
    exits 0 "$name: the source is valid for that release"
    for compiler in "${compilers[@]}"; do
        run works "$compiler" "$root/lib" "$releases/$name/program.c" "$name.c"
        exits 0 "$name: it works with $compiler"
    done
done

for name in $(release_folders 44a0f29); do
    run works gcc "$releases/$name" "$releases/$name/program.c" "$name.c"
    exits 0 "a binary built with the header of $name runs with this library"
done

detects '1i #define LILYQ_NO_OVERLOADS' 'a changed parameter type'
detects 's/bool colour;/bool color;/' 'a renamed member'
detects 's/size_t ignored;/long ignored;/' 'a changed member type'
detects 's/^    LILYQ_MISSING,/    LILYQ_NEW, &/' 'a renumbered constant'
detects 's/^    LILYQ_OPTION_COLUMNS,/    LILYQ_OPTION_NEW, &/' 'a renumbered option'

done_testing
