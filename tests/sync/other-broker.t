#!/bin/bash
#
# With the management URL of another broker, sync writes to neither and does not succeed.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

at_exit "node_stop '$tap_scratch/other'"
(node_start "$tap_scratch/other") || bail_out 'the second broker did not start'

on_other() (
    node_use "$tap_scratch/other"
    "$@"
)

both() {
    api GET definitions && on_other api GET definitions
}

# refuses NAME FILTER OPTION...: the file is what both brokers have, after this jq filter.
refuses() {
    local -r before=$(both)
    jq --arg vhost "$vhost" "$2" present.json >new.json
    run "$lilyq" sync --yes --url "$url" --management-url "http://127.0.0.1:$other" "${@:3}" new.json
    exits 1 "$1 fails"
    is "$(both)" "$before" 'and changes neither broker'
}

new_vhost
on_other make_vhost "$vhost"
on_other allow "$BROKER_USER" '.*' '.*' '.*'
other=$(sed -n 's/^BROKER_API_PORT=//p' "$tap_scratch/other/settings")
jq -n --arg vhost "$vhost" '{queues: [{$vhost, name: "orders", durable: true, auto_delete: false,
    arguments: {}}]}' >present.json
api POST definitions @present.json
on_other api POST definitions @present.json

# shellcheck disable=SC2016 # for jq
{
    refuses 'a run without steps' .
    refuses 'a new policy' '.policies = [{$vhost, name: "cap", pattern: "^orders$",
        definition: {"max-length": 9}}]'
    refuses 'a new user' '.users = [{name: $vhost, tags: [], password: "secret"}]' --whole-file
    refuses 'a new queue of a whole file' '.queues += [{$vhost, name: "mail"}]' --whole-file
}

done_testing
