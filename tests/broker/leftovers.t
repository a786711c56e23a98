#!/bin/bash
#
# tests/broker/leftovers finds each kind of change to a shared node.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

# With a directory of its own, so that the record for tests/run stays as it is.
leftovers() {
    run env BROKER_DIR="$tmp" BROKER_API_PORT="$BROKER_API_PORT" BROKER_USER="$BROKER_USER" \
        BROKER_PASSWORD="$BROKER_PASSWORD" LEFTOVERS_WAIT=0 "$here/leftovers" "$@"
}

# finds KIND PATH JSON
finds() {
    api PUT "$2" "$3"
    leftovers
    like "$status $out" "^1 .*left: $1: .*left-$$" "$1 are found"
    api DELETE "$2"
}

api PUT "users/there-$$" '{"password": "secret", "tags": ""}'
leftovers --record
exits 0 'the state is recorded'
leftovers
is "$status $out" '0 ' 'an unchanged node passes'

finds users "users/left-$$" '{"password": "secret", "tags": ""}'
finds vhosts "vhosts/left-$$" '{}'
finds global_parameters "global-parameters/left-$$" '{"value": 1}'
finds policies "policies/%2F/left-$$" '{"pattern": "^$", "definition": {"max-length": 1}}'
finds parameters "operator-policies/%2F/left-$$" '{"pattern": "^$", "definition": {"max-length": 1}}'
finds queues "queues/%2F/left-$$" '{"durable": true}'

node_ctl eval 'rabbit_alarm:set_alarm({{resource_limit, memory, node()}, []}).' >/dev/null
leftovers
like "$status $out" '^1 .*left: alarms: .*memory' 'an alarm is found'
node_ctl eval 'rabbit_alarm:clear_alarm({resource_limit, memory, node()}).' >/dev/null
leftovers
is "$status $out" '0 ' 'the node passes once all is undone'

api DELETE "users/there-$$"
leftovers
like "$status $out" "^1 .*removed: users: .*there-$$" 'a deleted user is found'

reserve_port
BROKER_API_PORT=$closed_port leftovers
exits 1 'a node that does not answer fails'

done_testing
