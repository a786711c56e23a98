#!/bin/bash
#
# The Python code of the tests shares only the package tests/harness, which has the one client
# of the management API and the one TAP writer. imports.py finds the faults of imports.
# An exception in a thread fails a test; dying_threads.py has the programs that prove it.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# import_faults DIRECTORY
import_faults() {
    (exec_python build/imports.py "$1" 2>&1)
}

# files_with ERE [OPTION...]: the files of the tests that match, apart from this script
files_with() {
    (cd "$root/tests" && grep -rlE "${@:2}" --exclude=harness.t --exclude='*.md' \
        --exclude-dir=data -e "$1" -- * | sort | xargs)
}

mkdir -p tree/{harness,one,other}
: >tree/harness/__init__.py
echo 'def shared(): pass' >tree/harness/tools.py
echo 'THEIRS = 1' >tree/other/theirs.py
echo 'OURS = 1' >tree/one/ours.py

# finds CODE FAULT NAME
finds() {
    printf '%s\n' "$1" >tree/one/case.py
    like "$(import_faults tree)" "^$2\$" "$3"
}

finds $'import os, ours\nfrom harness import tools\ntools.shared(ours.OURS)' '' \
    'a file may import from its folder and from the harness'
finds 'import theirs' 'one/case.py:1: no module theirs .*' 'but not from another folder'
finds 'from other import theirs' 'one/case.py:1: no module other .*' 'nor by the name of that folder'
finds 'from harness.tools import gone' 'one/case.py:1: harness.tools has no gone' \
    'a missing name is found'
finds $'from harness import tools\ntools.gone()' 'one/case.py:2: tools has no gone' \
    'also behind the name of its module'
finds 'return' 'one/case.py:1: .*outside function' 'so is a file that does not compile'

is "$(import_faults "$root/tests")" '' 'every Python file compiles, and its imports resolve'
is "$(find "$root/tests" -name '*.py' -type l)" '' 'none is a link into another folder'
is "$(files_with PYTHONPATH)" lib/tap.sh 'only tap.sh sets PYTHONPATH'
is "$(files_with 'sys\.path')" bench/all 'only the benchmarks, which run without it, edit sys.path'
is "$(files_with 'def api\(')" harness/broker.py 'there is one api()'
is "$(files_with 'HTTPS?Connection|urllib\.request' --include='*.py')" harness/broker.py \
    'and no other HTTP client'
# vectors.py prints a table, from which its shell script makes TAP.
is "$(files_with "[\"'](not ok|Bail out!|1\\.\\.[{%])|print\\(f?[\"']#[ \"']" --include='*.py')" \
    'harness/tap.py lib/vectors.py' 'there is one TAP writer'

undescribed=()
for file in "$root"/tests/harness/[a-z]*.py; do
    name=${file##*/}
    grep -q "^    ${name%.py}  " "$root/tests/harness/__init__.py" || undescribed+=("$name")
done
is "${undescribed[*]}" '' '__init__.py says what each module is for'

# dying PROGRAM: runs a function of dying_threads.py
dying() (
    unset THREAD_FAILURES # or this script would fail
    exec_python build/dying_threads.py "$1"
)

run dying cases
exits 1 'a program fails with its cases'
is "$(grep -E '^(not )?ok' <<<"$out")" "\
not ok 1 - a thread dies
ok 2 - a neighbour runs meanwhile
not ok 3 - a thread of a thread dies
not ok 4 - a timer dies
not ok 5 - nobody reads a future
ok 6 - a failed future is read
not ok 7 - an action of a relay fails
ok 8 - a relay cuts its connection
ok 9 - a relay has no target
not ok 10 - a hold cannot begin
not ok 11 - a message is returned to the publisher
ok 12 - a full queue refuses the publisher
not ok 13 - an action in the background fails
ok 14 - a thread outlives its virtual host" 'a thread that dies fails its case, and no other'
is "$(grep -c '^# FileNotFoundError: planted' <<<"$out")" 7 'the cases show the exception'
has "$out" UnroutableError 'also that of the publisher'
is "$err" '' 'and the program has no failure of its own'

for program in thread_without_a_case future_without_a_case thread_after_its_case; do
    run dying "$program"
    exits 1 "a ${program//_/ } fails a program that would exit with 0"
    has "$err" 'FileNotFoundError: planted' 'which shows the exception'
done

cat >beside.t <<'END'
. "$1/tests/lib/tap.sh"
(exec_python build/dying_threads.py thread_without_a_case) 2>/dev/null &
wait
pass 'the script ignores how the program ends'
done_testing
END
run bash beside.t "$root"
exits 1 'a thread of a program beside a script fails that script'
has "$out" '# FileNotFoundError: planted' 'which shows the exception'

done_testing
