"""Disturbs a switch whose queues get their backlogs before their routes.

groups_cases.py runs these cases.
"""

import json
import re
import signal

from harness import broker, live_apps
from harness.migrations import transfer_exchange
from harness.workloads import assert_declared, definitions, names_of, save

import gates

NAMES = FIRST, SECOND, LAST = names_of(3)
SYNC = ("sync", "--live", "--yes", "--attach-timeout", f"{broker.PATIENCE}s", "new.json")


class Application(live_apps.Consumer):
    """Once it was closed, publishes a backlog for each queue, and only then consumes again."""

    def __init__(self, test, names, backlog, **arguments):
        """Also writes new.json, which has quorum queues with these arguments."""
        super().__init__(test.vhost, "shop", names, delay=0.5, prefetch=1)
        self.backlog = backlog
        self.sent = {name: [] for name in names}
        self.got = {name: [] for name in names}
        wanted = json.loads(definitions(names, "quorum"))
        for queue in wanted["queues"]:
            queue["arguments"].update(arguments)
        save(test, "new.json", json.dumps(wanted))
        test.lilyq.require("apply", save(test, "old.json", definitions(names, "classic")))

    def __enter__(self):
        super().__enter__()
        live_apps.await_consumers(self.vhost, len(self.queues))
        return self

    def publish(self, count):
        channel = self.vhost.connect()
        for name, sent in self.sent.items():
            for _ in range(count):
                channel.basic_publish("shop", name, str(len(sent)))
                sent.append(len(sent))
        broker.disconnect(channel)

    def serve(self, channel):
        if self.times_closed:
            broker.wait_until(self.has_new_queues, "the queues are replaced")
            self.publish(self.backlog)
            self.backlog = 0
        super().serve(channel)

    def has_new_queues(self):
        queues = self.vhost.topology().queues
        return all(queues.get(name, {}).get("x-queue-type") == "quorum" for name in self.queues)

    def handle(self, queue, channel, method, _properties, body):
        self.got[queue].append(int(body))
        channel.basic_ack(method.delivery_tag)

    def await_all(self, *names):
        broker.wait_until(lambda: all(set(self.got[name]) == set(self.sent[name])
                                      for name in names or self.queues), "every message has come")


def refill_of(name):
    return gates.publication(transfer_exchange(name), name)


def bound_queues(test):
    return {queue for source, _, queue in test.vhost.topology().bindings if source == "shop"}


def refills_all_queues_before_it_binds_one_and_keeps_the_order(test):
    def arrive():
        assert not bound_queues(test) & set(NAMES)
        application.publish(2)

    with Application(test, NAMES, 5) as application:
        result = gates.run(test, [(refill_of(LAST), arrive)], *SYNC)
        application.await_all()
    said = result.stderr.partition("closing connection")[2]
    assert result.status == 0 and "21 messages moved" in said and "warning" not in said, result
    assert application.got == application.sent, f"{application.got}\n{result}"
    assert_declared(test, NAMES, "quorum")


def loses_nothing_between_two_refills_to(test, fault):
    def strike():
        assert not bound_queues(test) & set(NAMES)
        application.publish(2)
        if fault != "a cut":
            test.lilyq.process.send_signal(signal.Signals[fault])
        if fault != "SIGINT":
            raise gates.Cut

    with Application(test, NAMES, 5) as application:
        first = gates.run(test, [(refill_of(SECOND), strike)], *SYNC)
        if fault != "SIGKILL":
            assert first.status == 5 and bound_queues(test) == set(NAMES), first
            assert "expired" not in first.stderr, first
        test.vhost.await_no_locks()
        test.lilyq.require(*SYNC)
        application.await_all()
    assert application.got[FIRST] == application.sent[FIRST], f"{application.got}\n{first}"
    assert_declared(test, NAMES, "quorum")


def refills_a_queue_that_needs_room_before_the_next_gets_its_backlog(test):
    """A worker that is busy with the other backlogs would not make room in time."""
    def check():
        assert FIRST in bound_queues(test), application.got

    with Application(test, NAMES, 30, **{"x-max-length": 12}) as application:
        result = gates.run(test, [(refill_of(SECOND), check)], *SYNC)
        assert result.status == 0, result
        application.await_all()
    assert application.got == application.sent, f"{application.got}\n{result}"


def counts_the_duplicates_of_a_queue_that_is_bound_during_the_refill_and(test, end):
    def bind():
        test.vhost.reconnect()
        test.vhost.channel.queue_bind(FIRST, "shop", FIRST)
        application.publish(3)

    def stop():
        if end == "stops":
            test.lilyq.process.send_signal(signal.SIGINT)

    with Application(test, NAMES, 5) as application:
        result = gates.run(test, [(gates.bind(FIRST, transfer_exchange(FIRST)), bind),
                                  (refill_of(LAST), stop)], *SYNC)
        broker.wait_until(lambda: len(application.got[FIRST]) == 11, "the duplicates have come")
        application.await_all()
    found = re.search(r"up to (\d+) messages may be duplicated", result.stderr)
    assert found and int(found[1]) >= 3, result


CASES = [
    (refills_all_queues_before_it_binds_one_and_keeps_the_order,),
    *((loses_nothing_between_two_refills_to, fault) for fault in ("SIGKILL", "SIGINT", "a cut")),
    (refills_a_queue_that_needs_room_before_the_next_gets_its_backlog,),
    *((counts_the_duplicates_of_a_queue_that_is_bound_during_the_refill_and, end)
      for end in ("ends", "stops")),
]
