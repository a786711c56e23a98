"""Migrations of quorum queues whose byte limit counts headers, side by side. Prints TAP."""

import itertools
import signal
import threading

import pika

from harness import broker
from harness.fixture import run_cases
from harness.migrations import MOMENTS, TEMPORARY, definitions, interrupt, policy, queue, run

from migrate_counts import restore, without_refusals


def keeps_dead_letters_that_grow_when_they_move(test, source, overflow):
    """Each is stored with 180 bytes, and with over 450 once it was published again."""
    def document(limit, **arguments):
        keys = {"max_length_bytes": limit, "overflow": overflow}
        return definitions(
            queue("in", dead_letter_exchange="shop", dead_letter_routing_key="jobs"),
            queue("jobs", queue_type="quorum", **arguments, **keys if source == "argument" else {}),
            policies=[policy("jobs", "^jobs", **keys)] if source == "policy" else [])

    run(test, document(6000), "apply")
    for number in range(20):
        test.vhost.channel.basic_publish("shop", "in", f"{number:0178}")
        test.vhost.channel.basic_reject(test.vhost.channel.basic_get("in")[0].delivery_tag, False)
    broker.wait_until(lambda: test.vhost.ready("jobs") == 20, "all are dead-lettered")
    drops = overflow != "reject-publish"
    result = run(test, document(6000, delivery_limit=-1), "migrate", status=4 if drops else 0)
    if drops:
        assert "bytes with headers, but its limit would be 6000" in result.stderr, result
        if source == "policy":
            run(test, document(60000), "apply", "--policies")
        else:  # the old queue could not take them back
            interrupt(test, document(60000), signal.SIGTERM, MOMENTS["first unbind"])
        run(test, document(60000, delivery_limit=-1), "migrate")
    assert test.take() == list(range(20))


def migrates_a_queue_that_is_full_to_its_last_byte(test, headers):
    """A requeue gives a message without headers an empty table of them, of 4 bytes."""
    def document(**arguments):
        return definitions(queue("jobs", queue_type="quorum", max_length_bytes=1000, **arguments))

    run(test, document(), "apply")
    for number in range(12):
        test.vhost.channel.basic_publish("shop", "jobs", str(number).zfill(
            98 if headers is None else 94), pika.BasicProperties(headers=headers))
    run(test, document(delivery_limit=-1), "migrate", status=4 if headers is None else 0)
    assert test.take() == list(range(2, 12))


def counts_the_headers_of_a_long_queue(test):
    def document(kind):
        return definitions(queue("jobs", queue_type=kind, max_length_bytes=2000000))

    run(test, document("classic"), "apply")
    channel = test.vhost.channel.connection.channel()
    for _ in range(100001):
        channel.basic_publish("shop", "jobs", "0" * 10, pika.BasicProperties(app_id="a" * 14))
    broker.wait_until(lambda: test.vhost.ready("jobs") == 100001, "all have arrived")
    result = run(test, document("quorum"), "migrate", status=4)
    assert "holds 3100031 bytes with headers" in result.stderr, result


def finds_that_headers_outgrow_a_byte_limit(test):
    def document(kind):
        return definitions(queue("jobs", queue_type=kind, max_length_bytes=1000))

    run(test, document("classic"), "apply")
    test.fill(range(30))
    run(test, document("quorum"), "migrate", status=4)
    without_refusals(test)
    result = run(test, document("quorum"), "migrate", status=5)
    assert f"lacks {30 - len(test.take())} of 30 messages" in result.stderr, result


def capped(limit, **arguments):
    return definitions(queue("jobs", queue_type="quorum", max_length_bytes=limit, **arguments))


def fill_without_headers(test, count):
    """Publish messages that count for 100 bytes each."""
    channel = test.vhost.channel.connection.channel()
    for number in range(count):
        channel.basic_publish("shop", "jobs", f"{number:098}")
    broker.wait_until(lambda: test.vhost.ready("jobs") == count, "all have arrived")


def refuses_a_long_queue_that_is_full_to_its_last_byte(test):
    run(test, capped(500100), "apply")
    fill_without_headers(test, 5001)
    result = run(test, capped(500100, delivery_limit=-1), "migrate", status=4)
    assert "holds 520104 bytes with headers" in result.stderr, result
    run(test, capped(520104, delivery_limit=-1), "migrate")
    assert test.take() == list(range(5001))


def finds_that_empty_tables_outgrow_a_byte_limit(test, killed):
    """A resumed run knows nothing of what the killed run has read."""
    run(test, capped(1000), "apply")
    fill_without_headers(test, 10)
    without_refusals(test)
    if killed:
        interrupt(test, capped(1000, delivery_limit=-1), signal.SIGKILL, MOMENTS[killed])
    result = run(test, capped(1000, delivery_limit=-1), "migrate", status=5)
    assert "queue 'jobs' lacks 1 of 10 messages" in result.stderr, result
    test.assert_in_service()
    assert test.take() == list(range(1, 10))
    test.vhost.reconnect()
    run(test, capped(9000), "migrate")
    restore(test, result)
    assert test.take() == list(range(10))


def keeps_unread_messages_that_have_outgrown_the_old_queue(test):
    """No run reads a queue that delays its retries; the first move shows the growth."""
    retry = {"delayed_retry_type": "all", "delayed_retry_min": 1}
    run(test, capped(1000, **retry), "apply")
    fill_without_headers(test, 10)
    for _ in range(10):
        test.vhost.channel.basic_get("jobs")
    test.vhost.reconnect()
    broker.wait_until(lambda: test.vhost.ready("jobs") == 10, "all are requeued")
    result = run(test, capped(1000), "migrate", status=5)
    assert f"they stay in '{TEMPORARY}'" in result.stderr, result
    run(test, capped(1040), "migrate")
    assert sorted(test.take()) == list(range(10))


def migrates_a_full_queue_under_a_publisher_of_growing_messages(test):
    """As many messages as the queue once held exceed its limit a moment later."""
    stopping = threading.Event()

    def publish():
        channel = test.vhost.connect()
        for number in itertools.takewhile(lambda _: not stopping.wait(0.005), itertools.count()):
            channel.basic_publish("shop", "jobs", str(number).zfill(number % 500),
                                  pika.BasicProperties(headers={"from": "shop"}))
        broker.disconnect(channel)

    run(test, capped(5000), "apply")
    publisher = threading.Thread(target=publish, daemon=True)
    publisher.start()
    try:
        broker.wait_until(lambda: test.vhost.ready("jobs") > 8, "the queue is full")
        run(test, capped(5000, delivery_limit=-1), "migrate")
    finally:
        stopping.set()
    publisher.join(broker.PATIENCE)


CASES = [
    *((keeps_dead_letters_that_grow_when_they_move, source, overflow)
      for source in ("argument", "policy") for overflow in ("drop-head", "reject-publish")),
    *((migrates_a_queue_that_is_full_to_its_last_byte, headers) for headers in ({}, None)),
    (counts_the_headers_of_a_long_queue,),
    (finds_that_headers_outgrow_a_byte_limit,),
    (refuses_a_long_queue_that_is_full_to_its_last_byte,),
    *((finds_that_empty_tables_outgrow_a_byte_limit, killed)
      for killed in ("", "first unbind", "first deletion")),
    (keeps_unread_messages_that_have_outgrown_the_old_queue,),
    (migrates_a_full_queue_under_a_publisher_of_growing_messages,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
