#!/bin/bash
#
# lilyq init: the starter file.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

run "$lilyq" init --full
exits 0 'prints a file'
is "$err" '' 'without a message'
cp "$out_file" lilyq.ini
is "$(awk 'length > 80' lilyq.ini)" '' 'no line is over 80 columns'
is "$(grep -n ' $' lilyq.ini)" '' 'no line ends in a blank'
run "$lilyq" init --full
same "$out_file" lilyq.ini 'and the same file each time'

run "$lilyq" plan -o tree
exits 0 'the file plans as it is'
is "$err" '' 'without a warning'
is "$out" 'orders.created
  -> orders.retry.v2
     -> orders.created.retry.v2.1000ms
     -> orders.created.retry.v2.2000ms
     -> orders.created.retry.v2.4000ms
  -> orders.dlx.v2
     -> orders.created.dlq.v2' 'into the tree of the manual'

"$lilyq" init >short.ini
ok 'without --full, the file fits a screen' awk 'NR > 24 || length > 80 { exit 1 }' short.ini
is "$("$lilyq" plan short.ini)" "$("$lilyq" plan)" 'and plans the same'
run "$lilyq" lint --fail-on warning short.ini
exits 0 'and passes lint without a warning'

# Keys and their help, as `lilyq keys` lists them.
while read -r count key; do
    is "$(grep -cE "^;?$key = " lilyq.ini)" "$count" "$key is there once for each section"
done < <("$lilyq" keys | awk '/^  [a-z]/ && $1 != "name" { print $1 }' | sort | uniq -c)
is "$(grep -c '^\[queue:orders.created\]$' lilyq.ini)" 1 \
    'the name is in the header'

# Every key after a ';' has its default or an example, so it can be enabled.
sed 's/^;\([[a-z]\)/\1/' lilyq.ini >all.ini
run "$lilyq" plan -o tree all.ini
exits 0 'plans with every key switched on'
has "$out" $'exchange events (topic)\n  -> queue orders.created: order.*' 'the further bindings too'
is "$(grep -v "has no effect without 'policies = yes'" "$err_file")" '' \
    'with no warning but that the policies are off'
sed '/^\[/!s/^\([a-z].*\)/;\1/' lilyq.ini >none.ini
run "$lilyq" plan none.ini
exits 2 'does not plan with every key switched off'
is "$(grep -c "is required" "$err_file")" 3 'because some are required'

# Writing a default explicitly changes nothing.
while read -r key; do
    row=$("$lilyq" keys | grep -E "^  $key ")
    [[ $row =~ \ {2}(none|required)\ {2} ]] && continue
    sed "s/^;\($key = \)/\1/" lilyq.ini >one.ini
    run "$lilyq" plan one.ini </dev/null
    cp "$out_file" one.json
    run "$lilyq" plan lilyq.ini </dev/null
    same "$out_file" one.json "the default of $key is what is shown"
done < <(sed -n 's/^;\([a-z_]*\) = .*/\1/p' lilyq.ini)

done_testing
