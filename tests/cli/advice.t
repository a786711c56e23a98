#!/bin/bash
#
# Advice names sync, says what it costs, and has only commands that lilyq accepts.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

reserve_port
export LILYQ_URL=amqp://$closed LILYQ_MANAGEMENT_URL=http://$closed

is "$("$lilyq" --help | awk '/^  [a-z]/ { print $1 }' | head -n 4 | xargs)" 'plan apply diff sync' \
    'the help starts with the four commands of the usual work'

# Every command in quotes that the program can print, but for those that it completes,
# and for a sentence about what an option takes.
grep -aoE "'lilyq [a-z][[:print:]]*" "$lilyq" | grep -v "' takes saved" |
    grep -oE "'lilyq [a-z][^'%>]*'" | tr -d "'" | sort -u >commands.txt
ok 'the program has commands in its texts' test "$(wc -l <commands.txt)" -gt 20
while read -ra words; do
    run "$lilyq" "${words[@]:1}" --help
    exits 0 "${words[*]} has known options, each with its value"
done <commands.txt
is "$(grep -E '^lilyq (migrate|prune)' commands.txt | grep -v -e --dry-run | xargs)" \
    'lilyq migrate lilyq prune' 'only the help of permissions and of migrate names migrate or prune'

"$lilyq" init >lilyq.ini
# broker TYPE KEY...: an export in which the entry's exchange has a type, and other teams' bindings.
broker() {
    "$lilyq" plan -q -o definitions | jq --arg type "$1" '.exchanges[0].type = $type
        | .queues += [.queues[0] | .name = "audit"]
        | .bindings += [.bindings[0] + {destination: "audit", routing_key: $ARGS.positional[]}]' \
        --args "${@:2}" >export.json
}
broker topic 'orders.#' refunds
run "$lilyq" diff --definitions export.json
has "$out" "the wildcard bindings of queue 'audit' with key 'orders.#' would stop matching" \
    'before a topic exchange becomes direct, diff says whose bindings stop matching'
broker topic refunds
run "$lilyq" diff --definitions export.json
unlike "$status $out" '^[^3]|stop matching' 'exact keys go on matching'
broker fanout ''
run "$lilyq" diff --definitions export.json
has "$out" 'the bindings of this fanout exchange would stop matching' 'those of a fanout exchange do not'

done_testing
