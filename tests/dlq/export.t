#!/bin/bash
#
# lilyq dlq export writes letters whole, and a file that it adds to has each of
# them once.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

queue orders >lilyq.ini

# export_to FILE [ARGUMENT...]
export_to() {
    run "$lilyq" dlq export --url "$url" orders --output-file "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

new_vhost
apply -q
# shellcheck disable=SC2016 # jq's
letters 0 20 '
    if $i == 1 then .message.body = {base64: "AP/+"}
    elif $i == 2 then .message.properties.headers += [
        {name: "n", type: "table", value: [{name: "a", type: "array", value: [
            {type: "void"}, {type: "uint8", value: 255}]}]}]
    else . end' >letters.jsonl
{ cat letters.jsonl && head -n 1 letters.jsonl; } | put orders

run "$lilyq" dlq export --url "$url" orders
exits 0 'letters are exported to standard output'
cp "$out_file" whole.jsonl
is "$(jq -c '.message | [.body, (.properties.headers | length)]' whole.jsonl | head -n 3)" \
    '["{\"order\":0}",6]
[{"base64":"AP/+"},6]
["{\"order\":2}",7]' 'with their bodies and headers'

ok 'each line is as its schema says' "$root/tests/lib/check_lines" \
    "$root/man/schema/lilyq-dlq-letter.schema.json" whole.jsonl

export_to some.jsonl --limit 5
exits 0 'letters are exported to a file'
is "$(stat -c %a some.jsonl)" 600 'that only its owner may read'
head -c 400 whole.jsonl >>some.jsonl
export_to some.jsonl
exits 0 'an export that died half-way goes on'
has "$err" "16 messages added to 'some.jsonl'; skipped 5 already in the file" 'with what is missing'
ok 'and the file has all of them, twins too' cmp whole.jsonl some.jsonl
export_to some.jsonl
has "$err" '0 messages added' 'once it has all, none is added'

export_to lilyq.ini
exits 2 'nothing is added to a file of another kind'
is "$(<lilyq.ini)" "$(queue orders)" 'which stays as it is'
printf 'no letter' >note
export_to note
exits 2 'however short it is'
is "$(<note)" 'no letter' 'and whatever its end'
export_to /dev/full
exits 1 'a full disk is a failure'

# The lines are enough to make the same letters again.
first=$url
new_vhost
apply -q
put orders <whole.jsonl
run "$lilyq" dlq export --url "$url" orders
ok 'letters that are published from an export are the same' cmp whole.jsonl "$out_file"
isnt "$url" "$first" 'in another virtual host'

# So large that the write fails before the last message.
letters 20 4 '.message.body = "x" * 100000' | put orders
export_to /dev/full
like "$status $err" "^1 .*cannot write '/dev/full': No space left" 'a disk that is full halfway is reported'

no_password_shown
done_testing
