#!/bin/bash
#
# A real broker behind real gateways, both with TLS: nginx, configured as in
# lilyq-connection(7), and HAProxy, which closes idle AMQP connections.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/lib.sh"

PATH=$PATH:/usr/sbin
hash nginx haproxy || skip_all 'nginx or haproxy is not installed'
idle_seconds=8

# stall PORT WORD: starts a relay to PORT. Once the file "stalls" exists, it holds
# back the first request with WORD for longer than HAProxy waits.
stall() {
    run_relay "$1" gate "$2" \
        sh -c "! test -e stalls || ! mkdir stalled-$1 2>/dev/null || sleep $((idle_seconds + 1))"
}

await_port() {
    local -r deadline=$((SECONDS + patience))
    until (: <>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; do
        if ((SECONDS >= deadline)) || ! kill -0 "$2"; then
            bail_out "a gateway did not start: $(cat ./*.err)"
        fi
        pause 0.05
    done
}

node_free_ports 3
amqp_port=${node_ports[0]} api_port=${node_ports[1]} decoding_port=${node_ports[2]}

stall "$BROKER_API_PORT" /api/health/
cat >nginx.conf <<END
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
$(printf '%s_temp_path temp;\n' client_body proxy fastcgi uwsgi scgi)
log_format encoding '\$sent_http_content_encoding';
access_log encodings encoding;
$(sed -n '/^upstream rabbitmq/,/^\.Ed/p' "$root/man/lilyq-connection.7" |
    sed -e '$d' -e "s/rabbit-1:15672/127.0.0.1:$peer_port/" \
        -e "s/listen 443/listen 127.0.0.1:$api_port/" -e "s|/etc/nginx/certs|$BROKER_CERTS|")
server {
    listen 127.0.0.1:$decoding_port;
    location /rabbitmq/ { proxy_pass http://rabbitmq/; }
}
}
END
nginx -p "$PWD" -c nginx.conf -e stderr 2>nginx.err &
at_exit "kill $!"
await_port "$api_port" $!

stall "$BROKER_PORT" lilyq.lock.q
cat "$BROKER_CERTS"/server.{pem,key} >haproxy.pem
cat >haproxy.cfg <<END
listen amqp
    mode tcp
    maxconn 100
    bind 127.0.0.1:$amqp_port ssl crt haproxy.pem
    timeout connect ${patience}s
    timeout client ${idle_seconds}s
    timeout server ${idle_seconds}s
    server rabbit 127.0.0.1:$peer_port
END
haproxy -db -n 100 -f haproxy.cfg 2>haproxy.err &
at_exit "kill $!"
await_port "$amqp_port" $!

# A slash in the vhost's name, and another vhost that answers if it is lost.
new_vhost
neighbour=$vhost
vhost=%2F$neighbour
make_vhost "$vhost" || bail_out "no vhost $vhost"
at_exit "api DELETE vhosts/$vhost"
allow "$BROKER_USER" '.*' '.*' '.*'
direct=amqp://$BROKER_USER:$BROKER_PASSWORD@127.0.0.1:$BROKER_PORT/$vhost
gateway=https://localhost:$api_port
decoding=http://127.0.0.1:$decoding_port/rabbitmq

# through MANAGEMENT_URL COMMAND...
through() {
    run "$lilyq" "${@:2}" --management-url "$1" --tls-ca-file "$BROKER_CERTS/ca.pem" \
        --url "amqps://$BROKER_USER@localhost:$amqp_port/$vhost"
    printf '%s\n' "$out" "$err" >>"$seen"
}

queue q >lilyq.ini
policies=(--policies --dlq-retention 1h)
through "$gateway/rabbitmq" apply "${policies[@]}"
exits 0 'apply works'
is "$(api GET "policies/$vhost" | jq length) $(api GET "policies/$neighbour" | jq length)" '1 0' \
    'and sets its policy in the right vhost'
through "$gateway/rabbitmq" diff "${policies[@]}"
exits 0 'diff finds no drift'
through "$gateway/rabbitmq" export
exits 0 'export works'
is "$out" "$("$lilyq" export --url "${direct/:$BROKER_PASSWORD/}" \
    --management-url "http://127.0.0.1:$BROKER_API_PORT" 2>/dev/null)" 'as without a gateway'
has "$out" q.dlq.v2 'and has the queues'
ok 'answers come compressed' grep -qx gzip encodings

seq 3 | amqp-publish --url "$direct" -l -p -r q.dlq.v2
through "$gateway/rabbitmq" dlq list -o json
exits 0 'dlq list works'
is "$(jq '.queues[0].ready' "$out_file")" 3 \
    'and counts the messages'

seq 5 | amqp-publish --url "$direct" -l -p -e orders -r q
sed 's/main_max_messages = 1000/&0/' lilyq.ini >larger.ini
touch stalls
through "$gateway/rabbitmq" migrate larger.ini
exits 0 'migrate outlasts the idle timeout'
ok 'while it waits for the API' test -d "stalled-$BROKER_API_PORT"
ok 'and while it waits for another connection' test -d "stalled-$BROKER_PORT"
is "$(for _ in 1 2 3 4 5 6; do amqp-get --url "$direct" -q q; done 2>/dev/null)" "$(seq 5)" \
    'and every message is in its queue once'
through "$gateway/absent,$gateway/rabbitmq" diff "${policies[@]}" larger.ini
exits 0 "the next URL takes over from nginx's own page"
has "$err" "the answer (404) is not the broker's" 'with a warning'

for command in export 'dlq list' diff; do
    read -ra words <<<"$command"
    through "$decoding" "${words[@]}"
    is "$status|$out" '1|' "$command fails if proxy_pass has a URI"
    has "$err" "a proxy decodes %2F in the path; with nginx, end 'proxy_pass'" 'and names the setting'
done
jq -n --arg name "/$neighbour-new" '{vhosts: [{$name}]}' >vhost.json
through "$decoding" apply --whole-file vhost.json
has "$status $err" 'a proxy decodes %2F' 'so does the creation of a vhost'
hasnt "$(api GET 'vhosts?columns=name')" "$neighbour-new" 'which creates none of another name'
jq -n '{policies: [{name: "a/b", pattern: "^x$", definition: {"max-length": 1}}]}' >policy.json
vhost=$neighbour through "$decoding" apply policy.json
like "$status $err" '^1 .*a proxy decodes %2F' "and a slash in a policy's name"

no_password_shown
done_testing
