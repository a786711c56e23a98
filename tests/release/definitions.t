#!/bin/bash
#
# What releases wrote for definitions files (see record-definitions) is read whole.

. "${BASH_SOURCE[0]%/*}/lib.sh"

check_plans() {
    must plan "${ungated[@]}" export.json
    ok 'the export gives the same plan' has_all_of plan.json "$out_file"
    must plan "${ungated[@]}" --whole-file whole-export.json
    ok 'and so does the whole file' has_all_of whole-plan.json "$out_file"
    run "$lilyq" diff --whole-file --against whole-plan.json whole-export.json
    exits 0 'which matches its saved plan'
    sed 's/"max-queues": 50/&0/' whole-export.json >changed.json
    run "$lilyq" diff --whole-file --against whole-plan.json changed.json
    exits 3 'unless a limit has changed'
}

check_exports() {
    release_broker
    run "$lilyq" apply --whole-file whole-plan.json changed.json
    exits 4 'the saved plan of a whole file stops another file'
    run "$lilyq" apply --whole-file whole-plan.json whole-export.json
    exits 0 'and lets its own be applied'
    run "$lilyq" diff --whole-file whole-export.json
    exits 0 'which leaves no drift'
    must export --whole-file
    # The broker is shared, and its version decides on the settings of a vhost.
    local -r own='del(.vhosts) | map_values(map(select(.vhost // .name | test("^release"))))'
    ok 'the broker then gives the same whole file' \
        has_all_of <(jq "$own" whole-export.json) <(jq "$own" "$out_file")

    release_broker
    run "$lilyq" apply plan.json export.json
    exits 0 'the export of one vhost is applied with its saved plan'
    must export
    ok 'and exported as it was' has_all_of export.json "$out_file"
}

check_private_copy() {
    run "$lilyq" dlq restore --expect 6 --dlq billing private-copy.jsonl
    exits 0 'the private copy of a migration is restored'
    is "$(events billing)" '1 2 3 4 5 5' 'with all its messages in order'
}

check_steps() {
    check_saved_steps migrate migrate-steps.json migrate.json
    check_saved_steps prune prune-steps.json --against export.json prune.json
    run "$lilyq" migrate --steps migrate-steps.json export.json
    exits 4 'migrate refuses them for another file'
    run "$lilyq" prune --expect 0 --steps prune-steps.json --against export.json export.json
    exits 4 'and so does prune'
}

check_migration() {
    release_vhost
    api POST "definitions/$vhost" @migration.definitions.json
    must dlq restore --expect 6 --dlq billing.lilyq-migrate migration.queue.jsonl
    run "$lilyq" migrate migrate.json
    exits 0 'the killed migration is finished'
    # From 4.0 on, a quorum queue delivers event 2 first, for its priority.
    like "$(events billing)" '^(1 2|2 1) 3 4 5$' \
        'with all events in order; identical copies of one return once, as after any kill'
    run "$lilyq" diff --owns-vhost migrate.json
    exits 0 'the broker is as the file says'
    hasnt "$(api GET "definitions/$vhost" | jq 'del(.policies)')" lilyq-migrate \
        'and no temporary queue is left'
}

for stored in "$releases"/*/defined; do
    diag "the files in ${stored#"$releases"/}"
    cd "$(mktemp -d -p "$tmp")" && cp "$stored"/* . || exit
    check_plans
    check_exports
    check_private_copy
    check_steps
    check_migration
done

done_testing
