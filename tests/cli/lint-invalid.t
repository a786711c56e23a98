#!/bin/bash
#
# The formats for CI report the errors of a file that is invalid or unreadable.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

reserve_port
export LILYQ_URL=amqp://$closed

# places FORMAT: "FILE:LINE" for each place in the output; either part may be empty.
places() {
    case $1 in
    github) sed -E 's/^::error (file=([^,]*),)?(line=([0-9]+),)?title=.*/\2:\4/' "$out_file" ;;
    sarif)
        "$root/tests/lib/check_sarif" "$out_file" &&
            jq -r '.runs[0].results[] | select(.level == "error").locations[0].physicalLocation |
                "\(.artifactLocation.uri | sub("^[.]$"; "")):\(.region.startLine // "")"' "$out_file"
        ;;
    junit)
        /usr/bin/python3 -c 'import sys, xml.etree.ElementTree as tree
for case in tree.parse(sys.argv[1]).findall("testcase[failure]"):
    print(case.get("file", ""), case.get("line", ""), sep=":")' "$out_file"
        ;;
    esac | uniq | paste -sd' '
}

# reports TITLE STATUS PLACES ARGUMENT...: PLACES is a pattern. Standard input is bad.ini.
reports() {
    local format plain
    run "$lilyq" lint "${@:4}" <bad.ini
    plain=$err
    for format in github sarif junit; do
        run "$lilyq" lint -o "$format" "${@:4}" <bad.ini
        like "$status $(places "$format")" "^$2 $3\$" "$format: $1"
        is "$err" "$plain" 'with the same standard error as the text'
    done
}

printf '%s\n' '[queue:orders]' 'exchange_name = shop' 'routing_key = k' \
    retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 9999999' >good.ini
printf '%s\n' "$(<good.ini)" 'durable = perhaps' 'no value' >bad.ini
sed 's/queue:orders/&.dlq.v2/' good.ini >clash.ini
printf '\n[rabbitmq\n' >syntax.toml
printf '[rabbitmq.topology]\nqueues = 3\n' >bad.toml
printf '{"queues":\n[,]}' >syntax.json
echo '{"queues": [7]}' >entries.json
printf '{"exchanges": [\n{"name": 3}]}' >defined.json
hostile=$'a\n::warning ::<&"\xff\e,.ini'
printf '[queue:<&"]]>%%0A\xff\e]\n<a>%%0A = 1\n' >"$hostile"

reports INI 2 'bad.ini:10 bad.ini:11' bad.ini
reports 'errors of syntax' 2 'syntax.toml:2 syntax.json:2' syntax.toml good.ini syntax.json
reports 'TOML, JSON entries and definitions' 2 'bad.toml:2 entries.json: defined.json:2' \
    bad.toml entries.json defined.json
has "$out" 'invalid-input: queues[0]: must be an object' 'an error without a line has its path'
reports 'an error of planning' 2 clash.ini:1 good.ini clash.ini
printf '%s\n' '[broker]' 'policies = yes' 'dlq_retention = 60d' 'broker_version = new' \
    '[broker:test]' 'broker_version = old' >keys.ini
reports 'values in [broker]' 2 'keys.ini:3 keys.ini:4' keys.ini good.ini
reports 'and in an environment' 2 'keys.ini:3 keys.ini:6' --env test keys.ini good.ini
run "$lilyq" lint -o github - <.
like "$out" '^::error .*(stdin|standard input)' 'unreadable standard input'
reports 'standard input' 2 '(<stdin>|%3Cstdin%3E):10 [^ ]+:11' -
reports 'an unreadable file' 1 : missing.ini
has "$out" missing.ini 'which the text names'
reports 'an invalid export' 2 syntax.json:2 --all-queues --definitions syntax.json
reports 'an unreadable export' 1 : --definitions missing.json good.ini
reports 'no option hides an error' 2 'bad.ini:10 bad.ini:11' \
    -q --ignore invalid-input --fail-on error --only other bad.ini
reports 'hostile names' 2 'a.*\.ini:[12]' "$hostile"
run "$lilyq" lint -o github "$hostile"
is "$(LC_ALL=C grep -cv '^::error file=[ -~]*$' "$out_file")" 0 'they start no command of their own'

seq 150 >many.ini
printf '%s\n' '[broker]' 'url amqp://me:hunter22@host' 'pasword = hunter22' >secret.ini
printf '[rabbitmq.consumer]\npassword = hunter22\n' >secret.toml
echo '{"users": [{"name": "me", "password": hunter22}]}' >secret.json
for format in github sarif junit; do
    run "$lilyq" lint -o "$format" secret.{ini,toml,json}
    like "$out" 'secret.ini.*secret.toml.*secret.json' "$format: errors beside passwords"
    hasnt "$out" hunter 'show no password'
    run "$lilyq" lint -o "$format" many.ini
    has "$out" 'and 50 more problems' "$format counts the errors beyond the limit"
    run "$lilyq" lint -o "$format" --env none --definitions defined.json good.ini
    is "$status $out" '2 ' "$format has no report for a wrong option"
done
for format in text json; do
    run "$lilyq" lint -o "$format" bad.ini
    is "$status $out" '2 ' "$format leaves the errors to the standard error"
done

while read -r format command; do
    read -ra words <<<"$command"
    run "$lilyq" "${words[@]}" -o "$format"
    is "$status $(places "$format")" '2 bad.ini:10 bad.ini:11' "$format: $command"
done <<'END'
github diff bad.ini
junit diff bad.ini
github diff --against bad.ini good.ini
junit rehearse bad.ini
END
run "$lilyq" diff -o junit good.ini
is "$status $out" '1 ' 'an unreachable broker is no invalid input'

echo '{"exchanges": [{"name": "{0}}", "type": "x-random"}]}' >braces.json
run "$lilyq" lint -o sarif braces.json
like "$status $out" "^3 .*exchange '[{]{2}0[}]{4}'" 'SARIF doubles the braces of a finding'
sed -i s/x-random/wrong/ braces.json
run "$lilyq" lint -o sarif braces.json
like "$out" "invalid-input.*exchange '[{]{2}0[}]{4}'" 'and of an error'

done_testing
