# shellcheck shell=bash
# shellcheck disable=SC2154 # tests/lib/tap.sh is read first
#
# The scripts here run the last release and this build side by side.
#
#   RELEASED=PROGRAM   the last release; `make check-compare` builds and names it
#   EXACT=1            compare all text too, and allow no added JSON member
#   SEEDS='3 11'       only these scenarios, by the number in the names of the tests
#   ONLY=REGEX         only the commands that match, such as '^diff.*--only'
#
# Without EXACT they compare what releases promise: exit statuses, documents that
# programs read, and writes. meant.ini lists the differences that are meant.

[[ -n ${RELEASED:-} ]] || bail_out 'RELEASED names no program; run make check-compare'
released=$(cd "$root" && realpath -e -- "$RELEASED") || bail_out "there is no $RELEASED"
reserve_port

# compare FILE: runs a Python program of this folder, which prints TAP, and ends the script
compare() {
    RELEASED=$released CLOSED_PORT=$closed_port python_test "compare/$1"
}
