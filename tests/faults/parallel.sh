# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # tap.sh and lib.sh set and use them
#
# Runs cases that mostly wait side by side. Source it after lib.sh.
#
#   start_case CMD...   runs the command in the background, with its own directory,
#                       virtual hosts and at_exit. It first waits until fewer than
#                       PARALLEL_CASES=5 run.
#   finish_cases        waits for all cases, and reports their tests in order

case_pids=()
reported_cases=0
at_exit 'stop_cases'

stop_cases() {
    local pid
    for pid in "${case_pids[@]:reported_cases}"; do
        kill "$pid" 2>/dev/null && wait "$pid"
    done
}

running_cases() {
    local pid
    for pid in "${case_pids[@]:reported_cases}"; do
        has_ended "$pid" || echo "$pid"
    done
}

# run_case NUMBER CMD...: in a subshell, which ends as a script does
run_case() {
    tmp=$tmp/case-$1 tap_scratch=$tap_scratch/case-$1
    out_file=$tap_scratch/out err_file=$tap_scratch/err
    tap_count=0 tap_failed=0 tap_exit_commands=()
    vhost_number=$((1000 * ($1 + 1)))
    mkdir "$tmp" "$tap_scratch" && cd "$tmp" || exit 1
    trap tap_finish EXIT
    trap 'exit 143' TERM
    "${@:2}"
    done_testing
}

start_case() {
    local -r number=${#case_pids[@]}
    local running
    mapfile -t running < <(running_cases)
    ((${#running[@]} < ${PARALLEL_CASES:-5})) || wait -n "${running[@]}"
    run_case "$number" "$@" >"$tap_scratch/case-$number.tap" &
    case_pids+=($!)
}

finish_cases() {
    local line complete
    for (( ; reported_cases < ${#case_pids[@]}; reported_cases++)); do
        wait "${case_pids[reported_cases]}"
        complete=false
        while IFS= read -r line; do
            if [[ $line =~ ^(not )?ok\ [0-9]+(.*) ]]; then
                [[ -z ${BASH_REMATCH[1]} ]] || ((++tap_failed))
                echo "${BASH_REMATCH[1]}ok $((++tap_count))${BASH_REMATCH[2]}"
            elif [[ $line == 1..[1-9]* ]]; then
                complete=true
            else
                echo "$line"
            fi
        done <"$tap_scratch/case-$reported_cases.tap"
        $complete || fail "case $reported_cases runs to its end"
    done
}
