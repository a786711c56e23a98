#!/bin/bash
#
# The protocol of `lilyq mcp`, and all that it refuses without a broker.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

reserve_port
export LILYQ_URL=amqp://agent:s3cret@$closed XDG_STATE_HOME=$tmp/state

# request METHOD [PARAMS [ID]]
request() {
    printf '{"jsonrpc":"2.0","id":%s,"method":"%s","params":%s}\n' "${3:-1}" "$1" "${2:-"{}"}"
}

# call TOOL ARGUMENTS [ID]
call() {
    request tools/call "{\"name\":\"$1\",\"arguments\":$2}" "${3:-1}"
}

# serve FILTER [OPTION...]: sends the standard input; prints jq's view of the answers.
serve() {
    "$lilyq" mcp "${@:2}" >answers || echo "exit status $?"
    jq -cr "$1" answers | paste -sd ' '
}

meta() {
    printf '{"_meta":{"io.modelcontextprotocol/protocolVersion":"%s"%s}}' "$1" \
        "${2-,\"io.modelcontextprotocol/clientCapabilities\":{\}}"
}

repeat() {
    head -c "$2" /dev/zero | tr '\0' "$1"
}

is "$(for version in 2024-11-05 2025-03-26 2025-06-18 2025-11-25 1999-01-01; do
    request initialize "{\"protocolVersion\":\"$version\"}"
done | serve .result.protocolVersion)" '2024-11-05 2025-03-26 2025-06-18 2025-11-25 2025-11-25' \
    'the handshake agrees to a known version, and else offers the newest'
is "$(stat -c %a state/lilyq)" 700 'the state directory is private'
is "$(request server/discover "$(meta 2026-07-28)" |
    serve '.result | [.supportedVersions, .resultType, .ttlMs, .capabilities]')" \
    '[["2026-07-28"],"complete",0,{"tools":{}}]' 'discovery needs no handshake'
is "$(request tools/list "$(meta 2031-01-01)" | serve '.error | [.code, .data.supported]')" \
    '[-32022,["2026-07-28"]]' 'an unknown version is answered with the supported one'
is "$(request tools/list "$(meta 2026-07-28 '')" | serve .error.code)" -32602 \
    'capabilities are required with a version'

is "$(request tools/list | serve '.result.tools[].name')" 'list_dead_letters inspect_dead_letter' \
    'two tools are offered by default'
is "$(call discard_dead_letters '{"queue":"q"}' | serve .error.code)" -32602 'and no other runs'
is "$(request tools/list | serve '.result.tools[] | select(.annotations.destructiveHint).name' \
    --allow-writes)" 'retry_dead_letters discard_dead_letters' '--allow-writes adds two'

# survives CODE NAME: the line on the standard input gets this error, and a ping its answer.
survives() {
    is "$({ cat && echo && request ping; } | serve '.error.code // .result')" "$1 {}" "$2"
}
survives -32700 'broken JSON' <<<'{"jsonrpc":'
survives -32700 'invalid UTF-8 and NUL' < <(printf '"\xff\0"')
survives -32700 'a repeated key' <<<'{"jsonrpc":"2.0","id":1,"id":2,"method":"ping"}'
survives -32700 'deep nesting' < <(repeat '[' 100000 && repeat ']' 100000)
survives -32600 'an oversized line' < <(request ping "{\"a\":\"$(repeat a 1100000)\"}")
survives -32600 'an empty batch' <<<'[]'
survives -32600 'a scalar' <<<'7'
survives -32600 'an object as id' < <(request ping '{}' '{}')
survives -32601 'an unknown method' < <(request resources/list)
survives -32602 'a list as parameters' < <(request ping '[]')
survives -32602 'an unknown tool' < <(call purge '{}')

is "$(printf '\xef\xbb\xbf%s\r\n\r\n%s\n%s\n%s' "$(request ping '{}' '"a"')" \
    '{"jsonrpc":"2.0","method":"notifications/initialized"}' \
    '{"jsonrpc":"2.0","id":5,"result":{}}' "$(request ping '{}' 0)" | serve .id)" 'a 0' \
    'only requests are answered, however their lines end'
is "$(echo "[$(call list_dead_letters '{"queue":"q"}'),$(request ping '{}' 2)]" |
    serve 'map(.id) | sort')" '[1,2]' 'a batch gets one answer'
is "$(echo "[$(call list_dead_letters '{"queue":"q"}'),$(request ping '{}' 2)," \
    '{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}]' |
    serve 'map(.id)')" '[2]' 'a cancelled call gets none'

# refuses TOOL ARGUMENTS REASON
refuses() {
    has "$(call "$1" "$2" | serve '.result | select(.isError).content[0].text | fromjson.error' \
        --allow-writes)" "$3" "$1 ${2:0:60}: $3"
}
refuses list_dead_letters '{"url":"x","limit":0}' "unknown argument 'url' 'limit' must be"
refuses list_dead_letters '{"reason":"x"}' "'queue' is required"
refuses list_dead_letters '{"queue":"a\u0000b"}' "'queue' must be"
refuses list_dead_letters '{"queue":"q","groupBy":"--help"}' "not '--help'"
refuses inspect_dead_letter '{"queue":"q"}' "'digest' or 'messageId' is required"
for ids in '[]' '[null]' '[""]' '["a,b"]' '"a"'; do
    refuses discard_dead_letters "{\"queue\":\"q\",\"messageIds\":$ids}" "'messageIds' must be"
done
refuses discard_dead_letters '{"queue":"q","expectedCount":1}' 'go together'
refuses discard_dead_letters '{"queue":"q","handle":null,"messageIds":null}' "$closed"
refuses inspect_dead_letter '{"queue":null,"digest":"a"}' "'queue' is required"
refuses list_dead_letters '{"queue":"q","url":null}' "unknown argument 'url'"
refuses list_dead_letters '{"queue":"q","groupBy":"x"}' "'groupBy' must be"
mkdir state/lilyq/discard-a elsewhere
echo '{"queue":"q"}' >elsewhere/arguments.json
refuses discard_dead_letters '{"handle":"discard-a/../../../elsewhere","expectedCount":1}' \
    'made no preview'
refuses retry_dead_letters '{"queue":"--help"}' "$closed"
hasnt "$(<answers)" s3cret 'an unreachable broker is reported without the password'
is "$(find state -name 'replay-*')" '' 'a failed preview leaves nothing'
refuses list_dead_letters "{\"$(repeat a 300000)\":1}" '[truncated]'
ok 'a refusal too is under 100 KiB' test "$(wc -c <answers)" -lt 102400

: >state/lilyq/lilyq-rescue-abcdef
has "$(call list_dead_letters '{"queue":"q"}' | serve .result.structuredContent.warning)" \
    '1 rescue file' 'a rescue file that an earlier call left is reported'

for options in - '--password-file -' '--rate fast' '--url nonsense'; do
    # shellcheck disable=SC2086 # words
    run "$lilyq" mcp $options
    exits 2 "the server does not start with $options"
done
run "$lilyq" mcp --state-dir answers
exits 1 'nor without a usable directory'

run "$lilyq" dlq show --dlq q -o json
is "$(jq -r '"\(.format) \(.refused) lilyq: \(.errors[0])"' "$out_file")" \
    "lilyq-dlq-error false ${err%%$'\n'*}" 'a dlq command that fails gives its reason as JSON'

done_testing
