"""Commands on queues that get or hold at-least-once dead letters. Prints TAP."""

import json

import pika

from harness import broker
from harness.fixture import entry, run_cases
from harness.migrations import TEMPORARY

WARNING = "the broker may hold dead letters for queue 'jobs'"
WORKER_PREFETCH = 32  # dead letters that the broker forwards at a time
RETRIES = WORKER_PREFETCH + 9


def declare_source(test, strategy):
    """Declare a queue whose messages expire into the main queue at once."""
    test.vhost.channel.queue_declare("source", durable=True, arguments={
        "x-queue-type": "quorum", "x-overflow": "reject-publish", "x-message-ttl": 100,
        "x-dead-letter-exchange": "shop", "x-dead-letter-routing-key": "jobs",
        "x-dead-letter-strategy": strategy})


def advice_releases_stalled_dead_letters(test):
    """A killed run has left both queues bound, and the temporary one full."""
    plan, channel = entry(limit=50), test.vhost.channel
    test.run(plan, "apply")
    declare_source(test, "at-least-once")
    channel.queue_declare(TEMPORARY, durable=True, arguments={
        "x-queue-type": "classic", "x-overflow": "reject-publish", "x-max-length": 50})
    test.fill(range(100, 150), "", TEMPORARY)
    channel.queue_bind(TEMPORARY, "shop", "jobs")
    test.fill(range(RETRIES), "", "source")
    broker.wait_until(lambda: test.vhost.ready("jobs") >= WORKER_PREFETCH, "retries arrive")
    result = test.run(plan, "migrate")
    assert WARNING in result.stderr, result
    numbers = set()
    test.vhost.channel.queue_declare("spare", durable=True)
    test.vhost.channel.queue_bind("spare", "shop", "jobs")

    def all_arrived():
        while (delivery := test.vhost.channel.basic_get("jobs", auto_ack=True))[0]:
            numbers.add(int(delivery[2]))
        return numbers == {*range(RETRIES), *range(100, 150)}

    broker.wait_until(all_arrived, "the held retries arrive")


def warns_only_of_a_possible_stall(test, strategy, backlog, warns):
    test.run(entry(limit=20), "apply")
    declare_source(test, strategy)
    test.fill(range(backlog))
    result = test.run(entry(limit=20, single_active_consumer="true"), "migrate")
    assert (WARNING in result.stderr) == warns, result


def quorum_entry(name="jobs", attempts=2, **limits):
    return entry(name, queue_type="quorum", retry_attempts=attempts, **limits)


def reject(test, numbers):
    """Publish and reject each message."""
    for number in numbers:
        test.fill([number])
        test.vhost.channel.basic_reject(test.vhost.channel.basic_get("jobs")[0].delivery_tag, False)


def await_held(test, queue):
    """Wait until a queue reports messages, and none of them is ready."""
    test.vhost.await_totals(
        lambda queues: any(each["name"] == queue and each.get("messages")
                           and not each["messages_ready"] for each in queues),
        f"{queue} holds messages")


def held_dead_letters_are_counted_and_replayed(test):
    plan = quorum_entry(limit=10, dlq_limit=5) + quorum_entry("other")
    test.run(plan, "apply")
    test.fill([100], "shop.dlx.v2", "other")
    reject(test, range(16))
    await_held(test, "jobs")

    def is_listed():
        row = json.loads(test.run(plan, "dlq", "list", "-o", "json").stdout)["queues"][0]
        return row["held"] >= 8 and row["ready"] + row["held"] == 16

    broker.wait_until(is_listed, "the list has all dead letters")
    assert "HELD" in test.run(plan, "dlq", "list", "--fail-above", "15", status=3).stdout
    test.run(plan, "dlq", "list", "--all-queues", "--fail-above", "15", status=3)
    test.run(plan, "dlq", "list", "--fail-above", "16")
    broker.wait_until(lambda: "are held" in test.run(plan, "diff").stdout, "diff notes them")
    replay = ("dlq", "replay", "--yes", "--allow-refused", "--allow-no-consumer")
    # With rounds this short, a read of their own dead-letter queue would release the held messages.
    result = test.run(plan, *replay, "--dlq", "other.dlq.v2", "--to-queue", "jobs", status=4)
    assert "'--wait-for-room'" in result.stderr, result
    assert "for its dead-letter queue" in result.stderr, result
    assert "queue 'jobs' holds" in test.run(plan, "dlq", "show", "jobs").stderr
    test.run(plan, *replay, "jobs", "--wait-for-room")
    assert test.take() != []


def removal_is_refused_until_retries_have_room(test, way_out):
    owner = "[broker]\nowner = shop\n" + quorum_entry("other")
    bucket = "jobs.retry.v2.1000ms"
    test.run(owner + quorum_entry(limit=10), "apply")
    try:
        test.fill(range(20))
    except pika.exceptions.NackError:
        test.fill(range(100, 103), "", bucket)
    await_held(test, bucket)
    wanted = owner if way_out == "consume" else owner + quorum_entry(attempts=0, limit=10)
    before = test.vhost.topology()
    result = test.run(wanted, "sync", "--yes", status=4)
    assert f"queue '{bucket}' would not get empty" in result.stderr, result
    assert test.vhost.topology() == before
    if way_out == "consume":
        for _ in range(10):
            test.vhost.channel.basic_get("jobs", auto_ack=True)
    else:
        test.run(owner + quorum_entry(limit=20), "sync", "--yes")
        wanted = owner + quorum_entry(attempts=0, limit=20)
    test.run(wanted, "sync", "--yes")
    assert bucket not in test.vhost.topology().queues
    assert {100, 101, 102} <= set(test.take())


def first_policy_is_refused_for_a_full_dead_letter_queue(test, way_out):
    plan = quorum_entry(dlq_limit=5)
    test.run(plan, "apply", "--no-policies")
    reject(test, range(8))
    broker.wait_until(lambda: test.vhost.ready("jobs.dlq.v2") >= 5, "the queue is full")
    for command in (["apply"], ["sync", "--yes"]):
        result = test.run(plan, *command, status=4)
        assert "dead-letter queue 'jobs.dlq.v2' is full" in result.stderr, result
    assert not broker.api("GET", f"policies/{test.vhost.name}")
    if way_out == "empty":
        test.take("jobs.dlq.v2")
        test.run(plan, "apply")
    else:
        test.run(quorum_entry(dlq_limit=50), "sync", "--yes")
    assert broker.api("GET", f"policies/{test.vhost.name}")


if __name__ == "__main__":
    raise SystemExit(run_cases([
        (held_dead_letters_are_counted_and_replayed,),
        (removal_is_refused_until_retries_have_room, "consume"),
        (removal_is_refused_until_retries_have_room, "raise"),
        (first_policy_is_refused_for_a_full_dead_letter_queue, "empty"),
        (first_policy_is_refused_for_a_full_dead_letter_queue, "raise"),
        (advice_releases_stalled_dead_letters,),
        (warns_only_of_a_possible_stall, "at-least-once", 20, True),
        (warns_only_of_a_possible_stall, "at-least-once", 19, False),
        (warns_only_of_a_possible_stall, "at-most-once", 20, False)]))
