#!/bin/bash
#
# What applications still use beside the files: their own bindings, the objects of a worker,
# and a queue that is retired while publishers go on.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

queues() {
    api GET "definitions/$vhost" | jq -r '[.queues[].name] | sort | join(" ")'
}

# keys QUEUE: those of its bindings
keys() {
    api GET "definitions/$vhost" |
        jq -r --arg queue "$1" '[.bindings[] | select(.destination == $queue) | .routing_key] | sort | join(" ")'
}

jq -n '{exchanges: [{name: "in", type: "topic"}, {name: "devices", type: "topic"}],
        queues: [{name: "a"}, {name: "b"}],
        bindings: [("a", "b") | {source: "in", destination: ., routing_key: "k"}]}' >base.json

deploy .
pika 'channel.queue_bind("a", "devices", "d1"); channel.queue_bind("a", "in", "old")'
on_broker sync --yes base.json
is "$status $(keys a)" '3 d1 k' 'sync keeps a binding from an exchange that the file does not bind to the queue'
write '.queues[0].foreign_bindings = "yes"'
on_broker sync --yes d.json
like "$status $err" '^2 .*foreign_bindings.*true or false' 'foreign_bindings is a truth value'
write '.queues[0] += {foreign_bindings: true, arguments: {"x-max-length": 9}}'
on_broker sync --yes --owns-vhost d.json
is "$status $(keys a)" '0 d1 k' 'with it, the binding is no drift, and outlasts a replacement'
write '.queues[0] += {foreign_bindings: true, name: "c", renamed_from: "a"} | del(.bindings[0])'
on_broker sync --yes --against before.json d.json
is "$status $(keys c)" '0 d1 k' 'and a rename, even if the earlier file had one'

deploy .
pika 'name = "reply_0123456789abcdef0123456789abcdef"
channel.exchange_declare(name, "fanout", auto_delete=True)
channel.queue_declare(name, durable=True, arguments={"x-expires": 600000})
channel.queue_bind(name, name); channel.exchange_bind(name, "in", "k")'
on_broker export
hasnt "$out" reply_ "export leaves out a worker's queue, exchange and bindings"
has "$err" "exchange 'reply_" 'with a warning'
on_broker sync --yes --owns-vhost base.json
like "$status $(queues)" '^0 a b reply_' 'and sync neither deletes them nor finds drift'

deploy .
pika 'channel.queue_bind("b", "devices", "d1"); channel.basic_publish("in", "k", "kept")'
on_broker sync --yes --retire b base.json
like "$status $err" '^2 .*remove it from the files first' 'a queue of the file cannot be retired'
write 'del(.queues[1], .bindings[1])'
on_broker sync -n -o json --retire b d.json
echo "$out" >steps.json
jq '.vhost = "staging"' steps.json >staging.json
on_broker sync --steps staging.json d.json
like "$status $err" "^2 .*staging.json: was saved for vhost 'staging', not '$vhost'" \
    'steps of another vhost are refused as such'
on_broker sync --steps steps.json d.json
is "$status $(queues), $(keys b)" '3 a b, ' 'saved steps retire a queue: it is unbound, and keeps its messages'
has "$err" "will not delete queue 'b': it has 1 message" 'which is the reason given'
paste_commands
is "$failures$(wc -l <retired.jsonl)" 1 'the printed commands export and discard them'
on_broker prune --expect 1 --retire b d.json
is "$status $(queues)" '0 a' 'prune then deletes it'
on_broker sync --yes --retire b d.json
like "$status $err" "^0 .*queue 'b' is not retired" 'and the option may stay for another run'

deploy '.queues[0].arguments = {"x-dead-letter-exchange": "devices"} |
    .bindings[1] += {source: "devices", routing_key: "#"}'
jq 'del(.queues[1], .bindings[1])' before.json >d.json
on_broker prune --expect 0 --retire b d.json
is "$status $(keys b)" '3 #' 'a queue stays bound if it is the end of a dead-letter route'

deploy .
pika 'channel.basic_publish("in", "k", "kept")'
jq --arg vhost "$vhost" 'del(.queues[1], .bindings[1]) | map_values(map(.vhost = $vhost))' base.json >whole.json
run "$lilyq" sync --yes --whole-file --retire b --url "${url%/*}" "${managed[@]}" whole.json
is "$status $(queues), $(keys b)" '3 a b, ' 'a whole file retires it too'
paste_commands
is "$failures" '' 'with commands for its vhost'

new_vhost
cat >old.json <<'END'
{"queues": [{"name": "b"}, {"name": "b.retry.v2.600000ms", "arguments": {
   "x-message-ttl": 600000, "x-dead-letter-exchange": "amq.direct", "x-dead-letter-routing-key": "k"}}],
 "bindings": [{"source": "amq.direct", "destination": "b", "routing_key": "k"}]}
END
apply old.json "${managed[@]}"
queue a >new.ini
apply new.ini
pika 'channel.queue_bind("a", "amq.direct", "k"); channel.basic_publish("", "b.retry.v2.600000ms", "waits")'
on_broker sync --yes --retire b new.ini
is "$status $(keys b)" '3 k' 'a retry keeps its way back, though another queue has that key'

new_vhost
{ queue a && queue b; } >old.ini
apply old.ini
pika 'channel.basic_publish("", "b", "kept"); channel.basic_publish("", "b.dlq.v2", "dead")'
on_broker sync --yes --against old.ini --retire b new.ini
like "$status $(keys b), $(queues)" '^3 , .* b b.dlq.v2$' 'an entry is unbound, and keeps its dead-letter queue'
paste_commands
on_broker sync --yes --against old.ini --retire b new.ini
unlike "$status $failures$(queues)" '^[^0]|lilyq| b' 'and goes once its queues are empty'

done_testing
