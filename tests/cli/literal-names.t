#!/bin/bash
#
# One pair of quotes and a comment are no part of a name. Lists, wildcards and
# invisible characters are, and the commands that declare or compare names warn of them.

. "${BASH_SOURCE[0]%/*}/../http/lib.sh"

# write LINE...: two entries that share these defaults, from line 2 on.
write() {
    printf '%s\n' '[defaults]' "$@" 'exchange_name = e' \
        retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 7777777' \
        '[queue:a]' '[queue:b]' >lilyq.ini
}

# warns KEY CAUSE
warns() {
    write "routing_key = $1"
    run "$lilyq" diff --against lilyq.ini lilyq.ini
    like "$status $err" "^0 lilyq.ini:2: error: LQ044 .defaults. 'routing_key' .*$2" \
        "an error names the cause: $2"
    is "$(grep -c error: "$err_file")" 1 'once for all entries that share the line'
    run "$lilyq" plan
    like "$status $err" "^3 lilyq.ini:10: error: LQ044 .*'routing_key' .*$2" 'plan fails for it'
    is "$(jq -r '.bindings[0].routing_key, .warnings[]' "$out_file")" "$1" \
        'and the plan has the key as written'
}

# reads KEY LINE...: the defaults with these lines give that routing key, silently.
reads() {
    write "${@:2}"
    run "$lilyq" plan --fail-on error
    is "$status$err $(jq -r '.bindings[0].routing_key' "$out_file")" "0 $1" "${*:2} gives $1"
}

for value in '"k"' "'k'" '“k”' '„k“' 'k # main key' 'k #12' $'k\t# main key' '"k" # say "hi"' \
    '"k"# key' "'k' ; key" 'k # a ; b' "k # $(printf '%0300d' 0)"; do
    reads k "routing_key = $value"
done
reads 'a # b' 'routing_key = "a # b"'
reads 'a ;b' 'routing_key = "a ;b" # key'
reads "it's" "routing_key = 'it's'"
reads '#general' 'routing_key = #general # a channel'
reads 'c#.events' 'routing_key = c#.events # a language'

accept='lilyq:ignore LQ044 the publishers send this'
reads '"k"' "# $accept" 'routing_key = "k"'
reads '""' "# $accept" 'routing_key = ""'
reads 'k #1' "routing_key = k #1 ; $accept"
reads '"k"' "routing_key = \"k\" # $accept"
reads k '# lilyq:ignore LQ044' 'routing_key = "k"'
reads k '# lilyq:ignore LQ003 on purpose' 'routing_key = "k"'

keys() {
    "$lilyq" plan -q --fail-on never | jq -r '[.bindings[] | select(.source == "e").routing_key] | join(" ")'
}
write 'routing_key = "k"'
sed -i "s/^.queue:b/# $accept\n&/" lilyq.ini
is "$(keys)" 'k "k"' 'a comment on an entry covers what only that entry inherits'
write
{ printf '[queue:c]\nrouting_key = "c"\n# %s\n' "$accept" && sed '1a routing_key = k' lilyq.ini; } >late.ini
mv late.ini lilyq.ini
is "$(keys)" '"c" k k' 'a comment on [defaults] covers the entries above it too'

# either SED KEYS READING NAME: routing_key = "k", after that edit, gives KEYS and one warning.
either() {
    write 'routing_key = "k"'
    sed -i "$1" lilyq.ini
    run "$lilyq" plan --fail-on never
    is "$status $(keys) $(grep -c "^lilyq.ini:[23]: warning: 'routing_key' is read $3 its quotes" "$err_file")" \
        "0 $2 1" "$4"
}
either "s/^.queue:b/# $accept\n&, c/" 'k k' without "a comment for a queue's name changes no other value"
either "s/^.queue:b./# $accept\n&\ndead_letter_routing_key = b.*/" 'k k' without 'nor does one for a wildcard'
either "s/^.queue:b./# $accept\n&\ndead_letter_routing_key = 'b'/" 'k "k"' with 'a comment for two texts is unclear'
either "s/^.queue:b/&, c/; 1i # $accept" '"k" "k"' with 'so is one for a file with another odd name'
either "s/\"k\"/\"k.*\" # $accept/" '"k.*" "k.*"' with 'and one for a wildcard in quotes'

for value in '""' '# to do' '" k"'; do
    write "routing_key = $value"
    run "$lilyq" plan
    like "$status $err" "^2 lilyq.ini:2: .*'routing_key' must" "$value is no name"
done

write 'routing_key = k'
printf '[broker]\nurl = "amqp://host/other" # ours\nvhost = "shop" # ours\nowner = shop # ours\n' >broker.ini
run "$lilyq" plan -o definitions broker.ini lilyq.ini
is "$status $(jq -r '.queues[0].vhost' "$out_file")" '0 shop' 'the keys of [broker] are read alike'

jq -n '{queues: [{name: "q", exchange_name: "e", routing_key: "\"k\" # c", retention:
    ([("main", "retry_bucket", "dead_letter") + "_max_" + ("messages", "bytes") | {(.): 7777}] | add)}]}' >q.json
is "$("$lilyq" plan -q q.json | jq -r '.bindings[0].routing_key')" '"k" # c' 'JSON keeps both'
for key in '"k"' 'k #1' 'k ;1' '#a b' 'a" #b'; do
    jq --arg key "$key" '.queues[0].routing_key = $key' q.json |
        "$lilyq" plan -q -i json -o definitions - >exported.json
    is "$("$lilyq" import -q --definitions exported.json | "$lilyq" plan -q - |
        jq -r '.bindings[0].routing_key')" "$key" "import writes $key so that it is read back"
done

for pair in exchange:exchange_name retries:retry_attempts max_retries:retry_attempts \
    ttl:message_ttl_ms type:queue_type; do
    write 'routing_key = k' "${pair%:*} = 1"
    run "$lilyq" plan
    has "$err" "unknown key '${pair%:*}'; did you mean '${pair#*:}'?" "${pair%:*} gets a suggestion"
done
write 'routing_key = k' 'exchange_type = topic'
run "$lilyq" plan
has "$err" "'exchange_type'; an entry's exchange is always direct" 'exchange_type gets the reason'

warns '"a","b"' quotes
warns "'k" quotes
warns 'k# main key' "'#' starts no comment"
warns 'k// main key' "'//' starts no comment"
warns 'orders; main' "';' starts a comment only"
warns 'orders;' "';' starts a comment only"
warns $'a\xe2\x80\x8bb' 'U\+200B'
warns $'a\xc2\xa0b' 'U\+00A0'
warns 'orders.*' 'wildcards; to subscribe to a topic exchange.*bindings:NAME'
warns '#' wildcard
warns "\${KEY}" 'not replaced'
for key in 'a.b, a.c' '["a"]' 'a.b a.c' 'a|b'; do
    warns "$key" 'not a list; keep one key here.*bindings:NAME'
done
for key in '{{ key }}' "a.\$KEY" "\$(key)" '%KEY%' '%(key)s' '<%= key %>'; do
    warns "$key" 'template or variable is not replaced; write the name itself'
done

for key in 'new orders' 'a%2Fb' 'c#.events' "it's" 'ü.日本' 'https://x' 'k ; comment'; do
    write "routing_key = $key"
    run "$lilyq" plan
    is "$status$err" 0 "there is no warning for $key"
done

write 'routing_key = orders.#'
"$lilyq" plan -q -o definitions >exported.json
run "$lilyq" diff --definitions exported.json
has "$status $err" '0 lilyq.ini:2: error:' 'diff shows it too'
only_api
run "$lilyq" apply --dry-run "${only_api[@]}"
like "$status $err" '^4 .*lilyq.ini:[0-9]+: LQ044' 'apply refuses it'
run "$lilyq" lint
has "$out" LQ044 'lint has a finding'
hasnt "$err" 'lilyq.ini:2: ' 'and shows it once'

write 'routing_key = orders.# ; lilyq:ignore LQ044 publishers use this key'
run "$lilyq" plan
is "$status$err" 0 'an ignore comment accepts the name'
printf '[broker]\nvhost = shop, mail\n' >broker.ini
run "$lilyq" plan broker.ini lilyq.ini
has "$err" "broker.ini:2: warning: [broker] 'vhost'" 'a virtual host is checked too'
printf '%s\n# lilyq:ignore LQ044 intended\n%s\n' '[broker]' 'vhost = "shop"' \
    '[broker:test]' 'username = a;b' '[broker:live]' 'vhost = shop' >broker.ini
run "$lilyq" lint -o json broker.ini lilyq.ini
is "$(jq -c '[.findings[] | select(.code == "LQ032") | .line]' "$out_file")" '[8]' \
    'a comment in a [broker] section is unused only if it accepts nothing'

write 'routing_key = k' 'durable = no # lilyq:ignore LQ014 a cache'
run "$lilyq" lint -o json
is "$(jq '[.findings[] | select(.code == "LQ014" and .ignored)] | length' "$out_file")" 2 \
    "after a fixed word, '#' may begin an ignore comment"

done_testing
