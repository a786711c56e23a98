#!/bin/bash
#
# What a run writes down: complete, readable by its owner only, without bodies in
# the audit, and before anything is done.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"

# digests VERB: those that the audit has of the letters of such runs, in order.
digests() {
    jq -r --arg verb "$1" \
        'select(.verb == $verb and .result == "confirmed") | .digest' \
        lilyq-audit.jsonl | sort
}

# recorded JOURNAL: how many letters of that run the audit, which may have lines
# that are cut short, calls discarded
recorded() {
    jq -rR --arg run "$(jq -r '.run // empty' "$1")" \
        'fromjson? | select(.run == $run and .result == "confirmed") | .digest' \
        lilyq-audit.jsonl | sort -u | wc -l
}

# A disk that is full is a limit on the size of files, in KiB.
with_disk_of() {
    (
        trap '' XFSZ
        ulimit -f "$1"
        shift
        "$@"
        exit "$status"
    )
}

for kind in classic quorum; do
    begin $kind
    fill 40
    with_disk_of 8 dlq discard -m --expect 40 orders
    isnt "$?" 0 "$type: a full disk ends a run"
    is "$(numbers orders.dlq.v2)" "$(seq -s ' ' 40)" 'before it deletes a letter'
    rm -f lilyq-*

    dlq discard -m --expect 40 orders
    exits 0 "$type: letters are discarded"
    is "$(stat -c %a lilyq-* | sort -u)" 600 'only the owner may read of it'
    before=$(digests discard)
    is "$(wc -l <<<"$before")" 40 'the audit names each'
    dlq restore -m --expect 40 lilyq-discard-*.jsonl
    exits 0 "$type: and restored"
    rm -f lilyq-discard-*
    dlq discard -m --expect 40 orders
    exits 0 "$type: and discarded again"
    is "$(digests discard)" "$(sort - <(echo "$before") <<<"$before")" \
        'as what they were'

    ok "$type: each line of the audit is as its schema says" \
        "$root/tests/lib/check_lines" "$root/man/schema/lilyq-dlq-audit.schema.json" lilyq-audit.jsonl
    run "$lilyq" dlq verify
    exits 0 "$type: the audit is sound"
    sed -i '50s/confirmed/returned/' lilyq-audit.jsonl
    run "$lilyq" dlq verify
    exits 3 'until somebody changes it'
    has "$out" 'lilyq-audit.jsonl:50: ' 'and it says where'

    fill 6
    with_disk_of $(($(stat -c %s lilyq-audit.jsonl) / 1024 + 2)) \
        dlq discard -m --expect 6 --journal full.jsonl orders
    is "$?" 5 "$type: a disk may be full when all is done"
    has "$(<"$err_file")" "the journal or the audit cannot be written; to complete the record, use '--resume full.jsonl'" \
        'and the program says how to go on'
    ok 'as the audit does not have every outcome' test "$(recorded full.jsonl)" -lt 6
    dlq discard -m --resume full.jsonl orders
    exits 0 "$type: the run is continued"
    has "$err" 'nothing to discard: no messages of that run are left' 'with nothing to do'
    is "$(recorded full.jsonl)" 6 'but to complete the audit'
    rm full.jsonl
    rm -f lilyq-*
done

no_password_shown
done_testing
