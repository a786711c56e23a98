#!/bin/bash
#
# The archive of `make dist`, in a root directory that has nothing else.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"
. "$root/tests/broker/node.sh"

version=$(sed -n 's/^#define LILYQ_VERSION "\(.*\)"/\1/p' "$root/lib/lilyq.h")
archive=$build/dist/lilyq-$version-linux-$(uname -m).tar.gz
[[ -f $archive ]] || bail_out "no $archive: run 'make dist'"

ok 'SHA256SUMS has the checksum' env -C "$build/dist" sha256sum -c --quiet SHA256SUMS
is "$(tar -tvzf "$archive" --full-time | awk '{ print $2, $4, $5 }' | sort -u | wc -l)" 1 \
    'all files have the same owner and time'
mkdir empty
tar -xzf "$archive" -C empty --strip-components=1 || bail_out 'the archive does not unpack'
for file in man/man1/lilyq-{sync,init}.1 man/man7/lilyq-{guide,lily,deploy,incident}.7 \
    doc/lilyq/html/{index.html,manual.css,lilyq-sync.1.html,lilyq-guide.7.html} \
    {bash-completion/completions/lilyq,zsh/site-functions/_lilyq,fish/vendor_completions.d/lilyq.fish} \
    doc/lilyq/licences/{curl,glibc,jansson,libinih,librabbitmq,openssl,pcre2,tomlplusplus,utf8proc,zlib} \
    doc/lilyq/licences/common-licenses/Apache-2.0; do
    ok "it has share/$file" test -s "empty/share/$file"
done
not_ok 'the program does not name the directory of its build' grep -qF "$root/" empty/bin/lilyq

enter=("$(PATH=$PATH:/usr/sbin:/sbin command -v chroot)" empty)
((EUID == 0)) || enter=(unshare --map-root-user "${enter[@]}")

# inside ARGUMENT...: runs lilyq there.
inside() {
    run "${enter[@]}" /bin/lilyq "$@"
}

inside --version
exits 0 'the program runs without any other file'
like "$out" "^lilyq $version"$'\nOpenSSL [0-9][^\n]+\nlibcurl [0-9][^\n]+$' \
    '--version names the libraries'

printf '%s\n' '[[rabbitmq.topology.queues]]' {name,exchange_name,routing_key}' = "orders"' \
    retention.{main,retry_bucket,dead_letter}_max_{messages,bytes}' = 7000' >empty/lily.toml
inside plan -o tree lily.toml
has "$out" orders.dlq.v2 'it reads lily.toml'

# --- sync over TLS, by host name -------------------------------------------------

node=$tap_scratch/node
node_free_ports 1
https_port=${node_ports[0]}
node_settings="management.ssl.ip = 127.0.0.1
management.ssl.port = $https_port
management.ssl.certfile = $node/certs/server.pem
management.ssl.keyfile = $node/certs/server.key"
at_exit "node_stop '$node'"
node_start "$node" || bail_out 'the broker did not start'

api() {
    curl -sSf -m "$patience" -u "$BROKER_USER:$BROKER_PASSWORD" \
        -H 'content-type: application/json' ${2+-d "$2"} "http://127.0.0.1:$BROKER_API_PORT/api/$1"
}

# define TYPE: writes definitions with one queue of that type.
define() {
    jq -n --arg type "$1" '{queues: [{name: "jobs", durable: true, auto_delete: false,
        arguments: {"x-queue-type": $type}}]}' >empty/definitions.json
}

# trust FILE: puts the broker's authority there, and nowhere else.
trust() {
    rm -rf empty/etc/{ssl,pki}
    install -D "$BROKER_CERTS/ca.pem" "empty$1"
}

mkdir empty/etc
echo '127.0.0.1 localhost' >empty/etc/hosts
export LILYQ_URL=amqps://$BROKER_USER@localhost:$BROKER_TLS_PORT \
    LILYQ_MANAGEMENT_URL=https://localhost:$https_port LILYQ_PASSWORD=$BROKER_PASSWORD

define classic
inside sync --yes definitions.json
exits 1 'without authorities, nobody is trusted'
has "$err" 'signed by no authority' 'and it says so'

trust /etc/ssl/certs/ca-certificates.crt
inside sync --yes definitions.json
exits 0 "sync declares a queue, with Debian's authorities"
api exchanges/%2F/amq.default/publish \
    '{"routing_key":"jobs","payload":"kept","payload_encoding":"string","properties":{}}' >/dev/null
define quorum
inside sync --yes --publishers-stopped definitions.json
exits 0 'and replaces it'
is "$(api 'queues/%2F/jobs?disable_stats=true' | jq -r .type)" quorum 'the queue has the new type'
is "$(api queues/%2F/jobs/get '{"count":9,"ackmode":"ack_requeue_false","encoding":"auto"}' |
    jq -r '.[].payload')" kept 'and its message'

# trusts NAME: both protocols accept the broker.
trusts() {
    inside diff definitions.json
    exits 0 "$1: HTTPS"
    LILYQ_MANAGEMENT_URL='' inside apply lily.toml
    exits 0 "$1: AMQP"
}

for file in /etc/pki/tls/certs/ca-bundle.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem \
    /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem; do
    trust "$file"
    trusts "the authorities of $file"
done
SSL_CERT_FILE='' trusts 'an empty SSL_CERT_FILE counts as not set'
SSL_CERT_FILE=/lily.toml inside diff definitions.json
has "$err" 'signed by no authority' "SSL_CERT_FILE replaces the system's file"

# --- modules of the system -------------------------------------------------------

echo 'hosts: absent [UNAVAIL=return] files' >empty/etc/nsswitch.conf
trusts 'names resolve whatever nsswitch.conf says'
printf '%s\n' 'openssl_conf = init' '[init]' 'providers = providers' '[providers]' \
    'default = on' 'legacy = on' '[on]' 'activate = 1' >empty/openssl.cnf
OPENSSL_CONF=/openssl.cnf trusts 'a provider that cannot be loaded is left out'

done_testing
