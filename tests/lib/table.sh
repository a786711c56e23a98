# shellcheck shell=bash
#
# Reads tests/table, whose first lines describe it.

# table_runs TABLE: prints "SCRIPT TIER VERSION NEEDS" for each version of each row.
table_runs() {
    awk '/^#/ || !NF { next }
        /^[^ ]/ { script = $1; needs = $4; $0 = $2 " " $3 }
        {
            count = split($2 == "all" ? "3.10,3.12,3.13,4.0,4.1,4.2,newest" : $2, versions, ",")
            plain = needs
            sub(/,sanitizers/, "", plain)
            for (i = 1; i <= count; i++)
                print script, $1, versions[i], versions[i] ~ /^(-|installed)$/ ? needs : plain
        }' "$1"
}

# table_has NEEDS NEED: whether the needs of a row include NEED, which may be a pattern.
table_has() {
    [[ ,$1, == *,$2,* ]]
}

# table_profile NEEDS: sets `profile` to the profile of the shared node in NEEDS, or to ''.
# shellcheck disable=SC2034 # for the caller
table_profile() {
    profile=''
    [[ ! $1 =~ node:([a-z]+) ]] || profile=${BASH_REMATCH[1]}
}

# table_needs TABLE PATH: prints the needs of the script at PATH; nothing if it has no row.
table_needs() {
    awk -v script="$(realpath -m --relative-to="${1%/*}" -- "$2")" '$1 == script { print $4 }' "$1"
}
