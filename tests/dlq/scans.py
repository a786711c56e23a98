"""Cases of scans.t. Arguments select cases by name."""

import json
import os
import pathlib
import subprocess
import sys
import time

import pika

from harness import broker, relay
from harness.shop import API, BOTH, run_cases, validate

FEW = 30  # messages
LONG = 700
SMALL = 100  # that a read of 10 may hold
ENTRY = """[queue:{kind}]
exchange_name = jobs
routing_key = {kind}
queue_type = {kind}
""" + "".join(f"retention.{queue}_max_{unit} = 1000000\n" for unit in ("messages", "bytes")
              for queue in ("main", "retry_bucket", "dead_letter"))


def put_numbered(shop, queue, count):
    for number in range(count):
        shop.channel.basic_publish("", queue, str(number),
                                   pika.BasicProperties(message_id=str(number)))


def await_listed(shop, count):
    """Wait until `dlq list` counts so many messages."""
    broker.wait_until(lambda: count == sum(row["ready"] or 0 for row in json.loads(
        shop.run("dlq list -o json"))["queues"]), "the list is up to date")


def small_reads_stay_small(shop):
    shop.declare("long", queue_type="quorum", delivery_limit=20)
    put_numbered(shop, "long", LONG)
    for _ in range(19):  # before 4.3, the last one makes copies
        shown = json.loads(shop.run("dlq show --dlq long --limit 10 -o json"))["letters"]
    found = shop.take("long")
    assert sum(method.redelivered for method, _, _ in found) < SMALL
    assert sorted(int(body) for _, _, body in found) == list(range(LONG))
    assert [each["message_id"] for each in shown] == [body.decode() for _, _, body in found[:10]]


def a_refused_queue_hides_no_other(shop):
    shop.channel.queue_declare("brief.dlq", durable=True, auto_delete=True)
    shop.declare("aging.dlq", queue_type="quorum", delivery_limit=20, message_ttl=86400000)
    for queue in "brief.dlq", "aging.dlq", "dead":
        shop.put(2, queue)
    await_listed(shop, 6)
    listed = validate(json.loads(shop.run("dlq list --scan 5 -o json", says="auto-delete")), "list")
    refused = {row["name"] for row in listed["queues"] if "scan_refusal" in row}
    assert refused == {"brief.dlq"} | ({"aging.dlq"} if broker.version() < (4, 3) else set())
    assert all(row["ready"] == len("ab") for row in listed["queues"])
    assert all(bool(row["scan"]) != (row["name"] in refused) for row in listed["queues"])
    failed = validate(json.loads(
        shop.run("dlq list -q --scan 5 --fail-older 1d -o json", 4, "could not check")), "list")
    for document in listed, failed:
        assert document["refused"] is True and len(document["queues"]) == len(listed["queues"])
        assert all(any(f"'{name}'" in error for error in document["errors"]) for name in refused)


def scan_by_library(shop, mode="-s"):
    """Return what tests/broker/look.c prints, and its problems."""
    program = pathlib.Path(os.environ["LILYQ"]).parent / "tests/broker/look"
    done = subprocess.run([program, mode], env=shop.environment(), cwd=shop.directory,
                          capture_output=True, text=True, check=True, timeout=broker.PATIENCE)
    return json.loads(done.stdout), done.stderr


def the_library_fails_a_scan_that_is_refused(shop):
    shop.channel.queue_declare("brief.dlq", durable=True, auto_delete=True)
    shop.put(2, "brief.dlq")
    shop.put(1)
    await_listed(shop, 3)
    result, problems = scan_by_library(shop)
    assert result == {"refused": 1, "declined": 1, "scanned": 1, "unscanned": 1}
    assert "is auto-delete" in problems, problems
    result, problems = scan_by_library(shop, "-p")
    assert result == {"refused": 0, "declined": 0, "scanned": 1, "unscanned": 1}
    assert "is auto-delete" in problems, problems


def the_library_fails_a_scan_beside_a_reader(shop):
    shop.put(1)
    await_listed(shop, 1)
    assert scan_by_library(shop)[0] == {"refused": 0, "declined": 0, "scanned": 1, "unscanned": 0}
    holder = shop.vhost.connect()
    holder.basic_get("dead")
    result, problems = scan_by_library(shop)
    assert result == {"refused": 1, "declined": 0, "scanned": 0, "unscanned": 0}
    assert "could not see all" in problems
    assert not scan_by_library(shop, "-p")[0]["refused"]
    broker.disconnect(holder)


def an_export_beside_a_reader_fails(shop):
    shop.put(3)
    holder = shop.vhost.connect()
    holder.queue_declare("lilyq.lock.dead", exclusive=True)
    held = holder.basic_get("dead")[0]
    exported = shop.run("dlq export -q --dlq dead", 1, "may be incomplete")
    assert len(exported.splitlines()) == len("ab")
    shop.run("dlq export -q --dlq dead --limit 1")
    if shop.managed:
        shop.run("dlq list -q --scan 1", 1, "could not see all")
    holder.basic_nack(held.delivery_tag)
    holder.queue_delete("lilyq.lock.dead")
    shop.wait_for(3)
    assert len(shop.run("dlq export -q --dlq dead").splitlines()) == len("abc")
    broker.disconnect(holder)


def an_export_waits_for_a_lock_that_is_freed_late(shop):
    def free_at_the_second_try(data):
        if b"lilyq.lock.dead" in data:
            tries.append(data)
            if len(tries) > 1 and holder.is_open:
                holder.queue_delete("lilyq.lock.dead")
                broker.disconnect(holder)

    shop.put(3)
    tries, holder = [], shop.vhost.connect()
    holder.queue_declare("lilyq.lock.dead", exclusive=True)
    with relay.Relay(broker.setting("PORT"), relay.Watch, free_at_the_second_try) as proxy:
        url = f"amqp://{shop.user}@{broker.HOST}:{proxy.port}/{shop.vhost.name}"
        assert len(shop.run(f"dlq export --dlq dead --url {url}").splitlines()) == len("abc")
    assert not holder.is_open


def an_idle_consumer_hides_nothing(shop):
    for kind in "classic", "quorum":
        (shop.directory / "lilyq.ini").write_text(ENTRY.format(kind=kind))
        shop.run("apply" if shop.managed else "apply --no-policies")
        shop.channel.basic_consume(f"{kind}.dlq.v2", print)
        assert not shop.run(f"dlq export --spend-delivery {kind}", says="somebody consumes")
        assert not shop.run(f"dlq export --spend-delivery --dlq {kind}.dlq.v2")
        shop.run("dlq list --scan 5 --fail-older 1s", says="" if shop.managed else "consumes")


def a_busy_consumer_fails_an_export(shop):
    shop.put(3)
    consumer = shop.vhost.connect()
    consumer.basic_qos(prefetch_count=1)
    consumer.basic_consume("dead", print)
    broker.wait_until(lambda: shop.vhost.ready("dead") == len("ab"), "it holds a message")
    shop.run("dlq export --dlq dead", 1, "may be incomplete")
    broker.disconnect(consumer)


def a_filter_leaves_no_message_without_room(shop):
    """From 4.3 on, the messages that a replay passes over need copies, which are larger."""
    shop.declare("tight", queue_type="quorum", delivery_limit=1, max_length_bytes=2500)
    shop.declare("work", queue_type="quorum", delivery_limit=1, dead_letter_exchange="",
                 dead_letter_routing_key="tight")
    put_numbered(shop, "work", FEW)
    deadline = time.monotonic() + broker.PATIENCE
    while shop.vhost.ready("tight") < FEW:
        assert time.monotonic() < deadline, "the messages are not dead-lettered"
        method = shop.channel.basic_get("work")[0]
        if method:
            shop.channel.basic_reject(method.delivery_tag)
    process = shop.start(f"dlq replay --dlq tight --message-id {FEW - 1} --expect 1 "
                         "--allow-no-consumer")
    messages = process.communicate(timeout=broker.PATIENCE)[1]
    assert sum(shop.counts("tight", "work")) == FEW, messages


CASES = {
    a_filter_leaves_no_message_without_room: API,
    small_reads_stay_small: API,
    a_refused_queue_hides_no_other: API,
    the_library_fails_a_scan_that_is_refused: API,
    the_library_fails_a_scan_beside_a_reader: API,
    an_export_beside_a_reader_fails: BOTH,
    an_export_waits_for_a_lock_that_is_freed_late: BOTH,
    an_idle_consumer_hides_nothing: BOTH,
    a_busy_consumer_fails_an_export: BOTH,
}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
