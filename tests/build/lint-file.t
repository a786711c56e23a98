#!/bin/bash
#
# .mk/lint-file skips only a file whose every input has passed before.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

command -v clang-tidy >/dev/null || skip_all 'clang-tidy is not installed'
command -v shellcheck >/dev/null || skip_all 'shellcheck is not installed'

# count_analyses PROGRAM WORD: a run whose first argument is WORD adds a line to `analyses`
count_analyses() {
    cat >"bin/$1" <<END
#!/bin/sh
[ "\$1" != $2 ] || echo >>'$PWD/analyses'
exec '$(command -v "$1")' "\$@"
END
    chmod +x "bin/$1"
}

mkdir bin tests
count_analyses clang-tidy --quiet
count_analyses shellcheck sample.t

# lint STATUS ANALYSES NAME ARGUMENT...
lint() {
    : >analyses
    run env PATH="$PWD/bin:$PATH" "$root/.mk/lint-file" "${@:4}"
    is "$status $(wc -l <analyses)" "$1 $2" "$3"
}

# tidy STATUS ANALYSES NAME [FLAG...]
tidy() {
    lint "${@:1:3}" tidy sample.c -std=c11 "${@:4}"
}

# shell STATUS ANALYSES NAME
shell() {
    lint "$@" shell sample.t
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
lint 0 1 'the bounded analyzer passes a file in one analysis' bounded_tidy sample.c -DBOUNDED
lint 0 1 'which does not count for the unbounded one' tidy sample.c -DBOUNDED
lint 1 2 'its finding is confirmed without the bound' bounded_tidy sample.c -DDIVISOR=0
has "$out" 'Division by zero' 'and shown'
enable readability-identifier-length
tidy 1 1 'other settings count'
enable clang-analyzer-core.DivideZero
sed -i 's/ 2/ 0/' sample.h
tidy 1 1 'a changed header counts'
rm sample.h
tidy 1 1 'a missing header fails'

echo external-sources=true >.shellcheckrc
echo 'name=jobs' >tests/lib.sh
printf '%s\n' '#!/bin/bash' '. tests/lib.sh' 'echo "$name"' >sample.t
shell 0 1 'a new script is analysed'
shell 0 0 'and skipped once it has passed'
echo 'echo $1' >>sample.t
shell 1 1 'a changed script counts'
sed -i '$d' sample.t
echo enable=require-variable-braces >>.shellcheckrc
shell 1 1 'other settings of shellcheck count'
sed -i '$d' .shellcheckrc
echo 'other=jobs' >tests/lib.sh
shell 1 1 'a changed file that the script reads counts'

done_testing
