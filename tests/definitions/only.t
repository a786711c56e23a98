#!/bin/bash
#
# '--only' with definitions files: what a name brings, and that the rest is left alone.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

cat >base.json <<'END'
{"exchanges": [
  {"name": "in", "type": "topic"}, {"name": "shop", "type": "topic"},
  {"name": "wait", "type": "fanout"}, {"name": "spare", "type": "fanout"},
  {"name": "dead", "type": "direct", "arguments": {"alternate-exchange": "lost"}},
  {"name": "lost", "type": "fanout"}],
 "queues": [
  {"name": "orders", "arguments": {"x-dead-letter-exchange": "wait"}},
  {"name": "refunds", "arguments": {"x-dead-letter-exchange": "wait"}},
  {"name": "waiting", "arguments": {"x-dead-letter-exchange": "shop", "x-message-ttl": 1000}},
  {"name": "mail"}, {"name": "mail.big"}, {"name": "unrouted"}],
 "bindings": [
  {"source": "in", "destination": "shop", "destination_type": "exchange", "routing_key": "#"},
  {"source": "shop", "destination": "orders", "routing_key": "order"},
  {"source": "shop", "destination": "refunds", "routing_key": "refund"},
  {"source": "wait", "destination": "waiting"}, {"source": "lost", "destination": "unrouted"}],
 "policies": [
  {"name": "mails", "pattern": "^mail", "apply-to": "queues",
   "definition": {"max-length": 10, "dead-letter-exchange": "dead"}},
  {"name": "big", "pattern": "big$", "priority": 1, "definition": {"max-length": 1000}}]}
END

# part NAME [FILE...]: the exchanges, queues and policies that it chooses
part() {
    "$lilyq" plan --fail-on never -o definitions --only "$@" base.json 2>/dev/null |
        jq -r '[.exchanges, .queues, .policies // [] | map(.name) | sort | join(" ")] | join(" | ")'
}

is "$(part orders)" 'in shop wait | orders waiting | ' \
    'a queue brings its sources and its retry queue, but not the others that share that'
is "$(part mail)" 'dead lost | mail unrouted | big mails' \
    'and its policy, the exceptions to that, and the route of its dead letters'
is "$(part spare)" 'spare |  | ' 'an exchange comes alone'
is "$(part shop)" 'in shop |  | ' 'or with the exchanges that feed it'
is "$(part dead)" 'dead lost | unrouted | ' 'and with its alternate route'
is "$(part big)" ' |  | big' 'a policy comes alone'
is "$(part mails)" 'dead lost | unrouted | big mails' 'or with its dead-letter route'

run "$lilyq" plan --only order --only nothing base.json
exits 2 'unknown names are refused'
like "$err" "'order'; did you mean 'orders'.*named 'nothing'" 'all at once'
run "$lilyq" lint --fail-on never -o json --only orders base.json
exits 0 'lint takes a part too'
hasnt "$out" mail.big 'and reports nothing of the rest'

new_vhost
declare_queue refunds '{"durable": true}'
declare_queue neighbour '{"durable": true}'
apply base.json "${managed[@]}"
exits 4 'a conflict blocks the whole file'
apply base.json "${managed[@]}" --only orders --only mail
exits 0 'but not a part without it'
is "$(contents | jq -r '.queues | map(.name) | sort | join(" ")')" \
    'mail neighbour orders refunds unrouted waiting' 'which is all that is declared'
run "$lilyq" diff --url "$url" "${managed[@]}" base.json --only orders --owns-vhost
is "$status $out" '0 ' 'the rest is neither missing nor left over'
run "$lilyq" diff --url "$url" --fail-on missing,different,unexpected,shadowed base.json \
    --only orders
exits 0 'over AMQP too, apart from the bindings'
api POST "bindings/$vhost/e/shop/q/orders" '{"routing_key": "old"}'
run "$lilyq" diff --url "$url" "${managed[@]}" base.json --only orders
like "$status $out" "^3 .*'old'" 'a further binding of the queue is drift'
hasnt "$out" refunds 'and the other conflict is not shown'

{ queue first && queue second; } >lilyq.ini
write '.queues += [{name: "audit"}] | .bindings += [
    {source: "orders", destination: "audit", routing_key: "first"},
    {source: "in", destination: "second", routing_key: "#"}]'
mv d.json base.json
like "$(part second lilyq.ini)" '^in orders [^|]*\| second second[^ ]* [^|]*\| $' \
    'beside entries, an entry brings its bindings of the file'
is "$(part audit lilyq.ini)" 'orders | audit | ' "and a queue of the file an entry's exchange"
new_vhost
for name in audit second; do
    for format in tree json dot; do
        run "$lilyq" plan --fail-on never -o $format lilyq.ini base.json --only $name
        exits 0 "$name as $format"
    done
    run "$lilyq" diff --url "$url" "${managed[@]}" -o junit lilyq.ini base.json --only $name
    exits 3 "$name is missing"
    apply lilyq.ini base.json "${managed[@]}" --only $name
    exits 0 'is applied'
    run "$lilyq" diff --url "$url" "${managed[@]}" lilyq.ini base.json --only $name
    exits 0 'and is in sync'
done

no_password_shown
done_testing
