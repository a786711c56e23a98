"""Byte limits that are judged by the broker's statistics. preview_cases.py runs them."""

import json
import threading
import time
from functools import partial

from harness import broker, relay
from harness.migrations import policy, queue

import gates
from loss_cases import LIMIT, WAITING, attempt, reject_all, retries
from reading_cases import rerouted, routed
from sync_cases import deploy


def answer_to(request):
    return broker.api("GET", request.split()[1].decode().removeprefix("/api/"))


def response(document):
    body = json.dumps(document)
    return ("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


class LateStatistics(relay.Link):
    """Takes an action before the first statistics that lilyq asks for once `is_due` is set."""

    is_holding = False

    def __init__(self, is_due, actions):
        self.is_due, self.actions = is_due, actions

    def forward(self, side, data):
        if (side == relay.CLIENT and b"message_bytes" in data and self.is_due.is_set()
                and self.actions):
            self.is_holding = True
            self.actions.pop()()
            # The broker may have closed the idle connection meanwhile.
            side, data = relay.SERVER, response(answer_to(data))
        super().forward(side, data)

    def finish(self, side):
        if not self.is_holding:
            super().finish(side)


class LateBytes(relay.Link):
    """Shows each queue with its messages but only one byte, as long as `is_late()` holds."""

    def __init__(self, is_late):
        self.is_late = is_late

    def forward(self, side, data):
        if side == relay.CLIENT and b"message_bytes" in data and self.is_late():
            side, data = relay.SERVER, response(
                [{**each, "message_bytes": 1} for each in answer_to(data)])
        super().forward(side, data)


def attempt_while_emptied(test, requests, empty, counts, *arguments):
    """Call `empty` between the last of some AMQP requests and statistics with these counts."""
    def note(data):
        if left and left[0] in data:
            left.pop(0)
        if not left:
            is_due.set()

    def act():
        empty()
        broker.wait_until(lambda: counts.items() <= {
            each["name"]: each.get("messages") for each in test.vhost.statistics()}.items(),
            "the statistics show the new counts")

    left, is_due, actions = list(requests), threading.Event(), [act]
    with (relay.Relay(broker.setting("PORT"), relay.Watch, note) as amqp,
          relay.Relay(broker.setting("API_PORT"), LateStatistics, is_due, actions) as api):
        test.lilyq.ports = {"PORT": amqp.port, "API_PORT": api.port}
        result = attempt(test, *arguments)
    assert not actions, result
    return result


def sizes_retries_that_return_while_it_waits_for_statistics(test, limit, status):
    """The retries leave their queue after its count, so no statistics of it will cover them."""
    before = retries(None)
    before["queues"][1]["auto_delete"] = True  # so lilyq does not read it
    deploy(test, before)
    test.fill(range(WAITING), "later")
    after = {**before, "policies": [
        policy("route", "^delay$", dead_letter_exchange="due", max_length_bytes=1000),
        policy("cap", "^jobs$", **dict([limit]))]}
    result = attempt_while_emptied(
        test, [gates.declaration("delay")], partial(reject_all, test, "delay", WAITING),
        {"delay": 0, "jobs": WAITING}, after, "apply", "-n", "--policies", "--ignore", "LQ022")
    assert result.status == status, result
    assert status == 3 or f"'jobs', which has {WAITING} messages" in result.stderr, result


def remembers_the_keys_that_it_has_read_when_it_counts_again(test):
    """Only the reading shows the key 'b', whose binding is gone and which loses its route."""
    def without_b(document, **more):
        bindings = [each for each in document["bindings"] if each["routing_key"] != "b"]
        return {**document, "queues": [*document["queues"], queue("other")], "bindings": bindings,
                **more}

    def purge():
        test.vhost.reconnect()
        test.vhost.channel.queue_purge("other")

    deploy(test, without_b(routed("#", message_ttl=600000)))
    test.vhost.channel.queue_bind("jobs", "shop", "b")
    test.fill(range(WAITING), key="b")
    test.vhost.channel.queue_unbind("jobs", "shop", "b")
    test.fill(range(WAITING), "", "other")
    after = without_b(rerouted(), policies=[policy("cap", "^other$", max_length_bytes=1000)])
    result = attempt_while_emptied(
        test, [gates.request(60, 20, "jobs"), gates.declaration("other")], purge, {"other": 0},
        after, "sync", "--yes")
    assert result.status == 4 and f"--expect {WAITING}" in result.stderr, result


def waits_for_bytes_that_are_older_than_the_messages(test, limit, status):
    """A queue emits its figures every 5 s, and the API may collect its bytes 5 s after that."""
    def note(data):
        if gates.declaration("jobs") in data and not counted_at:
            counted_at.append(time.monotonic())

    def is_late():
        return not counted_at or time.monotonic() < counted_at[0] + 10

    before, counted_at = retries(None), []
    deploy(test, before)
    test.fill(range(WAITING), "", "jobs")
    cap = policy("cap", "^jobs$", max_length_bytes=limit)
    with (relay.Relay(broker.setting("PORT"), relay.Watch, note) as amqp,
          relay.Relay(broker.setting("API_PORT"), LateBytes, is_late) as api):
        test.lilyq.ports = {"PORT": amqp.port, "API_PORT": api.port}
        result = attempt(test, {**before, "policies": [*before["policies"], cap]},
                         "apply", "-n", "--policies", "--ignore", "LQ022")
    assert counted_at and result.status == status, result


CASES = [
    (waits_for_bytes_that_are_older_than_the_messages, 5, 4),
    (waits_for_bytes_that_are_older_than_the_messages, 1000, 3),
    (sizes_retries_that_return_while_it_waits_for_statistics, ("max_length_bytes", 1000), 3),
    (sizes_retries_that_return_while_it_waits_for_statistics, ("max_length_bytes", 5), 4),
    (sizes_retries_that_return_while_it_waits_for_statistics, ("max_length", LIMIT), 4),
    (remembers_the_keys_that_it_has_read_when_it_counts_again,),
]
