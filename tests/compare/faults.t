#!/bin/bash
#
# The comparison finds faults: here the new program is the last release behind a
# wrapper that alters what it does.

# shellcheck source=tests/broker/lib.sh
. "${BASH_SOURCE[0]%/*}/../broker/lib.sh"
# shellcheck source=tests/compare/lib.sh
. "$root/tests/compare/lib.sh"

export "${!BROKER_@}" # broker.t uses this broker
export EXACT=0 MEANT=$tmp/meant.ini SEEDS=3 ONLY='^plan -o json new.json'
: >meant.ini

# wrapped SCRIPT CODE: runs the script on a program that is this shell code, in which
# `release` runs the last release with the program's arguments
wrapped() {
    cat >wrapper <<END
#!/bin/bash
[[ \$1 != --version ]] || exec '$released' --version
set -o pipefail
arguments=("\$@")
release() { '$released' "\${arguments[@]}"; }
$2
END
    chmod +x wrapper
    LILYQ=$tmp/wrapper run "$root/tests/compare/$1"
}

wrapped offline.t release
exits 0 'the release is like itself'
wrapped offline.t 'release; exit 4'
like "$status $out" '^1 not ok.*status was [03] and is 4' 'another exit status fails'
wrapped offline.t 'release | jq ".queues[1].durable = false"'
like "$status $out" '^1 .*json \.queues\[1\]\.durable was true and is false' 'so does another value'
wrapped offline.t 'release | jq "del(.summary)"'
like "$status $out" '^1 .*json \.summary is missing' 'and a lost member'
wrapped offline.t 'release | jq "del(.bindings[0])"'
like "$status $out" '^1 .*json \.bindings - ' 'and a lost item'
ONLY='^plan -o dot' wrapped offline.t 'release | sed 1d'
like "$status $out" '^1 .*stdout - ' 'and a lost line of another document'

additions='echo remark >&2; release | jq ".added = 1"'
wrapped offline.t "$additions"
exits 0 'a new member and a new message pass'
EXACT=1 wrapped offline.t "$additions"
like "$status $out" '^1 .*json \.added is new.*stderr \+ remark' 'but not with EXACT=1'
printf '[a reason]\ncommand = ^plan\nlines = added is new\ntext = remark\\n\n' >meant.ini
EXACT=1 wrapped offline.t "$additions"
exits 0 'unless they are meant'
EXACT=1 wrapped offline.t "$additions; exit 1"
like "$status $out" '^1 .*status was' 'which excuses nothing else'
printf '[a reason]\ncommand = ^plan\nreplaced = - digraph\nby = [+] graph\n' >meant.ini
ONLY='^plan -o dot' wrapped offline.t 'release | sed s/^digraph/graph/'
exits 0 'a line may be replaced as it is meant'
ONLY='^plan -o dot' wrapped offline.t 'release | sed /^digraph/d'
like "$status $out" '^1 .*stdout - digraph' 'but not lost'

moves="release | jq '.queues |= sort_by(tojson | test(\"quorum\"))'"
wrapped offline.t "$moves"
like "$status $out" '^1 .*[.]queues' 'an item in another place fails'
printf '[a reason]\ncommand = ^plan\nmoved = quorum\n' >meant.ini
wrapped offline.t "$moves"
exits 0 'unless it may move'
wrapped offline.t "release | jq 'del(.queues[] | select(tojson | test(\"quorum\")))'"
like "$status $out" '^1 .*[.]queues - ' 'but it may not be lost'

ONLY=nothing wrapped offline.t release
like "$status $out" '^1 Bail out' 'a filter that leaves nothing fails'

SEEDS=12 ONLY='^apply --whole-file +API old.json' wrapped broker.t \
    'sed -i "s/unused\.#/other.#/; s/\^spare/^other/" old.json; release >/dev/null'
like "$status $out" '^1 .*write \+ Queue\.Bind [^#]*other\.#' 'another AMQP request fails'
like "$out" 'write \+ PUT /api/policies/VHOST[^#]*\^other' 'so does another HTTP request'

done_testing
