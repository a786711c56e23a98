#!/bin/bash
#
# Reaching a real broker with URL parameters, with a wrong path, through proxies,
# and when it claims to be another product.

. "${BASH_SOURCE[0]%/*}/lib.sh"

queue q >lilyq.ini
management=http://127.0.0.1:$BROKER_API_PORT
new_vhost

secure=amqps://$BROKER_USER@localhost:$BROKER_TLS_PORT/$vhost
apply_to "$secure?verify=verify_peer&heartbeat=30"
has "$err" 'signed by no authority' 'verify_peer verifies'
apply_to "$secure?cacertfile=$BROKER_CERTS/ca.pem&server_name_indication=localhost"
exits 0 'cacertfile names the authority'
apply_to "$secure?verify=verify_none" --insecure
exits 0 'verify_none works with --insecure'
apply_to "$secure?auth_mechanism=external&certfile=$BROKER_CERTS/client.pem&keyfile=$BROKER_CERTS/client.key" \
    --tls-ca-file "$BROKER_CERTS/ca.pem"
has "$err" 'user of the certificate): ' "auth_mechanism=external does not log in as the URL's user"
like "$err" '\((403|530)\)' "and the broker refuses the certificate's user, who has no permission"

run "$lilyq" diff --url "$url" --management-url "$management/rabbit"
has "$err" 'management.path_prefix' 'a wrong prefix is named'
run "$lilyq" diff --url "$url" --management-url "$management" --vhost "$vhost-absent"
has "$err" 'no such virtual host' 'a missing vhost is told from it'
for name in . ..; do
    run "$lilyq" diff --url "$url" --management-url "$management" --vhost "$name"
    has "$err" "named '.' or '..' cannot be addressed" "vhost '$name' is named as the cause"
done

run_relay "$BROKER_API_PORT" decoding
decoding=(--url "$url" --management-url "http://127.0.0.1:$peer_port")
run "$lilyq" diff "${decoding[@]}"
exits 0 'a proxy that decodes %2F does no harm to a name without a slash'
api PUT "vhosts/%2F$vhost" '{}'
at_exit "api DELETE vhosts/%2F$vhost"
for name in / "/$vhost"; do
    for command in export diff 'apply --dry-run' 'dlq list' 'dlq list --all-queues'; do
        # shellcheck disable=SC2086 # several words
        run "$lilyq" $command "${decoding[@]}" --vhost "$name"
        is "$status|$out" '1|' "$command fails when another vhost answers for ${name/"$vhost"/NAME}"
        has "$err" 'a proxy decodes %2F' 'and names the cause'
    done
done

run_relay "$BROKER_API_PORT" unavailable
proxied_api=http://127.0.0.1:$peer_port
sed 's/main_max_messages = 1000/&0/' lilyq.ini >larger.ini
run "$lilyq" migrate --dry-run --url "$url" --management-url "$proxied_api" larger.ini
hasnt "$err" alarm "a proxy's 503 is no alarm"
is "$(grep -ac '^GET /api/health/' relayed)" 2 'the health check is sent again'

run_relay "$BROKER_PORT"
amqp-publish --url "${url/@/:$BROKER_PASSWORD@}" -r q.dlq.v2 -b one
run "$lilyq" dlq discard q --expect 1 --journal discarded --management-url "$proxied_api" \
    --url "${url/:$BROKER_PORT/:$peer_port}"
exits 0 'proxies for both protocols lead to the same broker'
ok 'which the lock proves' grep -aiq 'GET /api/queues/.*/lilyq%2Elock' relayed

new_vhost
rm relayed
run_relay "$BROKER_PORT" foreign
foreign=${url/:$BROKER_PORT/:$peer_port}
apply_to "$foreign"
exits 0 'another product gets its topology'
has "$err" "warning: the server is SampleMQ $release, not RabbitMQ" 'with a warning'
apply_to "$foreign" -o json
exits 0 'a second apply finds no conflict'
is "$(jq '[.queues[] | select(.result == "created")] | length' "$out_file")" 0 'and creates nothing'
apply_to "$foreign" larger.ini
has "$err" 'x-max-length is 1000 there' 'the server itself refuses other arguments'
run "$lilyq" diff "$accept_gap" --url "$foreign"
exits 0 'diff finds that everything exists'
has "$err" 'compares no arguments' 'and says what it leaves out'
for command in 'dlq show q' 'migrate larger.ini' 'prune --expect 0'; do
    read -ra words <<<"$command"
    run "$lilyq" "${words[@]}" --url "$foreign" --management-url "$management"
    has "$err" 'this command needs RabbitMQ' "$command is refused"
done
not_ok 'no probing declaration is sent' \
    grep -aq -e x-stream-max-segment-size-bytes -e alternate-exchange relayed

no_password_shown
done_testing
