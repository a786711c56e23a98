"""Migrations of a queue that gets at-least-once dead letters. Prints TAP."""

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


if __name__ == "__main__":
    raise SystemExit(run_cases([
        (advice_releases_stalled_dead_letters,),
        (warns_only_of_a_possible_stall, "at-least-once", 20, True),
        (warns_only_of_a_possible_stall, "at-least-once", 19, False),
        (warns_only_of_a_possible_stall, "at-most-once", 20, False)]))
