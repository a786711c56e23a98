#!/bin/bash
#
# The names that files retire or forget: spellings, errors, and what keeps them.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# entries NAME...
entries() {
    local name

    for name; do
        printf '%s\n' "[queue:$name]" 'exchange_name = shop' "routing_key = $name" \
            retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 1000'
    done
}

# The entries that a diff with before.ini would delete.
deleted() {
    "$lilyq" diff -q -o json --against before.ini "$@" |
        jq -r '[.findings[] | select(.code == "queue-orphaned" and (.name | endswith(".v2") | not))
            | .name] | sort | join("|")'
}

entries jobs a b 'c, d' >before.ini
entries jobs >jobs.ini
while IFS='>' read -r value left; do
    printf '[broker]\nforget = %s\n' "$value" >broker.ini
    is "$(deleted jobs.ini broker.ini)" "$left" "forget = $value"
done <<'END'
a>b|c, d
a,b>c, d
a , b, ; comment>c, d
"c, d", "a">b
["c, d"]>a|b
END
for value in 'a b' 'a,,b' 'a;b' $'a\xc2\xa0' "'a'" 'a, "b"' '"a' '[a]' "\${env:NAMES}"; do
    printf '[broker]\nforget = %s\n' "$value" >broker.ini
    run "$lilyq" plan jobs.ini broker.ini
    like "$status $err" "^2 .*broker.ini:2: \[broker\] 'forget' must be names" "$value is refused"
done

printf '%s\n' '[broker]' 'forget = a' '[broker:live]' 'forget = b' '[broker:test]' >broker.ini
is "$(deleted --env live jobs.ini broker.ini)" 'c, d' "an environment's names add to the others"
is "$(deleted --env test jobs.ini broker.ini)" 'b|c, d' "and another's do not count"

printf '[broker]\nretire = jobs, a\nforget = shop, a, jobs.dlq.v2\n' >broker.ini
run "$lilyq" plan jobs.ini broker.ini
is "$status" 2 'names that contradict the entries are errors'
has "$err" "broker.ini:2: 'retire' has 'jobs', but jobs.ini:1 declares queue 'jobs'" 'an entry'
has "$err" "broker.ini:3: 'forget' has 'jobs.dlq.v2'" 'a queue of an entry'
has "$err" "broker.ini:3: 'forget' has 'shop', but jobs.ini:1 declares exchange" 'an exchange'
has "$err" "broker.ini:2: 'retire' has 'a', but broker.ini:3 forgets 'a'" 'a name in both'

echo '{"queues": [], "lilyq_forget": ["a", "b"]}' >more.json
is "$(deleted jobs.ini more.json)" 'c, d' 'entries in JSON have the member'

cat >bad.json <<'END'
{"queues": [{"name": "jobs", "renamed_from": "work"}],
 "policies": [{"name": "cap", "pattern": "^jobs$", "definition": {"max-length": 5}}],
 "lilyq_retire": "mail",
 "lilyq_forget": [
  "cap",
  "work",
  5,
  {"name": "x", "host": "y"}]}
END
run "$lilyq" plan bad.json
like "$status $err" "^2 .*bad.json:3: 'lilyq_retire' must be an array" 'a member is an array'
like "$err" "json:5: .*declares policy.*json:6: .*renames queue.*json:7: .*json:8: " \
    'each wrong element has its line'

echo '{"exchanges": [{"name": "x", "type": "topic"}], "forget": ["a"]}' >typo.json
run "$lilyq" plan typo.json
has "$err" "'forget' is ignored; did you mean 'lilyq_forget'?" 'a misspelt member gets a warning'

cat >two.json <<'END'
{"lilyq_retire": ["old", {"name": "mail", "vhost": "a"}], "lilyq_forget": ["legacy"],
 "queues": [{"name": "jobs", "vhost": "a"}, {"name": "mail", "vhost": "b"}]}
END
run "$lilyq" export --to-quorum --whole-file two.json
is "$(jq -c '[.lilyq_retire, .lilyq_forget]' <<<"$out")" \
    '[["old",{"name":"mail","vhost":"a"}],["legacy"]]' 'export keeps both members'
jq '.lilyq_retire[1].vhost = "b"' two.json >edited.json
run "$lilyq" plan --from-vhost a --vhost b edited.json
is "$status" 0 "with --from-vhost, another vhost's names do not count"
run "$lilyq" plan --from-vhost b --vhost c edited.json
like "$status $err" "^2 .*'lilyq_retire' has 'mail'" 'and those of that vhost do'

done_testing
