#!/bin/bash
#
# A warning ends the builds that `make check` tests: gcc makes the program as it
# is installed, clang the one with sanitizers. Neither has any.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

unset MAKEFLAGS MAKELEVEL MFLAGS MAKEOVERRIDES

echo 'int takes_anything();' >odd.h

# compile COMPILER [SETTING...]: one file, as these builds do it
compile() {
    rm -rf out
    run make -C "$root" BUILD="$tmp/out" CC="$1" STRICT=-Werror "${@:2}" \
        "$tmp/out/obj/lib/core/base/clock.o"
}

for compiler in gcc clang; do
    compile "$compiler"
    exits 0 "$compiler compiles a file that is good"
    compile "$compiler" CPPFLAGS="-include $tmp/odd.h"
    exits 2 "$compiler does not compile one with a warning"
    has "$err" takes_anything 'and says why'
done

done_testing
