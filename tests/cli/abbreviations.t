#!/bin/bash
#
# An abbreviation of an option that a release accepted keeps its meaning.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/release/list.sh
. "$root/tests/release/list.sh"

# shellcheck disable=SC2119 # all folders
for release in $(release_folders); do
    # Each list has only what the earlier ones lack.
    cat "$releases/$release/flags.txt" >>flags.txt || bail_out "no flags of $release"
    run /usr/bin/python3 "$root/tests/lib/abbreviations.py" "$lilyq" flags.txt
    # No later option need begin like one of the last release.
    [[ $release == @(a433360|44a0f29|432fd86) ]] && tried='[1-9][0-9]*' || tried='[0-9]+'
    like "$out$err" "^$tried tried\$" "those of $release"
done

echo 'migrate --connect-timeout 1' >flags.txt
run /usr/bin/python3 "$root/tests/lib/abbreviations.py" "$lilyq" flags.txt
has "$out" 'migrate --co was --connect-timeout' 'one that became ambiguous would be named'

done_testing
