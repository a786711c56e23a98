#!/bin/bash
#
# renamed_from without a broker: its checks, saved plans, and what diff says.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

reserve_port

cat >bad.json <<'END'
{"exchanges": [{"name": "in", "type": "direct", "renamed_from": "out"}],
 "queues": [
  {"name": "a", "renamed_from": 7},
  {"name": "b", "renamed_from": ""},
  {"name": "c",
   "renamed_from": "c"},
  {"name": "d", "renamed_from": "e"},
  {"name": "e", "renamed_from": "gone"},
  {"name": "f", "renamed_from": "gone"},
  {"name": "g", "renamed_from": "bound"},
  {"name": "h", "renamed_from": null}],
 "bindings": [{"source": "in", "destination": "bound"}]}
END
run "$lilyq" plan bad.json
like "$status $err" '^2 .*6 problems in 1 file' 'one run reports every bad value'
for expected in '3: .*must be a string' '4: .*must not be empty' '6: .*its own name' \
    '7: .*still define or bind' "9: .*that of queue 'e'" '10: .*still define or bind' \
    '1: warning: .*only a queue'; do
    ok "bad.json:$expected" grep -q "^bad.json:$expected" "$err_file"
done

# entry NAME [LINE...]
entry() {
    printf '%s\n' "[queue:$1]" 'exchange_name = in' "routing_key = $1" "${@:2}"
}
bounds=$("$lilyq" init | sed -n '/^\[defaults\]/,/^$/p')
{
    entry a 'renamed_from ='
    entry b 'renamed_from = a.dlq.v2'
    entry c 'renamed_from = old' 'topology_ownership = external' \
        'dead_letter_exchange = dead' 'dead_letter_routing_key = c'
    echo "$bounds"
} | sed '9,$s/= in$/= theirs/' >bad.ini
run "$lilyq" plan bad.ini
like "$status $err" '^2 bad.ini:4: .*bad.ini:8: .*still define.*bad.ini:12: .*external' \
    'the same for entries'

{ entry post 'renamed_from = mail' && echo "$bounds"; } >post.ini
echo '{"queues": [{"name": "post", "durable": true, "renamed_from": "mail"}]}' >post.json
for file in post.ini post.json; do
    "$lilyq" plan $file >saved.json
    is "$(jq -c '[.queues[].renamed_from | values]' saved.json)" '["mail"]' "the plan of $file has it"
    run "$lilyq" diff --against saved.json $file
    exits 0 'and opens again'
    run "$lilyq" plan -o definitions $file
    unlike "$status $out" '^[^0]|renamed_from' 'its definitions leave it out'
    run "$lilyq" sync --yes --rename other=post --url "amqp://$closed" --management-url "http://$closed" $file
    like "$status $err" "^2 $file:[14]: .*contradicts '--rename other=post'" "'--rename' must agree with it"
    run "$lilyq" sync --yes --rename mail=post --url "amqp://$closed" --management-url "http://$closed" $file
    exits 1 'and may repeat it'
done
echo '{"queues": [{"name": "mail", "durable": true}]}' >mail.json
run "$lilyq" plan post.ini mail.json
like "$status $err" '^2 post.ini:4: .*still define' 'the old queue may not be in another file either'

jq -n '{exchanges: [{name: "in", type: "direct"}], queues: [{name: "mail", arguments: {}}], policies: [],
        bindings: [{source: "in", destination: "mail", destination_type: "queue",
                    routing_key: "k", arguments: {}}]}' >old.json
sed 's/"mail"/"post"/' old.json >new.json
run "$lilyq" diff --against old.json new.json
has "$out" "'renamed_from'" 'the hint of diff offers it'
jq '.queues[0].renamed_from = "mail"' new.json >renamed.json
for source in '--against old.json' '--definitions old.json' '--owns-vhost --definitions old.json'; do
    read -ra words <<<"$source"
    run "$lilyq" diff "${words[@]}" renamed.json
    like "$status $err" '^3 .*lilyq sync .*renamed.json' "diff $source advises sync"
    hasnt "$out$err" --rename 'without an option'
done
jq -s '.[0].queues += .[1].queues | .[0]' new.json old.json >both.json
run "$lilyq" diff --definitions both.json -o json renamed.json
is "$status $(jq -c '[.findings[] | select(.kind == "different") | [.name, .field]]' <<<"$out")" \
    '3 [["post","name"]]' 'the old queue beside the new one is drift'
run "$lilyq" diff --definitions new.json renamed.json
exits 0 'until it is gone'

done_testing
