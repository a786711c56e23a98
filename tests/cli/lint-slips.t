#!/bin/bash
#
# The code and severity that each slip in a right retry topology gets.
# tests/hazards/slips.t lets a broker judge such slips.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

"$root/tests/lib/definitions" <<'END' | jq 'del(.users) | .policies[0, 1]."apply-to" = "queues"' >right.json
exchange events topic
exchange retry direct
exchange rest fanout
queue work
queue work.wait
queue unknown
binding events order.* work
binding retry wait work.wait
binding rest - unknown
policy route ^work$ dead-letter-exchange=retry dead-letter-routing-key=wait
policy delay ^work.wait$ message-ttl=100 dead-letter-exchange= dead-letter-routing-key=work
policy keep ^events$ alternate-exchange=rest
END

# shellcheck disable=SC2016 # these are variables of jq
words='def route: .policies[0]; def delay: .policies[1]; def keep: .policies[2];
    def add(pattern; priority; keys): .policies += [{vhost: "/", name: "p\(.policies | length)",
        pattern: pattern, priority: priority, definition: keys}];
    def other(pattern; priority): add(pattern; priority; {"queue-version": 2});
    def bind(source; key; to): .bindings[0] + {source: source, routing_key: key, destination: to};
    def neutral: walk(if type == "string" then gsub("work.wait"; "yard") else . end);'

# findings FILE: each finding as the first letter of its severity and its number, as in "e47".
findings() {
    "$lilyq" lint -q -o json "$1" |
        jq -r '[.findings[] | .severity[:1] + .code[3:]] | sort | join(",") | if . == "" then "-" else . end'
}

while read -r expected edit; do
    [[ $expected != '#' ]] || continue
    jq "$words $edit" right.json >slip.json
    jq '.policies |= reverse' slip.json >reversed.json
    is "$(findings slip.json) $(findings reversed.json)" "$expected $expected" "$edit"
done <<'END'
- .
- neutral
- other(".*"; -1)
# Ties: harm under some winners, under all, and under none.
w59 other("^work$"; 0)
w59 other("wait"; 0)
w59 other("events"; 0)
w59 add("wait"; 0; delay.definition | del(."message-ttl"))
w47 add("^work$"; 0; {"dead-letter-exchange": "gone"})
e47,w59 other("^work$"; 0) | del(.bindings[1])
e47,w59 reduce range(40) as $i (.; other("^work$"; 0)) | del(.bindings[1])
e47 add("^work$"; 0; route.definition + {"max-length": 9}) | del(.bindings[1])
e47,w59,w59 other("^work"; 0) | delay.definition."dead-letter-routing-key" = "gone"
e48,w59,w59 other("^work"; 0) | route.definition."message-ttl" = 5000
e59 add("wait"; 0; {"message-ttl": 100}) | del(delay.definition."message-ttl")
n56 add("wait"; 0; delay.definition + {"message-ttl": 200})
# Beyond the winners that are judged, no harm is certain.
w47,w59 reduce range(40) as $i (.; add("^work$"; 0; {"max-length": $i})) | del(.bindings[1])
w59,w59 add("events"; 0; keep.definition + {"max-length": 5}) | other("events"; 0)
# LQ070: alternate exchanges.
w70 keep.definition."alternate-exchange" = "gone"
w70 .exchanges[0].arguments."alternate-exchange" = "gone"
w70 del(.bindings[2])
w70 .exchanges[2].type = "direct"
w70 .exchanges[2].type = "direct" | .bindings[2].routing_key = "#"
w70 .exchanges[2].type = "topic" | .bindings[2].routing_key = "order.paid"
n70 .exchanges[2].type = "topic" | .bindings[2].routing_key = "invoice.*"
n70 del(.bindings, route, delay)
- .exchanges[2].type = "topic" | .bindings[2].routing_key = "#"
- .exchanges[2].type = "headers"
- keep.definition."alternate-exchange" = "gone" | .bindings[0].routing_key = "#"
- keep.pattern = ".*" | keep."apply-to" = "exchanges"
- del(.bindings[2]) | .bindings[0].source = "amq.fanout" | .bindings[0].routing_key = "" | .bindings += [bind("events"; "#"; "amq.fanout") + {destination_type: "exchange"}] | del(.exchanges[2])
n70,w70 .exchanges[2].type = "direct" | .bindings[2].routing_key = "wait" | keep.pattern = "events|retry"
# LQ071 and LQ072: the way back.
w71 .bindings[1].destination = "work"
w71 delay.definition."message-ttl" = 0
n71 route.definition = (delay.definition | del(."message-ttl"))
w72 del(delay.definition."message-ttl")
n72 del(delay.definition."message-ttl") | neutral
n72 del(delay)
n72 delay.definition."dead-letter-routing-key" = "unknown"
n57 del(route)
n57 .bindings += [bind("retry"; "unknown"; "work.wait")]
n72 .queues += [.queues[0] + {name: "unknown.retry"}] | delay.pattern = "wait|retry"
n64 .bindings[1].destination = "work" | .exchanges[1] += {type: "x-delayed-message", arguments: {"x-delayed-type": "direct"}}
w52 .queues[0].arguments = {"x-dead-letter-exchange": "rest"} | .policies = [] | add("^work$|unknown"; 0; {"message-ttl": 9, "dead-letter-exchange": "amq.direct"})
e47,w52 delay.definition."dead-letter-routing-key" = "gone" | neutral
# LQ073, and policies that others displace.
n73 keep.pattern = "^evnets$"
n73 keep."apply-to" = "queues"
n57,n73 route."apply-to" = "exchanges"
n72,n73 delay.pattern = "^wait$"
n73 other("yard"; 1) | neutral
w59 other("events"; 1)
n72,w59 other("wait"; 1)
w59,w72 add("wait"; 1; delay.definition | del(."message-ttl"))
n57,w47 del(route.definition."dead-letter-exchange")
# LQ074: published messages.
n74 del(.bindings[0])
n74 .exchanges[0].type = "direct"
n74 .exchanges[0].type = "fanout"
n74 .bindings[0] += {destination: "retry", destination_type: "exchange"}
END

# The delay queue keeps the key, and only one winner's key leads back.
for order in . reverse; do
    jq "$words"' .exchanges[1].type = "fanout" | .bindings[1].routing_key = "" |
        del(delay.definition."dead-letter-routing-key") |
        add("^work$"; 0; route.definition + {"dead-letter-routing-key": "work"}) |
        .policies |= '$order right.json >slip.json
    like "$(findings slip.json)" '^(w47,)?w47$' "a loss after the delay is a warning, in the order $order"
done

jq "$words"' add("^work$"; 0; {"dead-letter-exchange": "gone"})' right.json >tie.json
run "$lilyq" plan --fail-on error tie.json
exits 0 'harm under one winner passes a check for errors'
run "$lilyq" plan --fail-on warning tie.json
like "$status $err" "^3 .*warning: LQ047 .*if policy 'p3' wins" 'and fails a check for warnings'
is "$("$lilyq" lint -q -o sarif tie.json | jq -r '.runs[0].results[].level')" warning \
    'SARIF has the severity of the finding'
like "$("$lilyq" lint -q -o github tie.json)" '^::warning' 'and so has an annotation'

done_testing
