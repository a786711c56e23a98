"""Commands whose connections reach different nodes. Start this program through balancer.t."""

import contextlib
import signal
import sys

from harness import broker
from harness.balancer import balanced
from harness.fixture import entry
from harness.nodes import (CUT_OFF, RECONNECT, VICTIM, await_whole, evaluate, has_khepri, lagging,
                           late_acknowledgements, on_node)

from members import (NUMBERS, QUORUM, RAISED, UNBIND_JOBS, before,
                     names_the_apply_that_serves_consumers_after_a_kill, run_cases)

NAMES = [f"jobs{number}" for number in range(5)]
# Longer than a run takes to connect. With Mnesia, every write waits for that node.
LONG_LAG = 400 if has_khepri() else 20  # milliseconds


@contextlib.contextmanager
def queues_spread():
    """Have the last node place the classic queues that it declares on any node."""
    evaluate(VICTIM, 'application:set_env(rabbit, queue_leader_locator, <<"balanced">>).')
    try:
        yield
    finally:
        evaluate(VICTIM, "application:unset_env(rabbit, queue_leader_locator).")


def api_of(node):
    return "--management-url", f"http://{broker.HOST}:{broker.setting('API_PORT', node)}"


def migrates_behind_a_balancer(test):
    def plan(limit):
        return "".join(entry(name, limit, retry_attempts=0) for name in NAMES)

    test.run(plan(1000), "apply")
    for name in NAMES:
        # A new routing key makes the move bind again, while it publishes.
        test.fill(NUMBERS[:20], key=name)
        test.vhost.channel.queue_bind(name, "shop", f"{name}.former")
        test.fill(NUMBERS[20:], key=f"{name}.former")
        test.vhost.channel.queue_unbind(name, "shop", f"{name}.former")
    for limit in 2000, 3000:  # the second finds queues on another node
        with lagging(30), balanced(test.lilyq):
            result = test.run(plan(limit), "migrate")
        assert f"{len(NAMES) * len(NUMBERS)} messages moved" in result.last_line, result
    for name in NAMES:
        assert test.take(name) == NUMBERS, name


def moves_each_message_once_if_acknowledgements_are_late(test):
    for queue_type in "classic", "quorum":
        names = [f"{name}.{queue_type}" for name in NAMES[:2]]
        file = test.file.read_text() if test.file.exists() else ""
        test.lilyq.node = 1
        test.run(file + "".join(entry(name, retry_attempts=0) for name in names), "apply")
        for name in names:
            test.fill(NUMBERS, key=name)
        test.lilyq.node = 2
        with late_acknowledgements(1):
            result = test.run(file + "".join(entry(name, 2000, queue_type=queue_type,
                                                   retry_attempts=0) for name in names), "migrate")
        assert f"{len(names) * len(NUMBERS)} messages moved" in result.last_line, result
        for name in names:
            assert test.take(name) == NUMBERS, name


def leaves_no_dead_letter_if_acknowledgements_are_late(test):
    for queue in "dead", "jobs":
        test.vhost.channel.queue_declare(queue, durable=True)
    test.lilyq.node = 2
    replay = "replay", "--to-queue", "jobs", "--rate", "max", "--allow-no-consumer"
    with late_acknowledgements(1):
        for command in replay, ("discard",):
            test.fill(NUMBERS, exchange="", key="dead")
            test.lilyq.require("dlq", *command, "--dlq", "dead", "--expect", str(len(NUMBERS)))
            assert test.take("dead") == [], command
    assert test.take() == NUMBERS


def replays_through_a_new_exchange_behind_a_balancer(test):
    channel = test.vhost.channel
    for queue in "dead", *NAMES:
        channel.queue_declare(queue, durable=True)
    # No exchange leads to the targets with the key that these messages failed with.
    channel.queue_declare("work", durable=True, arguments={
        "x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
    channel.queue_bind("work", "amq.direct", "work.key")
    with lagging(LONG_LAG):
        for first, name in zip(broker.nodes(), NAMES):  # one of them publishes where it lags
            test.fill(NUMBERS, exchange="amq.direct", key="work.key")
            broker.wait_until(lambda: test.vhost.ready("dead") == len(NUMBERS), "all have expired")
            with balanced(test.lilyq, first):
                test.lilyq.require("dlq", "replay", "--dlq", "dead", "--to-queue", name,
                                   "--expect", str(len(NUMBERS)), "--rate", "max",
                                   "--allow-no-consumer", "--journal", f"{name}.jsonl")
    bound = {queue for exchange, _, queue in test.vhost.topology().bindings
             if exchange.startswith("lilyq.replay.")}
    assert bound == set(NAMES[:3]), bound
    for name in NAMES[:3]:
        assert test.take(name) == NUMBERS, name


def applies_through_a_node_that_lags(test):
    test.lilyq.node = VICTIM
    with queues_spread(), lagging(LONG_LAG):
        for retries in range(1, 5):  # each adds one queue
            test.run(entry("mail", retry_attempts=retries), "apply")
        test.run(entry(queue_type="quorum", retry_attempts=0), "apply", "--policies", *api_of(1))
    evaluate(1, f"""{{ok, Queue}} = rabbit_amqqueue:lookup(
        rabbit_misc:r(<<"{test.vhost.name}">>, queue, <<"jobs">>)),
        <<"lilyq-at-least-once:jobs">> = rabbit_policy:name(Queue).""")


def rolls_back_while_the_api_lags(test):
    test.run(entry(retry_attempts=0), "apply")
    test.fill(NUMBERS)

    def interrupt():
        test.lilyq.process.send_signal(signal.SIGINT)

    with lagging(LONG_LAG), before(UNBIND_JOBS, interrupt) as link:
        test.file.write_text(entry(limit=2000, retry_attempts=0))
        result = test.lilyq.run("migrate", *api_of(VICTIM), port=link.port)
    assert "the rest was rolled back" in result.last_line, result
    test.assert_in_service()
    assert test.take() == NUMBERS


def rolls_back_through_the_next_url_when_its_node_is_cut_off(test):
    test.run(QUORUM, "apply")
    test.fill(NUMBERS)
    with before(UNBIND_JOBS, lambda: evaluate(VICTIM, f"{CUT_OFF}."), node=VICTIM) as link:
        urls = ",".join(f"amqp://{broker.setting('USER')}@{broker.HOST}:{port}/{test.vhost.name}"
                        for port in (link.port, broker.setting("PORT")))
        try:
            result = test.run(RAISED, "migrate", "--url", urls, "--connect-timeout", "10",
                              *api_of(1), status=5)
        finally:
            evaluate(VICTIM, f"{RECONNECT}.")
            if not has_khepri():
                on_node(VICTIM, "node_ctl stop_app && node_ctl start_app")
            await_whole()
    assert "every queue is in service" in result.last_line, result
    assert ("shop", "jobs", "jobs") in test.vhost.topology().bindings
    assert test.take() == NUMBERS


CASES = (
    migrates_behind_a_balancer,
    moves_each_message_once_if_acknowledgements_are_late,
    leaves_no_dead_letter_if_acknowledgements_are_late,
    replays_through_a_new_exchange_behind_a_balancer,
    applies_through_a_node_that_lags,
    rolls_back_while_the_api_lags,
    names_the_apply_that_serves_consumers_after_a_kill,
)
SLOW_CASES = (rolls_back_through_the_next_url_when_its_node_is_cut_off,)

if __name__ == "__main__":
    sys.exit(run_cases(SLOW_CASES if "--slow" in sys.argv else CASES))
