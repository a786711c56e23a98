# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh sets them
#
# For scripts that change the queues of an entry while messages flow, after
# lib.sh. The entry is "orders".
#
#   entry DIGIT [LINE...]  prints it; another digit makes other bounds
#   begin FILE             a virtual host with that plan, and nothing sent
#   start publish FILE RATE
#                          starts to publish as that plan has it, so many
#                          messages a second
#   start consume FILE     starts a consumer that has that plan
#   end publish, end consume
#   bring VERB FILE [ARGUMENT...]
#                          runs `lilyq VERB` through the management API
#   all_there NAME         takes every message there is: of those sent since
#                          `begin` none is missing, and no more of them are
#                          doubled than the runs said

/usr/bin/python3 -c 'import pika' 2>/dev/null || skip_all 'python3-pika is missing'

declare -A traffic=() # process ids

entry() {
    queue orders "${@:2}" | sed "s/^\(retention.*\) = /&$1/"
}

begin() {
    new_vhost
    talk=(/usr/bin/python3 "$here/traffic.py"
        "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}")
    sent=0 told=0
    : >handled
    apply -q --management-url "http://127.0.0.1:$BROKER_API_PORT" "$1"
    exits 0 'a plan is declared'
}

start() {
    local -r verb=$1
    local arguments=(handled)
    [[ $verb == consume ]] || arguments=("$3" $((sent + 1)))
    print_plan "$2" >"$verb.json"
    rm -f "$verb.out"
    "${talk[@]}" "$verb" "$verb.json" orders "${arguments[@]}" \
        >"$verb.out" 2>"$verb.err" &
    traffic[$verb]=$!
    at_exit "kill $! 2>/dev/null"
    local -r deadline=$((SECONDS + patience))
    until [[ -s $verb.out ]]; do
        if ((SECONDS >= deadline)) || has_ended "${traffic[$verb]}"; then
            bail_out "no $verb: $(<"$verb.err")"
        fi
        pause 0.05
    done
}

end() {
    local -r verb=$1
    local count returned again
    kill "${traffic[$verb]}" 2>/dev/null
    wait "${traffic[$verb]}"
    cat "$verb.err" >>"$seen"
    if [[ $verb == publish ]]; then
        read -r _ count _ returned _ _ _ again < <(tail -n 1 publish.out)
        is "$returned" 0 'every message found a queue'
        sent=$((sent + count)) told=$((told + again))
    else
        is "$(tail -n 1 consume.out)" over 'the consumer worked all the time'
    fi
}

bring() {
    run "$lilyq" "$1" --url "$url" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT" "${@:2}"
    printf '%s\n' "$out" "$err" >>"$seen"
    [[ ! $err =~ up\ to\ ([0-9]+)\ messages?\ may\ be ]] ||
        told=$((told + BASH_REMATCH[1]))
}

# Buckets first, as they return what they hold.
all_there() {
    local lost doubled which queues
    mapfile -t queues < <(api GET "queues/$vhost?disable_stats=true" |
        jq -r '[.[].name] | sort_by(contains(".retry.") | not) | .[]')
    read -r _ lost _ doubled which < <("${talk[@]}" tally "$sent" handled "${queues[@]}")
    is "$lost" 0 "$1: none of $sent messages is missing"
    [[ $lost == 0 ]] || diag "$which"
    ok "and $doubled are doubled, of $told that may be" test "$doubled" -le "$told"
}
