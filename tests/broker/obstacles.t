#!/bin/bash
#
# States of a broker that its definitions do not show: limits, exclusive queues,
# unfinished migrations, and quorum queues without a leader.

. "${BASH_SOURCE[0]%/*}/lib.sh"

management=(--management-url "http://127.0.0.1:$BROKER_API_PORT")
queue orders 'retry_attempts = 1' >lilyq.ini

nothing_written() {
    is "$(api GET "definitions/$vhost" | jq '.exchanges | length')" 0 'and writes nothing'
}

new_vhost
declare_queue other '{"durable": true}'
api PUT "vhost-limits/$vhost/max-queues" '{"value": 3}'
apply "${management[@]}" --dry-run
exits 4 'a dry run knows max-queues'
has "$err" 'has 1 queue and the plan needs 3 more, but its max-queues limit is 3' \
    'with the numbers'
apply "${management[@]}"
exits 4 'so does apply'
nothing_written
run "$lilyq" lint --url "$url" "${management[@]}"
has "$out" LQ046 'and lint'
api PUT "vhost-limits/$vhost/max-queues" '{"value": 4}'
apply "${management[@]}"
exits 0 'a plan that just fits is applied'

api DELETE "vhost-limits/$vhost/max-queues"
declare_queue other.lilyq-migrate '{"durable": true}'
apply "${management[@]}"
hasnt "$err" migrat "another topology's migration is not mentioned"
declare_queue orders.dlq.v2.lilyq-migrate '{"durable": true}'
for command in apply diff "apply ${management[*]}" "lint ${management[*]}"; do
    read -ra words <<<"$command"
    run "$lilyq" "${words[@]}" --url "$url"
    like "$err" "unfinished: temporary queue 'orders.dlq.v2.lilyq-migrate'.*run sync with" \
        "${words[*]:0:2} names an unfinished migration and the way out"
done

new_vhost
run /usr/bin/python3 -c '
import subprocess, sys, pika
connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1] + "?heartbeat=0"))
connection.channel().queue_declare("orders", exclusive=True)
sys.exit(subprocess.call(sys.argv[2:]))' "amqp://$BROKER_USER:$BROKER_PASSWORD@${url#*@}" \
    "$lilyq" apply --url "$url" "${management[@]}"
exits 4 "another connection's exclusive queue is a conflict"
has "$err" 'another connection owns an exclusive queue' 'which apply names'
nothing_written

queue brief 'durable = false' >transient.ini
apply --dry-run transient.ini
has "$err" 'cannot check whether the broker permits transient' \
    'a dry run over AMQP says what it cannot know'

queue paid 'queue_type = quorum' >quorum.ini
started=${EPOCHREALTIME/[.,]/}
apply "${management[@]}" quorum.ini
ok 'apply gives the broker time to save new quorum queues' \
    test $((${EPOCHREALTIME/[.,]/} - started)) -ge 1500000
run "$lilyq" diff --url "$url" "${management[@]}" quorum.ini
exits 0 'which are in sync, even before they have statistics'
node_ctl eval "ra:stop_server(quorum_queues, {'${vhost}_paid', node()})." >ctl.out
run "$lilyq" diff --url "$url" "${management[@]}" quorum.ini
exits 3 'a queue without a leader is drift'
is "$(grep 'has no leader' <<<"$out")" "  ~ queue 'paid': has no leader" 'and only that queue'
node_ctl eval "ra:restart_server(quorum_queues, {'${vhost}_paid', node()})." >ctl.out
# On 3.10, deleting the queue while its new leader starts a dead-letter worker ends that
# worker's supervisor. The node can then never start another at-least-once queue.
node_ctl eval "
    {ok, _, _} = ra:members({'${vhost}_paid', node()}, 60000),
    [sys:get_state(Worker) || {_, Worker, _, _} <- supervisor:which_children(rabbit_fifo_dlx_sup)],
    ok." >ctl.out || bail_out 'the queue got no leader'

no_password_shown
done_testing
