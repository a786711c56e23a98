#!/bin/bash
#
# Exports, journals and audits that went through PowerShell or an editor.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/dead.sh
. "$here/dead.sh"
# shellcheck source=tests/broker/deaths.sh
. "$here/deaths.sh"

# save ENCODING FILE: saves it again with a byte order mark and CR LF.
save() {
    sed '1s/^/\xef\xbb\xbf/; s/$/\r/' "$2" | iconv -f UTF-8 -t "$1" >saved
    mv saved "$2"
}

begin classic
fill 3
before=$(numbers orders.dlq.v2)
dlq export orders --output-file export.jsonl
sed '1i# my export' export.jsonl >edited.jsonl
dlq restore --expect 3 edited.jsonl
like "$status $err" '^2 edited.jsonl:1: .*JSON' 'a bad first line is named as the cause'
save UTF-16LE export.jsonl
cp export.jsonl copy
dlq export orders --output-file export.jsonl
like "$status $err" '^2 .*UTF-16' 'UTF-8 is not appended to UTF-16'
same export.jsonl copy 'and the file is unchanged'

dlq discard --expect 3 orders
is "$(numbers orders.dlq.v2)" '' 'the messages are discarded'
save UTF-8 lilyq-audit.jsonl
dlq restore --expect 3 export.jsonl
is "$status $(numbers orders.dlq.v2)" "0 $before" 'an export in UTF-16 restores them'

dlq discard --expect 3 --journal journal.jsonl orders
jq -cS . journal.jsonl >sorted && mv sorted journal.jsonl
save UTF-16BE journal.jsonl
dlq restore --expect 3 journal.jsonl
is "$status $(numbers orders.dlq.v2)" "0 $before" 'so does a journal with sorted keys'

run "$lilyq" dlq verify
exits 0 'an audit with a byte order mark and CR LF was continued'

done_testing
