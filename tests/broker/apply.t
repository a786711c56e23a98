#!/bin/bash
#
# What apply leaves on a broker, and what it reports.

. "${BASH_SOURCE[0]%/*}/lib.sh"

# --- a fresh broker, then again ---------------------------------------------

{
    queue orders.created 'retry_attempts = 3'
    queue orders.paid 'retry_attempts = 4' 'max_retry_backoff_millis = 5000' \
        'retry_jitter_ratio = 0.2'
    queue plain 'exchange_name = other'
} | sed '/^\[queue:plain/,$ { /exchange_name = orders/d }' >lilyq.ini

new_vhost
planned want.json lilyq.ini
apply lilyq.ini
exits 0 'applies to an empty vhost'
definitions first.json
same first.json want.json 'what is there then is exactly what was planned'
has "$err" 'created 5 exchanges, 18 queues, 18 bindings' 'says what it created'

apply -o json lilyq.ini
exits 0 'applies a second time'
definitions second.json
same second.json first.json 'which changes nothing'
has "$err" ', new or not: ' 'and says so'
is "$(jq -c '[.summary[].created] | add' <<<"$out")" 0 \
    'the report counts nothing as created'
is "$(jq -r '.ending' <<<"$out")" applied 'and says how the run ended'

# --- resumed -----------------------------------------------------------------

api DELETE "queues/$vhost/orders.paid.dlq.v2"
api DELETE "exchanges/$vhost/orders.retry.v2"
apply lilyq.ini
exits 0 'applies where a part is missing'
definitions third.json
same third.json want.json 'which makes it whole again'
has "$err" 'created 1 exchange, 1 queue, 13 bindings' \
    'and counts what was missing, the bindings of it included'

# --- one entry alone -----------------------------------------------------------

new_vhost
planned one.json --only orders.paid lilyq.ini
apply --only orders.paid lilyq.ini
exits 0 'applies one entry of three'
definitions got.json
same got.json one.json 'with the exchanges that it shares, and no more'
has "$err" 'not applied: 2 other entries' 'and says so'

# --- as reviewed ---------------------------------------------------------------

# answer TEXT: applies at a terminal, where somebody types it
answer() {
    local command
    printf -v command '%q ' "$lilyq" apply --url "$url" --confirm "${@:2}" lilyq.ini
    status=0
    shown=$(set -o pipefail; echo "$1" | script -qec "$command" /dev/null | tr -d '\r') || status=$?
}

new_vhost
definitions before.json
answer ''
is "$status" 4 'somebody at a terminal may decline'
has "$shown" "This would create 5 exchanges, 18 queues, 18 bindings on 127.0.0.1:$BROKER_PORT vhost '$vhost'" \
    'after seeing what it is about'
definitions got.json
same got.json before.json 'and nothing is written'
answer yes
is "$status" 0 'or agree'
definitions got.json
same got.json want.json 'and then it is done'
answer ''
is "$status" 4 'AMQP shows no bindings, so there is always something to ask'
has "$shown" 'This would only bind again what AMQP does not show on ' 'which is said'
answer '' --management-url "http://127.0.0.1:$BROKER_API_PORT"
is "$status" 0 'otherwise nobody is asked when there is nothing to do'
owned=(--management-url "http://127.0.0.1:$BROKER_API_PORT" --owner shop)
answer '' "${owned[@]}"
like "$status $shown" "^4 .*would only change the list of owner 'shop'" 'a new owner is asked about'
answer yes "${owned[@]}"
has "$(api GET "exchanges/$vhost")" lilyq.owner.shop 'and recorded'
answer '' "${owned[@]}"
is "$status" 0 'once'

# at_terminal LINE: runs a shell line at a terminal, where somebody types yes
at_terminal() {
    status=0
    shown=$(set -o pipefail; echo yes | L=$lilyq U=$url SHELL=$BASH \
        timeout "$patience" script -qec "$1" /dev/null) || status=$?
}

new_vhost
# shellcheck disable=SC2016 # the shell at the terminal expands them
{
    at_terminal '"$L" apply --url "$U" --confirm lilyq.ini </dev/null'
    is "$status" 2 'a script that withholds its terminal is not asked'
    at_terminal 'set -m; cat lilyq.ini | "$L" apply --url "$U" --confirm - & wait $!'
    is "$status" 2 'nor is a job in the background'
    at_terminal 'cat lilyq.ini | "$L" apply --url "$U" --confirm -'
    like "$status $shown" '^0 .*type yes.*created 5 exchanges' 'a piped file is confirmed at the terminal'
}

new_vhost
print_plan lilyq.ini >plan.json
printf '[broker]\nconfirm = yes\n' | cat - lilyq.ini >asking.ini
apply plan.json asking.ini
exits 0 'applies a saved plan, which was reviewed'
has "$err" 'created 5 exchanges, 18 queues, 18 bindings' 'without a question'

# --- every kind of entry ------------------------------------------------------

name200=$(printf 'n%.0s' {1..170})é$(printf 'n%.0s' {1..3})
{
    queue quorum 'queue_type = quorum' 'retry_attempts = 2' \
        'single_active_consumer = true' 'message_ttl_ms = 4294967295'
    queue flags 'durable = false' 'auto_delete = true' \
        'single_active_consumer = true' 'max_priority = 16' \
        'message_ttl_ms = 1' 'retry_attempts = 1'
    # shellcheck disable=SC2016 # that is its name
    queue 'größe/50%:"x" ${env:A}' 'retry_attempts = 1'
    queue "$name200" 'retry_attempts = 1'
} >kinds.ini

new_vhost
planned want.json kinds.ini
apply --management-url "http://127.0.0.1:$BROKER_API_PORT" kinds.ini \
    --ignore LQ012:flags --ignore LQ013:flags --ignore 'LQ044:größe*'
exits 0 'applies quorum queues, all flags, and names of any kind'
definitions got.json
same got.json want.json 'and they are there as planned'
apply --no-policies kinds.ini
exits 0 'applies them a second time'
has "$err" ', new or not: ' 'with nothing to do'

# --- a definitions file is as good as an apply -------------------------------

new_vhost
print_plan -o definitions --vhost "$vhost" lilyq.ini >definitions.json
ok 'the broker imports the planned definitions' \
    api POST "definitions/$vhost" "$(<definitions.json)"
apply lilyq.ini
exits 0 'apply agrees with imported definitions'
has "$err" ', new or not: ' 'and has nothing to do'

# --- nothing planned ----------------------------------------------------------

new_vhost
: >empty.ini
definitions before.json
apply empty.ini
definitions after.json
same after.json before.json 'an empty plan changes nothing'

no_password_shown
done_testing
