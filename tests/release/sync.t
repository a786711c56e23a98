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
        finishes 'the saved steps are taken' --steps "$case/steps.json" "${repeated[@]}"
        run "$lilyq" sync --steps "$case/steps.json" "${options[@]}" "$case/new.json"
        exits 0 'and can be taken again, with the options of their dry run'

        [[ -f $case/killed.json ]] || continue
        restore_state "$case"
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
