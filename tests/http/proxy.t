#!/bin/bash
#
# A management API behind a forward proxy, or behind a reverse proxy that turns
# requests away for a while.

# shellcheck disable=SC2016 # lilyq expands ${env:...}, not the shell
. "${BASH_SOURCE[0]%/*}/lib.sh"
. "$root/tests/broker/certs.sh"

# Starts a proxy to the last peer; sets $address and $proxy, which has the login.
start_proxy() {
    local -r deadline=$((SECONDS + patience))
    rm -f proxy.port proxied
    exec_python harness/relay.py "$port" http-proxy gate:hush@word \
        >proxy.port 2>proxy.err &
    at_exit "kill $! 2>/dev/null"
    until [[ -s proxy.port ]]; do
        ((SECONDS < deadline)) || bail_out "relay.py did not start: $(<proxy.err)"
        pause 0.05
    done
    address=127.0.0.1:$(<proxy.port)
    proxy=http://gate:hush%40word@$address
}

# compare ARGUMENT...: exits 3 if it reaches the peer, which lacks the topology.
compare() {
    LILYQ_MANAGEMENT_URL=$url run "$lilyq" diff entries.ini "$@"
    printf '%s\n' "$out" "$err" >>seen
}

"$lilyq" init | sed '/^\[broker\]/,$d' >entries.ini
printf '%s\n' '[broker]' 'proxy = ${env:GATE}' >broker.ini

peer good
start_proxy
http_proxy=$proxy compare
exits 3 'without a proxy the API is reached'
not_ok "and the environment's proxy is not used" test -e proxied
no_proxy='*' compare --proxy "$proxy"
exits 3 '--proxy reaches the API'
has "$(<proxied)" "GET http://127.0.0.1:$port/api/" 'through the proxy, despite no_proxy'
has "$err" "can see the password in '--proxy'" 'a password in the option gets a warning'
rm proxied
GATE=$proxy compare broker.ini
exits 3 'the key reaches the API'
ok 'through the proxy too' test -s proxied
compare --proxy "http://$address"
exits 1 'a proxy without its login fails'
has "$err" "through proxy http://$address (vhost '/', user 'someone'): the proxy needs a valid user" \
    'and is named as the cause'
compare --proxy "socks5://$address"
exits 2 'another kind of proxy is refused'
has "$err" '--proxy: proxy URL must begin with http:// or https://' 'with the reason'
end_peer

node_certificates certs
peer good certs/server.pem certs/server.key
url=https://someone:$password@localhost:$port
start_proxy
compare --proxy "$proxy" --tls-ca-file certs/ca.pem
exits 3 'HTTPS reaches the API'
has "$(<proxied)" "CONNECT localhost:$port" 'through a tunnel'
compare --proxy "$proxy"
has "$err" 'signed by no authority' 'the certificate is verified in the tunnel'
compare --proxy "http://$address"
has "$err" 'the proxy needs a valid user and password in its URL (407)' \
    'a refused tunnel names the cause'
end_peer

# The peer takes a request for any host, so it serves as a proxy with TLS too.
peer good certs/server.pem certs/server.key
reserve_port
url=http://someone:$password@$closed
compare --proxy "https://localhost:$port" --tls-ca-file certs/ca.pem
exits 3 'the named authorities count for a proxy'
SSL_CERT_FILE=certs/ca.pem compare --proxy "https://localhost:$port"
exits 3 'so does SSL_CERT_FILE'
compare --proxy "https://localhost:$port" --insecure
exits 3 'and --insecure'
compare --proxy "https://localhost:$port"
has "$err" "at the proxy, the peer's certificate is signed by no authority" \
    'a proxy that is not trusted is named'
end_peer
hasnt "$(<seen)" hush "no output shows the proxy's password"

for mode in unlabelled inflated; do
    peer $mode
    compare
    exits 3 "a wrong Content-Encoding does no harm ($mode)"
    is "$(grep -c '^GET /api/exchanges' requests)" 2 'as the request is sent once more'
    end_peer
done

peer flaky
start=$SECONDS
compare --connect-timeout "$patience"
exits 3 'a 502, a 503 and a 429 are retried'
is "$(grep -c '^GET /api/exchanges' requests)" 4 'once each'
ok 'after the pause that Retry-After asks for' test $((SECONDS - start)) -ge 2
end_peer
peer gateway
compare --connect-timeout 2
exits 1 'a 502 that lasts fails'
has "$err" 'the API or a proxy is unavailable (502), after ' 'and says so'
end_peer
peer broken
compare
is "$(grep -c '^GET' requests)" 1 'a 500 with a reason is not retried'
peer crashing
compare --connect-timeout "$patience"
exits 3 'a read whose handler crashes three times is repeated'

peer good
second=$url
for mode in timeout down silent500 html html404 noroute redirect; do
    peer $mode
    first=$url
    url=$first,$second compare
    like "$status $err" "^3 .*warning: .*:$port .* is not the broker's" \
        "the next URL takes over from a gateway ($mode)"
done
url=$first,$first/ compare
like "$status $err" '^1 .*the server redirects' 'without a broker behind any, the first answer counts'
peer forbidden
url=$url,$second compare
exits 1 'a refused login is not tried at the next URL'

done_testing
