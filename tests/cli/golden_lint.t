#!/bin/bash
#
# lilyq lint: every code has an entry with this finding and no other, one without
# it, and a paragraph in the manual.
#
# tests/data/lint/CODE has bad.ini and good.ini. It may also have options, for
# both; bad.options and good.options; definitions.json, which the options name;
# and bad.codes and good.codes, if lint finds other codes than CODE, or than none.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

data=$root/tests/data/lint

# content FILE: prints the file, if it exists.
content() {
    [[ ! -e $1 ]] || printf '%s' "$(<"$1")"
}

# judge CODE bad|good NAME: writes the findings to CODE.bad or CODE.good, and the
# codes that it should have to `want`.
judge() {
    local -r folder=$data/$1 kind=$2
    local options more codes
    read -ra options <<<"$(content "$folder/options")"
    read -ra more <<<"$(content "$folder/$kind.options")"
    codes=$(content "$folder/$kind.codes")
    [[ $kind == good || $codes ]] || codes=$1
    cd "$folder" || bail_out "no $folder"
    run "$lilyq" lint -o json --fail-on note "${options[@]}" "${more[@]}" \
        "$kind.ini"
    cd "$tmp" || bail_out "no $tmp"
    exits "$([[ $codes ]] && echo 3 || echo 0)" "$3"
    cp "$out_file" "$1.$kind"
    echo "$1.$kind: $codes" >>want
}

for folder in "$data"/LQ*; do
    code=${folder##*/}
    judge "$code" bad "$code is found"
    judge "$code" good "$code is not found in the other"
done
jq -r '"\(input_filename): " +
    ([.findings[] | select(.ignored == null).code] | join(" "))' \
    LQ*.bad LQ*.good | sort >got
sort -o want want
same got want 'each pair of inputs shows its code, or does not, and no other'

# --- every code is tested and explained -------------------------------------------

cat >none.ini </dev/null
run "$lilyq" lint -o sarif none.ini
exits 0 'an empty input has nothing to find'
jq -r '.runs[0].tool.driver.rules[].id' "$out_file" >all
# The codes of --all-queues need no entry, and have their inputs elsewhere.
is "$({
    find "$data" -mindepth 1 -maxdepth 1 -printf '%f\n'
    grep -ohE 'LQ0(4[7-9]|[5-7][0-9])' "$root"/tests/{{cli/lint-,dlq/}all-queues,cli/lint-{definitions,slips},cli/toml}.t
} | sort -u)" \
    "$(<all)" 'every code has inputs, and nothing else does'
is "$(grep -oE '^\.It Cm LQ[0-9]{3} [a-z-]+' "$root/man/lilyq-lint.7" |
    sed 's/.* LQ/LQ/')" \
    "$(jq -r '.runs[0].tool.driver.rules[] | "\(.id) \(.name)"' "$out_file")" \
    'lilyq-lint(7) explains every code, by its name, in order'
is "$(sed -nE '/^\.It Cm LQ/{n;s/^\((error|warning|note)[,)].*/\1/p}' \
    "$root/man/lilyq-lint.7")" \
    "$(jq -r '.runs[0].tool.driver.rules[].defaultConfiguration.level' \
        "$out_file")" 'and gives its severity'

# --- every claim about brokers has a test on brokers -----------------------------------

# Where the test in tests/hazards has another name than the code.
declare -A shown_by=([transient-deprecated]=transient-main
    [policy-in-force]=policy-smaller-wins)
for slug in dead-letter-{unroutable,cycle} delivery-limit-drops queue-expires \
    {at-least-once,delayed-retry}-ignored messages-discarded \
    waiting-{drops-head,consumed} dead-letter-{queue-unfed,copies} \
    misspelt-argument policy-outranked delay-fans-out transient-dead-letter-queue \
    header-ignored nack-not-counted age-by-segment; do
    shown_by[$slug]=any-topology
done
for slug in alternate-unroutable returns-at-once never-returns policy-unused publish-misrouted; do
    shown_by[$slug]=slips
done
not_shown=$(sed -n '/^It leaves out the codes/,/^\.S[hs] /p' "$root/man/lilyq-lint.7" |
    grep -oE 'LQ[0-9]{3}' | paste -s -d ' ')
while read -r code slug; do
    [[ $not_shown == *$code* ]] || ok "the hazard of $slug is shown" \
        test -x "$root/tests/hazards/${shown_by[$slug]:-$slug}.t"
done < <(sed -n 's/^\.It Cm LQ/LQ/p' "$root/man/lilyq-lint.7")
is "$not_shown" \
    'LQ011 LQ020 LQ021 LQ023 LQ026 LQ027 LQ028 LQ029 LQ030 LQ031 LQ032 LQ044 LQ045 LQ046 LQ056 LQ063 LQ064 LQ065 LQ069 LQ075' \
    'only findings about the input and its limits, too old a version, or Lily, are not shown'

done_testing
