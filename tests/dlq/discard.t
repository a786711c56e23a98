#!/bin/bash
#
# lilyq dlq discard deletes letters that its journal has, and lilyq dlq restore
# gives them back as they were, whatever is killed.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"
# shellcheck source=tests/broker/deaths.sh
. "$here/deaths.sh"

# letters: all that the dead-letter queue has, but for what brokers count
letters() {
    framework show orders.dlq.v2 |
        jq -cS 'del(.headers["x-delivery-count"], .headers["x-acquired-count"])'
}

for kind in classic quorum; do
    begin $kind
    fill 5
    framework odd plan.json orders \
        '{"n": -7, "big": 5000000000, "on": true, "list": ["a", 1, null], "x-lily-event-id": null}' \
        '{"priority": 3, "timestamp": 1700000000, "reply_to": "me", "correlation_id": "ü"}'
    before=$(letters)
    dlq discard -m --expect 5 orders
    exits 4 "$type: another number of letters is not discarded"
    is "$(letters)" "$before" 'and all stay'
    dlq discard -m -n orders
    exits 3 "$type: a dry run counts them"

    dlq discard -m --expect 6 --journal gone.jsonl orders
    exits 0 "$type: letters are discarded"
    is "$(numbers orders.dlq.v2)" '' 'and gone'
    is "$(stat -c %a gone.jsonl)" 600 'nobody else may read the journal'
    is "$(grep -c '"message":' gone.jsonl)" 6 'which has them whole'
    hasnt "$(<lilyq-audit.jsonl)" '"order"' 'and the audit has no body'
    dlq discard -m --expect 0 --journal gone.jsonl orders
    exits 0 "$type: nothing to do is no failure"

    dlq restore --expect 5 -o json missing.jsonl
    exits 1 "$type: a journal must be there"
    is "$err" "lilyq: cannot read 'missing.jsonl': No such file or directory
lilyq: nothing restored" 'and that is all there is to say'
    dlq restore --expect 5 gone.jsonl
    exits 4 "$type: a restore counts, too"
    dlq restore -m --expect 6 -o json gone.jsonl
    exits 0 "$type: the letters are given back"
    is "$(jq -c '[.verb, .from, .to, .letters.done]' <<<"$out")" \
        '["restore","gone.jsonl","orders.dlq.v2",6]' 'and reported'
    cp "$out_file" report.json
    run /usr/bin/python3 -m jsonschema -i report.json \
        "$root/man/schema/lilyq-dlq-report.schema.json"
    exits 0 'the report is as its schema says'
    is "$(letters)" "$before" 'as they were, in their order'
    dlq restore --expect 6 lilyq-restore-*.jsonl
    exits 2 "$type: the journal of a restore has no letters"
    dlq restore --resume lilyq-restore-*.jsonl gone.jsonl
    exits 0 "$type: a restore that is over can go on"
    has "$err" 'nothing to restore: no messages of that run are left' 'with nothing'

    # of some letters, the others stay in their order
    dlq discard -m --expect 2 --event-id 00000001-0000-4000-8000-000000000002 \
        --event-id 00000001-0000-4000-8000-000000000004 orders
    exits 0 "$type: some letters are discarded"
    is "$(numbers orders.dlq.v2)" '1 3 5 ?' 'and the others stay in their order'
    before=$(letters)
    dlq export -m orders --output-file all.jsonl
    exits 0 "$type: letters are exported"
    dlq discard -m --expect 4 orders
    sed '2s/"queue":"orders"/"queue":"others"/' all.jsonl >mixed.jsonl
    dlq restore --expect 4 mixed.jsonl
    exits 2 "$type: an export may have letters of several entries"
    has "$err" "mixed.jsonl:2: the message is not of the same entry as the first: name the entry for all of them with '--queue'" \
        'and the program says how to name one'
    dlq restore -m --expect 4 all.jsonl
    exits 0 "$type: letters are restored from an export, too"
    is "$(letters)" "$before" 'as they were'
    run "$lilyq" dlq verify
    exits 0 "$type: the audit is whole"

    sed 's/"vhost":"[^"]*"/"vhost":"elsewhere"/' gone.jsonl >other.jsonl
    dlq restore -m -n other.jsonl
    exits 3 "$type: letters may go to another virtual host"
    has "$err" "has messages of vhost 'elsewhere', which go to vhost '" 'which is said'
    dlq discard -m --resume other.jsonl orders
    exits 4 "$type: but a run goes on where it began"
    has "$err" "the journal is of a run on vhost 'elsewhere'" 'and nowhere else'
    rounds 2
    rm -f lilyq-* gone.jsonl all.jsonl mixed.jsonl other.jsonl
done

no_password_shown
done_testing
