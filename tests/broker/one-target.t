#!/bin/bash
#
# URLs from different sources are used together only for one broker. The other
# broker has the same user and topology: it boots from 'plan --at-boot'.

. "${BASH_SOURCE[0]%/*}/lib.sh"

new_vhost
queue q >entries.ini
apply entries.ini
policy=(apply --policies --dlq-retention 1h)
reader=reader-$$

api PUT "vhosts/$vhost" '{"description": "kept"}'
api POST definitions "$(print_plan -o definitions --vhost "$vhost" entries.ini)"
is "$(api GET "vhosts/$vhost" | jq -r .description)" kept "plain definitions keep a vhost's settings"

mkdir boot
print_plan -o definitions --at-boot --vhost "$vhost" entries.ini >boot/topology.json
jq -n --arg user "$BROKER_USER" --arg password "$BROKER_PASSWORD" --arg vhost "$vhost" \
    '{users: [{name: $user, $password, tags: "administrator"}],
      permissions: [{$user, $vhost, configure: ".*", write: ".*", read: ".*"}]}' >boot/users.json
chmod -R a+rX .
at_exit "node_stop '$tap_scratch/other'"
(node_settings="load_definitions = $PWD/boot
default_user = unborn" node_start "$tap_scratch/other") || bail_out 'the second broker did not boot'

on_other() (
    node_use "$tap_scratch/other"
    "$@"
)

# A user of the API who sees no one else's connections.
add_reader() {
    api PUT "users/$reader" "{\"password\":\"$user_password\",\"tags\":\"policymaker\"}"
    allow "$reader" '' '' ''
}

# environment URL [LINE...]
environment() {
    printf '%s\n' '[broker:staging]' "url = $1" "${@:2}" | cat entries.ini - >lilyq.ini
}

# ends STATUS_AND_ERRORS NAME API ARGUMENT...
ends() {
    LILYQ_MANAGEMENT_URL=http://$3 run "$lilyq" "${@:4}" --env staging
    like "$status $err" "^$1" "$2"
}

own=127.0.0.1:$BROKER_API_PORT
other=127.0.0.1:$(sed -n 's/^BROKER_API_PORT=//p' "$tap_scratch/other/settings")
login=$reader:$user_password
run "$lilyq" diff --url "$url" --management-url "http://$other" entries.ini
exits 0 'a fresh node boots with the topology'
is "$(on_other api GET users | jq -r '.[].name')" "$BROKER_USER" 'and without a default user'
add_reader
at_exit "api DELETE users/$reader"
on_other add_reader

environment "$url"
ends '1 .*not the same broker' 'diff is not in sync with another broker' "$other" diff
ends '1 .*not the same broker' 'nor has apply nothing to do' "$other" apply
LILYQ_URL=$url ends '1 .*not the same broker' 'a leftover variable is found' "$other" "${policy[@]}"
ends "1 .*this run's lock" 'also with another user of the API' "$login@$other" "${policy[@]}"
LILYQ_PASSWORD='' ends '1 .*names differ' 'or without a login' "$login@$other" diff
LILYQ_PASSWORD='' ends '0 .*names are equal' 'which the right API does not need' "$login@$own" diff
ends '0 lilyq: in sync' 'the right API is accepted in silence' "$own" diff
run_relay "$BROKER_PORT"
environment "amqp://$BROKER_USER@127.0.0.1:$peer_port/$vhost"
ends '0 lilyq: in sync' 'also behind a TCP proxy' "$own" diff
ends '0 .*set 1 policy' 'and for the policies of another user' "$login@$own" "${policy[@]}"

# This user may not declare the lock, and the API's user does not see its connection.
environment "$url"
new_user deployer '^(q|orders)' '.*' '.*'
deployer=amqp://$user:$user_password@127.0.0.1:$BROKER_PORT/$vhost
LILYQ_PASSWORD='' LILYQ_URL=$deployer ends '0 .*names are equal.*1 policy' \
    'two users without a proof set policies' "$login@$own" apply --policies --dlq-retention 2h
LILYQ_PASSWORD='' LILYQ_URL=$deployer ends '1 .*names differ' \
    'but not on a cluster of another name' "$login@$other" "${policy[@]}"

# The file has no retention, so this policy would be drift from here on.
api DELETE "policies/$vhost/lilyq-dlq-classic:q"
printf '%s\n' '[broker:staging]' "management_url = http://$other" | cat entries.ini - >lilyq.ini
RABBITMQ_URL=$url run "$lilyq" diff --env staging
like "$status $err" '^1 .*not the same broker' "an environment that is only an API keeps it"
sed -i "s/$other/$own/" lilyq.ini
RABBITMQ_URL=$url run "$lilyq" diff --env staging
like "$status $err" "^0 .*in sync.*$own" "and uses it for the application's broker"
LILYQ_URL=$url run "$lilyq" sync --yes --env staging
exits 0 'and for a write to that of LILYQ_URL'
sed -i "s/$own/$other/" lilyq.ini
LILYQ_URL=$url run "$lilyq" apply --env staging
like "$status $err" '^1 .*not the same broker' 'which must be the broker of that API'

# An application's variable leads to the other broker, which has the same passwords: a
# login there works only if lilyq sends the user's password.
queue stray >stray.ini
other_port=$(sed -n 's/^BROKER_PORT=//p' "$tap_scratch/other/settings")
application=amqp://$BROKER_USER:wrong@127.0.0.1:$other_port/$vhost
export LILYQ_PASSWORD=$BROKER_PASSWORD
printf '%s\n' '[broker]' "url = $url" >broker.ini
AMQP_URL=$application run "$lilyq" apply broker.ini stray.ini
like "$status $err" '^2 .*AMQP_URL contradicts the files' "a variable with the file's user stops a run"
AMQP_URL=amqp://app:wrong@${application#*@} run "$lilyq" apply broker.ini stray.ini
exits 0 "the file's broker outranks an application's"
has "$(api GET "definitions/$vhost")" '"stray"' 'and gets the queue'
AMQP_URL=$application run "$lilyq" apply stray.ini
like "$status $err" '^1 .*LILYQ_PASSWORD does not apply.*(login|ACCESS_REFUSED)' \
    "the application's broker never gets LILYQ_PASSWORD"
printf '%s\n' '[broker]' "management_url = http://$own" >broker.ini
for command in diff apply; do
    AMQP_URL=${application/wrong/$BROKER_PASSWORD} run "$lilyq" "$command" broker.ini stray.ini
    like "$status $err" '^1 .*not the same broker' "$command checks it against the file's API"
done
hasnt "$(on_other api GET "definitions/$vhost")" '"stray"' 'the other broker gets no queue'
printf '%s\n' "vhost = $vhost" >>broker.ini
AMQP_URL=${url%/*} run "$lilyq" diff broker.ini stray.ini
like "$status $err" "^0 .*in sync.*$own" "the right broker is used with the file's API and vhost"

# The environment is the other broker, and the variables are left over from this one.
queue new >new.ini
environment "$(on_other eval 'echo "amqp://$BROKER_USER@127.0.0.1:$BROKER_PORT/$vhost"')" \
    "management_url = http://$other"
LILYQ_URL=$url ends '2 .*unset LILYQ_URL' 'a leftover LILYQ_URL stops a write' "$own" \
    sync --yes lilyq.ini new.ini
LILYQ_PASSWORD=$BROKER_PASSWORD ends 0 'its advice works' "$own" sync --yes lilyq.ini new.ini
has "$(on_other api GET "definitions/$vhost")" '"new"' "and changes the environment's broker"
hasnt "$(api GET "definitions/$vhost")" '"new"' 'and no other'

reserve_port
echo '{"policies": [{"name": "p", "pattern": "^none", "definition": {"expires": 1}}]}' >policy.json
LILYQ_URL=amqp://$BROKER_USER@$closed/$vhost LILYQ_MANAGEMENT_URL=http://$other \
    run "$lilyq" apply policy.json
like "$status $err" '^1 .*cannot verify' 'the policies of a definitions file need the same proof'
environment "amqp://$BROKER_USER@$closed/$vhost"
for command in diff 'lint --all-queues --fail-on error' 'dlq list' 'apply --dry-run'; do
    read -ra words <<<"$command"
    ends '0 .*warning: cannot verify' "$command reads an API alone, and says so" "$own" "${words[@]}"
done
for command in apply rehearse 'rehearse --definitions boot/topology.json' "${policy[*]}"; do
    read -ra words <<<"$command"
    ends '1 .*cannot verify' "$command takes no API on trust" "$other" "${words[@]}"
done
ends '0 .*warning: cannot verify' 'an option names the API to read' "$other" diff --management-url "http://$own"
environment "amqp://$BROKER_USER@$closed/$vhost" "management_url = \${env:LILYQ_MANAGEMENT_URL}"
ends '1 .*cannot verify' 'a reference to the variable is no pair' "$other" "${policy[@]}"
environment "amqp://$BROKER_USER@$closed/$vhost" "management_url = http://$own"
ends "0 .*in sync.*$own" 'a section that names both needs no AMQP' "$other" diff
is "$(on_other api GET policies)" '[]' 'the other broker has no policy'

done_testing
