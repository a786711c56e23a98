#!/bin/bash
#
# Without a broker, plan, lint and diff --against cover all vhosts of a file.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

cat >d.json <<'END'
{"vhosts": [{"name": "north", "default_queue_type": "quorum"}, {"name": "south"}],
 "users": [{"name": "app", "password": "s3cret-word", "tags": []}],
 "permissions": [{"user": "app", "vhost": "north", "configure": "", "write": "^in$", "read": ".*"}],
 "parameters": [{"vhost": "south", "component": "operator_policy", "name": "cap",
   "value": {"pattern": "jobs", "apply-to": "queues", "priority": 0, "definition": {"max-length": 9}}}],
 "exchanges": [
  {"vhost": "north", "name": "in", "type": "topic"},
  {"vhost": "south", "name": "in", "type": "fanout"}],
 "queues": [
  {"vhost": "north", "name": "jobs", "arguments": {"x-dead-letter-exchange": "nowhere"}},
  {"vhost": "south", "name": "jobs", "arguments": {"x-dead-letter-exchange": "nowhere"}}],
 "bindings": [
  {"vhost": "north", "source": "in", "destination": "jobs", "routing_key": "#"},
  {"vhost": "south", "source": "absent", "destination": "jobs", "routing_key": ""}],
 "policies": [{"vhost": "south", "name": "p", "pattern": "^j", "definition": {"message-ttl": 5}}]}
END

follows() {
    cp "$out_file" document.json
    ok "the JSON of $1 follows its schema" /usr/bin/python3 -m jsonschema -i document.json \
        "$root/man/schema/lilyq-$1.schema.json"
}

# cases: the names of the tests in the last output, which must be one XML document
cases() {
    /usr/bin/python3 -c 'import sys, xml.etree.ElementTree as x
print("|".join(c.get("name") for c in x.parse(sys.argv[1]).getroot()))' "$out_file"
}

run "$lilyq" plan --fail-on never d.json
exits 0 'plan takes several vhosts'
follows plan
cp "$out_file" saved.json
is "$(jq -c '[.summary.queues, .vhost, (.queues[] | .vhost, .arguments["x-queue-type"])]' saved.json)" \
    '[2,null,"north","quorum","south",null]' 'each queue has its vhost, and the default type of that'
has "$err" "d.json:14: warning: LQ065 vhost 'south': exchange 'absent' is bound" 'a warning names its vhost'
"$lilyq" plan -o definitions d.json >all.json 2>/dev/null
for vhost in north south; do
    is "$("$lilyq" plan -o definitions --vhost $vhost all.json 2>/dev/null)" \
        "$("$lilyq" plan -o definitions --vhost $vhost d.json 2>/dev/null)" "definitions keep all of $vhost"
done
run "$lilyq" plan -o tree d.json
like "$out" $'^vhost north\nexchange in \\(topic\\).*\n\nvhost south\nexchange in \\(fanout\\)' \
    'the tree has a part for each'
run "$lilyq" plan -o dot d.json
is "$(grep -c '^digraph' "$out_file") $(grep -o '^    "[^"]*jobs"' "$out_file" | sort -u | wc -l)" '1 2' \
    'one graph has both queues of one name'
run "$lilyq" plan -o mermaid d.json
is "$(grep -c '^flowchart' "$out_file") $(grep -o '^    [a-z0-9_]*\["jobs' "$out_file" | sort -u | wc -l)" '1 2' \
    'so has one flowchart'
"$lilyq" init >entries.ini 2>/dev/null
run "$lilyq" plan entries.ini d.json
follows plan
is "$(jq -c '[.queues[].vhost] | unique' "$out_file")" '["/","north","south"]' "entries are in '/'"
jq '.queues += [{vhost: "north", name: "jobs"}, {vhost: "south", name: "jobs"}]' d.json >twice.json
run "$lilyq" plan twice.json
like "$status $out$err" "^2 .*vhost 'north': queue 'jobs' is also.*vhost 'south': queue 'jobs' is also" \
    'the errors of all vhosts come in one run'

run "$lilyq" lint d.json
exits 3 'lint takes them'
like "$out" "vhost 'north': queue 'jobs'.*vhost 'south': queue 'jobs'" 'and tells their queues apart'
run "$lilyq" lint -o json d.json
follows lint
for vhost in north south; do
    is "$(jq -c "[.findings[] | select(.vhost == \"$vhost\") | del(.vhost)]" document.json)" \
        "$("$lilyq" lint -o json --vhost $vhost d.json 2>/dev/null | jq -c .findings)" \
        "it finds in $vhost what it finds there alone"
done
jq '{queues}' d.json >queues.json
run "$lilyq" lint queues.json
like "$status $out" "^3 .*LQ047 vhost 'north'.*LQ047 vhost 'south'" "without 'exchanges', they have none"
run "$lilyq" lint -o sarif d.json
ok 'SARIF is one log' "$root/tests/lib/check_sarif" "$out_file"
run "$lilyq" lint -o junit d.json
like "$(cases)" "vhost 'north': jobs.*vhost 'south': jobs" 'JUnit is one suite'
run "$lilyq" lint -o json --ignore LQ047:jobs --ignore LQ047:none d.json
is "$(jq -c '[.summary.ignored, ([.findings[] | select(.code == "LQ032")] | length)]' "$out_file")" '[2,1]' \
    "'--ignore' holds in all, and is unused once"

run "$lilyq" diff --against saved.json d.json
exits 0 'a saved plan of several vhosts is no change'
jq '.exchanges[1].type = "direct" | .queues += [{vhost: "east", name: "jobs"}]' d.json >next.json
run "$lilyq" diff -o json --against d.json next.json
follows diff
is "$status $(jq -c '[.findings[] | .vhost + " " + .code]' "$out_file")" \
    '3 ["south exchange-property-changed","east queue-created"]' 'diff finds each change in its vhost'
run "$lilyq" diff -o junit --against d.json next.json
is "$(cases)" "vhost 'south': exchange 'in'|vhost 'east': queue 'jobs'" 'in JUnit too'
run "$lilyq" diff --against d.json --vhost north next.json
exits 0 'unless another is named'
jq 'map_values(map(select(.vhost != "south")))' d.json >north.json
run "$lilyq" diff --against d.json north.json
like "$status $out" "^3 virtual host 'south'.*- queue 'jobs'" 'a vhost that the file has lost is left behind'

run "$lilyq" diff --definitions all.json d.json
like "$status $err" "^2 .*several vhosts, 'north', 'south'" 'a source of one vhost needs its name'
run "$lilyq" diff --definitions all.json --vhost south --fail-on unverified d.json
like "$status $out" "^3 .*\\? vhost 'south': operator policy 'cap'[^?]*--whole-file" 'its parameters are unverified'
run "$lilyq" diff --definitions all.json --vhost north d.json
hasnt "$out" "'cap'" 'but not those of another vhost'

for format in json tree definitions; do
    run "$lilyq" plan --fail-on never --whole-file -o $format d.json
    like "$status $out" '^0 .*app' "the whole file as $format has the user"
    hasnt "$out$err" s3cret-word 'without the password'
done
run "$lilyq" plan --whole-file d.json
follows plan
cp "$out_file" whole.json
run "$lilyq" diff --whole-file --against whole.json d.json
exits 0 'a saved plan of the whole file is no change'
jq '.permissions[0].write = ".*"' d.json >wider.json
run "$lilyq" diff --whole-file -o json --against whole.json wider.json
follows diff
is "$status $(jq -r '.records[] | select(.kind != "unverified").field' "$out_file")" '3 write' 'but a wider permission is one'
for option in --vhost --only; do
    run "$lilyq" apply --whole-file $option north d.json
    like "$status $err" "^2 .*cannot be used with '$option'" "$option does not narrow the whole file"
done
run "$lilyq" apply --update d.json
like "$status $err" "^2 .*needs '--whole-file'" "'--update' is for the whole file"
run "$lilyq" plan --whole-file entries.ini
like "$status $err" '^2 .*needs a definitions file' 'entries are no such file'

done_testing
