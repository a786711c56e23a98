#!/bin/bash
#
# A user with the permissions of the role migrator can migrate and prune, and
# cannot touch another topology.

. "${BASH_SOURCE[0]%/*}/lib.sh"

queue orders.paid 'retry_attempts = 2' >old.ini
queue orders.paid 'retry_attempts = 1' | sed 's/^\(retention.*\) = /&9/' >new.ini

new_vhost
admin_url=amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}
apply -q old.ini
# Without the management API, these leave a replay exchange on each queue.
for body in main dead; do
    amqp-publish -u "$admin_url" -p -e orders.dlx.v2 -r orders.paid -b $body
done
for command in 'discard --journal gone.jsonl orders.paid' 'restore gone.jsonl' \
    'replay --allow-refused --limit 1 orders.paid'; do
    read -ra words <<<"$command"
    run "$lilyq" dlq "${words[@]}" old.ini --yes --url "$url"
    exits 0 "dlq ${words[0]} precedes the migration"
done
mapfile -t patterns < <("$lilyq" permissions --role migrator new.ini |
    jq -r '.permissions[0] | .configure, .write, .read')
new_user migrator "${patterns[@]}"
api PUT "users/$user" "{\"password\":\"$user_password\",\"tags\":\"management\"}"

as_migrator() {
    LILYQ_PASSWORD=$user_password run "$lilyq" "$@" --url "$user_url" \
        --management-url "http://127.0.0.1:$BROKER_API_PORT"
}

as_migrator migrate new.ini
exits 0 'the migrator replaces every queue'
is "$(compgen -G 'lilyq-rescue-*')" '' 'without a copy, since a single node has no partitions'
has "$("$lilyq" permissions --role migrator -o rabbitmqctl new.ini)" \
    $'\n# rabbitmqctl set_user_tags lilyq-migrator monitoring\n' 'the tag for clusters is named'
as_migrator prune --expect 1 new.ini
exits 0 'and prunes a bucket that its file does not have'
as_migrator diff new.ini
exits 0 'which leaves no drift'
is "$(amqp-get -u "$admin_url" -q orders.paid) $(amqp-get -u "$admin_url" -q orders.paid.dlq.v2)" \
    'main dead' 'and every message'

queue orders.paid.late >other.ini
as_migrator apply other.ini
has "$err" 'needs permission to configure' "another entry's queues are out of reach"

# grant_advised: gives the user the permissions that the last run has advised
grant_advised() {
    local -a words
    read -ra words < <(sed -n 's/.*: lilyq permissions //p' "$err_file")
    mapfile -t patterns < <("$lilyq" permissions "${words[@]}" |
        jq -r --arg vhost "$vhost" '.permissions[] | select(.vhost == $vhost) | .configure, .write, .read')
    allow "$user" "${patterns[@]}"
}

is "$(grep -c -e '--role deployer' "$err_file")" 1 'apply names its role once'
grant_advised
as_migrator apply other.ini
exits 0 'which is enough'
has "$err" "new: entry 'orders.paid.late'" 'to create the entry'

amqp-publish -u "$admin_url" -p -e orders -r orders.paid -b main
sed 's/^\[queue:.*/[queue:settled]\nrenamed_from = orders.paid/' new.ini >renamed.ini
as_migrator sync --yes renamed.ini
has "$err" '--role migrator' 'sync names its role'
grant_advised
as_migrator sync --yes renamed.ini
exits 0 'which is enough for a rename'
is "$(amqp-get -u "$admin_url" -q settled)" main 'with the messages'

done_testing
