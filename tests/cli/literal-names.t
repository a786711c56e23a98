#!/bin/bash
#
# Quotes, comments, wildcards and invisible characters are part of a name. The
# commands that declare or compare names warn about them.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# write LINE...: two entries that share these defaults, from line 2 on.
write() {
    printf '%s\n' '[defaults]' "$@" 'exchange_name = e' \
        retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 7' \
        '[queue:a]' '[queue:b]' >lilyq.ini
}

# warns KEY CAUSE
warns() {
    write "routing_key = $1"
    run "$lilyq" plan
    like "$status $err" "^0 lilyq.ini:2: warning: .defaults. 'routing_key' .*$2.*LQ044" \
        "a warning names the cause: $2"
    is "$(grep -c warning: "$err_file")" 1 'once for all entries that share the line'
    is "$(jq -r '.bindings[0].routing_key, .warnings[]' "$out_file")" "$1" \
        'and the plan has the key as written'
}

warns '"k"' quotes
warns "'k" quotes
warns $'\xe2\x80\x9ck\xe2\x80\x9d' quotes
warns 'k # main key' "'#' starts no comment"
warns 'k// main key' "'//' starts no comment"
warns 'orders; main' "';' starts a comment only"
warns 'orders;' "';' starts a comment only"
warns $'a\xe2\x80\x8bb' 'U\+200B'
warns $'a\xc2\xa0b' 'U\+00A0'
warns 'orders.*' wildcard
warns '#' wildcard
warns "\${KEY}" 'not replaced'
for key in 'a.b, a.c' '["a"]' 'a.b a.c' 'a|b'; do
    warns "$key" 'not a list'
done
for key in '{{ key }}' "a.\$KEY" "\$(key)" '%KEY%' '%(key)s' '<%= key %>'; do
    warns "$key" 'template or variable'
done

for key in 'new orders' 'a%2Fb' 'c#.events' "it's" 'ü.日本' 'https://x' 'k ; comment'; do
    write "routing_key = $key"
    run "$lilyq" plan
    is "$status$err" 0 "there is no warning for $key"
done

write 'routing_key = orders.#'
"$lilyq" plan -q -o definitions >exported.json
run "$lilyq" diff --definitions exported.json
has "$status $err" '0 lilyq.ini:2: warning:' 'diff warns too'
run "$lilyq" apply --url not-a-url
has "$err" 'lilyq.ini:2: warning:' 'apply warns before it connects'
run "$lilyq" lint
has "$out" LQ044 'lint has a finding'
hasnt "$err" 'lilyq.ini:2: warning:' 'instead of the warning'

write 'routing_key = orders.# ; lilyq:ignore LQ044 publishers use this key'
run "$lilyq" plan
is "$status$err" 0 'an ignore comment accepts the name'
printf '[broker]\nvhost = "shop"\n' >broker.ini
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
