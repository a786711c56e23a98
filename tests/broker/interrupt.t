#!/bin/bash
#
# apply that ends before its time: interrupted, or out of time. What it says is
# what the broker has, and another run completes it.

. "${BASH_SOURCE[0]%/*}/lib.sh"

for ((i = 0; i < 5; i++)); do
    queue "q$i" 'retry_attempts = 5'
done >lilyq.ini
total=35

count_queues() {
    api GET "queues/$vhost?disable_stats=true" | jq length
}

# gate SCRIPT: makes a vhost, and sets $gate_url to a way there that holds back
# the first declaration of a queue until the script has ended.
gate() {
    new_vhost
    run_relay "$BROKER_PORT" gate queue.declare timeout "$patience" sh -c "$1"
    gate_url=${url/:$BROKER_PORT/:$peer_port}
}

completes() {
    apply lilyq.ini
    exits 0 'another run completes it'
    is "$(count_queues)" "$total" 'and all is there'
}

# apply checks for a signal at intervals: the last sleep is longer than one.
gate "kill -INT \$(cat pid)
    timeout $patience sh -c 'until grep -q stopping \"\$0\"; do sleep 0.02; done' '$err_file'
    sleep 0.5"
run sh -c 'echo $$ >pid && exec "$@"' - env --default-signal=INT \
    "$lilyq" apply -o json --max-in-flight 4 --url "$gate_url" lilyq.ini
printf '%s\n' "$out" "$err" >>"$seen"
exits 5 'an interrupt ends a run that has written as partly applied'
has "$err" 'lilyq: interrupted, partly applied: created 3 exchanges' 'and is told'
like "$err" '^lilyq: stopping' 'after the news that it stops'
is "$(grep -c 'partly applied' <<<"$err")" 1 'once'
there=$(count_queues)
ok 'no queue is declared but those in flight' test "$there" -le 4
# Answers that a slow broker gives too late are reported as uncertain.
read -r created uncertain not_done < <(jq -r \
    '.summary.queues | [.created, .uncertain, .not_done] | @tsv' <<<"$out")
ok 'the report has what is there' \
    test $((created <= there && there <= created + uncertain)) = 1
is "$not_done" $((total - created - uncertain)) 'and what is not'
is "$(jq .summary.bindings.created <<<"$out")" 0 \
    'no binding stands before all queues do'
completes

# The limit doubles until the run gets as far as the gate.
for ((limit = 1; limit < patience; limit *= 2)); do
    gate "touch held.$limit
        timeout $patience sh -c 'until test -e over.$limit; do sleep 0.05; done'"
    apply_to "$gate_url" --timeout $limit -o json lilyq.ini
    touch over.$limit
    [[ ! -e held.$limit ]] || break
done
like "$err" "not done within $limit s" 'says that the time is up'
exits 5 'ends as partly applied'
completes

# A progress bar: after a second, on a terminal only, and gone at the end.
if command -v script >/dev/null; then
    export TERM=xterm
    gate 'sleep 1.1'
    printf -v command '%q ' "$lilyq" apply --url "$gate_url" lilyq.ini
    script -qec "$command" /dev/null </dev/null >terminal
    like "$(<terminal)" $'\r\e\\[K\\[#*-*\\] +[0-9]+ % of [0-9]+' \
        'shows a bar on a terminal'
    like "$(<terminal)" $'\r\e\\[K +created' \
        'and takes it away before the report'
    gate 'sleep 1.1'
    apply_to "$gate_url" -v lilyq.ini
    hasnt "$err" % 'shows none elsewhere'
    gate 'sleep 1.1'
    echo '{"policies": [{"name": "p", "pattern": "^b$", "definition": {"max-length": 9}}]}' >d.json
    printf -v command '%q ' "$lilyq" sync --yes --url "$gate_url" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT" d.json
    run script -qec "$command" /dev/null </dev/null
    exits 0 'a sync runs on a terminal'
    hasnt "$out" '% of 0' 'without a bar for a part that has nothing to do'
else
    skip 'shows a bar on a terminal' 'script(1) makes the terminal'
fi

no_password_shown
done_testing
