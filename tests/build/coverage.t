#!/bin/bash
#
# tests/coverage/check holds each folder to its floor, and each folder of lib/ has a floor.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

printf '%s\n' filename,line_total,line_covered,line_percent lib/output/plan.c,10,9,0.9 \
    lib/change/steps/run.c,30,30,1.0 lib/change/steps/switch/decide.c,70,20,0.3 >lines.csv

# check FLOOR...
check() {
    printf '%s\n' '# a comment' "$@" >floors
    run "$root/tests/coverage/check" floors lines.csv
}

check 'output 90' 'change/steps 50'
exits 0 'folders at their floors pass'
like "$out" 'change/steps +50.0 % of +100 lines' 'a subfolder counts for its folder, by lines'
check 'output 90' 'change/steps 51'
like "$status $out" '^1 change/steps [^F]*FAILED: floor 51 %' 'a folder below its floor fails'
check 'change/steps 50'
like "$status $out" '^1 .*output [^F]*FAILED: floor missing' 'a folder without a floor fails'
check 'output 90' 'change/steps 50' 'plan/v2 1'
like "$status $out" '^1 .*plan/v2 +FAILED' 'a folder that was not measured fails'

is "$(awk '!/^#/ && NF { print $1 }' "$root/tests/coverage/floors" | sort)" \
    "$(cd "$root/lib" && find . -name '*.c' -printf '%h\n' | cut -d / -f 2,3 | sort -u)" \
    'the floors name the folders of lib/'

done_testing
