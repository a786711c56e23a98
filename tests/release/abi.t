#!/bin/bash
#
# The shared library keeps the binary interface of every release since 44a0f29.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
# shellcheck source=tests/release/list.sh
. "$root/tests/release/list.sh"

baseline=$releases/$(last_release folder)/liblilyq.abi

[[ $(getconf LONG_BIT) == 64 ]] || skip_all 'the baseline is for 64 bits'
(cd "$root" && tests/release/dump-abi "$build/liblilyq.so") >now.abi
grep -q "<class-decl name='lilyq_connection'" now.abi ||
    bail_out 'abidw found no types: install abigail-tools, and build with -g'

compare() {
    run abidiff --no-default-suppression --no-added-syms "$1" now.abi
}

# detects SED NAME: a baseline that differs in this way is reported.
detects() {
    sed "$1" "$baseline" >changed.abi
    compare changed.abi
    is $((status & 5)) 4 "abidiff reports $2"
}

for name in $(release_folders 44a0f29); do
    compare "$releases/$name/liblilyq.abi"
    exits 0 "$name: no function, structure or enum value has changed"
    ((status == 0)) || diag "$out"
done

detects "s/'lilyq_choose'/'lilyq_gone'/g" 'a removed function'
detects "s/\('LILYQ_FORMAT_DOT' value=\)'5'/\1'9'/" 'a renumbered enum value'
detects "s/\('lilyq_connection' size-in-bits='\)/\11/" 'a resized structure'
detects "/<function-decl name='lilyq_render' /{n;n;n;d}" 'another parameter list'

sed "/'LILYQ_FORMAT_MERMAID'/d" "$baseline" >shorter.abi
compare shorter.abi
exits 0 'an appended enum value is accepted'

done_testing
