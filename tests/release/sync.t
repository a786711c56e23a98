#!/bin/bash
#
# sync takes the steps that releases saved, and finishes what they left (see record-sync).

. "${BASH_SOURCE[0]%/*}/lib.sh"

# finishes NAME ARGUMENT...: sync brings the broker to $case/new.json, and keeps the messages.
finishes() {
    local queue=billing scope=(--owns-vhost)
    [[ $case != rename ]] || queue=invoices
    [[ $case != whole-file ]] || scope=(--whole-file)
    run "$lilyq" sync "${@:2}" "${options[@]}" "$case/new.json"
    exits 0 "$case: $1"
    run "$lilyq" diff "${scope[@]}" "$case/new.json"
    exits 0 'the broker is as the file says'
    # Identical copies of one event may return once after a kill, and priorities reorder.
    is "$(events "$queue" | tr ' ' '\n' | sort -u | xargs)" '1 2 3 4 5' 'with all events'
    unlike "$(api GET "definitions/$vhost" | jq -r '(.queues, .policies)[].name, .exchanges[].name')" \
        'lilyq-migrate|lilyq\.migrate\.bindings' 'and without a temporary queue or backup'
    is "$(api GET "policies/$vhost" | jq -r '.[].name')" billing 'or a temporary policy'
}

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
        finishes 'the saved steps are taken' --steps "$case/steps.json"
        run "$lilyq" sync --steps "$case/steps.json" "${options[@]}" "$case/new.json"
        exits 0 'and the same command can run again'

        [[ -f $case/killed.json ]] || continue
        release_vhost
        api POST "definitions/$vhost" "@$case/killed.json"
        for file in "$case"/*.jsonl; do
            queue=${file##*/}
            must dlq restore --expect "$(wc -l <"$file")" --dlq "${queue%.jsonl}" \
                --journal "$(mktemp -u -p "$tmp")" "$file"
        done
        finishes 'the killed run is finished' --yes
    done
done

done_testing
