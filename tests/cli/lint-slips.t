#!/bin/bash
#
# The code and severity that each slip in a right retry topology gets.
# tests/hazards/slips.t lets a broker judge such slips.

# shellcheck source=tests/http/lib.sh
. "${BASH_SOURCE[0]%/*}/../http/lib.sh"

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
    def operator(pattern; keys): .parameters += [{vhost: "/", component: "operator_policy",
        name: "o\(.parameters | length)", value: {pattern: pattern, "apply-to": "queues", definition: keys}}];
    def bind(source; key; to): .bindings[0] + {source: source, routing_key: key, destination: to};
    def as_arguments: def x: .definition | with_entries(.key |= "x-" + .);
        .queues[0].arguments = (route | x) | .queues[1].arguments = (delay | x) | del(route, delay);
    def misspell(i; key): .queues[i].arguments |= with_entries(.key |= sub("x-" + key; key));
    def queue(name; keys): .queues += [.queues[2] + {name: name, arguments: keys}];
    def to(exchange; key): {"x-dead-letter-exchange": exchange, "x-dead-letter-routing-key": key};
    def pair(name; key; dead; keys): queue(name; to("retry"; key)) | queue(dead; keys) |
        .bindings += [bind("retry"; name; dead)];
    def back(name): to(""; name) + {"x-message-ttl": 100};
    def twin(key): queue("work.delay"; back("work")) | .bindings += [bind("retry"; key; "work.delay")];
    def published(type; a; b): .exchanges += [.exchanges[1] + {name: "later", type: type}] |
        queue("work.retry.a"; back("work")) | queue("work.retry.b"; back("work")) |
        .bindings += [bind("later"; ""; "work.retry.a") + a, bind("later"; ""; "work.retry.b") + b];
    def neutral: walk(if type == "string" then gsub("work.wait"; "yard") else . end);'

# findings FILE: each finding as the first letter of its severity and its number, as in "e47".
findings() {
    "$lilyq" lint -q -o json "$1" |
        jq -r '[.findings[] | .severity[:1] + .code[3:]] | sort | join(",") | if . == "" then "-" else . end'
}

only_api
while read -r expected edit; do
    [[ $expected != '#' ]] || continue
    jq "$words $edit" right.json >slip.json
    jq '(.policies, (.parameters | arrays)) |= reverse' slip.json >reversed.json
    is "$(findings slip.json) $(findings reversed.json)" "$expected $expected" "$edit"
    [[ $edit != *operator\(* ]] || continue # a plain apply sets no operator policy
    run "$lilyq" apply --dry-run "${only_api[@]}" slip.json
    is "$(grep -oE 'LQ0[0-9]{2}' "$err_file" | sed s/LQ0/e/ | sort -u)" \
        "$(grep -oE 'e[0-9]+' <<<"$expected" | sort -u)" 'apply names the same errors'
done <<'END'
- .
- neutral
- other(".*"; -1)
# A tie counts as its worst winner.
e59,n56 other("^work$"; 0)
e59,n56,n72 other("wait"; 0)
n73,w59 other("events"; 0)
e59,n56,w72 add("wait"; 0; delay.definition | del(."message-ttl"))
e47,n56 add("^work$"; 0; {"dead-letter-exchange": "gone"})
e47,e59,n56,n74 other("^work$"; 0) | del(.bindings[1])
e47,e59,n56,n74 reduce range(40) as $i (.; other("^work$"; 0)) | del(.bindings[1])
e47,e59,n56,n74 reduce range(40) as $i (.; add("^work$"; 0; {"max-length": $i})) | del(.bindings[1])
e47,n56 add("^work$"; 0; route.definition + {"max-length": 9}) | del(.bindings[1])
e47,e59,e59,n56,n56,n72 other("^work"; 0) | delay.definition."dead-letter-routing-key" = "gone"
e48,e59,e59,n56,n56,n72 other("^work"; 0) | route.definition."message-ttl" = 5000
e59,n56,w52,w72 add("wait"; 0; {"message-ttl": 100}) | del(delay.definition."message-ttl")
n56 add("wait"; 0; delay.definition + {"message-ttl": 200})
n73,w59,w59 add("events"; 0; keep.definition + {"max-length": 5}) | other("events"; 0)
e59,n56 other("yard"; 0) | neutral
e59,n56,n72,w71 route.pattern = "^work"
e59,n56 other("work.wait"; 0) | walk(if type == "string" then gsub("work.wait"; "work.dlq") else . end)
e59,n52,n56 other("yard"; 0) | .queues[1].arguments."x-message-ttl" = 86400000 | del(delay.definition."message-ttl") | neutral
e59,n56,n72 other("yard"; 0) | .queues[1].arguments = to(""; "work") | delay.definition = {"message-ttl": 9} | neutral
# So does a tie of operator policies, also in a file with only one other policy.
e40,n56 as_arguments | operator("wait"; {"queue-version": 2}) | operator("wait"; {expires: 50}) | operator("wait"; {"queue-version": 2})
n56 operator("unknown"; {"max-length": 8}) | operator("unknown"; {"max-length": 9})
# Dead letters need the alternate exchange that only one winner sets.
e47,n69,w59 route.definition."dead-letter-routing-key" = "x" | keep.pattern = "events|retry" | add("retry"; 0; {"federation-upstream": "u"})
# LQ048 would need one policy on each queue, but one policy wins on both.
e59,n56,n56,w52 queue("a"; to(""; "b")) | queue("b"; {"x-message-ttl": 9}) | add("^[ab]$"; 0; {"message-ttl": 9}) | add("^[ab]$"; 0; {"dead-letter-exchange": "", "dead-letter-routing-key": "a"})
# A queue may be meant as an exception to a policy that serves others.
w59 queue("work2"; {}) | route.pattern = "^work2?$" | other("work2"; 1)
w59 route.pattern = "^(?!unknown|work.wait)" | other("^work$"; 1)
e59,w59 route.pattern = "^(?!unknown|work.wait)" | other(route.pattern; 1)
w59 queue("app.logs"; {}) | add("^app.*"; 0; route.definition) | other("^app.logs$"; 1)
n73 pair("a"; "a"; "app.end"; {}) | add("end"; 0; {"dead-letter-exchange": "retry", "message-ttl": 9}) | other("app"; 1)
e59,n72 queue("work.wait2"; {}) | delay.pattern = "wait" | other("^work.wait$"; 1)
n72,w59 queue("work.delay"; to(""; "work")) | add(".*"; -2; {"message-ttl": 9}) | other(".*"; -1)
e38,n57 route.definition."delivery-limit" = 5
# A misspelt argument is an error where the route or the delay needs it.
- as_arguments
e58,w52 as_arguments | misspell(1; "dead-letter-exchange") | del(.queues[1].arguments."x-dead-letter-routing-key")
e58,w52,w58 as_arguments | misspell(1; "dead-letter") | neutral
e58,n57,w58 as_arguments | misspell(0; "dead-letter")
e58,w72 as_arguments | misspell(1; "message-ttl")
e58,n72 as_arguments | misspell(1; "message-ttl") | neutral
w58 as_arguments | .queues[0].arguments."message-ttl" = 5000
e47,w52 del(delay.definition."dead-letter-exchange")
# Queues that cannot keep what they get.
e22,w53 delay.definition."max-length-bytes" = 256
w53 delay.definition."max-length-bytes" = 1024
w22 queue("last"; {"x-max-length-bytes": 256})
e51 .queues[1].arguments."x-expires" = 60000
w51 .queues[0, 1].arguments."x-expires" = 60000
e62 pair("a"; "a"; "b"; {}) | .queues[4].auto_delete = true
# LQ052: a name alone makes no error, and a day of retention is a note.
w52 queue("jobs.delay"; {"x-message-ttl": 100})
w52 queue("jobsWait"; {"x-message-ttl": 100})
w52 queue("work.delayed"; {"x-message-ttl": 100})
n52 queue("kuwait-flight-delayed"; {"x-message-ttl": 100})
n52 queue("prices.ttl"; {"x-message-ttl": 100})
- queue("a.dlq"; {}) | queue("meeting_scheduled"; back("a.dlq"))
- queue("prices"; {"x-message-ttl": 100})
n52 pair("a"; "a"; "a.dlq"; {"x-message-ttl": 86400000})
w52 pair("a"; "a"; "a.dlq"; {"x-message-ttl": 86399999})
w52 pair("a"; "a"; "a.dlq"; {"x-message-ttl": 86400000, "x-max-length": 9})
w52 pair("a"; "a"; "a.retry"; {"x-message-ttl": 86400000})
# Pasted from the neighbour.
- pair("a"; "a"; "a.dlq"; {}) | pair("b"; "b"; "b.dlq"; {})
w57 pair("a"; "a"; "a.dlq"; {}) | pair("b"; "a"; "b.dlq"; {})
n57 pair("a"; "a"; "c"; {}) | pair("b"; "a"; "d"; {})
- pair("a"; "a"; "a.dlq"; {}) | queue("b"; to("retry"; "a"))
- pair("a"; "a"; "c"; back("a"))
n57,w72 pair("a"; "wait"; "c"; back("a"))
w72 pair("a"; "a"; "c"; back("work"))
n72 pair("work1"; "work1"; "c"; back("work"))
- pair("a"; "a"; "a.dlq"; {}) | queue("b"; to("retry"; "a")) | queue("b.parked"; {})
w57 route.definition = {"dead-letter-exchange": "rest", "dead-letter-routing-key": "work.wait"}
w61,w61 reduce ("1", "2") as $i (.; queue("work.retry" + $i; back("work")) | .bindings += [bind("amq.direct"; "k"; "work.retry" + $i)])
w57 pair("a"; "a"; "a.dlq"; {}) | .queues[3].arguments = {} | walk(if . == "retry" then "dlx" else . end)
n57 pair("a"; "a"; "a.dlq"; {}) | .queues[3].arguments = {}
# The default exchange routes by the names of queues.
e47,n71 route.definition = {"dead-letter-exchange": ""}
n56,n71 route.definition = {"dead-letter-exchange": ""} | queue("order.paid"; {})
e47 del(delay.definition."dead-letter-routing-key")
e47 del(.policies[].definition."dead-letter-routing-key") | .exchanges[1].type = "topic" | .bindings[1].routing_key = "#"
e47,w70 route.definition."dead-letter-routing-key" = "work.wait" | .exchanges[1].arguments."alternate-exchange" = ""
# LQ070: alternate exchanges.
w70 keep.definition."alternate-exchange" = "gone"
w70 .exchanges[0].arguments."alternate-exchange" = "gone"
w70 del(.bindings[2])
w70 .exchanges[2].type = "direct"
e44,w70 .exchanges[2].type = "direct" | .bindings[2].routing_key = "#"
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
w72 .queues += [.queues[0] + {name: "unknown.retry"}] | delay.pattern = "wait|retry"
# A timer gets no dead letters, and may schedule other work.
n72 queue("unknown.delay"; back("work"))
n72 queue("unknown.wait"; back("work"))
w72 queue("unknown.retry.delay"; back("work"))
w72 queue("unknown.delay"; back("work")) | .queues[2].arguments = to(""; "unknown.delay")
n64 .bindings[1].destination = "work" | .exchanges[1] += {type: "x-delayed-message", arguments: {"x-delayed-type": "direct"}}
w52 .queues[0].arguments = {"x-dead-letter-exchange": "rest"} | .policies = [] | add("^work$|unknown"; 0; {"message-ttl": 9, "dead-letter-exchange": "amq.direct"})
e47,w52 delay.definition."dead-letter-routing-key" = "gone" | neutral
# LQ073, and policies that others displace.
n73 keep.pattern = "^evnets$"
n73 add("^rest$"; 0; {"max-age": "7D"})
n69 add("^rest$"; 0; {"federation-upstream": "u", "message-ttl": 9})
w73 keep."apply-to" = "queues"
n57,w73 route."apply-to" = "exchanges"
n72,n73 delay.pattern = "^wait$"
e59 other("yard"; 1) | neutral
n73,w59 other("events"; 1)
e59,n72 other("wait"; 1)
e59,w72 add("wait"; 1; delay.definition | del(."message-ttl"))
e47,n57 del(route.definition."dead-letter-exchange")
# LQ044: keys that cannot match, unless the dead letters have that very key.
e44 .exchanges[0].type = "direct"
e44 .bindings[0].routing_key = "order*"
e44 .bindings += [bind("events"; "order.**"; "rest") + {destination_type: "exchange"}]
- .bindings[1].routing_key = "wait.*" | route.definition."dead-letter-routing-key" = "wait.*"
- .bindings[1].routing_key = "#" | route.definition."dead-letter-routing-key" = "#" | as_arguments
e44 .bindings[0, 1].routing_key = "#" | route.definition."dead-letter-routing-key" = "#" | .exchanges[0].type = "direct"
e47 .bindings[1].routing_key = "#"
# LQ061: two delay queues get one retry.
w61 twin("wait")
w61 twin("wait") | .exchanges[1].type = "topic"
w61 twin("#") | .exchanges[1].type = "topic"
w61 twin("") | .exchanges[1].type = "fanout" | .bindings[1].routing_key = ""
w61 twin("*.eu") | .exchanges[1].type = "topic" | .bindings[1].routing_key = "wait.*" | route.definition."dead-letter-routing-key" = "wait.eu"
w61,w61 published("topic"; {routing_key: "job.*"}; {routing_key: "job.*"})
w61,w61 published("fanout"; {}; {})
w61,w61 published("headers"; {arguments: {delay: 5}}; {arguments: {delay: 5}})
- published("headers"; {arguments: {delay: 5}}; {arguments: {delay: 60}})
w61,w61 published("headers"; {arguments: {delay: 5}}; {arguments: {delay: 5}}) | del(.exchanges[-1]) | .bindings[-2, -1].source = "amq.match"
- published("headers"; {arguments: {delay: 5}}; {arguments: {delay: 60}}) | del(.exchanges[-1]) | .bindings[-2, -1].source = "amq.headers"
- twin("longer") | .exchanges[1].type = "topic"
# LQ074: published messages.
n74 del(.bindings[0])
n74 .exchanges[0].type = "fanout"
n74 .bindings[0] += {destination: "retry", destination_type: "exchange"}
END

# The delay queue keeps the key, and only one winner's key leads back.
for order in . reverse; do
    jq "$words"' .exchanges[1].type = "fanout" | .bindings[1].routing_key = "" |
        del(delay.definition."dead-letter-routing-key") |
        add("^work$"; 0; route.definition + {"dead-letter-routing-key": "work"}) |
        .policies |= '$order right.json >slip.json
    is "$(findings slip.json)" e47,n56 "a loss after the delay is an error, in the order $order"
done

jq "$words"' add("^work$"; 0; {"dead-letter-exchange": "gone"})' right.json >tie.json
run "$lilyq" plan --fail-on error tie.json
like "$status $err" "^3 .*error: LQ047 .*if policy 'p3' wins" 'harm under one winner fails the gate'
has "$("$lilyq" lint -q tie.json)" 'end the tie with a higher priority' 'the advice is a priority'
jq "$words route.priority = 1" tie.json >slip.json
is "$(findings slip.json)" n73 'which ends the finding'
run "$lilyq" lint --fail-on warning --ignore LQ047:work tie.json
exits 0 'an --ignore that only one winner needs is not unused'

jq "$words"' reduce range(70) as $i (.; add("unknown"; 0; {"max-length": $i}))' right.json >slip.json
is "$(findings slip.json)" n56,w56 'a winner that lint leaves out is a warning'
run "$lilyq" plan --fail-on error slip.json
like "$status $err" '^0 .*errors may be missing: too many policies tie' 'which a gate for errors mentions'
for row in 8:n56 9:n56,w56; do
    jq "$words"' reduce range('"${row%:*}"') as $i (.; add("unknown"; 0; {"max-length": $i})) |
        .parameters = [range(8) | {vhost: "/", component: "operator_policy", name: "o\(.)",
            value: {pattern: "^unknown", "apply-to": "queues", definition: {"max-length": .}}}]' right.json >slip.json
    is "$(findings slip.json)" "${row#*:}" "${row%:*} tied policies and 8 tied operator policies"
done

jq "$words"' other("^work$"; 1)' right.json >slip.json
is "$("$lilyq" lint -q -o sarif slip.json | jq -r '.runs[0].results[].level')" error \
    'SARIF has the severity of the finding, not of its rule'
like "$("$lilyq" lint -q -o github slip.json)" '^::error' 'and so has an annotation'

jq "$words"' del(delay.definition."dead-letter-routing-key")' right.json >slip.json
has "$("$lilyq" lint -q slip.json)" 'set dead-letter-routing-key to the name of a queue' \
    'no binding is advised for the default exchange'

done_testing
