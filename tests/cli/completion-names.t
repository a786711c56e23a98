#!/bin/bash
#
# A completed name reaches lilyq exactly as the file spells it, and no shell
# runs any part of it. Tab is pressed in the real shells, on a terminal.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

mkdir bin p-directory
ln -s "$lilyq" bin/lilyq
PATH=$PWD/bin:$PATH

# Each has its own first letter.
mapfile -t names <<'END'
a$(touch ran)
b`touch ran`
c(touch ran)
d;touch ran
e>ran
f two  words
g'single'
h"double"
i\back\
j*?[x]y
k{1,2}
l!!
m:n=o@p
n$HOME&|#
oé日本
p-directory
END

# write_names NAME...: each is an environment and a queue of lilyq.ini.
write_names() {
    printf '[broker:%s]\n' "$@" >lilyq.ini
    printf '[queue:%s]\n' "$@" >>lilyq.ini
}

# press_tab LINE...
press_tab() {
    printf '%s\n' "$@" | timeout "$patience" "$root/tests/lib/press_tab" "$shell"
}

write_names good $'tab\there' $'escape\e[2J' $'zero\xe2\x80\x8bwidth'
for kind in queues environments; do
    run lilyq completion --list "$kind"
    is "$status $out$err" '0 good' "$kind that a prompt cannot show are not offered"
done

for shell in bash zsh fish; do
    if ! command -v "$shell" >/dev/null; then
        skip "$shell" 'not installed'
        continue
    fi
    lilyq completion "$shell" >"script.$shell"
    write_names "${names[@]}"
    for start in '--env ' '--only "' "--only '"; do
        lines=()
        for name in "${names[@]}"; do
            lines+=("lilyq plan $start${name:0:1}")
        done
        is "$(press_tab "${lines[@]}")" "$(printf '%s\n' "${names[@]}")" \
            "$shell inserts names as text after $start"
    done
    is "$(press_tab 'lilyq plan --env '{m:,m:n=o,m:n=o@,'f\ t','"f t','a\$'} \
        'lilyq explain a' 'lilyq plan --env=a')" \
        "$(printf '%s\n' "${names[12]}"{,,} "${names[5]}"{,} {,,--env=}"${names[0]}")" \
        "$shell continues a name that is partly typed"
    for name in '#x' '=ls' "'x" '~root'; do
        write_names "$name"
        want=$name
        [[ $shell$name != fish~root ]] || want=--env # not offered
        is "$(press_tab 'lilyq plan --env ')" "$want" \
            "$shell does not interpret the first character of $name"
    done
    write_names --yes
    is "$(press_tab 'lilyq dlq discard ' | grep -c -e --yes)" 0 \
        "$shell does not insert a name that would be an option"
    not_ok "$shell has run nothing from the file" test -e ran
done

done_testing
