"""Cases of members.py: replicated queues are deleted in turn, each after a check of its members."""

import itertools
import threading
from functools import partial

from harness import broker, lockstep, relay, tap, workloads
from harness.fixture import publish
from harness.nodes import VICTIM, on_node

from before import before

QUEUES = ["jobs0", "jobs1", "jobs2"]
# The start of a method frame's payload: class, method, a reserved field, the queue.
DELETE_FIRST = b"\x00\x32\x00\x28\x00\x00\x05jobs0"


def stop_member(test, queue="jobs"):
    on_node(VICTIM, 'node_ctl eval "$1"',
            f"ok = ra:stop_server(quorum_queues, {{'{test.vhost.name}_{queue}', node()}}).")


def prune_queues(test):
    """Declare QUEUES and a queue that stays, and return the arguments that delete QUEUES."""
    old, new = (workloads.save(test, name, workloads.definitions(["kept", *queues], "quorum"))
                for name, queues in (("old.json", QUEUES), ("new.json", [])))
    test.lilyq.require("apply", old)
    return "prune", "--yes", "--against", old, new


def queues_left(test):
    return sorted(test.vhost.topology().queues.keys() & QUEUES)


def sees_a_member_stop_during_the_deletion_before(test):
    arguments = prune_queues(test)
    with before(DELETE_FIRST, partial(stop_member, test, "jobs1")) as link:
        result = test.lilyq.run(*arguments, port=link.port)
    assert result.status == 5 and "queue 'jobs1' has an offline member" in result.stderr, result
    assert queues_left(test) == ["jobs1", "jobs2"]


def counts_again_after_a_slow_check_of_members(test):
    is_deleting, is_published = threading.Event(), threading.Lock()

    def note_deletion(data):
        if DELETE_FIRST in data:
            is_deleting.set()

    class SlowStates(relay.Link):
        """Holds the answer about the members of jobs1 until that queue has got a message."""

        is_asked = False

        def forward(self, side, data):
            if side == relay.CLIENT:
                self.is_asked = b"/jobs1/status" in data
            elif self.is_asked and is_deleting.wait(0.5) and is_published.acquire(blocking=False):
                broker.wait_until(lambda: "jobs0" not in queues_left(test), "jobs0 is deleted")
                publish(channel, 7, "", "jobs1")
            super().forward(side, data)

    arguments, channel = prune_queues(test), test.vhost.connect()
    with (relay.Relay(broker.setting("PORT"), relay.Watch, note_deletion) as amqp,
          relay.Relay(broker.setting("API_PORT"), SlowStates) as api):
        test.lilyq.ports = {"PORT": amqp.port, "API_PORT": api.port}
        result = test.lilyq.run(*arguments)
    assert result.status == 5, result
    assert queues_left(test) == ["jobs1"] and test.take("jobs1") == [7]


def checks_members_again_after_a_slow_answer_about_the_nodes(test):
    is_asked, is_stopped = threading.Event(), threading.Lock()

    class SlowNodes(relay.Link):
        """Holds that answer of the last check before jobs0 goes, until a member has stopped."""

        is_about_nodes = False

        def forward(self, side, data):
            if side == relay.CLIENT:
                self.is_about_nodes = b"/api/nodes?" in data and self.number > 0
                if b"/jobs0?disable_stats" in data:
                    is_asked.set()
            elif self.is_about_nodes and is_asked.wait(0.5) and is_stopped.acquire(blocking=False):
                stop_member(test, "jobs0")
            super().forward(side, data)

    arguments = prune_queues(test)
    with relay.Relay(broker.setting("API_PORT"), SlowNodes) as api:
        test.lilyq.ports = {"API_PORT": api.port}
        result = test.lilyq.run(*arguments)
    assert "queue 'jobs0' has an offline member" in result.stderr, result
    assert queues_left(test) == QUEUES


def deletes_through_a_proxy_that_serves_one_connection_at_a_time(test):
    class InTurn(relay.Link):
        def run(self):
            with turn:
                super().run()

    arguments, turn = prune_queues(test), threading.Lock()
    with relay.Relay(broker.setting("API_PORT"), InTurn) as api:
        test.lilyq.ports = {"API_PORT": api.port}
        test.lilyq.require(*arguments)
    assert not queues_left(test)


def sees_a_stopped_member_through_a_proxy_that_denies_further_connections(test):
    class FirstOnly(relay.Link):
        is_open = True

        def forward(self, side, data):
            if side == relay.CLIENT and any(link.is_open for link in api.links[:self.number]):
                side, data = relay.SERVER, b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"
            super().forward(side, data)

        def finish(self, side):
            self.is_open = False
            super().finish(side)

    arguments = prune_queues(test)
    stop_member(test, "jobs1")
    with relay.Relay(broker.setting("API_PORT"), FirstOnly) as api:
        test.lilyq.ports = {"API_PORT": api.port}
        result = test.lilyq.run(*arguments)
    assert result.status == 4 and "queue 'jobs1' has an offline member" in result.stderr, result


def deletes_and_checks_the_next_queue_in_one_round_trip(test):
    """lilyq drops answers that are old, so only the quickest deletion counts on a busy machine."""
    with relay.Relay(broker.setting("PORT"), relay.Delay, 100) as distant:
        test.lilyq.ports = {"PORT": distant.port}
        rounds = workloads.prune(test, partial(lockstep.record, test), 10, "quorum")
    numbers = [number for number, requests in enumerate(rounds)
               if any(each.startswith(b"\x32\x28") and b"jobs" in each for each in requests)]
    steps = [later - earlier for earlier, later in itertools.pairwise(numbers)]
    tap.comment(f"round trips from one deletion to the next: {steps}")
    assert len(numbers) >= 10 and min(steps) == 1
