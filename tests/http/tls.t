#!/bin/bash
#
# HTTPS: who is trusted.

. "${BASH_SOURCE[0]%/*}/lib.sh"
. "$root/tests/broker/certs.sh"

node_certificates certs
ca=(-c certs/ca.pem)
cp certs/ca.pem certs/ca.key .
node_certificate . elsewhere /CN=elsewhere 'subjectAltName=DNS:elsewhere.example'
node_certificate_from . expired /CN=localhost 'subjectAltName=DNS:localhost' \
    20200101000000Z 20200102000000Z
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj '/CN=other CA' \
    -keyout other.key -out other.pem 2>openssl.err

# secure NAME: a peer with that certificate, as localhost
secure() {
    peer good "$1.pem" "$1.key"
    url=https://someone:$password@localhost:$port
}

refuses() {
    local -r text=$1 name=$2
    shift 2
    survey -T $((patience * 1000)) "$@" "$url" /
    exits "$refused" "$name"
    has "$err" "management API https://localhost:$port (vhost '/', user 'someone'): $text" \
        "$name: says so"
}

secure certs/server
survey "${ca[@]}" "$url" /
exits 0 'a private authority is trusted when it is named'
url=${url/localhost/127.0.0.1} && survey "${ca[@]}" "$url" /
exits 0 'an IP address in the certificate is as good as a name'
url=${url/127.0.0.1/localhost}
refuses "the peer's certificate is signed by no authority in the system's certificates" \
    'an authority that is not known'
refuses "the peer's certificate is signed by no authority in 'other.pem'" \
    'another authority' -c other.pem
survey -k "$url" /
exits 0 'none needs to be known when nothing is verified'
survey -c nowhere.pem "$url" /
exits "$io" 'a file of authorities that is not there'
has "$err" "cannot load 'nowhere.pem': No such file or directory" \
    'a file of authorities that is not there: says so'

SSL_CERT_FILE=certs/ca.pem survey "$url" /
exits 0 "SSL_CERT_FILE replaces the system's authorities"
mkdir hashed && cp certs/ca.pem hashed && openssl rehash hashed
SSL_CERT_DIR=hashed survey "$url" /
exits 0 'and so does SSL_CERT_DIR'
SSL_CERT_FILE=certs/ca.pem refuses "the peer's certificate is signed by no authority in 'other.pem'" \
    'a file that is named replaces that too' -c other.pem

# with_bundle FILE ARGUMENT...: reads the API, with FILE as the bundle of lily.toml.
with_bundle() {
    printf '%s\n' 'rabbitmq.topology.queues = []' '[rabbitmq.consumer]' "hostname = '127.0.0.1'" \
        "port = $closed_port" "tls.additional_ca_bundle = '$1'" >lily.toml
    run "$lilyq" diff --management-url "$url" "${@:2}"
}

if [[ ${TOML-} != no ]]; then
    reserve_port
    with_bundle certs/ca.pem
    exits 0 "Lily's additional_ca_bundle is trusted"
    SSL_CERT_FILE=certs/ca.pem with_bundle other.pem
    exits 0 "beside the system's file"
    SSL_CERT_DIR=hashed with_bundle other.pem
    exits 0 'and its directory'
    with_bundle other.pem
    has "$err" "no authority in 'other.pem' or the system's" 'and no others'
    SSL_CERT_FILE=certs/ca.pem with_bundle other.pem --tls-ca-file other.pem
    has "$err" "no authority in 'other.pem':" '--tls-ca-file replaces both'
    rm lily.toml
fi

secure elsewhere
refuses "the peer's certificate is not for 'localhost'" \
    'a certificate of another host' "${ca[@]}"
survey -k "$url" /
exits 0 'nor is the name verified when nothing is'
secure expired
refuses "the peer's certificate has expired" 'a certificate that has expired' \
    "${ca[@]}"

# --- a peer that speaks something else -------------------------------------------------

peer rude
url=https://someone:$password@localhost:$port
refuses 'the peer does not speak TLS (a plain port wants http://)' 'a plain port'
secure certs/server
url=${url/https/http}
survey "$url" /
isnt "$status" 0 'a TLS port that is asked in plain'
has "$err" 'TLS port wants https://' 'a TLS port that is asked in plain: says so'
: >server.out
openssl s_server -www -accept 127.0.0.1:0 -cert certs/server.pem -key certs/server.key \
    -tls1_1 -cipher DEFAULT@SECLEVEL=0 >>server.out 2>&1 </dev/null &
at_exit "kill $! 2>/dev/null"
wait_until 'the TLS server listens' grep -q 'ACCEPT [^:]*:[0-9]' server.out
[[ $(<server.out) =~ ACCEPT\ [^:]*:([0-9]+) ]]
port=${BASH_REMATCH[1]}
url=https://someone:$password@localhost:$port
refuses 'the TLS handshake failed: ' 'a server of TLS 1.1 only' -k

# --- a peer that keeps silent ------------------------------------------------------------

peer hangs-up
survey -k "https://someone:$password@localhost:$port" /
exits "$lost" 'a peer that hangs up in the handshake may be tried again'

peer mute certs/server.pem certs/server.key
url=https://someone:$password@localhost:$port
survey -k -T 500 "$url" /
exits "$lost" 'a handshake that does not end'
has "$err" 'no connection within 500 ms' 'a handshake that does not end: says so'

# --- a client's certificate ----------------------------------------------------------------

peer mutual certs/server.pem certs/server.key
survey "${ca[@]}" "https://someone:$password@localhost:$port" /
has "$err" 'it may want a client certificate' 'a peer that wants one is named as such'
secure certs/server
survey "${ca[@]}" -C certs/client.pem -K certs/client.key "$url" /
exits 0 'a client may have a certificate'
survey "${ca[@]}" -C certs/client.pem -K nowhere.key "$url" /
exits "$io" 'whose key must be there'
openssl rsa -aes128 -passout pass:x -in certs/client.key -out locked.key 2>openssl.err
survey "${ca[@]}" -C certs/client.pem -K locked.key "$url" /
exits "$invalid" 'and without a passphrase, which nobody is asked for'
survey "${ca[@]}" -K certs/client.key "$url" /
exits "$invalid" 'a key needs a certificate'
survey -c certs/ca.pem "http://127.0.0.1:$port" /
exits "$invalid" 'certificates need https'
hasnt "$out$err" "$password" 'the password is not shown'

done_testing
