#!/bin/bash
#
# Prometheus takes the rules that lilyq alerts prints, and they fire when they
# should.

. "${BASH_SOURCE[0]%/*}/../lib/tap.sh"

type -P promtool >/dev/null || bail_out 'promtool is missing'

for input in "$root"/tests/data/plan/*/input.ini; do
    name=${input%/*}
    name=${name##*/}
    "$lilyq" alerts -q "$input" >"$name.yml"
done
run promtool check rules --lint-fatal ./*.yml
exits 0 'Prometheus takes the rules of every plan of the test data'

# shellcheck disable=SC1003,SC2016 # that is its name
odd='gr"öße (a|b)[^c]+\{$}.*?'
entry() {
    cat <<END
[queue:$1]
exchange_name = x
routing_key = k
retry_attempts = 1
retention.main_max_messages = 1000
retention.main_max_bytes = 100000
retention.retry_bucket_max_messages = 10
retention.retry_bucket_max_bytes = 1000
retention.dead_letter_max_messages = 5
retention.dead_letter_max_bytes = 200
END
}
{
    entry orders
    echo 'queue_type = quorum'
    entry small | sed 's/^routing_key = .*/routing_key = s/; s/= 1000$/= 10/'
    entry "$odd" | sed 's/^routing_key = .*/routing_key = l/'
    entry theirs | sed 's/^exchange_name = .*/exchange_name = y/'
    echo 'topology_ownership = external'
    echo 'dead_letter_exchange = graveyard'
    echo 'dead_letter_routing_key = dead'
} >lilyq.ini
# shellcheck disable=SC1003 # it ends so
vhost='a"b\'
run "$lilyq" alerts --vhost "$vhost"
exits 0 'rules are printed'
is "$err" '' 'without a message'
cp "$out_file" rules.yml
run promtool check rules --lint-fatal rules.yml
exits 0 'entries with different bounds give no duplicate rules'
run "$lilyq" alerts --only small
has "$out" '"small[.]dlq[.]v2"' '--only has the entry that it names'
hasnt "$out" orders 'and no other'

# fires NAME TIME WANTED: the alerts at that time, "ALERT QUEUE" on a line each,
# when metrics are as on standard input: "METRIC VALUE QUEUE", from one node, or
# from several where the metric has their number before a colon.
fires() {
    # shellcheck disable=SC2016 # jq's
    jq -Rn --arg vhost "$vhost" --arg time "$2" --arg wanted "$3" '
        def rest: capture("^(?<first>[^ ]+) ?(?<rest>.*)$");
        {rule_files: ["rules.yml"], evaluation_interval: "1m", tests: [{
            interval: "1m",
            input_series: [inputs | rest as $metric | $metric.rest | rest as $value |
                ($metric.first | capture("((?<nodes>[0-9]):)?(?<name>.*)")) as $of |
                range($of.nodes // "1" | tonumber) | {
                series: "rabbitmq_\($of.name){instance=\"\(.)\",vhost=\($vhost | tojson),queue=\($value.rest | tojson)}",
                values: "\($value.first)x3000"}],
            promql_expr_test: [{
                expr: "count by (alertname, queue) (ALERTS{alertstate=\"firing\"})",
                eval_time: $time,
                exp_samples: [$wanted | split("\n")[] | rest | {
                    labels: "{alertname=\"\(.first)\"\(if .rest == "" then "" else
                        ",queue=\(.rest | tojson)" end)}",
                    value: 1}]}]}]}' >test.json
    run promtool test rules test.json
    exits 0 "$1"
    [[ $status == 0 ]] || diag "$out"
}

fires 'nothing while all is well' 2d '' <<END
queue_messages 0 orders.dlq.v2
queue_messages_ready 799 orders
queue_messages_ready_bytes 79999 orders
queue_consumers 1 orders
queue_messages_ready 0 $odd
queue_consumers 0 $odd
END
fires 'a letter that waits' 5m "LilyqDeadLetters orders.dlq.v2
LilyqDeadLetters $odd.dlq.v2
LilyqDeadLetters theirs.dlq.v2" <<END
queue_messages_ready 0 orders
queue_messages 1 orders.dlq.v2
queue_messages 1 $odd.dlq.v2
queue_messages 1 theirs.dlq.v2
queue_messages 1 other.dlq.v2
END
fires 'only once when several nodes or both endpoints tell of it' 5m \
    'LilyqDeadLetters orders.dlq.v2' <<END
2:detailed_queue_messages_ready 0 orders
2:queue_messages 1 orders.dlq.v2
2:detailed_queue_messages 1 orders.dlq.v2
END
fires 'again when nobody has cared for a day' 25h 'LilyqDeadLetters orders.dlq.v2
LilyqDeadLettersForgotten orders.dlq.v2' <<END
queue_messages_ready 0 orders
queue_messages 1 orders.dlq.v2
END
fires 'a letter that is older than a day' 25h \
    'LilyqDeadLetterOld orders.dlq.v2' <<END
queue_messages_ready 0 orders
queue_head_message_timestamp 0 orders.dlq.v2
END
fires 'queues that are nearly full, in messages or in bytes' 5m \
    "LilyqDeadLettersNearlyFull orders.dlq.v2
LilyqDeadLettersNearlyFull $odd.dlq.v2
LilyqRetriesNearlyFull orders.retry.v2.1000ms
LilyqQueueNearlyFull orders" <<END
queue_messages_ready 4 orders.dlq.v2
queue_messages_ready_bytes 160 orders.dlq.v2
queue_messages_ready_bytes 160 $odd.dlq.v2
queue_messages_ready_bytes 800 orders.retry.v2.1000ms
queue_messages_ready 800 orders
queue_messages_ready 1000 theirs
END
fires 'each queue by its own bound' 5m 'LilyqQueueNearlyFull small' <<END
queue_messages_ready 8 orders
queue_messages_ready 8 small
END
fires 'held messages, but not unacknowledged ones' 10m \
    'LilyqMessagesHeld orders.retry.v2.1000ms
LilyqRetriesNearlyFull orders.retry.v2.1000ms' <<END
queue_messages 8 orders.retry.v2.1000ms
queue_messages_ready 0 orders.retry.v2.1000ms
queue_messages_unacked 0 orders.retry.v2.1000ms
queue_messages 900 orders
queue_messages_ready 0 orders
queue_messages_unacked 900 orders
END
fires 'a backlog without a consumer' 10m 'LilyqNoConsumer orders' <<END
queue_messages_ready 1 orders
queue_consumers 0 orders
queue_messages_ready 1 theirs
queue_consumers 1 theirs
END
fires 'when no metrics come' 15m LilyqNoMetrics </dev/null

done_testing
