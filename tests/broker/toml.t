#!/bin/bash
#
# Connecting with [rabbitmq.consumer] of lily.toml, and with password files as
# Windows saves them.

. "${BASH_SOURCE[0]%/*}/lib.sh"

[[ ${TOML-} != no ]] || skip_all 'built with TOML=no'
new_vhost
new_user consumer '.*' '.*' '.*'
unset LILYQ_PASSWORD
address=127.0.0.1:$BROKER_PORT

# record ARGUMENT...: runs lilyq, and keeps its output for no_password_shown.
record() {
    run "$lilyq" "$@"
    printf '%s\n' "$out" "$err" >>"$seen"
}

# consumer LINE...: writes lily.toml; the first LINE is line 2.
consumer() {
    printf '%s\n' '[rabbitmq.consumer]' "$@" '[[rabbitmq.topology.queues]]' \
        {name,exchange_name,routing_key}' = "q"' \
        retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 7000' >lily.toml
}

fields=("hostname = '127.0.0.1'" "port = $BROKER_PORT" "vhost = '$vhost'" "username = '$user'")
consumer "password = '$user_password'" "${fields[@]}"
record apply -v
exits 0 'apply needs nothing but lily.toml'
is "$(api GET "queues/$vhost/q.dlq.v2" | jq -r .name)" q.dlq.v2 'and declares in its vhost'
record diff "$accept_gap" --url "amqp://$user@$address"
like "$status $err" '^2 .*no password' 'its password goes to no other URL'
record diff "$accept_gap" --username other
like "$status $err" '^2 .*no password' 'and to no other user'
LILYQ_PASSWORD=$user_password record diff "$accept_gap" --url "amqp://$user@$address"
exits 0 'its vhost is the default of a URL without one'

consumer "password = '\${secret:mq}'" "${fields[@]}"
record diff "$accept_gap"
like "$status $err" '^2 .*lily.toml:2: .*secret.*--password-file' \
    'for a secret, the option that supplies the password is named'
for encoding in UTF-8 UTF-16LE; do
    printf '\xef\xbb\xbf%s\r\n' "$user_password" | iconv -f UTF-8 -t "$encoding" >password
    record diff "$accept_gap" --password-file password
    exits 0 "a password file may be $encoding with a byte order mark and CR LF"
done
consumer "password = '\${file:$PWD/password}'" "${fields[@]}"
record diff "$accept_gap"
exits 0 'a reference to a file is followed'

whole="connection_string = 'amqp://$user:$user_password@$address/$vhost'"
consumer "$whole"
record diff "$accept_gap" -v
exits 0 'connection_string is used'
consumer "$whole" 'use_tls = true'
record diff "$accept_gap"
like "$status $err" '^2 .*must begin with amqps://' 'but not without the TLS that the file wants'
consumer "connection_string = '\${secret:mq}'"
record diff "$accept_gap" --password-file missing
like "$status $err" '^2 .*lily.toml:2: .*--url' 'a secret URL is not replaced by localhost'
LILYQ_PASSWORD=$user_password record diff "$accept_gap" --url "amqp://$user@$address/$vhost"
exits 0 'and does not matter with --url'

openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj '/CN=other CA' \
    -keyout other.key -out other.pem 2>openssl.err
secure="connection_string = 'amqps://$user:$user_password@localhost:$BROKER_TLS_PORT/$vhost'"
consumer "$secure" "tls.additional_ca_bundle = '$BROKER_CERTS/ca.pem'"
record diff "$accept_gap"
exits 0 'additional_ca_bundle is trusted'
consumer "$secure" "tls.additional_ca_bundle = 'other.pem'"
SSL_CERT_FILE=$BROKER_CERTS/ca.pem record diff "$accept_gap"
exits 0 "beside the system's authorities"
record diff "$accept_gap"
has "$err" "no authority in 'other.pem' or the system's" 'and no others'
SSL_CERT_FILE=$BROKER_CERTS/ca.pem record diff "$accept_gap" --tls-ca-file other.pem
has "$err" "no authority in 'other.pem':" '--tls-ca-file replaces both'

no_password_shown
done_testing
