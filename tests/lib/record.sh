# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # the variables are shared with tests/run
#
# For tests/run: the record of results, with which `.ci/run full` continues an earlier run.
#
#   LILYQ_TEST_RECORD=DIR  A program that has passed leaves DIR/DIGEST.passed, with its
#                          microseconds and its TAP, and does not run again. One that has
#                          failed leaves DIR/DIGEST.failed. tests/lib/digest has the rules.
#   LILYQ_TEST_LOG=FILE    gets a line for each program. Tabs separate its passed tests,
#                          failed tests, microseconds, and name with the notes.

record=${LILYQ_TEST_RECORD:-}
log=${LILYQ_TEST_LOG:-/dev/null}
unset LILYQ_TEST_RECORD LILYQ_TEST_LOG
system=''   # the digest of the system
digests=()  # of each program that has been looked up; '' if it cannot be recorded
recorded=() # of each program, 'true' if its pass is from the record

# Whether the settings in $1 make a +COMMAND a check of its own.
has_inputs() {
    [[ $'\n'$1 == *$'\n'INPUTS=* ]]
}

open_record() {
    ! $stress || record=''
    [[ -n $record ]] || return 0
    mkdir -p "$record" && system=$("$tests/lib/digest" --system)
}

# Prints the digest of program number $1.
digest_of() (
    export_settings "$1"
    "$tests/lib/digest" "${programs[$1]}" "$system" "${settings[$1]}" "${needs[$1]}" "$wrapper"
)

# Whether program number $1 has passed before. If so, leaves its files as run_program does.
restore_pass() {
    local micros
    [[ -n $record && ! -v digests[$1] ]] || return 1
    digests[$1]=''
    [[ ${programs[$1]} != +* ]] || has_inputs "${settings[$1]}" || return 1
    digests[$1]=$(digest_of "$1")
    [[ -s $record/${digests[$1]}.passed ]] || return 1
    { read -r micros && cat >"$work/$1.tap"; } <"$record/${digests[$1]}.passed"
    echo "0 $micros 0" >"$work/$1.result"
    : >"$work/$1.times"
    recorded[$1]=true
}

# record_result NUMBER FAILED-TESTS MICROSECONDS
record_result() {
    local -r entry=$record/${digests[$1]:-}
    [[ -n ${digests[$1]:-} && -z ${recorded[$1]:-} ]] || return 0
    # If an input has changed meanwhile, the result belongs to neither digest.
    [[ $(digest_of "$1") == "${digests[$1]}" ]] || return 0
    if (($2 > 0)); then
        : >"$entry.failed"
    else
        { echo "$3" && cat "$work/$1.tap"; } >"$entry.$$" && mv "$entry.$$" "$entry.passed"
    fi
}

# Prints what the record says of program number $1, in parentheses.
describe_record() {
    local -r entry=$record/${digests[$1]:-}
    [[ -z ${recorded[$1]:-} ]] || printf ' (recorded)'
    [[ ! -e $entry.passed || ! -e $entry.failed ]] || printf ' (unstable)'
}
