#!/bin/bash
#
# The guide's way from mirrored queues to quorum queues, word for word, on three
# nodes and beside a publisher and a consumer.

cluster_size=3
# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/../definitions/lib.sh"

! at_least 4.0.0 || skip_all 'this RabbitMQ has no mirrored queues'

# The commands of the guide's section, each ended by a NUL.
commands() {
    awk '/^\.Sh / { on = /MIRRORED/ } /^\.Ed/ { literal = 0 }
        on && literal { sub(/\\e$/, "\\"); printf "%s%s", /^ / ? "\n" : "\001", $0 }
        /^\.Bd/ { literal = 1 } END { printf "\001" }' "$root/man/lilyq-guide.7" |
        tail -c +2 | tr '\001' '\0'
}

new_vhost
api POST "definitions/$vhost" "$(jq '(.exchanges, .queues)[] += {durable: true, auto_delete: false}' <<<'{
  "exchanges": [{"name": "shop", "type": "topic"},
                {"name": "dead", "type": "fanout"}],
  "queues": [{"name": "orders"}, {"name": "audit"},
             {"name": "dead"}, {"name": "mail"}],
  "bindings": [
    {"source": "shop", "destination": "orders", "destination_type": "queue", "routing_key": "order.*"},
    {"source": "shop", "destination": "audit", "destination_type": "queue", "routing_key": "#"},
    {"source": "dead", "destination": "dead", "destination_type": "queue", "routing_key": ""}],
  "policies": [
    {"name": "mirror", "pattern": ".*", "apply-to": "queues", "priority": 0,
     "definition": {"ha-mode": "all", "ha-sync-mode": "automatic", "ha-promote-on-shutdown": "always"}},
    {"name": "orders", "pattern": "^(orders|mail)$", "apply-to": "queues", "priority": 1,
     "definition": {"ha-mode": "exactly", "ha-params": 2, "queue-mode": "lazy",
                    "queue-master-locator": "client-local", "dead-letter-exchange": "dead"}}]}')"

# publish FIRST LAST PAUSE: prints each confirmed number; the file `stop` ends it
publish() {
    pika 'import os
for number in range(int(sys.argv[2]), int(sys.argv[3]) + 1):
    try:
        channel.basic_publish("shop", "order.new", str(number), pika.BasicProperties(delivery_mode=2))
        print(number, flush=True)
    except pika.exceptions.NackError:
        pass
    channel.connection.sleep(float(sys.argv[4]))
    if os.path.exists("stop"):
        break' "$@"
}

publish 1 20 0 >/dev/null
publish 21 9999 0.2 >arrived &
publisher=$!

# A consumer that reconnects, and prints its messages until the file `stop` exists.
# It stays away while the file `paused` exists.
deadline=$((SECONDS + 2 * patience))
until [[ -e stop ]] || ((SECONDS > deadline)); do
    [[ ! -e paused ]] || { sleep 0.2 && continue; }
    pika 'import os
for method, _, body in channel.consume("mail", inactivity_timeout=0.2):
    if method:
        channel.basic_ack(method.delivery_tag)
        print(body.decode(), flush=True)
    if os.path.exists("stop") or os.path.exists("paused"):
        break' 2>/dev/null || sleep 0.5
done >mail &
is_consumed() {
    [[ $(api GET "consumers/$vhost") == *'"mail"'* ]]
}
wait_until 'the API shows the consumer' is_consumed

has_no_consumer() {
    [[ $(pika 'print(channel.queue_declare("mail", passive=True).method.consumer_count)') == 0 ]]
}

mkdir bin && ln -s "$lilyq" bin/lilyq
export LILYQ_URL=$url LILYQ_MANAGEMENT_URL=${managed[1]}
statuses=()
while IFS= read -r -d '' command; do
    # Before 3.12, a policy cannot apply to the classic queues alone.
    if [[ $command == *--dry-run* ]] && ! at_least 3.12; then
        PATH=$PWD/bin:$PATH run bash -c "$command" </dev/null
        exits 4 'this version cannot change the policy beside a consumer'
        has "$err" '- stop the consumers' 'and the refusal says what to do'
        touch paused
        wait_until 'the consumer has left' has_no_consumer
    fi
    PATH=$PWD/bin:$PATH run bash -c "$command" </dev/null
    statuses+=("$status")
    diag "\$ $command"$'\n'"$err"
    [[ $command != *' lint '* ]] || has "$err" ' 0 errors' 'lint only warns'
    [[ $command != *--to-quorum* ]] || has "$err" ha-mode 'export names the mirroring'
done < <(commands)
is "${statuses[*]}" '0 0 0 3 3 0' 'only lint and the dry run find something'
ok 'the publisher is still connected' kill -0 "$publisher"
[[ -e paused ]] || has "$err" 'closing connection' 'the consumer was running'
rm -f paused
pika 'channel.basic_publish("", "mail", "hello")'
wait_until 'it consumes the new queue' grep -q hello mail
cp arrived confirmed && touch stop

is "$(contents | jq -c '[[.queues[].arguments["x-queue-type"]], [.policies[].definition]]')" \
    '[["quorum","quorum","quorum","quorum"],[{"dead-letter-exchange":"dead"}]]' \
    'the queues are quorum queues, and nothing asks for mirrors'
for name in orders audit; do
    pika 'while (body := channel.basic_get(sys.argv[2], auto_ack=True)[2]) is not None:
    print(body.decode())' $name >found
    is "$(head -n 20 found)" "$(seq 20)" "$name has its backlog, in order"
    is "$(grep -vxFf found confirmed)" '' 'and every message that was confirmed meanwhile'
done
isnt "$(<confirmed)" '' 'of which there were some'

# Prints the node of each queue, which for a quorum queue is that of its leader.
homes() {
    api GET "queues/$vhost?disable_stats=true" | jq -c 'sort_by(.name) | map([.name, .node // .leader])'
}

new_vhost
for member in $(api GET nodes | jq -r '.[].name'); do
    api PUT "queues/$vhost/on-${member%@*}" "{\"durable\": true, \"node\": \"$member\"}"
done
before=$(homes)
is "$(jq 'map(.[1]) | unique | length' <<<"$before")" 3 'three queues are on three nodes'
contents | jq '.queues[].arguments = {"x-queue-type": "quorum"}' >spread.json
LILYQ_URL=$url run "$lilyq" migrate --publishers-stopped spread.json
exits 0 'they become quorum queues'
is "$(homes)" "$before" 'whose leaders are where the old queues were'

done_testing
