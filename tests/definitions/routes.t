#!/bin/bash
#
# Policies that would let waiting messages be dead-lettered into nothing.

# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

new_vhost
jq -n '{exchanges: [{name: "dead", type: "direct"}, {name: "rest", type: "fanout"},
                    {name: "nowhere", type: "fanout"}, {name: "topics", type: "topic"}],
        queues: [{name: "expiring", arguments: {"x-message-ttl": 86400000}},
                 {name: "limited", arguments: {"x-queue-type": "quorum",
                                               "x-dead-letter-exchange": "nowhere"}},
                 {name: "dlq"}, {name: "small", arguments: {"x-max-length": 1}}],
        bindings: [{source: "rest", destination: "dlq"},
                   {source: "topics", destination: "dlq", routing_key: "dead.*"}]}' |
    jq "$(policy alternate dead 0 '"alternate-exchange": "rest"') |
        $(policy route expiring 0 '"dead-letter-exchange": "dead"')" >base.json
apply base.json "${managed[@]}" --ignore LQ047:limited
pika 'for queue in ["expiring", "limited"] * 2:
    channel.basic_publish("", queue, "")'
refused 4 "policy 'p': the change of 'alternate-exchange' would" \
    "$(policy p dead 1 '"max-length": 9')" "${managed[@]}"
route='"dead-letter-exchange": "", "dead-letter-routing-key"'
for target in small expiring; do
    refused 4 "from queue 'expiring'" "$(policy p expiring 1 "$route: \"$target\"")" "${managed[@]}"
done
refused 4 "'delivery-limit' would" "$(policy p limited 1 '"delivery-limit": 1')" "${managed[@]}"
write "$(policy p expiring 1 '"dead-letter-exchange": "topics", "dead-letter-routing-key": "dead.a"')"
apply d.json "${managed[@]}"
exits 0 'a route through a wildcard is accepted'

new_vhost
jq -n '{queues: [{name: "work"}, {name: "waiting"}, {name: "delay", arguments: {
    "x-message-ttl": 86400000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "work"}}]}' \
    >base.json
apply base.json
pika 'for queue in ["delay", "waiting"] * 5:
    channel.basic_publish("", queue, "")'
limit=$(policy p work 0 '"max-length": 2')
refused 4 "'--expect 3'" "$limit" "${managed[@]}"
refused 4 "not what '--expect' says" "$limit" "${managed[@]}" --expect 4
refused 2 'must be a number' "$limit" "${managed[@]}" --expect 5-1
write "$limit | $(policy ttl waiting 0 '"message-ttl": 1')"
apply d.json "${managed[@]}" --expect 3
exits 0 'the user can agree to the number, and a new TTL adds nothing to it'
is "$(pika 'print(channel.queue_declare("waiting", passive=True).method.message_count)')" 5 \
    'it does not expire the messages that wait'

done_testing
