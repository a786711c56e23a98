"""Migrations of full, busy and half-migrated queues, side by side. Prints TAP."""

import contextlib
import json
import signal
import time

import pika

from harness import broker
from harness.fixture import Relay, entry, run_cases
from harness.migrations import TEMPORARY, transfer_exchange

import halfway

SLOW_RETRY = {"retry_attempts": 1, "retry_backoff_millis": 300000,
              "max_retry_backoff_millis": 300000}


def quorum_without_policies(**keys):
    """Return a file for queues that are under somebody else's policy instead of lilyq's."""
    return "[broker]\npolicies = no\n" + entry(queue_type="quorum", **keys)


def leave_temporary_queue(test, queue_type):
    """Declare the temporary queue as lilyq 0.1.0 did: without limits."""
    test.vhost.channel.queue_declare(TEMPORARY, durable=True, arguments={
        "x-queue-type": queue_type, "x-overflow": "reject-publish"})


def finishes_a_migration_that_outgrew_the_limit(test, queue_type, single="false"):
    plan = entry(limit=20, queue_type=queue_type, single_active_consumer=single)
    test.run(plan, "apply")
    test.fill(range(20))
    leave_temporary_queue(test, queue_type)
    test.vhost.channel.queue_bind(TEMPORARY, "shop", "jobs")
    test.vhost.channel.queue_unbind("jobs", "shop", "jobs")
    test.fill(range(20, 400))
    result = test.run(plan, "migrate")
    assert "380 messages moved" in result.stderr and "over its limit" in result.stderr, result
    assert queue_type == "classic" or "may be in another order" in result.stderr, result
    test.assert_in_service()
    numbers = test.take()
    assert numbers == list(range(400)), (numbers, result)


def keeps_routing_keys_and_cc(test, earlier_release):
    """The earlier release has left direct transfer exchanges, and 5 moved messages."""
    channel, keys = test.vhost.channel, [f"key{number}" for number in range(20)]
    properties = pika.BasicProperties(headers={"CC": ["spy", "key0"], "BCC": ["spy"]})
    test.run(entry(), "apply")
    channel.exchange_declare("any", "fanout")
    channel.queue_bind("jobs", "any")
    for key in keys[5 if earlier_release else 0:]:
        channel.basic_publish("any", key, key, properties)
    channel.exchange_delete("any")
    channel.queue_declare("spy", durable=True)
    if earlier_release:
        leave_temporary_queue(test, "quorum")
        for queue in "jobs", TEMPORARY:
            channel.exchange_declare(transfer_exchange(queue), "direct", durable=True)
        channel.queue_bind("jobs", transfer_exchange("jobs"), "former")
        for key in keys[:5]:
            channel.queue_bind(TEMPORARY, transfer_exchange(TEMPORARY), key)
            channel.basic_publish(transfer_exchange(TEMPORARY), key, key, properties)
    test.run(entry(queue_type="quorum"), "migrate")
    test.assert_in_service()
    test.vhost.reconnect()
    topology = test.vhost.topology()
    bound = {key for source, key, _ in topology.bindings if source == transfer_exchange("jobs")}
    assert bound == ({"former", *keys} if earlier_release else {""}), topology
    assert transfer_exchange(TEMPORARY) not in topology.exchanges, topology
    assert (test.vhost.ready("jobs"), test.vhost.ready("spy")) == (len(keys), 0)
    for key in keys:
        delivery, got, body = test.vhost.channel.basic_get("jobs", auto_ack=True)
        assert (delivery.routing_key, body.decode()) == (key, key)
        assert got.headers["CC"] == ["spy", "key0"] and "BCC" not in got.headers, got


def keeps_a_dead_letter_without_an_event_id_from_expiring(test):
    test.run(entry(), "apply")
    test.vhost.channel.basic_publish("", "jobs.dlq.v2", "malformed",
                                     pika.BasicProperties(expiration="3600000"))
    test.run(entry(queue_type="quorum"), "migrate")
    test.vhost.reconnect()
    _, got, body = test.vhost.channel.basic_get("jobs.dlq.v2", auto_ack=True)
    assert (body, got.expiration) == (b"malformed", None), got


def migrates_a_full_queue_under_a_publisher(test, before, after):
    test.run(entry(limit=100, queue_type=before), "apply")
    test.fill(range(100))
    with test.publishing(100, pause=0.02) as confirmed:
        test.run(entry(limit=100, queue_type=after), "migrate")
    test.assert_in_service()
    assert set(test.take()) >= {*range(100), *confirmed}


def reports_the_order_of_a_reverted_migration(test):
    test.run(entry(), "apply")
    leave_temporary_queue(test, "classic")
    test.fill([0], "", TEMPORARY)
    test.fill([1])
    assert test.run(entry(), "prune", "-n").stderr.count("a migration is unfinished") == 1
    assert "may be in another order" in test.run(entry(), "migrate").stderr
    assert test.take() == [1, 0]


def rolls_back_for_a_publisher_by_name(test):
    test.run(entry(), "apply")
    test.fill(range(10), exchange="")
    with test.publishing(10, pause=0.3, exchange="") as confirmed:
        result = test.run(entry(limit=2000), "migrate", status=5)
    assert "through the default exchange" in result.stderr, result
    assert result.last_line.endswith("every queue is in service"), result
    test.assert_in_service()
    assert sorted(test.take()) == [*range(10), *confirmed]


def assert_rolls_back(test, disturb, port=None):
    test.run(entry(queue_type="quorum"), "apply")
    test.fill(range(10))
    test.once_unbound(disturb)
    result = test.run(entry(limit=2000, queue_type="quorum"), "migrate", "-o", "json",
                      status=5, port=port)
    assert json.loads(result.stdout)["rollback"] == "complete", result
    test.assert_in_service()
    assert test.take() == list(range(10))


def keeps_a_binding_that_appears_meanwhile(test):
    assert_rolls_back(test, lambda: test.vhost.channel.queue_bind("jobs", "amq.topic", "#"))
    assert ("amq.topic", "#", "jobs") in test.vhost.topology().bindings


def rolls_back_when_interrupted(test, name):
    assert_rolls_back(test, lambda: test.lilyq.process.send_signal(signal.Signals[name]))


def rolls_back_without_the_management_api(test):
    relay = Relay("API_PORT")
    test.run(entry(queue_type="quorum"), "apply")
    test.fill(range(10))
    test.once_unbound(relay.cut.set)
    result = test.run(entry(limit=2000, queue_type="quorum"), "migrate",
                      "--management-url", f"http://{broker.HOST}:{relay.port}", status=5)
    assert "in service, but temporary queues are left" in result.last_line, result
    test.fill([10])
    assert test.take() == list(range(11)) and test.take(TEMPORARY) == []


def keeps_the_route_of_a_delivery(test):
    test.run(entry(), "apply")
    test.fill([0])
    assert "1 message moved" in test.run(entry(limit=2000), "migrate").stderr
    delivery = test.vhost.channel.basic_get("jobs", auto_ack=True)[0]
    test.run(entry(limit=3000), "migrate")
    test.run(entry(limit=3000), "diff")
    test.fill([1], delivery.exchange, delivery.routing_key)
    assert test.take() == [1]


def sets_policies_and_protects_temporary_queues(test):
    plan = entry(queue_type="quorum")
    test.run(entry(), "apply")
    steps = json.loads(test.run(plan, "migrate", "-n", "-o", "json", status=3).stdout)["steps"]
    declared = {step["name"]: step["arguments"] for step in steps if "arguments" in step}
    assert steps[0]["kind"] == "set-policy" and not test.vhost.topology().policies
    assert declared[TEMPORARY]["x-dead-letter-strategy"] == "at-least-once"
    test.run(plan, "migrate")
    test.run(plan, "diff")
    assert "lilyq-at-least-once:jobs" in test.vhost.topology().policies


def stays_within_max_queues(test):
    limit = f"vhost-limits/{test.vhost.name}/max-queues"
    plan = entry(limit=2000) + entry("mail", limit=2000)
    test.run(entry() + entry("mail"), "apply")
    test.fill(range(3))
    broker.api("PUT", limit, {"value": 6})
    assert "raise max-queues by 1" in test.run(plan, "migrate", status=4).stderr
    broker.api("PUT", limit, {"value": 7})
    test.run(plan, "migrate")
    assert test.take() == [0, 1, 2]


def counts_retries_that_the_statistics_lack(test):
    test.run(entry(**SLOW_RETRY), "apply")
    test.fill(range(8))
    test.fill(range(8, 12), "shop.retry.v2", "jobs.retry.300000ms")
    result = test.run(entry(limit=10, **SLOW_RETRY), "migrate", status=4)
    assert "holds 8 messages and gets 4 more" in result.stderr, result


def counts_messages_that_expire_by_themselves(test):
    plan = entry(limit=2000, dlq_limit=1)
    test.run(entry(), "apply")
    for millis in "600000", "600000", "86400000":
        properties = pika.BasicProperties(expiration=millis)
        test.vhost.channel.basic_publish("shop", "jobs", "0", properties)
    assert "holds 0 messages and gets 2 more" in test.run(plan, "migrate", status=4).stderr


def refuses_unacknowledged_messages(test):
    test.run(entry(), "apply")
    test.fill([0])
    test.vhost.channel.basic_get("jobs")
    result = test.run(entry(limit=2000), "migrate", status=4)
    assert "1 unacknowledged message" in result.stderr, result


def rolls_back_once_its_broken_connection_frees_the_lock(test):
    relay = Relay("PORT")
    assert_rolls_back(test, relay.drop_clients, relay.port)


def rolls_back_again_when_the_rollback_loses_its_connection(test):
    requests = [b"\x00\x32\x00\x28\x00\x00\x04jobs", b"\x00\x32\x00\x14\x00\x00\x04jobs"]
    test.run(entry(), "apply")
    test.fill(range(10))
    # The migration ends at queue.delete, and its rollback at queue.bind.
    with Relay("PORT") as link:
        link.break_at.extend(requests)
        result = test.run(entry(limit=2000), "migrate", status=5, port=link.port)
        assert not link.break_at
    assert result.last_line.endswith("every queue is in service"), result
    test.assert_in_service()
    assert test.take() == list(range(10))


def counts_what_a_new_ttl_expires(test):
    test.run(entry(dlq_limit=5), "apply")
    test.fill(range(6))
    result = test.run(entry(dlq_limit=5, message_ttl_ms=500), "migrate", status=4)
    assert "'jobs.dlq.v2', which has 0 messages, and 6 messages on the way" in result.stderr, result
    test.run(entry(dlq_limit=6, message_ttl_ms=500), "migrate", "--dry-run", status=3)


def counts_what_a_policy_dead_letters(test):
    test.run(entry(), "apply")
    test.set_policy("^wait$", {"dead-letter-exchange": "shop", "message-ttl": 600000})
    test.vhost.channel.queue_declare("wait", durable=True)
    test.vhost.channel.queue_bind("wait", "amq.direct", "jobs")
    test.fill(range(6), "amq.direct")
    assert "gets 6 more" in test.run(entry(limit=5), "migrate", status=4).stderr


def refuses_a_type_whose_policy_deletes_messages(test, key):
    test.run(entry(), "apply")
    test.fill([0], "shop.dlx.v2")
    # Classic queues ignore a policy that has a key of quorum queues.
    test.set_policy("v2$", {key: 600000, "dead-letter-strategy": "at-most-once"})
    result = test.run(quorum_without_policies(), "migrate", status=4)
    reason = {"message-ttl": "message-ttl = 600000 for queue 'jobs.dlq.v2'",
              "expires": "'jobs.dlq.v2' would be deleted with its messages after 600000 ms"}[key]
    assert reason in result.stderr, result


def refuses_a_user_who_cannot_publish(test):
    test.run(entry(), "apply")
    broker.api("PUT", f"permissions/{test.vhost.name}/{broker.setting('USER')}",
               {"configure": ".*", "read": ".*", "write": "^(shop|jobs)"})
    assert "permission to write" in test.run(entry(limit=2000), "migrate", status=4).stderr


def keeps_poison_messages_in_an_overfull_queue(test, *command):
    test.set_policy("^jobs(.dlq.v2)?$", {"delivery-limit": 1})
    test.run(quorum_without_policies(dlq_limit=10), "apply", "--ignore", "LQ040:jobs")
    test.fill(range(400))
    channel = test.vhost.connect()
    deliveries = channel.consume("jobs")
    for _ in range(800):
        channel.basic_reject(next(deliveries)[0].delivery_tag)
    broker.wait_until(lambda: test.vhost.ready("jobs.dlq.v2") == 400, "all are dead-lettered")
    broker.disconnect(channel)
    for _ in range(2):
        test.run(quorum_without_policies(), *command)
    assert sorted(test.take("jobs.dlq.v2")) == list(range(400))


def reverts_into_a_full_queue_at_its_delivery_limit(test):
    plan, dead = quorum_without_policies(dlq_limit=10), "jobs.dlq.v2"
    test.set_policy("^jobs(.dlq.v2)?$", {"delivery-limit": 1})
    test.run(plan, "apply", "--ignore", "LQ040:jobs")
    test.fill(range(100))
    channel = test.vhost.connect()
    deliveries = channel.consume("jobs")
    for _ in range(200):
        channel.basic_reject(next(deliveries)[0].delivery_tag)
    broker.wait_until(lambda: test.vhost.ready(dead) == 100, "all are dead-lettered")
    broker.disconnect(channel)
    if broker.version() < (4, 3):  # dead-lettering has reset the counts
        test.run(plan, "dlq", "export", "jobs", "--spend-delivery")
    test.vhost.channel.queue_declare(dead + ".lilyq-migrate", durable=True)
    test.fill(range(100, 105), "", dead + ".lilyq-migrate")
    result = test.run(plan, "migrate")
    assert set(test.take(dead)) == set(range(105)), result


def reverts_into_a_full_defined_queue_at_its_delivery_limit(test):
    """The queue has no dead-letter exchange, and its messages differ only in their keys."""
    arguments = {"x-queue-type": "quorum", "x-max-length": 10, "x-overflow": "reject-publish",
                 "x-delivery-limit": 1}
    file = test.file.with_name("definitions.json")
    file.write_text(json.dumps({
        "queues": [{"name": "jobs", "durable": True, "auto_delete": False, "arguments": arguments}],
        "bindings": [{"source": "amq.topic", "destination": "jobs", "destination_type": "queue",
                      "routing_key": "#"}]}))
    keys, channel = [f"key{number}" for number in range(40)], test.vhost.connect()
    test.lilyq.require("apply", file.name)
    for key in keys[:10]:
        channel.basic_publish("amq.topic", key, "same")
    for _ in range(10):
        channel.basic_get("jobs")
    broker.disconnect(channel)
    broker.wait_until(lambda: test.vhost.ready("jobs") == 10, "all are requeued")
    leave_temporary_queue(test, "classic")
    test.vhost.channel.queue_bind(TEMPORARY, "amq.topic", "#")
    test.vhost.channel.queue_unbind("jobs", "amq.topic", "#")
    for key in keys[10:]:
        test.vhost.channel.basic_publish("amq.topic", key, "same")
    result = test.lilyq.require("migrate", file.name)
    test.vhost.reconnect()
    found = [test.vhost.channel.basic_get("jobs", auto_ack=True)[0].routing_key
             for _ in range(test.vhost.ready("jobs"))]
    assert sorted(found) == sorted(keys), (found, result)


def resumes_only_with_room_for_retries(test):
    test.run(entry(**SLOW_RETRY), "apply")
    leave_temporary_queue(test, "classic")
    test.vhost.channel.queue_bind(TEMPORARY, "shop", "jobs")
    test.vhost.channel.queue_unbind("jobs", "shop", "jobs")
    test.fill(range(8))
    test.fill(range(8, 12), "shop.retry.v2", "jobs.retry.300000ms")
    result = test.run(entry(limit=10, **SLOW_RETRY), "migrate", status=4)
    assert "holds 8 messages and gets 4 more" in result.stderr, result
    test.run(entry(limit=12, **SLOW_RETRY), "migrate")
    assert test.take() == list(range(8))


def returns_to_service_when_held_messages_block_a_resume(test):
    test.run(entry(dlq_limit=2, queue_type="quorum"), "apply")
    channel = test.vhost.channel
    with contextlib.suppress(pika.exceptions.NackError):
        test.fill(range(100), "shop.dlx.v2")
    for _ in range(3):
        channel.basic_publish("shop", "jobs", b"101", pika.BasicProperties(expiration="1"))
    held = {"name": "jobs", "messages": 3, "messages_ready": 0}
    test.vhost.await_totals(lambda rows: any(held.items() <= row.items() for row in rows),
                            "the messages are held")
    leave_temporary_queue(test, "quorum")
    channel.queue_bind(TEMPORARY, "shop", "jobs")
    channel.queue_unbind("jobs", "shop", "jobs")
    test.fill(range(5))
    plan = entry(limit=2000, dlq_limit=2, queue_type="quorum")
    test.run(plan, "migrate", "--drain-timeout", "2s", status=5)
    test.assert_in_service()
    assert test.take() == list(range(5))


def does_not_resume_into_a_queue_that_drops_its_head(test):
    plan = quorum_without_policies()
    test.run(plan, "apply")
    test.vhost.channel.queue_delete("jobs")
    leave_temporary_queue(test, "quorum")
    test.fill(range(20), "", TEMPORARY)
    test.set_policy("^jobs$", {"overflow": "drop-head", "max-length": 5})
    assert "holds 20 messages" in test.run(plan, "migrate", status=4).stderr
    test.set_policy("^jobs$", {"overflow": "drop-head", "max-length": 20})
    test.run(plan, "migrate")
    assert test.take() == list(range(20))


def prunes_the_temporary_queue_of_a_former_bucket(test):
    test.run(entry(**SLOW_RETRY), "apply")
    bucket = next(name for name in test.vhost.topology().queues if "300000" in name)
    temporary = bucket.replace("300000", "3000") + ".lilyq-migrate"
    test.vhost.channel.queue_declare(temporary, durable=True, arguments={
        "x-message-ttl": 3000, "x-dead-letter-exchange": "shop",
        "x-dead-letter-routing-key": "jobs"})
    test.vhost.channel.queue_bind(temporary, "shop.retry.v2", "jobs.retry.3000ms")
    test.fill(range(3), "shop.retry.v2", "jobs.retry.3000ms")
    assert "'lilyq sync'" in test.run(entry(**SLOW_RETRY), "migrate").stderr
    test.run(entry(**SLOW_RETRY), "prune", "--expect", "1")
    test.assert_in_service()
    assert test.take() == [0, 1, 2]


def waits_for_delayed_retries(test):
    test.set_policy("^jobs$", {"delayed-retry-type": "all", "delayed-retry-min": 20000})
    test.run(quorum_without_policies(), "apply")
    test.fill(range(10))
    test.run(quorum_without_policies(limit=2000), "migrate", "--dry-run", status=3)
    assert test.vhost.ready("jobs") == 10
    for _ in range(8):
        test.vhost.channel.basic_reject(test.vhost.channel.basic_get("jobs")[0].delivery_tag)
        time.sleep(1)
    test.run(quorum_without_policies(limit=2000), "migrate")
    assert sorted(test.take()) == list(range(10))


def migrates_names_beyond_latin_1(test, name, exchange):
    test.run(entry(name, exchange_name=exchange, retry_attempts=1), "apply")
    test.fill(range(5), exchange, name)
    test.run(entry(name, exchange_name=exchange, retry_attempts=1, limit=2000,
                   dead_letter_routing_key="failed"), "migrate")
    assert test.take(name) == list(range(5))


def mentions_amqp_1_0_once_and_only_for_such_messages(test):
    test.run(entry(), "apply")
    test.fill(range(3))
    said = test.run(entry(limit=2000), "migrate").stderr
    assert "AMQP 1.0" not in said and "another order" not in said, said
    test.vhost.channel.basic_publish("shop", "jobs", "3", pika.BasicProperties(type="amqp-1.0"))
    for arguments, status in (["--dry-run", "--read-messages"], 3), ([], 0):
        result = test.run(entry(), "migrate", *arguments, status=status)
        assert (result.stdout + result.stderr).count("AMQP 1.0") == 1, result


def keeps_messages_whose_first_requeue_deletes_them(test):
    test.vhost.channel.queue_declare(
        "jobs", durable=True, arguments={"x-queue-type": "quorum", "x-delivery-limit": 0})
    test.vhost.channel.exchange_declare("shop", durable=True)
    test.vhost.channel.queue_bind("jobs", "shop", "jobs")
    test.fill(range(20))
    # A temporary queue that is nearly full makes the move stop and requeue.
    test.vhost.channel.queue_declare(
        TEMPORARY, durable=True,
        arguments={"x-max-length-bytes": 5, "x-overflow": "reject-publish"})
    test.run(entry(), "migrate")
    assert sorted(test.take()) == list(range(20))


CASES = [
    (keeps_messages_whose_first_requeue_deletes_them,),
    (migrates_names_beyond_latin_1, "заказы", "shop"),
    (migrates_names_beyond_latin_1, "jobs", "магазин"),
    (mentions_amqp_1_0_once_and_only_for_such_messages,),
    (finishes_a_migration_that_outgrew_the_limit, "classic"),
    (finishes_a_migration_that_outgrew_the_limit, "quorum"),
    (finishes_a_migration_that_outgrew_the_limit, "quorum", "true"),
    (migrates_a_full_queue_under_a_publisher, "classic", "quorum"),
    (migrates_a_full_queue_under_a_publisher, "quorum", "classic"),
    (reports_the_order_of_a_reverted_migration,),
    (rolls_back_for_a_publisher_by_name,),
    (keeps_a_binding_that_appears_meanwhile,),
    (rolls_back_when_interrupted, "SIGTERM"),
    (rolls_back_when_interrupted, "SIGHUP"),
    (rolls_back_once_its_broken_connection_frees_the_lock,),
    (rolls_back_again_when_the_rollback_loses_its_connection,),
    (rolls_back_without_the_management_api,),
    (keeps_the_route_of_a_delivery,),
    (sets_policies_and_protects_temporary_queues,),
    (stays_within_max_queues,),
    (counts_retries_that_the_statistics_lack,),
    (counts_messages_that_expire_by_themselves,),
    (refuses_unacknowledged_messages,),
    (counts_what_a_new_ttl_expires,),
    (counts_what_a_policy_dead_letters,),
    (refuses_a_type_whose_policy_deletes_messages, "message-ttl"),
    (refuses_a_type_whose_policy_deletes_messages, "expires"),
    (refuses_a_user_who_cannot_publish,),
    (keeps_poison_messages_in_an_overfull_queue, "migrate"),
    (keeps_poison_messages_in_an_overfull_queue, "dlq", "show", "jobs", "--spend-delivery"),
    (reverts_into_a_full_queue_at_its_delivery_limit,),
    (resumes_only_with_room_for_retries,),
    (returns_to_service_when_held_messages_block_a_resume,),
    (does_not_resume_into_a_queue_that_drops_its_head,),
    (prunes_the_temporary_queue_of_a_former_bucket,),
    (reverts_into_a_full_defined_queue_at_its_delivery_limit,),
    (keeps_routing_keys_and_cc, False),
    (keeps_routing_keys_and_cc, True),
    (keeps_a_dead_letter_without_an_event_id_from_expiring,),
]
if broker.version() >= (4, 3):
    CASES.append((waits_for_delayed_retries,))


if __name__ == "__main__":
    raise SystemExit(run_cases(halfway.CASES + CASES))
