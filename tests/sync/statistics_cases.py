"""Byte limits that are judged by the broker's statistics. preview_cases.py runs them."""

import json
import threading

import gates
from loss_cases import LIMIT, WAITING, attempt, reject_all, retries
from migrate import policy
from sync_cases import deploy

import broker
import relay


def counts_of(test):
    return {each["name"]: each.get("messages") for each in test.vhost.statistics()}


def sizes_retries_that_return_while_it_waits_for_statistics(test, limit, status):
    """The retries leave their queue after its count, so no statistics of it will cover them."""
    before = retries(None)
    before["queues"][1]["auto_delete"] = True  # so lilyq does not read it
    deploy(test, before)
    test.fill(range(WAITING), "later")
    after = {**before, "policies": [
        policy("route", "^delay$", dead_letter_exchange="due", max_length_bytes=1000),
        policy("cap", "^jobs$", **dict([limit]))]}
    is_counted, has_returned = threading.Event(), threading.Event()

    def note_count(data):
        if gates.declaration("delay") in data:
            is_counted.set()

    class Late(relay.Link):
        """Returns the retries before the first statistics after the count."""

        is_holding = False

        def forward(self, side, data):
            if (side == relay.CLIENT and b"message_bytes" in data and is_counted.is_set()
                    and not has_returned.is_set()):
                has_returned.set()
                self.is_holding = True
                reject_all(test, "delay", WAITING)
                broker.wait_until(lambda: counts_of(test) == {"delay": 0, "jobs": WAITING},
                                  "the statistics show that the retries have returned")
                # The broker may have closed the idle connection meanwhile.
                body = json.dumps(broker.api("GET", data.split()[1].decode().removeprefix("/api/")))
                side, data = relay.SERVER, (
                    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n"
                    f"Content-Length: {len(body)}\r\n\r\n{body}").encode()
            super().forward(side, data)

        def finish(self, side):
            if not self.is_holding:
                super().finish(side)

    with (relay.Relay(broker.setting("PORT"), relay.Watch, note_count) as amqp,
          relay.Relay(broker.setting("API_PORT"), Late) as api):
        test.lilyq.ports = {"PORT": amqp.port, "API_PORT": api.port}
        result = attempt(test, after, "apply", "-n", "--policies")
    assert has_returned.is_set() and result.status == status, result
    assert status == 3 or f"'jobs', which has {WAITING} messages" in result.stderr, result


CASES = [
    (sizes_retries_that_return_while_it_waits_for_statistics, ("max_length_bytes", 1000), 3),
    (sizes_retries_that_return_while_it_waits_for_statistics, ("max_length_bytes", 5), 4),
    (sizes_retries_that_return_while_it_waits_for_statistics, ("max_length", LIMIT), 4),
]
