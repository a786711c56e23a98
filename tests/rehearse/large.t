#!/bin/bash
#
# Large topologies are rehearsed all at once: one with many buckets for each
# entry, and one with many entries. The tolerance is wide, as how late a message
# is depends on the machine.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"

# rehearse KIND COUNT: rehearses what tests/bench/generate writes.
rehearse() {
    "$root/tests/bench/generate" "$1" "$2" >large.ini
    run "$lilyq" rehearse --url "$url" --scale 0.01 --tolerance 5m \
        --connect-timeout "$patience" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT" large.ini
    diag "$(tail -n 1 "$err_file")"
}

new_vhost
rehearse some 137
exits 0 '137 entries with 2055 buckets pass'
is "$(grep -c '^ok    ' "$out_file")" 137 'each of them'
like "$err" '2329 cases passed on .* in ' 'and all of their cases'

rehearse brief 800
exits 0 '800 entries with a bucket each pass'
like "$err" '2400 cases passed on .* in ' 'and all of their cases, too'

done_testing
