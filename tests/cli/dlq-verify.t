#!/bin/bash
#
# A change to an audit is found. The audits are made here, so that their format
# is proven from outside.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

# write LINES: an audit of that many lines on standard output.
write() {
    local i line previous=null
    for ((i = 1; i <= $1; ++i)); do
        line='{"time":"2026-12-01T07:00:00Z","result":"confirmed","first":'$i
        line+=',"last":'$i',"event_id":null,"previous":'$previous'}'
        printf '%s\n' "$line"
        previous=\"$(printf %s "$line" | sha256sum | cut -c1-64)\"
    done
}

hash_of() {
    sed -n "$1p" lilyq-audit.jsonl | tr -d '\n' | sha256sum | cut -c1-64
}

# finds NAME EDIT WANT: after a sed script, the verdict is WANT, and exit 3.
finds() {
    sed "$2" lilyq-audit.jsonl >changed
    run "$lilyq" dlq verify changed
    exits 3 "$1 is found"
    is "$(grep ^changed: <<<"$out")" "$3" 'in its place'
    is "$err" "lilyq: 'changed' is not as it was written: 1 break in $(
        wc -l <changed) lines" 'and said'
}

write 9 >lilyq-audit.jsonl
run "$lilyq" dlq verify
exits 0 'an audit that nobody touched is sound'
is "$out" "hash of the last line: $(hash_of 9)" 'its last line has a hash'
is "$err" "lilyq: 'lilyq-audit.jsonl' is as it was written: 9 lines" \
    'and the summary counts them'

for encoding in UTF-8 UTF-16LE UTF-16BE; do
    run "$lilyq" dlq verify <(sed '1s/^/\xef\xbb\xbf/; s/$/\r/' lilyq-audit.jsonl |
        iconv -f UTF-8 -t "$encoding")
    is "$status $out" "0 hash of the last line: $(hash_of 9)" \
        "a copy in $encoding with CR LF has the same lines"
done

changed='it was changed, or lines after it were removed'
finds 'a changed line' '4s/confirmed/left/' "changed:4: $changed"
finds 'a removed line' 4d "changed:3: $changed"
finds 'a range of removed lines' 4,6d "changed:3: $changed"
finds 'a removed beginning' 1,2d 'changed:1: lines before it were removed'
finds 'a repeated line' 4p \
    'changed:4: it was not added by lilyq'
finds 'another line' "4{p;s/07:00/08:00/}" \
    'changed:5: it was not added by lilyq'
finds 'several lines of text' $'4a\\\nx\\\ny' \
    'changed:5-6: it was not added by lilyq'
finds 'a line without its hash' '4s/,"previous.*/}/' "changed:4: $changed"

# Nothing but a hash that was kept vouches for the end.
head -n 7 lilyq-audit.jsonl >shorter
run "$lilyq" dlq verify shorter
exits 0 'an end that was cut off leaves no trace'
run "$lilyq" dlq verify --known-hash "$(hash_of 9)" shorter
exits 3 'unless a hash was kept'
is "$err" "lilyq: no line of 'shorter' has the known hash: the line was changed or removed, or the whole file was rewritten" \
    'which is said'
run "$lilyq" dlq verify -o json --known-hash "$(hash_of 7)" lilyq-audit.jsonl
exits 0 'a hash of an earlier check is still there'
is "$(jq -c '[.lines, .known_line, .last_hash, .flaws]' "$out_file")" \
    "[9,7,\"$(hash_of 9)\",[]]" 'in its line'

# A run that dies leaves half a line, which the next one ends.
head -c 20 lilyq-audit.jsonl >torn
run "$lilyq" dlq verify torn
exits 2 'half a line alone is no audit'
{
    head -n 1 lilyq-audit.jsonl
    printf '{"time":"20\n'
    printf '{"time":"2026-12-01T07:00:00Z","previous":"%s"}\n' \
        "$(printf '{"time":"20' | sha256sum | cut -c1-64)"
} >torn
run "$lilyq" dlq verify -o json torn
exits 0 'half a line that the next one vouches for is no change'
is "$(jq -c .flaws "$out_file")" \
    '[{"kind":"torn","first_line":2,"last_line":2}]' 'but is shown'

run "$lilyq" dlq verify -o json changed
cat >check.py <<'END'
import json, sys, jsonschema
schema = json.load(open(sys.argv[1]))
for name in sys.argv[2:]:
    jsonschema.validate(json.load(open(name)), schema)
END
cp "$out_file" verdict.json
: >empty
run "$lilyq" dlq verify -o json empty
exits 0 'an empty audit is sound'
cp "$out_file" empty.json
ok 'the document is as its schema says' /usr/bin/python3 check.py \
    "$root/man/schema/lilyq-dlq-verify.schema.json" verdict.json empty.json

printf '[queue:a]\n' >lilyq.ini
run "$lilyq" dlq verify lilyq.ini
exits 2 'another file is refused'
is "$err" "lilyq: 'lilyq.ini' is not an audit of lilyq" 'and named'
run "$lilyq" dlq verify nowhere
exits 1 'a missing file is an error'
is "$err" "lilyq: cannot read 'nowhere': No such file or directory" 'with its reason'
run "$lilyq" dlq verify --known-hash abc
exits 2 'a hash has 64 digits'
is "$err" "lilyq: a hash must be 64 hexadecimal digits in lower case, not 'abc'" \
    'as is said'
run "$lilyq" dlq verify a b
exits 2 'one file is enough'
write 2 | "$lilyq" dlq verify - >piped 2>&1
is "$?" 0 'an audit may come through a pipe'

run "$lilyq" dlq verify /dev/zero
exits 2 'endless zeros are refused'
has "$err" '/dev/zero:1: file must be text' 'as binary'
run "$lilyq" dlq verify <(write 2 && cat /dev/zero)
exits 2 'an endless line is refused'
has "$err" ':3: line must be at most 16 MiB' 'with its place and the limit'
run "$lilyq" dlq verify <(write 2 && yes)
exits 2 'endless damaged lines are refused'
has "$err" 'has more than 100000 damaged lines' 'with the limit'

done_testing
