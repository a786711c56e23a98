#!/bin/bash
#
# lilyq dlq list counts the letters of real dead-letter queues, through the
# management API and over AMQP, and leaves them as they are.

. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/broker/letters.sh
. "$here/letters.sh"

management=http://127.0.0.1:$BROKER_API_PORT
{
    queue orders.created
    queue orders.paid 'queue_type = quorum'
    # shellcheck disable=SC2016 # that is its name
    queue 'größe (a|b)$/x?&=1'
} | sed 's/^retention.dead_letter_max_messages = .*/retention.dead_letter_max_messages = 4/' >lilyq.ini

# list ARGUMENT...: over AMQP, and through the API with -m first
list() {
    local api=()
    [[ ${1-} != -m ]] || { api=(--management-url "$management") && shift; }
    run "$lilyq" dlq list --url "$url" "${api[@]}" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

# figures FIELD...: of the last document, a line for each queue
figures() {
    jq -r --args '.queues[] | [.[$ARGS.positional[]]] |
        map(tostring) | join(" ")' "$@" <<<"$out"
}

# settles WANT FIELD...: lists through the API until its figures are those
settles() {
    local -r want=$1 deadline=$((SECONDS + patience))
    shift
    until list -m -o json && [[ $(figures "$@") == "$want" ]]; do
        ((SECONDS < deadline)) || return
        pause 0.5
    done
}

# dead_letter KEY TEXT: as a consumer of the framework hands it over
dead_letter() {
    amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
        -e orders.dlx.v2 -r "$1" -b "$2" || bail_out "no letter for $1"
}

new_vhost
for way in '' -m; do
    # shellcheck disable=SC2086 # none or one word
    list $way -o json
    exits 0 "queues that are missing are no failure ${way:+(API)}"
    is "$(figures missing ready)" $'true null\ntrue null\ntrue null' \
        'and have no figures'
    like "$err" "; 3 missing" 'and are counted'
done

# Without policies, the quorum queue has the broker's default delivery limit.
apply -q --no-policies --ignore LQ044
exits 0 'all is declared'
list -m -o json
is "$(figures missing ready unacknowledged)" \
    $'false 0 0\nfalse 0 0\nfalse 0 0' \
    'the API tells that a new queue is empty before it has any statistics'

for letter in 1 2 3 4; do
    dead_letter orders.created "$letter"
done
dead_letter orders.paid 12345678
is_enqueued() {
    list -o json && [[ $(figures ready) == $'4\n1\n0' ]]
}
wait_until 'the messages are in their queues' is_enqueued
list -m -o json
is "$(figures ready)" $'4\n1\n0' 'a quorum queue is not shown as empty while its totals lag'
list
exits 0 'letters are listed over AMQP'
is "$out" "QUEUE               TYPE     READY    %  CONSUMERS  NOTE
orders.created      classic      4  100          0  full: the broker refuses more messages
orders.paid         quorum       1   25          0
größe (a|b)\$/x?&=1  classic      0    0          0" 'as a table'
is "$err" "lilyq: 5 messages in 3 dead-letter queues of 127.0.0.1:$BROKER_PORT vhost '$vhost'
lilyq: AMQP shows only ready messages and consumers; for the rest, use '--management-url'
lilyq: this list covers entries only; '--all-queues' finds every dead-letter queue" \
    'with what AMQP does not show'

limit=none
! at_least 4.0 || limit=20
bytes=8
! at_least 4.3 || bytes=11 # a quorum queue counts more than the body there
want="4 0 4 0 null
1 0 $bytes 0 $limit
0 0 0 0 null"
settles "$want" ready unacknowledged bytes consumers delivery_limit
is "$(figures ready unacknowledged bytes consumers delivery_limit)" "$want" \
    'the API tells more'

# A letter that somebody holds is still one that waits for a decision.
touch held
# shellcheck disable=SC2016 # expanded by the consumer's shell
amqp-consume -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
    -q orders.paid.dlq.v2 -c 1 -- \
    sh -c 'while [ -e "$0" ]; do sleep 0.1; done' "$tmp/held" >/dev/null &
holder=$!
at_exit "kill $holder 2>/dev/null"
settles $'4 0 0\n0 1 1\n0 0 0' ready unacknowledged consumers
is "$(figures ready unacknowledged consumers)" $'4 0 0\n0 1 1\n0 0 0' \
    'a letter that was delivered is not ready'
has "$err" 'lilyq: 5 messages in 3' 'and counts'

list -m --fail-above 3
exits 3 'an alarm is raised by more messages than allowed'
list -m --fail-above 4
exits 0 'and by no fewer'
list --fail-above 0 -q
exits 3 'also over AMQP'
is "$err" '' 'and says nothing when quiet'
kill "$holder"

# Nobody has touched what was only counted.
is "$(api POST "queues/$vhost/orders.created.dlq.v2/get" \
    '{"count":9,"ackmode":"ack_requeue_true","encoding":"auto"}' |
    jq -c 'map([.payload, .redelivered])')" \
    '[["1",false],["2",false],["3",false],["4",false]]' \
    'the letters are as they were, and in their order'

# --- a look at the letters ------------------------------------------------------

{
    queue orders.created
    queue orders.paid 'queue_type = quorum'
    queue orders.sent
} >lilyq.ini
new_vhost
apply -q --no-policies
# shellcheck disable=SC2016 # jq's
dated='if $i == 1 then .message.properties.timestamp = (now | floor) - 180000 else . end'
letters 0 5 "$dated" >sent
put orders.created <sent
put orders.paid <sent
if at_least 4.0 && ! at_least 4.3; then
    list --scan 3 -o json
    exits 0 'a queue where a look costs a delivery does not fail the list'
    is "$(jq -c '[.queues[] | [.ready, .scan.letters]]' <<<"$out")" '[[5,3],[5,null],[0,null]]' \
        'it is only counted, and the others are looked at'
    has "$err" ' --spend-delivery' 'a warning says what allows the look'
    list --scan 3 --fail-older 3650d
    exits 4 'an alarm on age is refused, because it cannot see that queue'
fi
free_to_look
# Until the API has these totals, a list needs one more login to confirm a 0.
settles $'5 0\n5 0\n0 0' ready unacknowledged || bail_out 'the totals do not settle'
new_user scanner '.*' '.*' '.*'
api PUT "users/$user" "{\"password\":\"$BROKER_PASSWORD\",\"tags\":\"administrator\"}"
logins() {
    cat "$BROKER_DIR"/log/*.log | grep -c "'$user' .*granted access to vhost '$vhost'"
}
url=$user_url list -m --scan 3 -o json
exits 0 'letters are looked at'
cp "$out_file" list.json
is "$(jq -c '.queues[] | .scan | [.letters?, .undated?, .oldest_died_at_source?,
    (.reasons?[]? | .reason, .letters)]' list.json)" \
    '[3,2,"timestamp","CARD_DECLINED",2,"OUT_OF_STOCK",1]
[3,2,"timestamp","CARD_DECLINED",2,"OUT_OF_STOCK",1]
[null,null,null]' 'and say why and when they died'
run /usr/bin/python3 -m jsonschema -i list.json "$root/man/schema/lilyq-dlq-list.schema.json"
exits 0 'which the schema knows'
url=$user_url list # one more login: what was before it is in the log when it is
for ((tries = 0; tries < patience * 10 && $(logins) < 3; tries++)); do pause 0.1; done
is "$(logins)" 3 'by the same two connections in all queues'
list -m --scan 100 --fail-older 3d
exits 4 'no letter is known to be older than three days'
is "$(grep -oE '(OLDEST|~).*[^ ]' <<<"$out" | sed -E 's/ +/ /g')" 'OLDEST REASONS
~2 d 2 h CARD_DECLINED 3, OUT_OF_STOCK 2
~2 d 2 h CARD_DECLINED 3, OUT_OF_STOCK 2' 'and the table shows the age of the oldest'
list -m --scan 100 --fail-older 2d
exits 3 'an alarm is raised by a letter that is too old'
has "$err" "use '--fail-above' instead" "Lily's users are pointed to the alarm by count"
list -m --scan 1 --fail-older 1h
exits 4 'one that does not say how old it is has another status'
has "$err" "lilyq: '--fail-older' could not check 2 messages of unknown age" 'and an error'
list -m --scan 1 --fail-above 5
exits 0 'whose advice works'
for name in orders.created orders.paid; do
    is "$(take "$name.dlq.v2" | jq -r '.body' | paste -sd ' ')" \
        "$(jq -r '.message.body' sent | paste -sd ' ')" \
        "all letters of $name are where they were"
done

no_password_shown
done_testing
