#!/bin/bash
#
# Users, permissions, limits and parameters with --whole-file: what is written, what is
# refused before any write, and that no secret is shown.

# shellcheck disable=SC2034 # for node.sh
node_plugins=rabbitmq_shovel
unset BROKER_PORT # a broker of its own
# shellcheck source=tests/definitions/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

reserve_port
new_vhost
url=${url%/*} vhost=shop
export APP_PASSWORD=hunter2 FAR_PASSWORD='hunter/3'
hash=c2FsdElNSHARCo75NnQiGBYAeyE= # of hunter2

cat >base.json <<EOF
{"vhosts": [{"name": "/", "description": "root"},
            {"name": "shop", "metadata": {"description": "d", "tags": ["a"]}}],
 "users": [{"name": "app", "password": "\${env:APP_PASSWORD}", "tags": "management, x",
            "limits": {"max-channels": 9}},
           {"name": "old", "password_hash": "$hash", "tags": ["monitoring"],
            "hashing_algorithm": "rabbit_password_hashing_md5"},
           {"name": "$BROKER_USER", "password": "hunter4", "tags": "administrator"}],
 "permissions": [
  {"vhost": "shop", "user": "app", "configure": "", "write": "^a", "read": "^a"},
  {"vhost": "shop", "user": "$BROKER_USER", "configure": ".*", "write": ".*", "read": ".*"}],
 "topic_permissions": [
  {"vhost": "shop", "user": "app", "exchange": "amq.topic", "write": "^a", "read": ""}],
 "global_parameters": [{"name": "g", "value": {"a": 1}},
                       {"name": "internal_cluster_id", "value": "other"}],
 "parameters": [
  {"vhost": "shop", "component": "shovel", "name": "s", "value": {
   "src-uri": "amqp://far:\${env:FAR_PASSWORD}@$closed", "src-queue": "in",
   "dest-uri": "amqp:///shop", "dest-queue": "orders"}},
  {"vhost": "shop", "component": "operator_policy", "name": "cap",
   "value": {"pattern": "^orders", "definition": {"max-length": 100}}},
  {"vhost": "shop", "component": "vhost-limits", "name": "limits", "value": {"max-queues": 1}}],
 "queues": [{"vhost": "shop", "name": "orders"}]}
EOF

# whole COMMAND [OPTION...]: runs it on d.json
whole() {
    run "$lilyq" "$1" --whole-file -v --url "$url" "${managed[@]}" d.json "${@:2}"
    printf '%s\n' "$out" "$err" >>"$seen"
}

contents() {
    api GET definitions | jq -S 'map_values(arrays | sort)'
}

logs_in() {
    curl -sf -o /dev/null -m "$patience" -u "$1" "http://127.0.0.1:$BROKER_API_PORT/api/whoami"
}

# refused STATUS TEXT FILTER [OPTION...]: nor is a further vhost made
refused() {
    local -r before=$(contents)
    write "$3"' | .vhosts += [{name: "further"}]'
    whole apply "${@:4}"
    exits "$1" "refused: $2"
    has "$err" "$2" 'with the cause'
    is "$(contents)" "$before" 'and nothing is written'
}

# drifts CODE METHOD PATH [JSON]: diff names the change, and --update alone mends it
drifts() {
    api "${@:2}"
    whole diff -o json
    is "$status $(jq -r '[.findings[], .records[] | select(.kind != "note") | .code] | unique[]' <<<"$out")" \
        "3 $1" "diff names $1"
    [[ $1 != *-different ]] || refused 4 "change it with '--update'" .
    write .
    whole apply --update
    exits 0 'apply mends it'
}

write .
for format in tree json definitions; do
    run env -u APP_PASSWORD -u FAR_PASSWORD "$lilyq" plan --fail-on never --whole-file \
        -o "$format" d.json
    like "$status $out" '^0 .*max-channels' "plan -o $format needs no variable"
    printf '%s\n' "$out" "$err" >>"$seen"
done

APP_PASSWORD='' refused 2 "'APP_PASSWORD' is not set" .
refused 4 'the user is neither on the broker' '.permissions[0].user = "nobody"'
refused 4 'rabbitmq-plugins enable rabbitmq_federation' \
    '.parameters[0] += {component: "federation-upstream", value: {uri: "amqp://"}}'
refused 4 "policy 'f': needs a plugin" \
    '.policies = [{vhost: "shop", name: "f", pattern: "f", definition: {"federation-upstream": "u"}}]'
refused 4 "for vhost 'nowhere'" '.parameters[0].value["dest-uri"] = "amqp:///nowhere"'
refused 4 "for vhost 'nowhere'" '.parameters[0].value["dest-uri"] = ["amqp:///shop", "amqp:///nowhere"]'
refused 4 "the member 'pw' is unknown" '.parameters[0].value.pw = "hunter7"'
refused 4 "the member 'src-password' is unknown" '.parameters[0].value["src-password"] = "hunter7"'
refused 4 'src-delete-after should be' '.parameters[0].value["src-delete-after"] = "empty"'
refused 4 'not a valid URI' '.parameters[0].value["src-uri"] += "?heartbeat=x"'
# shellcheck disable=SC2016 # for envsubst
refused 2 "'src-queue' looks like a template" '.parameters[0].value["src-queue"] = "in.${STAGE}"'
is "$(api GET parameters)" '[]' 'the broker keeps no shovel that it was asked to validate'
refused 4 'limit' '.queues += [{vhost: "shop", name: "second"}]'

write '{vhosts: [{name: "/", description: "Default virtual host"}]}'
whole apply --dry-run
exits 0 'the root vhost of a new broker is not written while it is the same'

write .
whole apply
exits 0 'a new broker takes the file, though its user has another password there'
like "$err" "user '$BROKER_USER': the password differs and stays" 'with a warning'
ok 'a password from the environment logs in' logs_in app:hunter2
ok 'so does that of a hash' logs_in old:hunter2
is "$(api GET parameters/shovel/shop/s | jq -r '.value["src-uri"]')" \
    "amqp://far:hunter%2F3@$closed" 'a password within a URI is encoded'
isnt "$(api GET global-parameters/internal_cluster_id | jq -r .value)" other \
    'the broker keeps its identity'

for filter in '.users[2].tags = "monitoring"' '.users[2].limits = {"max-connections": 0}' \
    '.permissions[1].read = ""' '.permissions[1].configure = "^other"'; do
    refused 4 'lock out its own user' "$filter" --update
done
refused 4 'lock out its own user' . --update-passwords

write 'del(.users[2].password)'
cp d.json base.json
write .
whole diff
exits 0 'the file is in sync'
before=$(contents)
whole apply --update --update-passwords
is "$status $(contents)" "0 $before" 'a second apply changes nothing'

drifts permission-different PUT permissions/shop/app '{"configure":"","write":".*","read":"^a"}'
drifts topic-permission-missing DELETE topic-permissions/shop/app
drifts vhost-different PUT vhosts/shop '{"description": "e", "tags": "a"}'
drifts user-limit-different PUT user-limits/app/max-channels '{"value": 1}'
drifts global-parameter-different PUT global-parameters/g '{"value": {"a": 2}}'

api PUT users/app '{"password": "hunter5", "tags": "management"}'
api PUT parameters/shovel/shop/s "$(jq ".parameters[0] | .value += {\"reconnect-delay\": 9,
    \"src-uri\": \"amqp://far:hunter6@$closed\"}" d.json)"
whole diff
like "$status $out" "^3 .*'app': has another password.*'s': has another password" \
    'rotated passwords are drift'
like "$err" 'passwords too: lilyq sync .* --update-passwords' 'for which the command has its option'
whole apply --update
is "$status $(api GET users/app | jq -c .tags)" '0 ["management","x"]' '--update sets the tags'
ok 'and keeps the rotated password' logs_in app:hunter5
is "$(api GET parameters/shovel/shop/s | jq -c '.value | [.["src-uri"], .["reconnect-delay"]]')" \
    "[\"amqp://far:hunter6@$closed\",null]" 'and that in a URI'
whole apply --update-passwords
ok '--update-passwords puts it back' logs_in app:hunter2
whole diff
exits 0 'and that in a URI'

# shellcheck disable=SC2016 # for envsubst
templates='.users[0].password = "${APP_PASSWORD}" |
    .parameters[0].value["src-uri"] |= sub("env:"; "")'
refused 2 "'app': 'password' looks like a template" "$templates" --update-passwords
like "$err" "'src-uri' looks like a template.*write .\{env:NAME}" 'so does that of a URI, with advice'
write "$templates"' | .parameters[0].value["reconnect-delay"] = 7'
whole diff
hasnt "$err" --update-passwords 'diff does not advise writing a template'
whole apply --update
is "$status $(api GET parameters/shovel/shop/s | jq -r '.value["src-uri"]')" \
    "0 amqp://far:hunter%2F3@$closed" 'other changes are written, and the passwords stay'
write .
whole apply --update

refused 4 "the new 'src-uri' would erase a password" \
    ".parameters[0].value[\"src-uri\"] = \"amqps://$closed\"" --update --update-passwords

# shellcheck disable=SC2016 # a password
write '.users += [{name: "odd", tags: "management", password: "$SECRET", literal: true},
                  {name: "hashed", tags: [], password_hash: "hunter22"}]'
whole apply
# shellcheck disable=SC2016
ok 'a literal password is written as it is' logs_in 'odd:$SECRET'
like "$err" "warning: user 'hashed': no password matches" 'an impossible hash gets a warning'

write '.vhosts[1].metadata.default_queue_type = "quorum" | del(.queues)'
whole apply --update --dry-run
if at_least 3.11; then
    like "$err" "warning: .*existing classic queue .* declare .*'orders'" 'so does a new default type'
else
    hasnt "$err" 'default type' 'but not a default type that the broker ignores'
fi

url=$url/shop pika 'for _ in range(5): channel.basic_publish("", "orders", "m")'
refused 4 "agree to drop up to 3 messages" '.parameters[1].value.definition["max-length"] = 2' --update
whole apply --update --expect 3
exits 0 'an operator policy drops messages only with --expect'

write '.parameters[0] += {name: "once"} | .parameters[0].value["src-delete-after"] = "queue-length"'
whole apply --update
like "$status $err" "^0 .*'once': deletes itself" 'a shovel that deletes itself gets a warning'
run "$lilyq" export --whole-file --url "$url" "${managed[@]}"
is "$(jq -c '[.parameters[] | select(.component == "shovel").name]' <<<"$out")" '["s"]' \
    'and is not exported'
like "$err" "'once': left out.*'s': its secrets are left out" 'the export says what it lacks'

# The restore of that export, on a broker with a rule for passwords.
node_ctl eval 'application:set_env(rabbit, credential_validator,
    [{validation_backend, rabbit_credential_validator_min_password_length}, {min_length, 3}]).' >/dev/null
printf '%s\n' "$out" >d.json
api DELETE parameters/shovel/shop/s
api DELETE users/hashed
whole apply
like "$status $err" "^0 .*'hashed': has no password.*'s': a URI has no login" \
    'an export restores a user without a password, and warns of missing logins'
whole diff
like "$out $err" "'s': a URI has no login.*in sync where verified" 'which diff does not call verified'

write '{vhosts: [{name: "kept", protected_from_deletion: true}]}'
whole apply
is "$status $(api GET vhosts/kept | jq '.protected_from_deletion // false')" \
    "0 $([[ $err == *'is not protected'* ]] && echo false || echo true)" \
    'a vhost is protected, or apply warns'

# As after a run that ended once it had created the vhost.
api PUT vhosts/half '{}'
write "{vhosts: [{name: \"half\"}], queues: [{vhost: \"half\", name: \"q\"}],
    permissions: [.permissions[1] | .vhost = \"half\" | .read = \"\"]}"
whole apply --update
exits 0 "the creator's permission may be narrowed in an empty vhost"

topic='{vhosts: [{name: "topics"}], permissions: [.permissions[0] | .vhost = "topics"],
    topic_permissions: [.topic_permissions[0] | .vhost = "topics" | .exchange = "events"]}'
write "$topic"
whole apply --dry-run
missing=$status
api PUT topic-permissions/shop/old '{"exchange": "none", "write": "", "read": ""}' 2>/dev/null
is "$missing" "$(api GET topic-permissions | jq 'if any(.exchange == "none") then 3 else 4 end')" \
    'a topic permission without its exchange is refused if the broker refuses one'
write "$topic"' | .exchanges = [{vhost: "topics", name: "events", type: "topic"}]'
whole apply
is "$status $(api GET topic-permissions/topics/app | jq -r '.[].exchange')" '0 events' \
    'one for a new exchange is written'

node_ctl eval 'application:set_env(rabbit, default_queue_type, rabbit_quorum_queue).' >/dev/null
write '{vhosts: [{name: "typed"}], queues: [{vhost: "typed", name: "q", arguments: {"x-delivery-limit": 3}}]}'
whole apply --dry-run
is "$status" "$(api GET overview | jq 'if .default_queue_type == "quorum" then 3 else 4 end')" \
    "a new vhost has the node's default type"

write .
LILYQ_PASSWORD=hunter2 run "$lilyq" apply --whole-file --username app "${managed[@]}" d.json
like "$status $err" "^1 .*needs the tag 'administrator'" 'apply needs an administrator'

# RabbitMQ 4.4 closes the connections of a user whose permissions change.
own="{vhosts: [{name: \"half\"}], permissions: [.permissions[1] | .vhost = \"half\"],
    queues: [{vhost: \"half\", name: \"q\"}, {vhost: \"half\", name: \"former\"}]}"
write "$own"
whole sync --yes --wait "$patience"
exits 0 "sync widens its own user's permission, and declares a queue"
write "$own"' | .queues[1].name = "next" | .queues[0].arguments["x-max-length"] = 5 |
    .topic_permissions = [.permissions[0] | del(.configure) | .exchange = "amq.topic"]'
jq '.queues[1].name = "former"' d.json >former.json
whole sync --yes --wait "$patience" --against former.json --publishers-stopped
is "$status $(api GET queues/half | jq -c 'map(.name | select(startswith("lilyq.") | not))')" \
    '0 ["next","q"]' 'it replaces and deletes queues around a topic permission of its own user'

# Since RabbitMQ 4.4, only the definitions have hashes.
BROKER_API_PORT=$BROKER_API_PORT run_peer ../definitions/hidden_hashes.py
managed=(--management-url "http://127.0.0.1:$peer_port")
echo whole >definitions
api PUT users/bare '{"password_hash": "", "tags": ""}'
jq '{users: (.users + [{name: "bare", tags: []}])}' base.json >d.json
cp d.json base.json

write '.users[].tags = ["administrator", "new"]'
whole sync --yes
exits 0 'without hashes in the list of users, sync sets tags'
for login in app:hunter2 old:hunter2 "$BROKER_USER:$BROKER_PASSWORD"; do
    ok "and ${login%%:*} keeps the password" logs_in "$login"
done
cp d.json base.json
api PUT users/app '{"password": "hunter5", "tags": "administrator,new"}'
whole diff
like "$status $out" "^3 .*'app': has another password" 'a rotated password is drift'
whole sync --yes --update-passwords
exits 0 'which sync mends'
ok 'with the password of the file' logs_in app:hunter2

: >requests
write 'del(.users[] | .password, .password_hash) | .users[3].tags = []'
whole sync --yes
is "$status $(api GET users/bare | jq -c .tags)" '0 []' 'a user without a password gets new tags'
is "$(grep -cx 'GET /api/definitions' requests)" 0 'the definitions are read only for a hash'

for fault in denied failing cut no-users no-hashes empty-hashes; do
    echo "$fault" >definitions
    refused 4 "'app': new tags would erase the password" '.users[0].tags = "management"' --update
    write '.users[3].tags = []'
    whole diff -o json
    is "$(jq -c '[.records[] | select(.kind != "note") | .code]' <<<"$out")" \
        '["user-password-not-seen","user-password-not-seen"]' "$fault definitions verify no password"
done
write ".users[0].tags = \"management\" | .users[2].password = \"$BROKER_PASSWORD\""
whole sync --yes --update-passwords
is "$status $(api GET users/app | jq -c .tags)" '0 ["management"]' 'the advised option sets the tags'
ok 'and the password' logs_in app:hunter2
refused 4 'lock out its own user' '.users[2].password = "hunter4"' --update --update-passwords

no_password_shown
unlike "$(<"$seen")" "hunter|$hash" 'no output shows a secret of the file or of the broker'
done_testing
