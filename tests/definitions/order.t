#!/bin/bash
#
# The order of policies, operator policies and bindings, and the changes that have no safe order.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

jq -n '{exchanges: [{name: "in", type: "direct"}, {name: "rest", type: "fanout"}],
        queues: [{name: "a"}, {name: "b"}]}' >base.json

# [count=3] steps COMMAND [ARGUMENT...]: the first steps of a dry run that set a policy or bind
steps() {
    on_broker "$1" --dry-run -o json "${@:2}"
    jq -r --argjson count "${count:-3}" \
        '[.steps[].text | select(test("policy|^bind"))][:$count] | join("; ")' <<<"$out"
}

# The queue 'a' rejects into an exchange. Its delay queue 'b' gets a TTL and both bindings.
rejects='.queues[0].arguments = {"x-dead-letter-exchange": "in", "x-dead-letter-routing-key": "b"}'
back='"dead-letter-exchange": "in", "dead-letter-routing-key": "a"'
bindings='.bindings += [("a", "b") | {source: "in", destination: ., routing_key: .}]'
other='.queues += [{name: "c"}] | .bindings = [{source: "rest", destination: "c"}]'
deploy "$rejects | $other" --ignore LQ047:a
write "$rejects | $other | $bindings | $(policy delay '^b' 0 "$back, \"message-ttl\": 500")"
jq '.queues[2].arguments["x-max-priority"] = 2' d.json >more.json
like "$(steps migrate more.json)" "^set policy 'delay'.*; bind queue 'a'.*; bind queue 'b'" \
    'migrate gives an unused delay queue its TTL, and then all its routes'
new_user binder '.*' '^a$' '.*'
api PUT "users/$user" "{\"password\": \"$user_password\", \"tags\": \"policymaker\"}"
LILYQ_PASSWORD=$user_password run "$lilyq" apply --url "$user_url" "${managed[@]}" d.json
is "$status $(api GET "policies/$vhost" | jq -r '.[].name')" '5 delay' \
    'apply has set the TTL when it fails to bind that queue'
deploy "$rejects | $other" --ignore LQ047:a
pika 'channel.basic_publish("", "b", "waits")'
for run in 'migrate more.json' 'sync d.json'; do
    # shellcheck disable=SC2086 # a command and its file
    like "$(steps $run)" "^bind queue 'a'.*; bind queue 'b'.*; set policy 'delay'" \
        "${run% *} gives a delay queue with messages its way back first"
done

retries="$(policy work '^a' 0 '"dead-letter-exchange": "", "dead-letter-routing-key": "b"')"
back='"dead-letter-exchange": "", "dead-letter-routing-key": "a"'
deploy .
write "$retries | $(policy delay '^b' 0 "$back") | .parameters = [{component: \"operator_policy\", name: \"ttl\",
    value: {pattern: \"^b\", \"apply-to\": \"queues\", definition: {\"message-ttl\": 500}}}] | .[][].vhost = \"$vhost\""
for use in 'is unused' 'is bound'; do
    like "$(steps sync --whole-file d.json)" "^set policy 'delay'.*operator policy 'ttl'.*set policy 'work'" \
        "a queue that $use gets its way back, then an operator's TTL, and then its messages"
    pika 'channel.queue_bind("b", "in", "b")'
done

# operator PATTERN KEYS: a filter that adds an operator policy
operator() {
    echo ".parameters = [{component: \"operator_policy\", name: \"ttl\", value: {pattern: \"$1\",
        \"apply-to\": \"queues\", definition: {$2}}}] | .[][].vhost = \"$vhost\""
}

# operator_ttl KEYS: a filter that gives 'b' an operator policy with a TTL and these keys
operator_ttl() {
    operator '^b' "\"message-ttl\": 500, $1"
}

deploy .
write "$(policy delay '^b' 0 "$back") | $(operator_ttl '')"
like "$(steps sync --whole-file d.json)" "operator policy 'ttl'[^;]*\$" 'the way back comes first even if nothing leads to the queue'
deploy "$(policy delay '^b' 0 "$back")"
write "$(policy delay '^b' 0 "$back, \"overflow\": \"reject-publish\"") | $(operator_ttl '"max-length": 20')"
like "$(steps sync --whole-file d.json)" "operator policy 'ttl'[^;]*\$" "an operator's length limit follows the policy that rejects publishes"

# depth QUEUE COUNT: whether it has so many ready messages
depth() {
    pika "assert channel.queue_declare('$1', passive=True).method.message_count == $2"
}

deploy "$(policy full '^b' 0 '"overflow": "reject-publish"')"
pika 'for _ in range(3): channel.basic_publish("", "b", "waits")'
api PUT "operator-policies/$vhost/ttl" '{"pattern": "^b", "apply-to": "queues", "definition": {"max-length": 2}}'
write "$(policy full '^b' 0 '"overflow": "drop-head"') | $(operator '^b' '"max-length": 9')"
apply d.json "${managed[@]}" --whole-file --update --policies
exits 0 "an operator's limit rises before a full queue stops rejecting publishes"
ok 'and no message is dropped' depth b 3

deploy .
pika 'channel.basic_publish("", "b", "waits")'
write "$retries | $(operator '^(a|b)' '"message-ttl": 900000')"
on_broker sync --yes --whole-file d.json
exits 0 'sync takes a queue for one in use although the statistics lack its message'

# The order of this change asks for counts, but is safe without them.
deploy "$other | $(policy all . 0 '"dead-letter-exchange": "rest"')"
write "$other | $(policy all . 0 '"dead-letter-exchange": "dlx"') | .exchanges += [{name: \"dlx\", type: \"fanout\"}] |
    .queues += [{name: \"dead\"}] | .bindings += [{source: \"dlx\", destination: \"dead\"}] | .[][].vhost = \"$vhost\""
reserve_port
run "$lilyq" apply --url "${url/:$BROKER_PORT/:$closed_port}" "${managed[@]}" --whole-file --policies d.json
exits 0 'the whole file is ordered without AMQP'

# The exchange 'in' gives up messages that its alternate exchange has kept so far.
unrouted='.queues += [{name: "c"}] | .bindings = [{source: "rest", destination: "c"}]'
replaced='.queues[2].arguments["x-max-priority"] = 2'
alternate='.exchanges[0].arguments = {"alternate-exchange": "rest"}'
# The dead-letter exchange of 'b' leads to 'in', though not with the key of 'b'.
late_ttl="$(policy delay '^b' 0 '"dead-letter-exchange": "amq.direct", "dead-letter-routing-key": "a", "message-ttl": 500') |
    .bindings += [{source: \"amq.direct\", destination: \"in\", destination_type: \"exchange\"}]"
deploy "$unrouted | $alternate"
write "$unrouted | $alternate | $replaced | $late_ttl |
    .exchanges += [{name: \"later\", type: \"fanout\"}] | .bindings += [{source: \"later\", destination: \"b\"},
    {source: \"in\", destination: \"later\", destination_type: \"exchange\"}]"
like "$(count=4 steps migrate d.json)" "^set policy.*bind queue 'b'.*bind exchange 'later'" \
    'a new exchange binding follows the TTL and the binding behind it'

# by_header VALUE: a filter that binds the exchange 'later' to 'in' for that value of a header
by_header() {
    echo ".bindings += [{source: \"in\", destination: \"later\", destination_type: \"exchange\", arguments: {kind: \"$1\"}}]"
}

headers="$unrouted | $alternate | .exchanges[0].type = \"headers\" | .exchanges += [{name: \"later\", type: \"fanout\"}] | $(by_header old)"
deploy "$headers"
write "$headers | $(by_header new) | $replaced | $late_ttl |
    .bindings += [{source: \"later\", destination: \"b\"}]"
like "$(count=4 steps migrate d.json)" "^set policy.*bind queue 'b'.*bind exchange 'later'" \
    'also if that binding differs from a present binding only in its headers'
for_all='.policies[]["apply-to"] = "all"'
deploy "$unrouted | $(policy both '^(in|b)$' 0 '"alternate-exchange": "rest"') | $for_all"
write "$unrouted | $replaced | $(policy both '^(in|b)$' 0 "$back, \"message-ttl\": 500") | $for_all |
    .bindings += [{source: \"in\", destination: \"b\"}]"
pika 'channel.basic_publish("", "b", "waits")'
like "$(steps sync d.json)" "^bind queue 'b'" 'a binding that replaces an alternate exchange comes first, if its queue is in use'

# refuses_order WHAT COMMAND...: the command and its dry run name 'b', and write nothing
refuses_order() {
    local -r before=$(contents)
    on_broker "${@:2}" --dry-run d.json
    like "$status $err" "^4 .*queue 'b' would get messages before" "a dry run of $2 refuses $1"
    [[ $2 == apply ]] || set -- "$@" --yes
    on_broker "${@:2}" d.json
    like "$status $err" "^4 .*queue 'b' would get messages before.*Deploy in two runs" 'and so does the run'
    is "$(contents)" "$before" 'before its first write'
}

# returns: whether a message that is published to 'in' passes the delay queue, and arrives in 'a'
returns() {
    pika 'import time
channel.basic_publish("in", "", "retry")
until = time.time() + 30
while not channel.basic_get("a", auto_ack=True)[0]:
    assert time.time() < until
    time.sleep(0.1)'
}

# One policy takes the alternate exchange from 'in', and gives 'b', which takes its place, a TTL.
kept="$unrouted | $(policy both '^(in|b)$' 0 '"alternate-exchange": "rest"') | $for_all"
delay=$(policy delay '^b' 1 "$back, \"message-ttl\": 500")
cycle="$unrouted | $(policy both '^(in|b)$' 0 "$back, \"message-ttl\": 500") | $for_all |
    .bindings += [{source: \"in\", destination: \"b\"}]"
deploy "$kept"
write "$cycle"
refuses_order 'a change without a safe order' apply --policies
refuses_order 'it too' sync
write "$cycle | $replaced"
refuses_order 'it too' migrate --policies
for filter in "$kept | $delay" "$cycle"; do
    write "$filter"
    apply d.json "${managed[@]}" --policies
    exits 0 'a run of the advice passes'
done
ok 'and a message then waits, and returns' returns

bound='.bindings += [{source: "in", destination: "b"}]'
delay=$(policy delay '^b' 0 "$back, \"message-ttl\": 500")
deploy "$(policy old '^(b|new)' 0 '"max-length": 9000')"
write "$(policy delay '^new' 0 "$back, \"message-ttl\": 500") |
    .queues += [{name: \"new\"}] | .bindings = [{source: \"in\", destination: \"new\"}]"
on_broker sync --yes --owns-vhost d.json
like "$status $err" "^4 .*queue 'new' would get messages before" 'sync refuses a TTL that ties until a deletion'
cp d.json whole.json
jq "$(policy first '^new$' 1 "$back, \"message-ttl\": 500") | .queues += [{name: \"new\"}]" before.json >d.json
for file in d.json whole.json; do
    on_broker sync --yes --owns-vhost "$file"
    exits 0 'a run of the advice passes'
done
ok 'and a message then waits, and returns' returns

deploy "$(policy old '^b' 1 '"max-length": 9000')"
write "$retries | $bound | $delay"
refuses_order 'a TTL that only a deletion puts in force' sync --owns-vhost
first="$(policy old '^b' 1 '"max-length": 9000') | $(policy first '^b$' 2 "$back, \"message-ttl\": 500")"
for filter in "$first" "$retries | $bound | $delay"; do
    write "$filter"
    on_broker sync --yes --owns-vhost d.json
    exits 0 'a run of the advice passes'
done
ok 'and a message then waits, and returns' returns

# Operator policies follow the replacement of a queue, and the declarations precede it.
way_back="$unrouted | $replaced | $(policy delay '^b' 0 "$back")"
deploy "$unrouted"
write "$way_back | $bound | $(operator_ttl '')"
refuses_order "an operator's TTL beside a replacement" sync --whole-file
for filter in "$way_back" "$way_back | $bound"; do
    write "$filter | $(operator_ttl '')"
    on_broker sync --yes --whole-file d.json
    exits 0 'a run of the advice passes'
done
ok 'and a message then waits, and returns' returns

deploy "$(policy ttl '^b' 0 '"message-ttl": 500')"
write "$(operator_ttl '')"
on_broker sync --yes --whole-file --owns-vhost d.json
is "$status $(api GET "policies/$vhost" | jq length) $(api GET "operator-policies/$vhost" | jq length)" '0 0 1' \
    'sync moves a TTL from a policy to an operator policy'

done_testing
