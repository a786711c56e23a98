"""Holds of publishers during the trial of a switch, and on its way back. Prints TAP."""

import contextlib
import re
import shlex
import signal
import sys
import time

from harness import broker, live_hold, relay
from harness.fixture import run_cases
from harness.messages import Ledger, ids_in
from harness.migrations import (DELETE, TEMPORARY, bindings_of, definitions, policy, queue, run,
                                type_of)

from live_cases import (HASTY, LIVE, PATIENT, PORT, ROUTE, Worker, await_handling, declaring,
                        in_background, is_quorum, listed, typed)
from live_switches import NEVER, Late, after_the_deletion, is_shown, kinds
from sync_cases import deploy, request

BOUNDED = {"max_length": 40}
AT_LEAST_ONCE = {"dead_letter_exchange": "amq.fanout", "dead_letter_strategy": "at-least-once",
                 "overflow": "reject-publish"}


class Stalling(Worker):
    def handle(self, *_):
        pass


def nothing():
    pass


def hold(begin=nothing, end=nothing):
    return live_hold.Hold(begin, end)


@contextlib.contextmanager
def alarm(before=nothing, after=nothing):
    """Yield a hold that raises an alarm. `before` runs before it begins, and `after` once it is."""
    def begin():
        with live_hold.alarm_afterwards():
            before()
        after()

    try:
        with live_hold.Hold(begin, live_hold.clear_alarm) as held:
            yield held
    finally:
        live_hold.clear_alarm()
        live_hold.await_no_alarm()


def switch(test, document, held, *options, status=0, port=None):
    command = held if isinstance(held, str) else held.command
    return run(test, document, *LIVE, "--hold-publishers", command, *options, status=status,
               port=port)


def send(test, ledger, count, name="jobs"):
    with contextlib.closing((channel := test.vhost.connect()).connection):
        ledger.fill(channel, ("", name), name, count)


def rescue_files(test):
    return list(test.file.parent.glob("lilyq-rescue*"))


def holds_until_a_bounded_queue_has_its_consumer(test, bound):
    def document(kind):
        if bound == "policy":
            return {**typed(kind), "policies": [policy("short", "^jobs$", **BOUNDED)]}
        return typed(kind, **{bound: {"message_ttl": 20000}.get(bound, 4000)})

    def come_late(_channel):
        if worker.times_closed:
            broker.wait_until(lambda: is_quorum(test), "the queue is replaced")
            time.sleep(4)  # an earlier release would have come by now
            was_held.append(held.is_on)

    deploy(test, document("classic"))
    worker, was_held = Worker(test, come_late), []
    with listed(test, worker), hold() as held:
        result = switch(test, document("quorum"), held, *PATIENT)
    assert was_held == [True] and len(held.lengths) == 1, (was_held, result)
    assert "the length limit or TTL of 'jobs' can drop" in result.stderr, result
    assert "were released:" not in result.stderr, result


def releases_before_the_trial_of_a_roomy_queue(test):
    def await_the_release(_channel):
        if worker.times_closed:
            broker.wait_until(lambda: held.lengths, "the hold has ended")
            time.sleep(2)  # for lilyq to notice

    deploy(test, typed("classic", max_length=10**6))
    worker = Worker(test, await_the_release)
    with listed(test, worker), hold() as held:
        result = switch(test, typed("quorum", max_length=10**6), held, *PATIENT, "-v")
    assert "can drop" not in result.stderr, result
    assert re.search("on trial.*released.*-> refilling", result.stderr, re.S), result


def holds_until_a_former_bounded_queue_has_its_consumer(test):
    deploy(test, typed("classic", **BOUNDED))
    worker = Worker(test, lambda channel: channel.queue_declare(
        "jobs", durable=True, arguments={"x-queue-type": "classic", "x-max-length": 40}))
    consumers = []

    def count():
        with contextlib.closing((channel := test.vhost.connect()).connection):
            consumers.append(channel.queue_declare("jobs", passive=True).method.consumer_count)

    with listed(test, worker), hold(end=count) as held:
        result = switch(test, typed("quorum", **BOUNDED), held, *HASTY, status=5)
    assert consumers == [0, 1] and type_of(test) == "classic", (consumers, result)


def releases_a_consumer_that_the_command_stops(test):
    def stop():
        first.stopping.set()
        first.join()

    deploy(test, typed("classic", **BOUNDED))
    first, second = Worker(test), Worker(test)
    with listed(test, first), contextlib.ExitStack() as stack:
        with hold(stop, lambda: stack.enter_context(second)) as held:
            said = switch(test, typed("quorum", **BOUNDED), held, *PATIENT, "-v").stderr
    assert held.lengths[0] < 30 and "-> refilling" in said, said


def releases_before_a_trial_fails(test):
    """The client is closed, and does not subscribe again while the hold is on."""
    def await_the_release(_channel):
        if worker.times_closed:
            broker.wait_until(lambda: held.lengths, "the hold has ended")

    deploy(test, typed("classic", **BOUNDED))
    worker = Worker(test, await_the_release)
    with listed(test, worker), hold() as held:
        switch(test, typed("quorum", **BOUNDED), held, *HASTY)


def keeps_a_copy_of_what_messages_by_name_push_out(test, limit):
    """The consumer never returns, so the rollback refills a queue that then overflows."""
    def flood():
        send(test, Ledger(), 100)

    def is_refilled():
        return len(held.lengths) == 2 and test.vhost.channel.queue_declare(
            "jobs", passive=True).method.message_count

    size = {"max_length": 40, "max_length_bytes": 500}[limit]
    deploy(test, typed("classic", **{limit: size}))
    ledger = Ledger()
    with (listed(test, Worker(test, delay=NEVER)),
          hold(end=lambda: held.lengths[1:] or send(test, ledger, 10)) as held):
        in_background(is_refilled, flood)
        said = switch(test, typed("quorum", **{limit: size}), held, *HASTY, status=5).stderr
    [copy] = rescue_files(test)
    assert ledger.ids() <= ids_in(copy.read_text()), said


def leaves_routed_messages_waiting_while_the_queue_overflows(test):
    def fill():
        if held.lengths[1:]:
            send(test, Ledger(), 100)
        else:
            ledger.fill(test.vhost.connect(), ROUTE, "jobs", 10)

    deploy(test, typed("classic", **BOUNDED))
    ledger = Ledger()
    with listed(test, Worker(test, delay=NEVER)), hold(end=fill) as held:
        switch(test, typed("quorum", **BOUNDED), held, *HASTY, status=5)
    assert not bindings_of(test) and bindings_of(test, TEMPORARY)
    assert test.vhost.channel.queue_declare(TEMPORARY, passive=True).method.message_count == 10


def says_that_released_publishers_have_filled_the_queue(test):
    def burst():
        send(test, Ledger(), 100)
        time.sleep(1)  # lilyq counts the queue until the command has ended

    deploy(test, typed("classic", **BOUNDED))
    worker = Stalling(test)
    with listed(test, worker), hold(end=burst) as held:
        said = switch(test, typed("quorum", **BOUNDED), held, *PATIENT).stderr
    assert "queue 'jobs' was full after its publishers were released" in said, said


def fails_on_the_way_back(test, failures):
    """The command fails so often after its first hold."""
    command = (f"echo >>holds; n=$(wc -l <holds); [ $n = 1 ] || [ $n -gt {failures + 1} ] || "
               "exit 3; echo; cat")
    return switch(test, typed("quorum"), command, *HASTY, "-v", status=5)


def goes_back_although_the_command_fails_once(test):
    deploy(test, typed("classic"))
    with listed(test, Worker(test, declaring("jobs"))):
        result = fails_on_the_way_back(test, 1)
    assert "status 3" in result.stderr and type_of(test) == "classic", result
    assert "rolled back, and every queue is in service" in result.last_line, result


def advises_the_former_file_after_a_failed_way_back(test):
    deploy(test, typed("classic"))
    ledger, worker = Ledger(), Worker(test, declaring("jobs"))
    with listed(test, worker):
        result = fails_on_the_way_back(test, 99)
        assert "-> back: failed" in result.stderr and type_of(test) == "quorum", result
        assert "'lilyq sync' with the former file" in result.last_line, result
        assert not re.search("rolled back|restart", result.last_line), result
        assert len(test.file.with_name("holds").read_text()) == 4
        send(test, ledger, 5)
        switch(test, typed("classic"), "echo; cat", *PATIENT)
        await_handling(worker, ledger)


def with_delay_queue(kind, ttl):
    delay = queue("delay", queue_type="quorum", message_ttl=ttl, **AT_LEAST_ONCE | {
        "dead_letter_exchange": "", "dead_letter_routing_key": "jobs"})
    return definitions(queue("jobs", queue_type=kind), delay)


@contextlib.contextmanager
def dead_letter_in_each_watch(test, ledger, most):
    """Yield a relay. Whenever lilyq begins to watch, a dead letter comes, up to `most`."""
    class Sending(relay.Link):
        def forward(self, side, data):
            super().forward(side, data)
            if side == relay.CLIENT and b"x-priority" in data and len(ledger.messages) < most:
                send(test, ledger, 1, "delay")

    with relay.Relay(PORT, Sending) as proxy:
        yield proxy


def waits_for_the_last_dead_letter_by_name(test):
    deploy(test, with_delay_queue("classic", 200))
    ledger, worker = Ledger(), Worker(test)
    with listed(test, worker), dead_letter_in_each_watch(test, ledger, 1) as proxy:
        said = switch(test, with_delay_queue("quorum", 200), "echo; cat", *PATIENT, "-v",
                      port=proxy.port).stderr
        await_handling(worker, ledger)
    assert "watching -> holding: a dead letter came by name" in said, said


def names_the_source_of_dead_letters_that_keep_coming(test, *options):
    deploy(test, with_delay_queue("classic", 200))
    ledger, worker = Ledger(), Worker(test)
    with listed(test, worker), dead_letter_in_each_watch(test, ledger, 99) as proxy:
        said = run(test, with_delay_queue("quorum", 200), *LIVE, *options, port=proxy.port,
                   status=5).stderr
        await_handling(worker, ledger)
    assert "gets dead letters by name from queue 'delay'" in said, said
    assert "that publisher" not in said and worker.times_closed == 0, said


def closes_a_client_that_met_the_gap_before_a_kill_in_the_trial(test):
    def let_it_miss():
        worker.returns = True
        broker.wait_until(lambda: worker.has_missed, "the client has missed its queue")

    def kill(data):
        if data.startswith(b"GET /api/connections") and is_quorum(test):
            test.lilyq.process.kill()
            raise ConnectionAbortedError

    deploy(test, typed("classic"))
    worker = Late(test)
    with listed(test, worker):
        with (relay.Relay(PORT, relay.Watch, after_the_deletion(let_it_miss)) as proxy,
              relay.Relay(broker.setting("API_PORT"), relay.Watch, kill) as api):
            test.lilyq.ports["API_PORT"] = api.port
            run(test, typed("quorum"), *LIVE, *PATIENT, port=proxy.port, status=-signal.SIGKILL)
        test.lilyq.ports.clear()
        test.vhost.await_no_locks()
        broker.wait_until(lambda: is_shown(test, worker), "the API shows the client")
        assert "add '--live'" in run(test, typed("quorum"), "sync", "-y", status=4).stderr
        run(test, typed("quorum"), *LIVE, *PATIENT)
    assert worker.times_closed == 2


def says_that_a_kill_has_left_the_queue_missing(test):
    def kill():
        test.lilyq.process.kill()
        raise ConnectionAbortedError

    deploy(test, typed("classic"))
    with relay.Relay(PORT, relay.Watch, after_the_deletion(kill)) as proxy:
        switch(test, typed("quorum"), "echo; cat", port=proxy.port, status=-signal.SIGKILL)
    test.vhost.await_no_locks()
    words = "has left queue 'jobs' missing"
    result = run(test, typed("quorum"), "sync", "-n", "--publishers-stopped", status=3)
    assert words not in result.stdout + result.stderr, result
    result = switch(test, typed("quorum"), "echo; cat")
    assert words in result.stdout + result.stderr, result


@contextlib.contextmanager
def alarm_that_catches_messages(test, ledger, *names):
    """After the first, each alarm begins while lilyq has messages that it has not forwarded."""
    def before():
        if held.lengths:
            test.lilyq.process.send_signal(signal.SIGSTOP)
            for name in names:
                send(test, ledger, 20, name)

    with alarm(before, lambda: test.lilyq.process.send_signal(signal.SIGCONT)) as held:
        yield held


def sets_messages_aside_to_go_back(test, kind):
    names = ["jobs", "mail"][:2 if kind == "two queues" else 1]
    deploy(test, typed("classic", *names))
    ledger, worker = Ledger(), Worker(test, declaring(*names), queues=names)
    after = typed("quorum", *names, **AT_LEAST_ONCE if kind == "at-least-once" else {})
    with listed(test, worker), alarm_that_catches_messages(test, ledger, *names) as held:
        accepted = ("--ignore", "LQ047:jobs") * (kind == "at-least-once")
        result = switch(test, after, held, *HASTY, *accepted, status=5)
        assert set(kinds(test).values()) == {"classic"}, result
        await_handling(worker, ledger)
    assert "aside" in result.stderr and not rescue_files(test), result
    assert set(worker.handled.values()) == {1} and len(held.lengths) <= 4, result


def leaves_a_file_that_restores_what_a_kill_has_left_aside(test):
    def kill(data):
        if request(DELETE, "jobs") in data and rescue_files(test):
            test.lilyq.process.kill()
            raise ConnectionAbortedError

    deploy(test, typed("classic"))
    ledger, worker = Ledger(), Worker(test, declaring("jobs"))
    with listed(test, worker):
        with (alarm_that_catches_messages(test, ledger, "jobs") as held,
              relay.Relay(PORT, relay.Watch, kill) as proxy):
            said = switch(test, typed("quorum"), held, *HASTY, port=proxy.port,
                          status=-signal.SIGKILL).stderr
        test.vhost.await_no_locks()
        [file] = rescue_files(test)
        assert file.name in said, said
        said = switch(test, typed("classic"), "echo; cat", *PATIENT, "-q", status=3).stderr
        assert str(file.resolve()) in said, said
        advice = shlex.split(re.search(r"run: lilyq (dlq restore .*)", said)[1])
        test.lilyq.require(*advice, "--yes")
        switch(test, typed("classic"), "echo; cat", *PATIENT)
        await_handling(worker, ledger)


def lets_a_client_publish_before_it_consumes_a_bounded_queue(test):
    """The alarm ends at lilyq's first look after the API has shown the client blocked."""
    def note(data):
        if re.match(rb"GET /api/vhosts/[^/]+/connections ", data) and is_blocked():
            looks.append(data)

    def is_blocked():
        return any(each.get("state") == "blocked"
                   for each in broker.api("GET", f"vhosts/{test.vhost.name}/connections"))

    deploy(test, typed("classic", **BOUNDED))
    looks = []
    worker = Worker(test, lambda channel: channel.basic_publish("amq.fanout", "", b"hello"))
    with (listed(test, worker), alarm() as held,
          relay.Relay(broker.setting("API_PORT"), relay.Watch, note) as api):
        test.lilyq.ports["API_PORT"] = api.port
        switch(test, typed("quorum", **BOUNDED), held, *PATIENT)
    assert len(looks) <= 1 and worker.times_closed == 1, looks


def ends_the_trial_before_a_released_queue_is_full(test):
    def fill_half():
        send(test, ledger, 30)

    deploy(test, typed("classic", **BOUNDED))
    ledger, worker = Ledger(), Worker(test, lambda channel: channel.queue_declare(
        "jobs", durable=True, arguments={"x-queue-type": "classic", "x-max-length": 40}))
    with listed(test, worker), alarm() as held:
        in_background(lambda: held.lengths and not held.is_on, fill_half)
        said = switch(test, typed("quorum", **BOUNDED), held, *PATIENT, status=5).stderr
        await_handling(worker, ledger)
    assert "before it would have dropped messages" in said and "was full" not in said, said


def counts_the_queue_after_an_alarm_although_it_is_interrupted(test):
    def interrupt(_channel):
        if worker.times_closed:
            broker.wait_until(lambda: is_quorum(test), "the queue is replaced")
            test.lilyq.process.send_signal(signal.SIGINT)

    def burst():
        live_hold.clear_alarm()
        send(test, Ledger(), 100)

    deploy(test, typed("classic", **BOUNDED))
    worker = Stalling(test, interrupt)
    with listed(test, worker), alarm(), hold(live_hold.raise_alarm, burst) as held:
        said = switch(test, typed("quorum", **BOUNDED), held, *PATIENT, status=5).stderr
    assert "queue 'jobs' was full" in said, said


def advises_no_closing_that_an_alarm_rules_out(test):
    deploy(test, typed("classic"))
    test.fill([0])
    with listed(test, Stalling(test)), alarm() as held:
        said = switch(test, typed("quorum"), held, "--drain-timeout", "6s", status=5).stderr
    assert "'--close-busy' cannot help with a hold that raises an alarm" in said, said


CASES = [
    (advises_the_former_file_after_a_failed_way_back,),
    *((holds_until_a_bounded_queue_has_its_consumer, bound)
      for bound in ("max_length", "max_length_bytes", "message_ttl", "policy")),
    (releases_before_the_trial_of_a_roomy_queue,),
    (holds_until_a_former_bounded_queue_has_its_consumer,),
    (releases_a_consumer_that_the_command_stops,),
    (releases_before_a_trial_fails,),
    *((keeps_a_copy_of_what_messages_by_name_push_out, limit)
      for limit in ("max_length", "max_length_bytes")),
    (leaves_routed_messages_waiting_while_the_queue_overflows,),
    (says_that_released_publishers_have_filled_the_queue,),
    (goes_back_although_the_command_fails_once,),
    (waits_for_the_last_dead_letter_by_name,),
    (names_the_source_of_dead_letters_that_keep_coming,),
    (names_the_source_of_dead_letters_that_keep_coming, "--hold-publishers", "echo; cat"),
    (closes_a_client_that_met_the_gap_before_a_kill_in_the_trial,),
    (says_that_a_kill_has_left_the_queue_missing,),
]
# An alarm blocks the publishers of all cases.
ALONE = [
    *((sets_messages_aside_to_go_back, kind) for kind in ("two queues", "at-least-once")),
    (leaves_a_file_that_restores_what_a_kill_has_left_aside,),
    (lets_a_client_publish_before_it_consumes_a_bounded_queue,),
    (ends_the_trial_before_a_released_queue_is_full,),
    (counts_the_queue_after_an_alarm_although_it_is_interrupted,),
    (advises_no_closing_that_an_alarm_rules_out,),
]


def chosen(cases):
    return [case for case in cases if "".join(sys.argv[1:]) in case[0].__name__]


if __name__ == "__main__":
    raise SystemExit(run_cases(chosen(CASES), alone=chosen(ALONE)))
