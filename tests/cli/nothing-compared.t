#!/bin/bash
#
# A diff is in sync only if it compared something, or nothing is meant.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

"$lilyq" init >one.ini
"$lilyq" plan -o definitions one.ini >held.json
sed 's/^/;/' one.ini >commented.ini
echo '[broker]' >broker.ini
: >empty.ini
reserve_port

for file in commented.ini broker.ini empty.ini; do
    run "$lilyq" diff -o json --definitions held.json $file
    like "$status $err" '^2 .*nothing compared' "$file is refused"
    is "$out" '' 'without a report'
    run "$lilyq" sync --yes --url "amqp://$closed" --management-url "http://$closed" $file
    like "$status $err" '^2 .*nothing compared' 'by sync too'
done
run "$lilyq" diff --against empty.ini commented.ini
exits 2 'so are two files without entries'
run "$lilyq" diff --against one.ini empty.ini
exits 3 'removing the last entry is a change'
run "$lilyq" diff --definitions held.json -i json - <<<'{"queues": []}'
exits 0 'an explicitly empty list is in sync'

done_testing
