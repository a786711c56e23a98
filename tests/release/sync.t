#!/bin/bash
#
# sync takes the steps that releases saved, and finishes what they left (see record-sync).

. "${BASH_SOURCE[0]%/*}/lib.sh"

# finishes NAME ARGUMENT...: sync brings the broker to $case/new.json, and keeps the messages.
finishes() {
    local queue=billing scope=(--owns-vhost)
    [[ $case != rename ]] || queue=invoices
    [[ $case != whole-file ]] || scope=(--whole-file)
    run "$lilyq" sync "${@:2}" "$case/new.json"
    exits 0 "$case: $1"
    [[ -z $consumer ]] || { kill "$consumer" && wait "$consumer"; } 2>/dev/null
    consumer=
    run "$lilyq" diff "${scope[@]}" "$case/new.json"
    exits 0 'the broker is as the file says'
    # Identical copies of one event may return once after a kill, and priorities reorder.
    is "$(events "$queue" | tr ' ' '\n' | sort -u | xargs)" '1 2 3 4 5' 'with all events'
    unlike "$(api GET "definitions/$vhost" | jq -r '(.queues, .policies)[].name, .exchanges[].name')" \
        'lilyq-migrate|lilyq\.migrate\.bindings' 'and without a temporary queue or backup'
    is "$(api GET "policies/$vhost" | jq -r '.[].name')" billing 'or a temporary policy'
}

# The broker has the rescue mark of a copy, and "billing" lacks the copy's messages.
check_rescue_mark() {
    local -r file=$(echo purged/lilyq-rescue-*)
    local -r advice="dlq restore /var/lib/lilyq/${file##*/}"
    run "$lilyq" diff purged/new.json
    like "$status $out" "^3 .*$advice" 'diff reads the rescue mark of a copy'
    run "$lilyq" sync --yes "${options[@]}" purged/new.json
    like "$status $err" "^3 .*$advice" 'and so does sync'

    jq 'del((.queues, .bindings)[] | select((.name // .destination) == "billing"))' \
        purged/new.json >without.json
    run "$lilyq" diff "${options[@]}" without.json
    has "$out" "$advice" 'its owner is told even if the queue has left the file'
    run "$lilyq" diff --owner release-audit without.json
    hasnt "$out" "$advice" 'another owner is not'

    run "$lilyq" dlq restore --expect 6 "$file"
    is "$status $(events billing | wc -w)" '0 6' 'the copy is restored'
    hasnt "$(api GET "definitions/$vhost")" x-lilyq-rescue 'which deletes the mark'
}

consumer=
for stored in "$releases"/*/synced; do
    name=${stored%/*} name=${name##*/}
    diag "the files of $name"
    cd "$(mktemp -d -p "$tmp")" && cp -r "$stored"/* . || exit
    for case in */; do
        case=${case%/}
        read -ra options <"$case/options"
        start_billing "$name"
        if [[ $case == replacement ]]; then
            run "$lilyq" sync --steps "$case/steps.json" policy/new.json
            exits 4 'saved steps allow no other change'
        fi
        # Later steps hold their options, but for one that speaks of the present moment.
        repeated=("${options[@]}")
        [[ $name == 2a377984 || $case == exchange ]] || repeated=()
        # Its patterns would stop matching, which releases before 2.0 did not refuse.
        if [[ $case == exchange && ${options[*]} != *--ignore* ]]; then
            run "$lilyq" sync --steps "$case/steps.json" "${repeated[@]}" "$case/new.json"
            like "$status $err" '^4 .*--ignore LQ044.*nothing was changed' \
                'saved steps accept no error of lint'
            repeated+=(--ignore LQ044)
        fi
        finishes 'the saved steps are taken' --steps "$case/steps.json" "${repeated[@]}"
        run "$lilyq" sync --steps "$case/steps.json" "${options[@]}" "$case/new.json"
        exits 0 'and can be taken again, with the options of their dry run'

        [[ -f $case/killed.json ]] || continue
        restore_state "$case"
        [[ $case != purged ]] || check_rescue_mark
        if [[ $case == live ]]; then
            run "$lilyq" sync --yes --live --attach-timeout 1s live/new.json
            is "$status $(billing_type) $(events billing | tr ' ' '\n' | sort -u | xargs)" \
                '5 classic 1 2 3 4 5' 'without a consumer, the recorded former queue is put back'
            restore_state "$case"
            consume billing
        fi
        finishes 'the killed run is finished' --yes "${options[@]}"
    done
done

done_testing
