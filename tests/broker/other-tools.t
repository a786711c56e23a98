#!/bin/bash
#
# What Kubernetes and Terraform declare from a plan is what lilyq declares.

# shellcheck disable=SC2016 # Terraform would expand it, not the shell
. "${BASH_SOURCE[0]%/*}/lib.sh"

management=http://127.0.0.1:$BROKER_API_PORT
policies=(--dlq-retention 7d)

{
    queue orders.created 'queue_type = quorum' 'retry_attempts = 2' \
        'single_active_consumer = true'
    queue '${Käse}_%{und}_"Brot"' 'retry_attempts = 1' 'message_ttl_ms = 4294967295'
} | sed 's/^\(retention.main_max_bytes\) = .*/\1 = 9007199254740992/' >lilyq.ini

# requests FILE: makes a request for each resource, as both tools do.
requests() {
    local path body
    jq -r --arg vhost "$vhost" '
        (.policies[] | ["policies", $vhost, .name, .]),
        (.exchanges[] | ["exchanges", $vhost, .name, .]),
        (.queues[] | ["queues", $vhost, .name, .]),
        (.bindings[] | ["bindings", $vhost, "e", .source, "q", .destination, .])
        | (.[:-1] | map(@uri) | join("/")) + " " + (.[-1] | tojson)' "$1" >requests
    while read -r path body; do
        if [[ $path == bindings/* ]]; then
            api POST "$path" "$body"
        else
            api PUT "$path" "$body"
        fi || return 1
    done <requests
}

policies_of() {
    api GET "policies/$1" | jq -S 'map(del(.vhost)) | sort'
}

new_vhost
apply --management-url "$management" "${policies[@]}" --ignore LQ044 lilyq.ini
exits 0 'lilyq declares it'
definitions applied.json
policies_of "$vhost" >applied-policies.json

for format in kubernetes terraform; do
    cluster=()
    [[ $format != kubernetes ]] || cluster=(--cluster rabbit)
    new_vhost
    print_plan -o "$format" "${cluster[@]}" --vhost "$vhost" \
        "${policies[@]}" --broker-version "$release" lilyq.ini |
        jq -f "$root/tests/lib/$format.jq" >planned.json
    ok "$format declares it" requests planned.json
    definitions declared.json
    same declared.json applied.json "$format leaves the same as an apply"
    policies_of "$vhost" >policies.json
    same policies.json applied-policies.json "$format leaves the same policies"
    run "$lilyq" diff --management-url "$management" --url "$url" \
        "${policies[@]}" lilyq.ini
    exits 0 "there is no drift after $format"
    apply --no-policies lilyq.ini
    exits 0 "lilyq and consumers can declare it after $format"
    has "$err" ', new or not: ' "which changes nothing after $format"
done

no_password_shown
done_testing
