#!/bin/bash
#
# The rules that lilyq alerts prints find what they need among the metrics of a
# real broker.

. "${BASH_SOURCE[0]%/*}/node.sh"
node_free_ports 1
metrics_port=${node_ports[0]}
# shellcheck disable=SC2034 # read by node.sh
node_settings="prometheus.tcp.ip = 127.0.0.1
prometheus.tcp.port = $metrics_port
collect_statistics_interval = 5000"
# shellcheck disable=SC2034 # read by node.sh
node_plugins=rabbitmq_prometheus
unset BROKER_PORT # a broker of its own
. "${BASH_SOURCE[0]%/*}/lib.sh"

type -P promtool >/dev/null || bail_out 'promtool is missing'

{
    queue orders.created 'retry_attempts = 1'
    queue orders.paid 'retry_attempts = 1' 'queue_type = quorum'
} | sed 's/^retention.dead_letter_max_messages = .*/retention.dead_letter_max_messages = 2/' >lilyq.ini

new_vhost
apply -q --management-url "http://127.0.0.1:$BROKER_API_PORT"
exits 0 'all is declared'
for name in orders.created orders.paid; do
    amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
        -e orders -r "$name" -b x
    for letter in 1 2; do
        amqp-publish -u "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
            -e orders.dlx.v2 -r "$name" -b "$letter"
    done
done
"$lilyq" alerts --vhost "$vhost" lilyq.ini >rules.yml

# scrape PATH: what the exporter says of queues, once it knows of every letter
scrape() {
    local -r deadline=$((SECONDS + patience))
    until curl -sSf -m "$patience" "http://127.0.0.1:$metrics_port/metrics/$1" |
        grep "^rabbitmq_.*queue_[a-z_]*{.*vhost=\"$vhost\"" >samples &&
        [[ $(grep -c 'queue_messages_ready{.*\.dlq\.v2".* 2$' samples) == 2 ]]; do
        ((SECONDS < deadline)) || bail_out "no letters among the metrics of $1"
        sleep 1
    done
}

for path in per-object \
    'detailed?family=queue_coarse_metrics&family=queue_metrics&family=queue_consumer_count'; do
    scrape "$path"
    for metric in messages messages_ready messages_ready_bytes consumers \
        messages_unacked head_message_timestamp; do
        has "$(<rules.yml)" "queue_$metric\"" "a rule uses $metric"
        ok "${path%%\?*} has $metric" grep -q \
            "queue_$metric{.*queue=\"orders.created.dlq.v2\"" samples
    done
    # shellcheck disable=SC2016 # jq's
    grep -v ' NaN$' samples | jq -Rn --arg time 10m '
        {rule_files: ["rules.yml"], evaluation_interval: "1m", tests: [{
            interval: "1m",
            input_series: [inputs | capture("^(?<series>.*}) (?<value>[^ ]+)$") |
                {series, values: "\(.value)x30"}],
            promql_expr_test: [{
                expr: "count by (alertname, queue) (ALERTS{alertstate=\"firing\"})",
                eval_time: $time,
                exp_samples: [["orders.created", "orders.paid"][] |
                    ("LilyqDeadLetters,\(.).dlq.v2",
                     "LilyqDeadLettersNearlyFull,\(.).dlq.v2",
                     "LilyqNoConsumer,\(.)") | split(",") |
                    {labels: "{alertname=\"\(.[0])\",queue=\"\(.[1])\"}", value: 1}]
                }]}]}' >test.json
    run promtool test rules test.json
    exits 0 "and with what ${path%%\?*} says now, the right alerts fire"
    [[ $status == 0 ]] || diag "$out"
done

no_password_shown
done_testing
