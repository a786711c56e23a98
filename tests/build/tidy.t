#!/bin/bash
#
# .mk/tidy skips only a file whose every input has passed before.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

command -v clang-tidy >/dev/null || skip_all 'clang-tidy is not installed'

# Counts the analyses in the file `analyses`.
mkdir bin
cat >bin/clang-tidy <<END
#!/bin/sh
[ "\$1" != --quiet ] || echo >>'$PWD/analyses'
exec '$(command -v clang-tidy)' "\$@"
END
chmod +x bin/clang-tidy

# tidy STATUS ANALYSES NAME [FLAG...]
tidy() {
    : >analyses
    run env PATH="$PWD/bin:$PATH" "$root/.mk/tidy" sample.c -std=c11 "${@:4}"
    is "$status $(wc -l <analyses)" "$1 $2" "$3"
}

# enable CHECK
enable() {
    printf '%s\n' "Checks: '-*,$1'" "WarningsAsErrors: '*'" >.clang-tidy
}

enable clang-analyzer-core.DivideZero
printf '%s\n' '#ifndef DIVISOR' '#define DIVISOR 2' '#endif' >sample.h
printf '%s\n' '#include "sample.h"' 'int half(int n) { int d = DIVISOR; return n / d; }' >sample.c
tidy 0 1 'a new file is analysed'
tidy 0 0 'and skipped once it has passed'
tidy 1 1 'another flag counts' -DDIVISOR=0
tidy 1 1 'a failure is not remembered' -DDIVISOR=0
enable readability-identifier-length
tidy 1 1 'other settings count'
enable clang-analyzer-core.DivideZero
sed -i 's/ 2/ 0/' sample.h
tidy 1 1 'a changed header counts'
rm sample.h
tidy 1 1 'a missing header fails'

done_testing
