# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh sets them
#
# For scripts about lilyq prune, after lib.sh:
#
#   prune ARGUMENT...          runs it, with the management API
#   in_sync NAME               tests that lilyq diff finds nothing
#   former LINE...             declares the entry "orders" as it was, and "mail"
#   send COUNT EXCHANGE KEY    publishes numbered messages

. "${BASH_SOURCE[0]%/*}/../broker/letters.sh"

management=http://127.0.0.1:$BROKER_API_PORT

prune() {
    run "$lilyq" prune --url "$url" --management-url "$management" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

in_sync() {
    run "$lilyq" diff --url "$url" --management-url "$management"
    exits 0 "$1"
}

former() {
    { queue orders "$@" && queue mail; } >before.ini
    apply -q --management-url "$management" before.ini
    exits 0 'a plan is declared'
}

send() {
    letters 1 "$1" | "$build/tests/broker/letters" "$url" put "$2" "$3" >put.out 2>&1 ||
        bail_out "cannot publish: $(<put.out)"
}
