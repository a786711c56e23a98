#!/bin/bash
#
# Asks the broker for every row of lib/core/base/behaviours.def. A row without a
# probe in behaviours.py fails.

. "${BASH_SOURCE[0]%/*}/lib.sh"

probe() {
    (exec_python broker/behaviours.py "$vhost" "$1")
}

# Prints each name of the table with its value for this broker.
table() {
    local kind name since rest
    local -A value
    while read -r kind name since rest; do
        if [[ $kind == DEFAULT ]]; then
            : "${value[$name]:=-1}"
            at_least "${since/ANY/0}" && value[$name]=$rest
        else
            value[$name]=0
            at_least "${since/ANY/0}" && ! at_least "${rest/ANY/999}" &&
                value[$name]=1
        fi
    done < <(sed -En 's/V\((\w+), (\w+), (\w+)\)/\1.\2.\3/g
        /^[A-Z]/s/[(),]/ /gp' "$root/lib/core/base/behaviours.def")
    for name in "${!value[@]}"; do
        echo "$name ${value[$name]}"
    done | sort
}

new_vhost
# The users of two probes. The API cannot delete a protected user.
at_exit "api DELETE users/$vhost 2>/dev/null"
at_exit "node_ctl delete_user $vhost-PROTECTS_USERS >/dev/null"
# A channel looks for consumer timeouts only once a minute by default.
timeout=$(node_ctl eval '
    application:set_env(rabbit, channel_tick_interval, 500),
    application:get_env(rabbit, consumer_timeout, -1).')
probe prepare || bail_out 'the queues were not declared'
node_ctl eval "
    ra:stop_server(quorum_queues, {'${vhost}_stopped', node()})." >/dev/null

while read -r name wanted; do
    case $name in
    TESTED) continue ;; # a fact about lilyq
    HIDES_BINDINGS_OF_DOWN_QUEUES) continue ;; # tests/cluster/hidden.py asks a cluster
    KHEPRI_UNBINDS_BY_KEY) continue ;; # tests/sync/khepri.t enables Khepri, and asks
    LIMITS_LINK_SETTINGS) continue ;; # tests/definitions/violations.py has the plugins
    CONSUMER_TIMEOUT) found=$timeout ;;
    *) found=$(probe "$name") ;;
    esac
    is "$found" "$wanted" "$name is $wanted on $release"
done < <(table)

node_ctl eval "
    application:set_env(rabbit, channel_tick_interval, 60000),
    ra:restart_server(quorum_queues, {'${vhost}_stopped', node()})." >/dev/null
isnt "${found:-}" '' 'the table has rows'
done_testing
