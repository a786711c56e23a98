#!/bin/bash
#
# --from-vhost deploys one vhost of a definitions file to another.

# shellcheck source=tests/lib/tap.sh
. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

cat >two.json <<'END'
{"vhosts": [{"name": "stage", "default_queue_type": "stream"},
            {"name": "it's prod", "default_queue_type": "quorum"}],
 "queues": [{"name": "orders", "vhost": "it's prod"}, {"name": "old", "vhost": "stage"}],
 "policies": [{"name": "p", "vhost": "it's prod", "pattern": "^o", "definition": {"max-length": 1}}]}
END
jq 'del(.queues[1])' two.json >one.json
from=(--from-vhost "it's prod")

run "$lilyq" plan -o definitions --vhost stage "${from[@]}" two.json
is "$(jq -c '[.queues[], .policies[] | [.vhost, .name, .arguments["x-queue-type"]]]' <<<"$out")" \
    '[["stage","orders","quorum"],["stage","p",null]]' \
    "the objects and the default type move, and replace what the file has for that vhost"
echo "$out" >staged.json
for source in --definitions=staged.json --against=staged.json --against=two.json; do
    run "$lilyq" diff "$source" --vhost stage "${from[@]}" two.json
    exits 0 "diff $source is in sync"
done
jq '.queues[0].arguments = {"x-max-length": 5}' two.json >new.json
run "$lilyq" diff --against two.json --vhost stage "${from[@]}" new.json
like "$status $out" "^3 .*'orders'.*x-max-length" 'and sees a change'

run "$lilyq" plan -o tree --vhost stage one.json
exits 2 'another vhost is refused without the option'
advice=()
eval "advice=($(sed -n 's/.*add: //p' <<<"$err"))"
run "$lilyq" plan -o definitions --vhost stage "${advice[@]}" one.json
is "$(jq -c '[.queues[].vhost]' <<<"$out")" '["stage"]' 'and the advice stays in that vhost'

run "$lilyq" plan "${from[@]}" one.json
like "$status $err" '^2 .*needs the vhost to deploy to' 'the source is never taken for the destination'
run "$lilyq" plan --vhost stage --from-vhost prod two.json
like "$status $err" "^2 .*nothing for '--from-vhost' 'prod', only for .*1 problem" 'an unknown source is one error'
"$lilyq" init >entries.ini
run "$lilyq" plan "${from[@]}" entries.ini
like "$status $err" '^2 .*needs a definitions file' 'entries have no vhost to take'

done_testing
