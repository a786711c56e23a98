#!/bin/bash
#
# An abbreviation of an option that a release accepted keeps its meaning.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

for release in a433360 44a0f29 432fd86 59e909c8 cdc40787 2a377984 6de8acc0 2a933c37 d3a3dc78; do
    # Each list has only what the earlier ones lack.
    cat "$root/tests/release/$release/flags.txt" >>flags.txt || bail_out "no flags of $release"
    run /usr/bin/python3 "$root/tests/lib/abbreviations.py" "$lilyq" flags.txt
    # No later option need begin like one of the last release.
    [[ $release == @(59e909c8|cdc40787|2a377984|6de8acc0|2a933c37|d3a3dc78) ]] &&
        tried='[0-9]+' || tried='[1-9][0-9]*'
    like "$out$err" "^$tried tried\$" "those of $release"
done

echo 'migrate --connect-timeout 1' >flags.txt
run /usr/bin/python3 "$root/tests/lib/abbreviations.py" "$lilyq" flags.txt
has "$out" 'migrate --co was --connect-timeout' 'one that became ambiguous would be named'

done_testing
