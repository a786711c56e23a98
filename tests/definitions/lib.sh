# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts use what is set here
#
# For the scripts that apply changed copies of base.json.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

managed=(--management-url "http://127.0.0.1:$BROKER_API_PORT")

# write FILTER: d.json is base.json, changed by jq
write() {
    jq "$1" base.json >d.json
}

# deploy FILTER [OPTION...]: a new vhost has before.json, which is base.json changed by jq
deploy() {
    new_vhost
    jq "$1" base.json >before.json
    apply before.json "${managed[@]}" "${@:2}"
    ((status == 0)) || bail_out "$err"
}

# on_broker COMMAND [ARGUMENT...]
on_broker() {
    run "$lilyq" "$1" --url "$url" "${managed[@]}" "${@:2}"
}

# agreed_commands: prints the commands of the last run, with '--yes' as the answer to a review
agreed_commands() {
    sed -n 's/: lilyq sync/& --yes/; s/^lilyq: to [^:]*: lilyq /lilyq /p' <<<"$err"
}

# agreement [OPTION...] FILE...: prints the consent in the library's vector for a sync, after a diff
agreement() {
    LILYQ_URL=$url LILYQ_MANAGEMENT_URL=${managed[1]} "$build/tests/agreement/vectors" diff "$@" \
        --connect-timeout "$patience" | sed -n '/^--$/q; s/.*\tsync\(\t.*\)\?\t\t//p' | tr '\t' ' '
}

# paste_commands: runs each of the agreed_commands in a shell; sets $failures
paste_commands() {
    local line result
    said=$out$err failures=''
    while IFS= read -r line; do
        result=$(PATH=${lilyq%/*}:$PATH bash -c "$line" </dev/null 2>&1) ||
            failures+="$line: $result; "
    done < <(agreed_commands)
}

# follow [OPTION...]: runs diff, each command that it prints, and diff again
follow() {
    on_broker diff "$@"
    paste_commands
    on_broker diff "$@"
}

contents() {
    api GET "definitions/$vhost" | jq -S 'map_values(arrays | sort)'
}

# refused STATUS TEXT FILTER [OPTION...]: nor is a further exchange declared
refused() {
    local -r before=$(contents)
    write "$3"' | .exchanges += [{name: "new", type: "topic"}]'
    apply d.json "${@:4}"
    exits "$1" "refused: $2"
    has "$err" "$2" 'with the cause'
    hasnt "$err" 'exchange_name' 'without advice that needs entries'
    is "$(contents)" "$before" 'and nothing is written'
}

# policy NAME PATTERN PRIORITY DEFINITION: a filter that adds it
policy() {
    echo ".policies += [{name: \"$1\", pattern: \"$2\", priority: $3, definition: {$4}}]"
}

# pika CODE: runs it with `channel`, in confirm mode
pika() {
    /usr/bin/python3 -c "import pika, subprocess, sys
channel = pika.BlockingConnection(pika.URLParameters(sys.argv[1])).channel()
channel.confirm_delivery()
$1" "${url/@/:$BROKER_PASSWORD@}" "${@:2}"
}
