#!/bin/bash
#
# The files that releases wrote (see record-files) are read whole.

. "${BASH_SOURCE[0]%/*}/lib.sh"

# The digests of an export or journal, which cover the bytes of each message.
digests() {
    grep -oE '"digest": ?"[0-9a-f]{64}' "$1" | grep -oE '[0-9a-f]{64}'
}

export_queue() {
    rm -f now.jsonl
    must dlq export orders --output-file now.jsonl
    touch now.jsonl
}

# resume VERB NAME ARGUMENT...
resume() {
    run "$lilyq" dlq "$1" --resume "$2.jsonl" --audit "$2.audit.jsonl" "${@:3}"
    exits 0 "$2.jsonl is resumed"
}

for name in $(release_folders); do
    stored=$releases/$name
    run "$lilyq" plan "${ungated[@]}" "$stored/init.ini"
    exits 0 "$name: the file from 'init' is planned"
    must plan "${ungated[@]}" "$stored/entries.ini"
    ok "$name: entries give the same plan" \
        has_all_of "$stored/plan.json" "$out_file"
    run "$lilyq" diff --against "$stored/plan.json" "$stored/entries.ini"
    exits 0 "$name: the saved plan matches its entries"
    sed s/9007199254740993/9007199254740992/ "$stored/entries.ini" >changed.ini
    run "$lilyq" diff --against "$stored/plan.json" changed.ini
    exits 3 "$name: and differs from entries with 2^53 in place of 2^53 + 1"
done

if [[ ${TOML-} != no ]]; then
    must plan "${ungated[@]}" -o definitions "$releases/432fd86/lily.toml" /dev/null
    ok '432fd86: lily.toml gives the same definitions' \
        has_all_of "$releases/432fd86/toml-definitions.json" "$out_file"
fi

must plan "${ungated[@]}" "$releases/59e909c8/definitions.json"
ok '59e909c8: definitions give the same plan' \
    has_all_of "$releases/59e909c8/definitions-plan.json" "$out_file"

# sections.ini has every kind of section, and its plan is that of the environment "staging".
check_sections() {
    local -r saved=$releases/$name/sections-plan.json
    local edit
    cp "$releases/$name/sections.ini" .
    must plan "${ungated[@]}" --env staging sections.ini
    ok "$name: sections give the same plan" has_all_of "$saved" "$out_file"
    run "$lilyq" diff --env staging --against "$saved" sections.ini
    exits 0 'the saved plan matches them'
    # An exchange, a further key, and a binding to an exchange that no file declares.
    for edit in s/fanout/topic/:news 's/, #.refund//:#.refund' s/größe/size/:größe; do
        sed "${edit%:*}" sections.ini >changed.ini
        run "$lilyq" diff --env staging --against "$saved" changed.ini
        like "$status $out" "^3 .*${edit#*:}" "and shows a change of '${edit#*:}'"
    done

    release_vhost
    local -r deployed=(--env staging --vhost "$vhost")
    run "$lilyq" apply "${deployed[@]}" "$saved" changed.ini
    exits 4 'it stops another file'
    run "$lilyq" apply "${deployed[@]}" "$saved" sections.ini
    exits 0 'and lets its own be applied'
    local -r objects='(.exchanges[] | select(.ownership != "external") | [.name, .type]),
        (.queues[] | [.name, .arguments]), (.bindings[] | [.source, .destination, .routing_key]) |
        select(.[0] | startswith("lilyq.") | not)'
    is "$(api GET "definitions/$vhost" | jq -cS "$objects" | sort)" \
        "$(jq -cS "$objects" "$saved" | sort)" 'which declares the objects of the saved plan'
}

for name in $(release_folders 1.3.0); do
    check_sections
done

check_exports() {
    run "$lilyq" dlq verify -o json
    exits 0 'the audit verifies'
    is "$(jq .lines <<<"$out")" "$(wc -l <lilyq-audit.jsonl)" 'with all its lines'

    for file in export.jsonl discard.jsonl; do
        refill
        run "$lilyq" dlq restore --expect 6 "$file"
        exits 0 "$file is restored"
        export_queue
        ok 'with every property, header, body and digest' \
            has_all_of export.jsonl now.jsonl
    done
    must dlq export orders --output-file export.jsonl
    same export.jsonl "$releases/$name/export.jsonl" \
        'continuing the export adds no message that it has'
    run "$lilyq" dlq verify
    exits 0 'the audit verifies with new lines after the old ones'
}

check_journals() {
    refill
    resume discard discard orders
    resume restore restore discard.jsonl
    resume replay replay --allow-no-consumer orders
    is "$(events orders),$(events orders.dlq.v2)" , 'finished runs repeat nothing'

    refill replay-interrupted.queue.jsonl
    resume replay replay-interrupted --allow-no-consumer orders
    is "$(events orders),$(events orders.dlq.v2)" "$unreplayed," \
        'and the remaining messages are replayed'

    # The third message was in doubt, so it may be there twice.
    refill restore-interrupted.queue.jsonl
    resume restore restore-interrupted discard.jsonl
    export_queue
    is "$(digests now.jsonl | awk 'NR != 4 || $0 != last; { last = $0 }')" \
        "$(digests export.jsonl)" 'and the remaining messages are restored'

    refill discard-interrupted.queue.jsonl
    resume discard discard-interrupted orders
    is "$(events orders.dlq.v2)" '' 'and the remaining messages are deleted'
    must dlq restore --expect 6 discard-interrupted.jsonl
    export_queue
    ok 'that journal restores all messages' has_all_of export.jsonl now.jsonl

    for verb in discard restore replay; do
        run "$lilyq" dlq verify "$verb-interrupted.audit.jsonl"
        exits 0 "the audit of the interrupted $verb verifies"
    done
}

check_steps() {
    local opening='step 1'
    # Later steps list their changes, and are compared by these.
    [[ $name == @(44a0f29|432fd86|59e909c8|cdc40787|2a377984) ]] || opening='would not'
    refill
    for verb in migrate prune; do
        check_saved_steps $verb $verb-steps.json $verb.ini
        run "$lilyq" $verb --steps $verb-steps.json lilyq.ini
        exits 4 "$verb refuses them for another file"
        like "$err" "$opening .*'[^']*orders" 'and names the difference'
    done
}

check_named_queues() {
    refill replay-named-interrupted.queue.jsonl
    resume replay replay-named-interrupted --allow-no-consumer --dlq orders.dlq.v2 --to-queue orders
    is "$(events orders),$(events orders.dlq.v2)" "$unreplayed," \
        'and the remaining messages of a named queue are replayed'

    refill
    run "$lilyq" dlq restore --expect 1 --queue orders rescue.jsonl
    exits 0 'the rescue file is restored'
    export_queue
    is "$(digests now.jsonl)" "$(digests rescue.jsonl)" 'with the same digest'
}

check_migration() {
    release_vhost
    api POST "definitions/$vhost" @migration.definitions.json
    must dlq restore --expect 6 --dlq orders.dlq.v2.lilyq-migrate migration.queue.jsonl
    run "$lilyq" migrate migrate.ini
    exits 0 'the killed migration is finished'
    is "$(events orders.dlq.v2)" '1 2 3 4 5' \
        'with all events in order; identical copies of one return once, as after any kill'
    hasnt "$(api GET "definitions/$vhost" | jq 'del(.policies)')" lilyq-migrate \
        'and no temporary queue is left'
}

check_copy() {
    refill
    run "$lilyq" dlq restore --expect 6 replay.jsonl
    exits 0 'a replay is restored from its copy'
    export_queue
    ok 'with every property, header, body and digest' has_all_of export.jsonl now.jsonl
}

check_selections() {
    local verb tool left
    # A selection names the broker's port, which is another in each run.
    sed -i "1s/127\.0\.0\.1:[0-9]*/127.0.0.1:$BROKER_PORT/" ./*.selection state/*/selection
    for verb in discard:discard replay:retry; do
        tool=${verb#*:} verb=${verb%:*}
        left='1 2,3 4 5 5'
        [[ $verb == replay ]] || left=${left#1 2}
        refill export.jsonl
        run "$lilyq" dlq "$verb" --selection "$verb.selection" orders
        exits 0 "the selection to $verb is accepted"
        is "$(events orders),$(events orders.dlq.v2)" "$left" 'and takes its two messages'

        refill export.jsonl
        is "$(tool "${tool}_dead_letters" "$(jq -c '{handle, expectedCount: .count}' \
            "$tool.preview.json")" | jq -r '.error // .status')" 'done' "the handle to $tool is accepted"
        is "$(events orders),$(events orders.dlq.v2)" "$left" 'and takes its two messages'
    done
    refill stopped.queue.jsonl
    run "$lilyq" dlq discard --selection stopped.selection --audit stopped.audit.jsonl orders
    exits 0 'the stopped selection continues'
    is "$(events orders.dlq.v2)" '' 'with the remaining messages'
}

for name in $(release_folders 44a0f29); do
    diag "the files of $name"
    cp -r "$releases/$name" "$tmp" && cd "$tmp/$name" || exit
    rm -f lily.toml definitions.json # topologies of their own, which are planned above
    unreplayed='3 4 5 5' # the events that the interrupted replays had not confirmed
    [[ $name == @(44a0f29|432fd86) ]] || unreplayed='4 5 5'
    release_vhost
    must apply --ignore LQ001
    check_exports
    [[ $name == @(44a0f29|432fd86) ]] || check_copy
    check_journals
    check_steps
    [[ $name == @(44a0f29|432fd86) ]] || check_selections
    [[ $name == 44a0f29 ]] || check_named_queues
    [[ $name == 44a0f29 ]] || check_migration
done

done_testing
