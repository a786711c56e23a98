#!/bin/bash
#
# The permissions that `lilyq permissions` prints are enough for each role, and
# without any name that they let through something is refused.

. "${BASH_SOURCE[0]%/*}/lib.sh"

type -P amqp-publish >/dev/null || bail_out 'amqp-tools is missing'

# shellcheck disable=SC2016 # that is its name
odd='größe (a|b)$/x^{1}'
{
    printf '[broker]\npolicies = no\n' # they need a tag, and no permission
    queue orders.created 'retry_attempts = 2'
    echo '# lilyq:ignore LQ044 that is its name'
    queue "$odd" 'queue_type = quorum' 'dead_letter_exchange = [dead]+' |
        sed 's/^exchange_name = .*/exchange_name = or?ders/'
    queue theirs 'topology_ownership = external' 'retry_attempts = 1' \
        'dead_letter_exchange = graveyard' 'dead_letter_routing_key = dead' |
        sed 's/^exchange_name = .*/exchange_name = theirs/'
} >lilyq.ini
print_plan lilyq.ini >plan.json
"$lilyq" permissions lilyq.ini >permissions.json

externals=$(jq -n '{
    exchanges: ["theirs", "theirs.retry.v2", "graveyard"] | map({name: .,
        type: "direct", durable: true, auto_delete: false, internal: false,
        arguments: {}}),
    queues: ["theirs", "theirs.retry.v2.1000ms", "theirs.dlq.v2"] | map({name: .,
        durable: true, auto_delete: false, arguments: {}})}')

# A vhost where only what is external exists.
fresh_vhost() {
    new_vhost
    api POST "definitions/$vhost" "$externals"
}

declare -A patterns=() # by "ROLE ACCESS"

# Takes the patterns from the documents on standard input.
read_patterns() {
    local role access
    while read -r role access; do
        IFS= read -r "patterns[$role $access]"
    done < <(jq -r '.permissions[] | .role as $role |
        ("configure", "write", "read") as $access |
        "\($role) \($access)", .[$access]')
}
read_patterns <permissions.json

# lets NAME ROLE ACCESS: whether the pattern matches the name.
lets() {
    grep -qP -- "${patterns[$2 $3]}" <<<"$1"
}

# grant ROLE [ACCESS NAME]: gives the user what the role needs; without NAME.
grant() {
    local -r role=$1
    local access rights=()
    for access in configure write read; do
        rights+=("${patterns[$role $access]}")
        if [[ $access == "${2-}" ]]; then
            rights[-1]="(?!^\\Q$3\\E\$)${rights[-1]}"
        fi
    done
    allow "$user" "${rights[@]}"
}

amqp_url() {
    echo "amqp://$user:$user_password@127.0.0.1:$BROKER_PORT/$vhost"
}
publish() {
    amqp-publish -u "$(amqp_url)" -e "$1" -r "$2" -b "$3"
}
fetch() {
    amqp-get -u "$(amqp_url)" -q "$1"
}
consume() {
    timeout "$patience" amqp-consume -u "$(amqp_url)" -q "$1" -c 1 cat
}
refuses() {
    local -r name=$1
    shift
    run "$@"
    isnt "$status" 0 "$name"
    has "$err" ACCESS_REFUSED "$name: for want of permission"
}
# dlq VERB ARGUMENT...: with the broker's answers in $out and $err
dlq() {
    LILYQ_PASSWORD=$user_password run "$lilyq" dlq "$1" \
        --url "amqp://$user@127.0.0.1:$BROKER_PORT/$vhost" "${@:2}"
    printf '%s\n' "$out" "$err" >>"$seen"
}
apply_as_user() {
    LILYQ_PASSWORD=$user_password apply_to \
        "amqp://$user@127.0.0.1:$BROKER_PORT/$vhost" lilyq.ini
}

# --- deployer -----------------------------------------------------------------

fresh_vhost
new_user permitted '' '' ''
grant deployer
apply_as_user
exits 0 'a deployer declares all'
has "$err" 'created 5 exchanges, 6 queues, 6 bindings' 'and it was not there'
apply_as_user
exits 0 'a deployer declares it again'
has "$err" ', new or not: ' 'and it is as it was'
refuses 'a deployer gets no dead letters' fetch orders.created.dlq.v2
refuses 'a deployer reads nothing external' fetch theirs
# A broker takes line feeds out of the names that clients send; its engine is asked.
is "$(node_ctl eval '[re:run(Name, <<"^(orders\\.created)\\z">>, [{capture, none}]) ||
    Name <- [<<"orders.created">>, <<"orders.created\n">>]].')" '[match,nomatch]' \
    'what ends a pattern is the end of a name, and no line feed before it'

# Whatever name is taken out of a pattern, something is refused.
managed=$(jq -r '.exchanges[], .queues[] |
    select(.ownership == "framework_managed").name' plan.json)
external=$(jq -r '.exchanges[], .queues[] |
    select(.ownership == "external").name' plan.json)
removed=0
for access in configure write read; do
    while read -r name; do
        lets "$name" deployer "$access" || continue
        ((++removed))
        fresh_vhost
        grant deployer "$access" "$name"
        apply_as_user
        isnt "$status" 0 "a deployer needs $access on $name"
        has "$err" "'$name' in vhost" 'and the broker says so'
        api DELETE "vhosts/$vhost"
    done <<<"$managed"
done
is "$removed" 29 'all names of the patterns were left out once'

removed=0
while read -r name; do
    not_ok "a deployer may not configure $name, which is external" \
        lets "$name" deployer configure
    not_ok 'nor read it' lets "$name" deployer read
    ((++removed))
    fresh_vhost
    grant deployer write "$name"
    apply_as_user
    if at_least 4.2.6; then
        isnt "$status" 0 "a deployer needs something on $name to see it"
        has "$err" "'$name' in vhost" 'and the broker says so'
    else
        exits 0 "a deployer sees $name without a permission on RabbitMQ $release"
    fi
    api DELETE "vhosts/$vhost"
done < <(sort -u <<<"$external")
is "$removed" 5 'all external names were left out once'

# --- consumer -----------------------------------------------------------------

fresh_vhost
grant consumer
apply_as_user
exits 0 'a consumer declares all'
run amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" -e orders \
    -r orders.created -b first
exits 0 'something is published'
run consume orders.created
is "$out" first 'a consumer consumes from a main queue'
run publish orders.retry.v2 orders.created.retry.1000ms again
exits 0 'a consumer publishes to a retry exchange'
run consume orders.created
is "$out" again 'and gets it back from the bucket'
run publish orders.dlx.v2 orders.created failed
exits 0 'a consumer publishes to a dead-letter exchange'
run publish theirs.retry.v2 theirs.retry.1000ms again
exits 0 'a consumer publishes to an external retry exchange'
run publish graveyard dead failed
exits 0 'and to an external dead-letter exchange'
run fetch theirs
exits 2 'and reads an external queue, which is empty'
refuses 'a consumer gets no dead letters' fetch orders.created.dlq.v2
refuses 'a consumer publishes to no queue' publish '' orders.created x

grant consumer write orders.retry.v2
refuses 'a consumer needs write on the retry exchange' \
    publish orders.retry.v2 orders.created.retry.1000ms x
grant consumer write theirs.retry.v2
refuses 'also on an external one' publish theirs.retry.v2 x x
grant consumer write graveyard
refuses 'a consumer needs write on an external dead-letter exchange' \
    publish graveyard dead x
grant consumer read theirs
refuses 'a consumer needs read on an external queue' fetch theirs
grant consumer read orders.created
refuses 'a consumer needs read on a queue' consume orders.created

# --- operator -----------------------------------------------------------------

grant operator
run fetch orders.created.dlq.v2
is "$out" failed 'an operator gets dead letters'
run publish orders orders.created mended
exits 0 'an operator publishes to a main exchange'
run publish theirs theirs mended
exits 0 'also to an external one'
run fetch theirs.dlq.v2
exits 2 'an operator reads external dead letters, of which there are none'
refuses 'an operator does not get what is in a main queue' fetch orders.created
refuses 'an operator does not consume it' consume orders.created
refuses 'an operator does not get what is in a bucket' \
    fetch orders.created.retry.v2.1000ms
run publish orders.retry.v2 orders.created.retry.1000ms again
exits 0 'an operator lets a letter go on with its retries'
run publish orders.dlx.v2 orders.created failed
exits 0 'and puts back one that was discarded'
run publish graveyard dead failed
exits 0 'also where an external entry has them'
refuses 'an operator publishes to no queue' publish '' orders.created x
lock=lilyq.lock.orders.created.dlq.v2
run amqp-declare-queue -u "$(amqp_url)" -q "$lock"
exits 0 'an operator takes the lock of a DLQ'
run amqp-delete-queue -u "$(amqp_url)" -q "$lock"
exits 0 'and frees it'
refuses 'an operator takes no other lock' \
    amqp-declare-queue -u "$(amqp_url)" -q lilyq.lock.orders.created
grant operator configure "$lock"
refuses 'an operator needs configure on the lock' \
    amqp-declare-queue -u "$(amqp_url)" -q "$lock"
grant operator
apply_as_user
isnt "$status" 0 'an operator does not declare'
grant operator read orders.created.dlq.v2
refuses 'an operator needs read on the DLQ' fetch orders.created.dlq.v2
grant operator write orders
refuses 'an operator needs write on the main exchange' \
    publish orders orders.created x

# --- viewer -------------------------------------------------------------------

run amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
    -e orders.dlx.v2 -r orders.created -b seen
grant viewer
dlq list -o json
exits 0 'a viewer counts dead letters'
is "$(jq -c '.queues | map([.ready > 0, .refusal])' <<<"$out")" \
    '[[true,null],[false,null],[false,null]]' 'in every DLQ'
dlq show orders.created --body
exits 0 'and shows them'
has "$out" seen 'with their bodies'
run amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
    -e '[dead]+' -r "$odd" -b quorate
dlq show "$odd" --body --spend-delivery
has "$out" quorate 'also those of a quorum queue'
api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"management\"}"
for verb in list 'show orders.created'; do
    # shellcheck disable=SC2086 # words
    dlq $verb --management-url "http://127.0.0.1:$BROKER_API_PORT"
    exits 0 "also through the management API, with the tag management: $verb"
done
api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"\"}"
for exchange in orders orders.retry.v2 orders.dlx.v2 theirs graveyard ''; do
    refuses "a viewer does not publish to '$exchange'" \
        publish "$exchange" orders.created x
done
refuses 'a viewer does not get what is in a main queue' fetch orders.created
grant viewer read orders.created.dlq.v2
dlq show orders.created
isnt "$status" 0 'a viewer needs read on the DLQ'

# --- publisher ----------------------------------------------------------------

grant publisher
for exchange in orders 'or?ders' theirs; do
    run publish "$exchange" orders.created new
    exits 0 "a publisher publishes to $exchange"
done
for exchange in orders.retry.v2 orders.dlx.v2 '[dead]+' theirs.retry.v2 \
    graveyard ''; do
    refuses "a publisher does not publish to '$exchange'" \
        publish "$exchange" orders.created x
done
refuses 'a publisher reads nothing' fetch orders.created
apply_as_user
isnt "$status" 0 'a publisher does not declare'
grant publisher write 'or?ders'
refuses 'a publisher needs write on the main exchange' publish 'or?ders' x x

# --- further bindings ---------------------------------------------------------

# subscriber KEYS: an entry that subscribes to its own exchange and to another team's
subscriber() {
    queue mail 'retry_attempts = 1'
    printf '%s\n' '[exchange:events]' 'type = topic' \
        '[bindings:mail]' 'exchange_name = events' 'routing_keys = order.*' \
        '[bindings:mail]' 'exchange_name = billing' "routing_keys = $1"
}
as_user() {
    LILYQ_PASSWORD=$user_password run "$lilyq" "$@" \
        --url "amqp://$user@127.0.0.1:$BROKER_PORT/$vhost"
    printf '%s\n' "$out" "$err" >>"$seen"
}
# leaves_alone ROLE EXCHANGE: the role may neither write to the exchange nor configure it.
leaves_alone() {
    refuses "a $1 does not publish to $2" publish "$2" paid x
    not_ok 'nor may it configure that exchange' lets "$2" "$1" configure
}

subscriber 'paid, refunded' >sections.ini
subscriber paid | sed 's/^retention.main_max_messages = /&9/' >edited.ini
read_patterns < <("$lilyq" permissions sections.ini
    "$lilyq" permissions --role migrator edited.ini)
new_vhost
api PUT "exchanges/$vhost/billing" '{"type":"direct","durable":true}'

grant deployer read billing
as_user apply sections.ini
isnt "$status" 0 "a deployer needs read on another team's exchange"
has "$err" "'billing'" 'and is told so'
grant deployer
as_user apply sections.ini
exits 0 'a deployer declares the sections'
leaves_alone deployer billing

grant publisher
run publish events order.placed event
exits 0 'a publisher publishes to the exchange of a section'
leaves_alone publisher billing

grant migrator
api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"management\"}"
as_user sync --yes --against sections.ini edited.ini \
    --management-url "http://127.0.0.1:$BROKER_API_PORT"
exits 0 'a migrator deploys a new bound and a removed key'
has "$err" "replace queue 'mail'" 'by replacing the queue'
is "$(api GET "queues/$vhost/mail/bindings" | jq -r 'map("\(.source):\(.routing_key)" |
    select(test("^(:|lilyq)") | not)) | sort | join(" ")')" \
    'billing:paid events:order.* orders:mail' 'which keeps its other bindings'
leaves_alone migrator billing
subscriber settled | sed 's/^retention.main_max_messages = /&9/' >rekeyed.ini
read_patterns < <("$lilyq" permissions --role deployer rekeyed.ini)
grant deployer
as_user sync --yes --against edited.ini rekeyed.ini \
    --management-url "http://127.0.0.1:$BROKER_API_PORT"
like "$status $err" '^0 .*whether publishers still use a former key' 'a deployer checks a replaced key'
unlike "$err" 'cannot check|ACCESS' 'with no further permission'
api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"\"}"

grant consumer
run consume mail
is "$out" event 'a consumer gets the event'
queue mail 'retry_attempts = 1' >entry.ini
is "$("$lilyq" permissions --role consumer sections.ini)" \
    "$("$lilyq" permissions --role consumer entry.ini)" 'with no more than its entry needs'

# --- how they get there ---------------------------------------------------------

# Permissions of the vhost less the administrator's, as the document has them.
held() {
    api GET "vhosts/$vhost/permissions" | jq -S --arg admin "$BROKER_USER" \
        'map(select(.user != $admin)) | sort_by(.user)'
}
run_commands() (
    rabbitmqctl() {
        node_ctl "$@" || exit
    }
    # shellcheck source=/dev/null # was just printed
    . ./commands.sh
)
wanted() {
    jq -S '.permissions | map(del(.role)) | sort_by(.user)' "$1"
}

new_vhost
for role in deployer publisher consumer operator viewer; do
    api PUT "users/lilyq-$role" "{\"password\":\"$user_password\",\"tags\":\"\"}"
    at_exit "api DELETE users/lilyq-$role"
done
"$lilyq" permissions --vhost "$vhost" lilyq.ini >document.json
wanted document.json >want
run node_ctl import_definitions "$PWD/document.json"
exits 0 'rabbitmqctl imports the document'
held >got
same got want 'and sets what it says'

new_vhost
"$lilyq" permissions --vhost "$vhost" lilyq.ini >document.json
wanted document.json >want
ok 'the HTTP API imports the document' \
    api POST definitions "$(<document.json)"
held >got
same got want 'and sets what it says'

fresh_vhost
"$lilyq" permissions -o rabbitmqctl --vhost "$vhost" lilyq.ini >commands.sh
run run_commands
exits 0 'the commands run'
user='lilyq-deployer'
apply_as_user
exits 0 'and let a deployer declare all'
user='lilyq-consumer'
apply_as_user
exits 0 'and a consumer'
user='lilyq-publisher'
run publish 'or?ders' "$odd" new
exits 0 'and a publisher publish'
user='lilyq-operator'
run fetch "$odd.dlq.v2"
exits 2 'and an operator read a DLQ'

# Names that a shell, or rabbitmqctl, might take for something else.
# shellcheck disable=SC2016 # that is its name
vhost='-it'\''s /50% $(x) "`y`"'
user='-o'\''k \ $HOME'
ok 'a vhost has an odd name' api PUT "vhosts/$(encoded "$vhost")" '{}'
ok 'a user has an odd name' api PUT "users/$(encoded "$user")" \
    '{"password":"x","tags":""}'
at_exit "api DELETE 'vhosts/$(encoded "$vhost" | sed "s/'/%27/g")'"
at_exit "api DELETE 'users/$(encoded "$user" | sed "s/'/%27/g")'"
name_them=(--role operator --user "$user" --vhost "$vhost")
"$lilyq" permissions -o rabbitmqctl "${name_them[@]}" lilyq.ini >commands.sh
run run_commands
exits 0 'commands with odd names run'
"$lilyq" permissions "${name_them[@]}" lilyq.ini | jq -S '.permissions[0] |
    del(.role)' >want
api GET "permissions/$(encoded "$vhost")/$(encoded "$user")" | jq -S . >got
same got want 'and set what they say for these names'

# --- size -----------------------------------------------------------------------

# A pattern may have 1024 bytes, or 4096. Older releases let it be compiled to
# 65536; a letter takes two of them, and 17 are for what is around.
new_vhost
limit=32759
! at_least 4.3 || limit=1019
! at_least 4.3.8 || limit=4091
letters() {
    printf '^(%s)\\z' "$(head -c "$1" /dev/zero | tr '\0' a)"
}
takes() {
    jq -n --arg pattern "$(letters "$1")" \
        '{configure: $pattern, write: "", read: ""}' >body.json
    curl -sf -o taken -u "$BROKER_USER:$BROKER_PASSWORD" -X PUT \
        -H 'content-type: application/json' -d @body.json \
        "http://127.0.0.1:$BROKER_API_PORT/api/permissions/$vhost/lilyq-operator"
}
ok 'the broker takes a pattern as large as is assumed' takes "$limit"
not_ok 'and none that is larger' takes $((limit + 1))

# evaluate FILE ROLE ACCESS: how many lines of a file match, to the broker.
evaluate() {
    jq -j --arg role "$2" --arg access "$3" \
        '.permissions[] | select(.role == $role)[$access]' permissions.json \
        >pattern
    cp "$1" names
    # shellcheck disable=SC2016 # Erlang's
    node_ctl --silent eval 'Folder = "'"$PWD"'/",
        {ok, Pattern} = file:read_file(Folder ++ "pattern"),
        {ok, Names} = file:read_file(Folder ++ "names"),
        length([Name || Name <- binary:split(Names, <<"\n">>, [global, trim]),
            re:run(Name, Pattern, [{capture, none}]) =:= match]).'
}
for kind in ceiling plain; do
    "$root/tests/bench/generate" "$kind" >large.ini
    print_plan large.ini | jq -r '.exchanges[].name, .queues[].name' |
        sort -u >names.all
    "$lilyq" permissions --vhost "$vhost" large.ini >permissions.json
    jq -c '.permissions[]' permissions.json >each.json
    ok "the broker takes the patterns of a $kind plan" \
        api POST definitions "$(<permissions.json)"
    count=$(wc -l <names.all)
    diag "$count names, the longest pattern has $(jq -r '.configure, .write,
        .read | length' each.json | sort -n | tail -n 1) characters"
    is "$(evaluate names.all deployer configure)" "$count" \
        "and they match its names"
    sed 's/.$//; s/$/0/' names.all | sort -u |
        comm -13 names.all - >names.wrong
    sed 's/^/a/' names.all >>names.wrong
    tr . x <names.all >>names.wrong
    is "$(evaluate names.wrong deployer configure)" 0 'and no other'
done

no_password_shown
done_testing
