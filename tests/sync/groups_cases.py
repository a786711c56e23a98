"""Disturbs queues that move, are deleted or are locked together, side by side. Prints TAP."""

import json
import re
import shlex
import signal

from harness import broker, relay, writes
from harness.fixture import run_cases
from harness.migrations import transfer_exchange
from harness.workloads import assert_declared, definitions, names_of, save

import gates
import groups_live
import views

NAMES = FIRST, SECOND, THIRD, LAST = names_of(4)
BACKLOG = 5
SYNC = ("sync", "--yes", "new.json")
WAYS = ("out", "back")  # to the temporary queues, and from them to the new ones


class Group:
    """Classic queues that `SYNC` turns into quorum queues, and what was published to each."""

    def __init__(self, test, filled=NAMES):
        self.test = test
        self.sent = {name: [] for name in NAMES}
        test.lilyq.require("apply", save(test, "old.json", definitions(NAMES, "classic")))
        save(test, "new.json", definitions(NAMES, "quorum"))
        self.publish(*filled, count=BACKLOG)

    def publish(self, *names, count=2):
        """Route messages to the queues. No number is used twice."""
        self.test.vhost.reconnect()
        for name in names:
            first = sum(map(len, self.sent.values()))
            self.test.fill(range(first, first + count), key=name)
            self.sent[name] += range(first, first + count)

    def take(self):
        return {name: self.test.take(name) for name in NAMES}


def temporary(name):
    return f"{name}.lilyq-migrate"


def source(name, way):
    return name if way == "out" else temporary(name)


def target(name, way):
    return temporary(name) if way == "out" else name


def drain_of(name, way):
    """The request that moves a queue's first message. The queues before it are drained by then."""
    return gates.publication(transfer_exchange(target(name, way)), name)


def unbind_of(name, way):
    return gates.unbind(source(name, way), "shop", name)


def assert_routed(test, way, *ends):
    """Check that all routes lead to these ends of the moves, as they do only in a group."""
    found = {each for each in test.vhost.topology().bindings if each[0] == "shop"}
    assert found == {("shop", name, end(name, way)) for name in NAMES for end in ends}, found


def assert_amid_drains(test, way):
    """Check that the first queue is drained, and waits for the others to switch its route."""
    assert_routed(test, way, source)
    test.vhost.reconnect()
    assert test.vhost.ready(source(FIRST, way)) == 0
    assert test.vhost.ready(target(FIRST, way)) >= BACKLOG


def warns_of_changes(result):
    """Whether a run has spoken of order or duplicates, apart from its list of changes."""
    said = result.stderr.rpartition("see lilyq-replace(7).")[2]
    return bool(re.search(r"another\s+order|duplicate|twice", said))


def assert_rolled_back(result):
    assert result.status == 5, result
    assert result.last_line.endswith("every queue is in service"), result


def keeps_the_order_of_what_arrives_before_the_second_count_on_the_way(test, *ways):
    """The first queue is drained and the second was empty. Newer messages follow each switch."""
    group = Group(test, filled=(FIRST, THIRD, LAST))

    def gates_of(way):
        def arrive():
            assert_amid_drains(test, way)
            group.publish(FIRST, SECOND)

        yield drain_of(LAST, way), arrive
        for name in FIRST, SECOND:
            yield unbind_of(name, way), None
            yield gates.declaration(source(name, way)), lambda name=name: group.publish(name)

    result = gates.run(test, [gate for way in ways for gate in gates_of(way)], *SYNC)
    assert result.status == 0 and not warns_of_changes(result), result
    assert_declared(test, NAMES, "quorum")
    assert (found := group.take()) == group.sent, f"{found}\n{result}"


def loses_nothing_to(test, fault, moment, way):
    group = Group(test)

    def strike():
        if moment == "between drains":
            assert_amid_drains(test, way)
        else:
            assert_routed(test, way, source, target)
        group.publish(*NAMES)
        if fault != "a cut":
            test.lilyq.process.send_signal(signal.Signals[fault])
        if fault != "SIGINT":
            raise gates.Cut

    request = drain_of(THIRD, way) if moment == "between drains" else unbind_of(FIRST, way)
    first = gates.run(test, [(request, strike)], *SYNC)
    if fault == "SIGKILL":
        assert first.status == -signal.SIGKILL, first
    else:
        assert_rolled_back(first)
        assert_declared(test, NAMES, "classic" if way == "out" else "quorum")
    group.publish(*NAMES)
    test.vhost.await_no_locks()
    second = test.lilyq.require(*SYNC)
    assert_declared(test, NAMES, "quorum")
    found = group.take()
    if warns_of_changes(first) or warns_of_changes(second):
        found = {name: sorted(set(numbers)) for name, numbers in found.items()}
    assert found == group.sent, f"{found}\n{first}\n{second}"


def purge_after_drain(test, name, way):
    """Return the gates that empty the target of a move before lilyq counts it."""
    def purge():
        test.vhost.reconnect()
        test.vhost.channel.queue_purge(target(name, way))

    return [(drain_of(name, way), None), (gates.declaration(target(name, way)), purge)]


def assert_rescued(group, result, way, purged):
    assert result.status == 5, result
    losses = re.findall(r"queue '(\S+)' lacks (\d+) of", result.stderr)
    assert losses == [(target(name, way), str(BACKLOG)) for name in purged], result
    assert_declared(group.test, NAMES, "classic" if way == "out" else "quorum")
    assert group.take() == {**group.sent, **dict.fromkeys(purged, [])}, result
    for command in re.findall(r"run: lilyq (dlq restore .*)", result.stderr):
        group.test.lilyq.require(*shlex.split(command))
    rescued = {name: numbers for name, numbers in group.take().items() if numbers}
    assert rescued == {name: group.sent[name] for name in purged}, f"{rescued}\n{result}"


def reports_and_rescues_purged_targets_on_the_way(test, way, *purged):
    """On the way out, the first loss ends the run."""
    group = Group(test)
    purges = [gate for name in purged for gate in purge_after_drain(test, name, way)]
    assert_rescued(group, gates.run(test, purges, *SYNC), way, purged)


def reports_a_loss_although_a_later_move_is_cut(test):
    def cut():
        raise gates.Cut

    group = Group(test)
    result = gates.run(
        test, [*purge_after_drain(test, FIRST, "back"), (drain_of(THIRD, "back"), cut)], *SYNC)
    assert_rescued(group, result, "back", [FIRST])


def warns_of_a_message_by_name_that_comes_during_an_earlier_move(test):
    group = Group(test)

    def arrive():
        test.vhost.reconnect()
        test.fill([99], "", THIRD)

    result = gates.run(test, [(drain_of(FIRST, "back"), arrive)], *SYNC)
    assert result.status == 0, result
    assert re.findall(r"queue '(\w+)' may be in another order", result.stderr) == [THIRD], result
    assert group.take() == {**group.sent, THIRD: [99, *group.sent[THIRD]]}, result


def only_warns_of_a_client_that_takes_a_message_during_a_later_move(test, arrivals):
    """Arrivals make a second move, whose count must not blame the broker."""
    group = Group(test)

    def poll():
        assert_amid_drains(test, "back")
        assert test.vhost.channel.basic_get(FIRST, auto_ack=True)[0]
        group.publish(FIRST, count=arrivals)

    result = gates.run(test, [(drain_of(LAST, "back"), poll)], *SYNC)
    assert result.status == 0 and f"have left queue '{FIRST}'" in result.stderr, result


def reports_a_shortfall_before_a_second_move_that_later_arrivals_would_hide(test):
    group = Group(test)

    def purge():
        assert_amid_drains(test, "back")
        test.vhost.channel.queue_purge(FIRST)
        group.publish(FIRST)

    result = gates.run(test, [(drain_of(LAST, "back"), purge),
                              (gates.deletion(temporary(FIRST)),
                               lambda: group.publish(FIRST, count=BACKLOG))], *SYNC)
    assert f"{BACKLOG} of {BACKLOG + 2} messages have left queue '{FIRST}'" in result.stderr, result


def limit_new_queues(test, **limit):
    """Give the new queues a limit, at which they drop their oldest messages."""
    wanted = json.loads(definitions(NAMES, "quorum"))
    for queue in wanted["queues"]:
        queue["arguments"].update({f"x-{key}".replace("_", "-"): limit[key] for key in limit})
    save(test, "new.json", json.dumps(wanted))


def reports_what_a_second_move_pushes_out_of_a_full_queue(test):
    group = Group(test)
    limit_new_queues(test, max_length=2 * BACKLOG)

    def arrive():
        group.publish(FIRST, count=3)
        test.fill(range(100, 100 + BACKLOG), "", FIRST)

    result = gates.run(test, [(drain_of(LAST, "back"), arrive)], *SYNC)
    assert "has dropped the oldest 3 of" in result.stderr, result
    assert "lilyq dlq restore" in result.stderr, result


def reports_a_loss_in_a_second_move_below_a_byte_limit(test):
    """Few messages would fit if all were as large as the largest, but all sizes are known."""
    group = Group(test)
    limit_new_queues(test, max_length_bytes=100_000)
    test.vhost.channel.basic_publish("shop", FIRST, b"x" * 60_000)

    def take_two():
        test.vhost.reconnect()
        assert all(test.vhost.channel.basic_get(FIRST, auto_ack=True)[0] for _ in range(2))

    result = gates.run(test, [(drain_of(LAST, "back"), lambda: group.publish(FIRST)),
                              (drain_of(FIRST, "back"), None),
                              (gates.declaration(FIRST), take_two)], *SYNC)
    assert result.status == 5 and f"queue '{FIRST}' lacks 2 of" in result.stderr, result


def takes_no_consumer_for_a_requeued_message(test):
    """The resumed run checks the leaders of new queues that nothing leads to yet."""
    def kill():
        test.lilyq.process.kill()
        raise gates.Cut

    Group(test, filled=())
    gates.run(test, [(gates.bind(FIRST, "shop", FIRST), kill)], *SYNC)
    test.vhost.await_no_locks()
    channel = test.vhost.connect()
    channel.basic_consume(FIRST, lambda *_: None)
    result = test.lilyq.require(*SYNC)
    assert "requeued" not in result.stderr, result
    broker.disconnect(channel)


def opens_few_channels(test):
    """Applications may share a limit of channels with lilyq."""
    Group(test)
    numbers = set()

    class Channels(gates.Frames):
        def forward(self, side, data):
            super().forward(side, data)
            numbers.update(re.findall(rb"\x01(..)\0\0\0\x05\0\x14\0\x0a", data, re.S))

    with relay.Relay(broker.setting("PORT"), Channels, lambda _: None) as proxy:
        assert test.lilyq.run(*SYNC, port=proxy.port).status == 0
    assert 0 < len(numbers) <= len(NAMES), numbers


def rolls_back_for_a_consumer_of_a_queue_that_is(test, state):
    group, channel = Group(test), test.vhost.connect()
    name = FIRST if state == "drained" else LAST

    def attach():
        assert_amid_drains(test, "out")
        channel.basic_qos(prefetch_count=2)
        channel.basic_consume(name, lambda *_: None)

    result = gates.run(test, [(drain_of(THIRD, "out"), attach)], *SYNC)
    assert_rolled_back(result)
    assert f"queue '{name}' has a consumer" in result.stderr, result
    assert_declared(test, NAMES, "classic")
    broker.disconnect(channel)
    broker.wait_until(lambda: not test.vhost.channel.queue_declare(
        name, passive=True).method.consumer_count, "the consumer's messages are back")
    found = {each: sorted(numbers) for each, numbers in group.take().items()}
    assert found == group.sent, f"{found}\n{result}"


def keeps_a_queue_that_gets_a_message_during_the_deletion_before(test, command, name):
    """The broker deletes a quorum queue whatever it holds, so only lilyq's count protects it."""
    test.lilyq.require("apply", save(test, "old.json", definitions(NAMES, "quorum")))
    save(test, "new.json", definitions([FIRST], "quorum"))
    previous = NAMES[NAMES.index(name) - 1]
    result = gates.run(test, [(gates.deletion(previous), lambda: test.fill([7], "", name))],
                       command, "--yes", "--against", "old.json", "new.json")
    queues = test.vhost.topology().queues
    assert name in queues and previous not in queues, f"{queues}\n{result}"
    assert result.status == 5, result
    assert f"queue '{name}' was not deleted: it holds 1 message" in result.stderr, result
    assert test.take(name) == [7]
    gone = [each for each in NAMES if each not in queues]
    assert re.findall(r"deleted queue '(.*)'", result.stderr) == gone, result
    assert "may have" not in result.stderr, result


def doubts_only_the_deletion_that_meets(test, fault):
    def fail():
        raise {"a cut": gates.Cut, "an internal error": gates.InternalError}[fault]

    test.lilyq.require("apply", save(test, "old.json", definitions(NAMES, "quorum")))
    save(test, "new.json", definitions([FIRST], "quorum"))
    result = gates.run(test, [(gates.deletion(THIRD), fail)],
                       "prune", "--yes", "--against", "old.json", "new.json")
    assert re.findall(r"(may have )?deleted queue '(.*)'", result.stderr) == [
        ("", SECOND), ("may have ", THIRD)], result


def names_every_deleted_queue_although_a_later_one_fills(test):
    """Many queues are deleted in groups. The message makes the run plan the rest again."""
    kept, *removed = names = names_of(25)
    old = save(test, "old.json", definitions(names, "classic"))
    test.lilyq.require("apply", "--owner", "shop", old)
    save(test, "new.json", definitions([kept], "classic"))
    gate = gates.deletion(removed[0]), lambda: test.fill([7], "", removed[-1])
    result = gates.run(test, [gate], "sync", "--yes", "-v", "--owner", "shop", "new.json")
    gone = [name for name in names if name not in test.vhost.topology().queues]
    named = re.findall(r"deleted queue '(.*)'", result.stderr)
    assert gone and sorted(named) == sorted(gone), result
    assert test.take(removed[-1]) == [7]


def names_the_one_of_three_queues_that_is_locked(test, when):
    """An early lock is in the API's list. A late one shows only in the answer to lilyq's own."""
    names, lock, lines = (FIRST, SECOND, THIRD), f"lilyq.lock.{SECOND}", []
    test.lilyq.require("apply", save(test, "old.json", definitions(names, "classic")))
    save(test, "new.json", definitions(names, "quorum"))

    def take_lock():
        test.vhost.channel.queue_declare(lock, exclusive=True)

    if when == "early":
        take_lock()
    with (relay.Relay(broker.setting("PORT"), writes.Amqp, lines) as amqp,
          relay.Relay(broker.setting("API_PORT"), writes.Http, lines) as api):
        test.lilyq.ports = {"PORT": amqp.port, "API_PORT": api.port}
        result = gates.run(test, [(gates.declaration(lock), take_lock)] * (when == "late"), *SYNC)
    written = [line for line in lines
               if not views.PROBE.search(line) and not writes.CHECK.search(line)]
    assert (result.status, written) == (4, []), f"{result}\n{written}"
    assert re.findall(r"somebody else is working on queue '(\w+)': they hold the lock '(\S+)'",
                      result.stderr) == [(SECOND, lock)], result
    assert_declared(test, names, "classic")


def estimate(test, option):
    """Return the seconds that a list of changes expects."""
    result = test.lilyq.run("sync", option, "new.json")
    found = re.search(r"takes about (\d+) (s|min)\b", result.stdout + result.stderr)
    assert result.status == 3 and found, result
    return int(found[1]) * (60 if found[2] == "min" else 1)


def expects_a_distant_broker_to_take_longer(test, option, port):
    """About 100 round trips take 100 ms more each. A busy broker also seems distant at times."""
    Group(test, filled=())
    with relay.Relay(broker.setting(port), relay.Delay, 50) as delay:
        test.lilyq.ports = {port: delay.port}
        far = estimate(test, option)
    test.lilyq.ports = {}
    assert any(estimate(test, option) + 4 <= far for _ in range(10)), f"only {far} s"


CASES = [
    *((keeps_the_order_of_what_arrives_before_the_second_count_on_the_way, *ways)
      for ways in (["out"], ["back"], WAYS)),
    *((loses_nothing_to, fault, moment, way) for fault in ("SIGKILL", "SIGINT", "a cut")
      for moment in ("between drains", "between binds and unbinds") for way in WAYS),
    (reports_and_rescues_purged_targets_on_the_way, "out", THIRD),
    (reports_and_rescues_purged_targets_on_the_way, "back", FIRST, THIRD),
    (reports_a_loss_although_a_later_move_is_cut,),
    (warns_of_a_message_by_name_that_comes_during_an_earlier_move,),
    *((only_warns_of_a_client_that_takes_a_message_during_a_later_move, arrivals)
      for arrivals in (0, 1)),
    (reports_a_shortfall_before_a_second_move_that_later_arrivals_would_hide,),
    (reports_what_a_second_move_pushes_out_of_a_full_queue,),
    (reports_a_loss_in_a_second_move_below_a_byte_limit,),
    (takes_no_consumer_for_a_requeued_message,),
    (opens_few_channels,),
    (rolls_back_for_a_consumer_of_a_queue_that_is, "drained"),
    (rolls_back_for_a_consumer_of_a_queue_that_is, "not drained yet"),
    (keeps_a_queue_that_gets_a_message_during_the_deletion_before, "prune", THIRD),
    (keeps_a_queue_that_gets_a_message_during_the_deletion_before, "prune", LAST),
    (keeps_a_queue_that_gets_a_message_during_the_deletion_before, "sync", LAST),
    (doubts_only_the_deletion_that_meets, "a cut"),
    (doubts_only_the_deletion_that_meets, "an internal error"),
    (names_every_deleted_queue_although_a_later_one_fills,),
    (names_the_one_of_three_queues_that_is_locked, "early"),
    (names_the_one_of_three_queues_that_is_locked, "late"),
    *groups_live.CASES,
]
# These follow the others, whose load would hide the delay.
ALONE = [
    (expects_a_distant_broker_to_take_longer, "--dry-run", "PORT"),
    (expects_a_distant_broker_to_take_longer, "--preview", "API_PORT"),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, alone=ALONE))
