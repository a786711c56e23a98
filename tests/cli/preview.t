#!/bin/bash
#
# The options of `sync --preview`. tests/sync/preview.t has a broker.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

"$lilyq" init >lilyq.ini
reserve_port
export LILYQ_URL=amqp://deployer@$closed LILYQ_MANAGEMENT_URL=http://monitor:hush@$closed

# refuses REASON OPTION...
refuses() {
    run "$lilyq" sync --preview "${@:2}"
    like "$status $err" "^2 .*$1" "it is refused with ${*:2}"
}

refuses "'--yes' has nothing to agree to" --yes
refuses 'cannot check saved steps' --steps missing.json
refuses 'only text or markdown' -o json
refuses 'management' --url "amqp://monitor:hush@$closed"

run "$lilyq" sync --preview
like "$status $err" "^1 .*http://$closed" 'it needs no terminal and no password for AMQP'

printf '[broker:staging]\nmanagement_url = http://%s\n' "$bad_host" >>lilyq.ini
refuses "contradicts environment 'staging'" --env staging

done_testing
