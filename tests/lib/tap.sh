# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts use what is set here
#
# TAP for the scripts tests/*/*.t. A script starts with
#
#     . "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
#
# ends with `done_testing`, and may then rely on:
#
#   $root       the source tree
#   $build      the build directory: ${BUILD:-build}, absolute
#   $lilyq      the program under test: ${LILYQ:-$build/lilyq}, absolute
#   $patience   seconds after which what a script waits for counts as hanging, even
#               on a busy machine; tests/run ends a script that hangs by itself
#   $bad_host   a host name that the resolver rejects without asking a name server
#   $tmp        the script's own empty directory, where it also runs; removed
#               at the end, as is its own $HOME
#
# A test's name is a sentence and comes last. Tests count in the shell that
# sourced this file: not behind a pipe, not in a subshell.
#
#   run CMD...            runs it and sets $status, $out and $err (each without its
#                         last newlines); the exact bytes are in $out_file and
#                         $err_file. Standard input is empty unless redirected.
#   exits STATUS NAME     the last run exited with STATUS; else shows its stderr
#   ok NAME CMD...        the command succeeds
#   not_ok NAME CMD...    the command fails
#   is GOT WANT NAME      equal texts
#   isnt GOT OTHER NAME
#   like GOT ERE NAME     bash's =~, where ^ and $ are the ends of the text
#   unlike GOT ERE NAME
#   has GOT PART NAME     PART is somewhere in GOT
#   hasnt GOT PART NAME
#   same FILE FILE NAME   equal bytes
#   pass NAME, fail NAME, skip NAME REASON
#   diag TEXT...          a comment in the output
#   example PAGE COMMAND  prints what man/PAGE shows below "$ COMMAND..."
#   wait_until WHAT CMD...  repeats the command until it succeeds. After $patience, it
#                         ends the script as failed; WHAT is the event, as a clause.
#   has_ended PID         whether the process is gone
#   pause SECONDS         as sleep, without a process: for loops that wait
#   reserve_port          sets $closed_port to a loopback port that the script holds
#                         and that refuses connections, and $closed to 127.0.0.1:PORT
#   at_exit CMD           evaluated when the script ends, however it ends
#   python_test FILE [ARGUMENT...]
#                         runs the Python program tests/FILE, which prints all the TAP,
#                         and ends the script. It gets $LILYQ and every $BROKER_*.
#   exec_python FILE [ARGUMENT...]
#                         replaces a subshell with such a program, whatever it prints
#   skip_all REASON       ends the script: nothing here can run
#   bail_out REASON       ends the script as failed

set -u

. "${BASH_SOURCE[0]%/*}/environment.sh"
unset CDPATH # cd would print where it went

root=$(cd "${BASH_SOURCE[0]%/*}/../.." && pwd)
build=$(cd "$root" && realpath -m -- "${BUILD:-build}")
lilyq=$(cd "$root" && realpath -m -- "${LILYQ:-$build/lilyq}")
patience=300
bad_host=empty..label

# Python finds the package tests/harness, and leaves nothing in the source tree.
export PYTHONPATH=$root/tests PYTHONDONTWRITEBYTECODE=1

tap_count=0
tap_failed=0
tap_done=false
tap_exit_commands=()

tmp=$(mktemp -d "${TMPDIR:-/tmp}/lilyq-test.XXXXXX") || exit 1
tap_scratch=$(mktemp -d "${TMPDIR:-/tmp}/lilyq-run.XXXXXX") || exit 1
isolate_environment "$tap_scratch/home" || exit 1
out_file=$tap_scratch/out
err_file=$tap_scratch/err
export THREAD_FAILURES=$tap_scratch/thread-failures # see tests/harness/threads.py
status=0 out='' err=''

tap_finish() {
    local code=$? i
    trap '' INT TERM HUP
    for ((i = ${#tap_exit_commands[@]} - 1; i >= 0; i--)); do
        eval "${tap_exit_commands[i]}"
    done
    if [[ -s $THREAD_FAILURES ]]; then
        diag "a thread has failed:"$'\n'"$(<"$THREAD_FAILURES")"
        ((code != 0)) || code=1
    fi
    cd / && chmod -R u+rwx -- "$tmp" && rm -rf -- "$tmp" "$tap_scratch"
    if ! $tap_done && ((code == 0)); then
        echo "# ended without done_testing"
        exit 1
    fi
    exit "$code"
}
trap tap_finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

exec {tap_silence}<> <(:)
pause() {
    read -rt "$1" -u "$tap_silence" || :
}

wait_until() {
    local -r tap_event=$1 tap_deadline=$((SECONDS + patience))
    shift
    until "$@"; do
        ((SECONDS < tap_deadline)) || bail_out "waited $patience s until $tap_event"
        pause 0.02
    done
}

has_ended() {
    ! kill -0 "$1" 2>/dev/null
}

at_exit() {
    tap_exit_commands+=("$1")
}

reserve_port() {
    read -r closed_port < <(exec /usr/bin/python3 -S "$root/tests/lib/reserve_port.py") ||
        bail_out 'no port could be reserved'
    at_exit "kill $! 2>/dev/null"
    closed=127.0.0.1:$closed_port
}

exec_python() {
    export LILYQ=$lilyq "${!BROKER_@}"
    exec /usr/bin/python3 -B "$root/tests/$1" "${@:2}"
}

python_test() {
    tap_done=true
    (exec_python "$@")
    exit
}

example() {
    awk -v start="\$ $2" '
        index($0, start) == 1 { on = 1; continued = 1 }
        continued { continued = /\\e$/; next }
        on && /^(\.Ed|\$ )/ { exit }
        on' "$root/man/$1"
}

diag() {
    local line
    while IFS= read -r line || [[ -n $line ]]; do
        printf '# %s\n' "$line"
    done <<<"$*"
}

# Prints a test line, without characters in the name that would end or change it.
tap_line() {
    local name=${2//$'\n'/ }
    ((++tap_count))
    printf '%s %d - %s\n' "$1" "$tap_count" "${name//\#/\\#}"
}

pass() {
    tap_line ok "$1"
}

fail() {
    ((++tap_failed))
    tap_line 'not ok' "$1"
    diag "at $(tap_caller)"
}

# The line of the script that is running.
tap_caller() {
    local i
    for ((i = 1; i < ${#BASH_SOURCE[@]}; i++)); do
        if [[ ${BASH_SOURCE[i]} != "${BASH_SOURCE[0]}" ]]; then
            echo "${BASH_SOURCE[i]}:${BASH_LINENO[i - 1]}"
            return
        fi
    done
}

skip() {
    local name=${1//$'\n'/ }
    ((++tap_count))
    printf 'ok %d - %s # SKIP %s\n' "$tap_count" "${name//\#/\\#}" "$2"
}

skip_all() {
    tap_done=true
    echo "1..0 # SKIP $1"
    exit 0
}

bail_out() {
    echo "Bail out! $1"
    exit 1
}

run() {
    status=0
    if [[ -t 0 ]]; then
        "$@" >"$out_file" 2>"$err_file" </dev/null || status=$?
    else
        "$@" >"$out_file" 2>"$err_file" || status=$?
    fi
    tap_read out "$out_file"
    tap_read err "$err_file"
}

# Reads a file into a variable, without its last newlines and without NULs.
# Thousands of runs do this: it takes no process.
tap_read() {
    local tap_parts tap_text
    mapfile -d '' -t tap_parts <"$2"
    printf -v tap_text %s "${tap_parts[@]}"
    while [[ $tap_text == *$'\n' ]]; do
        tap_text=${tap_text%$'\n'}
    done
    printf -v "$1" %s "$tap_text"
}

exits() {
    if [[ $status == "$1" ]]; then
        pass "$2"
    else
        fail "$2"
        diag "exit status $status, expected $1; stderr:"
        diag "$err"
    fi
}

ok() {
    local -r name=$1
    shift
    if "$@"; then pass "$name"; else fail "$name"; fi
}

not_ok() {
    local -r name=$1
    shift
    if "$@"; then fail "$name"; else pass "$name"; fi
}

# Reports a comparison that was made already: RESULT GOT LABEL WANT NAME
tap_verdict() {
    if [[ $1 == 0 ]]; then
        pass "$5"
        return
    fi
    fail "$5"
    diag "got:"
    diag "$2"
    diag "$3:"
    diag "$4"
}

is() {
    [[ $1 == "$2" ]]
    tap_verdict $? "$1" 'expected' "$2" "$3"
}

isnt() {
    [[ $1 != "$2" ]]
    tap_verdict $? "$1" 'expected anything but' "$2" "$3"
}

like() {
    [[ $1 =~ $2 ]]
    tap_verdict $? "$1" 'expected a match of' "$2" "$3"
}

unlike() {
    [[ ! $1 =~ $2 ]]
    tap_verdict $? "$1" 'expected no match of' "$2" "$3"
}

has() {
    [[ $1 == *"$2"* ]]
    tap_verdict $? "$1" 'expected somewhere in it' "$2" "$3"
}

hasnt() {
    [[ $1 != *"$2"* ]]
    tap_verdict $? "$1" 'expected nowhere in it' "$2" "$3"
}

same() {
    if cmp -s -- "$1" "$2"; then
        pass "$3"
    else
        fail "$3"
        diag "$(diff -au -- "$2" "$1" | head -40)"
    fi
}

done_testing() {
    tap_done=true
    echo "1..$tap_count"
    exit $((tap_failed > 0))
}

cd "$tmp" || exit 1
