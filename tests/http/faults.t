#!/bin/bash
#
# Management APIs that misbehave: each ends in time, with what is wrong.

. "${BASH_SOURCE[0]%/*}/lib.sh"

# fault MODE STATUS TEXT NAME: the one line on stderr, in which API stands for
# how messages name the API.
fault() {
    local text=$3
    peer "$1"
    survey -t 600000 "$url" /
    exits "$2" "$4"
    text=${text/#API/management API http://127.0.0.1:$port (vhost \'/\', user \'someone\')}
    is "$err" "${text/#URL/http://127.0.0.1:$port/api/exchanges/%2F}" \
        "$4: says so"
    end_peer
}

# --- peers of another kind --------------------------------------------------------

fault hangup "$lost" 'API: the peer hung up without an answer (a TLS port wants https://)' \
    'a peer that hangs up'
for mode in garbage amqp http09; do
    fault $mode "$refused" 'API: the peer does not speak HTTP' \
        "a peer that does not speak HTTP ($mode)"
done
fault html "$refused" 'API: the server answers with text/html, not JSON: this is no management API' \
    'a page instead of JSON'
for mode in html404 json404; do
    fault $mode "$refused" "API: there is no management API at this path (404): the URL must end in the broker's management.path_prefix, if it has one" \
        "a web server that knows no such page ($mode)"
done
fault redirect "$refused" "API: the server redirects to 'http://127.0.0.1:1/else\\x1bwhere', which is not followed (301)" \
    'a redirection'
fault redirect307 "$refused" "API: the server redirects to 'http://127.0.0.1:1/else\\x1bwhere', which is not followed (307)" \
    'a temporary redirection'

peer lavinmq
survey "$url" /
exits "$ok_status" "LavinMQ's API is read"
has "$err" "is LavinMQ's, not RabbitMQ's" 'with a warning'
end_peer

# --- refusals -----------------------------------------------------------------------

fault login "$refused" 'API: access is refused: Login failed\x1b[31m (401)' \
    'a wrong password'
fault forbidden "$refused" 'API: access is refused (403)' \
    'a refusal without a reason'
create="; give '--create-vhost' to sync or apply, or ask an administrator to create it: rabbitmqctl add_vhost / && rabbitmqctl set_permissions -p / someone '.*' '.*' '.*'"
fault novhost "$refused" 'API: there is no such virtual host, or this user may not use it: Not Found (404)'"$create" \
    'a virtual host that is not there'
fault vhost "$refused" 'API: there is no such virtual host: vhost_not_found (400)'"$create" \
    'a virtual host that is not there, in other words'
fault broken "$lost" 'API: the request failed: it broke (500)' 'an API that fails'
fault silent500 "$lost" 'API: the request failed (500)' 'an API that fails in silence'
fault teapot "$refused" 'API: the request is refused (418)' 'a status that nobody expects'
fault created "$refused" 'API: the request is refused (201)' 'another kind of success'

# --- bodies -------------------------------------------------------------------------

fault empty "$refused" 'URL: document must not be empty' 'an empty body'
peer cut
survey "$url" /
exits "$lost" 'a body that is cut short'
like "$err" "the answer broke off: .*49[0-9] bytes (remaining|missing)" 'a body that is cut short: says so'
fault cutchunk "$lost" 'API: the answer broke off: transfer closed with outstanding read data remaining' \
    'a chunked body that is cut short'
fault cutjson "$refused" 'URL:1:10: unexpected token near end of file' \
    'JSON that is cut short in a body that is not'
fault shape "$refused" 'URL: document must be an array, not an object' \
    'JSON of another shape'
fault latin "$refused" 'URL:1:11: document must be UTF-8' \
    'JSON that is not UTF-8'
fault nul "$refused" 'URL:1:3: document must not contain a NUL byte' \
    'JSON with a NUL byte'
fault huge "$refused" 'API: the answer is larger than 256 MiB' \
    'a body that is announced as too large'
fault flood "$refused" 'API: the answer is larger than 256 MiB' \
    'a body that does not end'
fault inflate "$refused" 'API: the answer is larger than 256 MiB' \
    'a small body that is too large once it is inflated'
peer bighead
survey "$url" /
isnt "$status" 0 'headers without end are not read to their end'

# --- time -----------------------------------------------------------------------------

for mode in silent dribble; do
    peer $mode
    survey -t 700 "$url" /
    exits "$lost" "the timeout ends a peer that is too slow ($mode)"
    has "$err" 'not done within the timeout of 700 ms' \
        "the timeout ends a peer that is too slow ($mode): says so"
done
for mode in silent stall headers; do
    peer $mode
    survey -a 1500 "$url" /
    exits "$lost" "silence ends without a timeout ($mode)"
    has "$err" 'no data for 1.5 s; --answer-timeout waits longer' \
        "silence ends without a timeout ($mode): says so"
done
peer stroll
survey -a 4000 "$url" /
exits "$ok_status" 'an answer by a very slow link is waited for'
end_peer
reserve_port
survey -T 500 "http://$closed" /
exits "$lost" 'nobody there'
has "$err" 'cannot connect: Connection refused' 'nobody there: says so'
survey -T 500 "https://$bad_host:15671" /
exits "$lost" 'a host that does not exist'
has "$err" "management API https://$bad_host:15671 (vhost '/', user 'guest'): the host name cannot be resolved" \
    'a host that does not exist: says so'
peer silent
survey -s "$url" /
exits "$refused" 'a survey can be stopped'
has "$err" 'stopped' 'a survey can be stopped: says so'

done_testing
