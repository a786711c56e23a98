"""Switches during which the management API fails, or answers late.

live_applications.py runs these cases.
"""

import contextlib
import itertools
import re
import threading

from harness import broker, relay
from harness.migrations import DELETE, run

from live_cases import LIVE, PATIENT, PORT, Worker, await_a_consumer, is_quorum, traffic, typed
from sync_cases import deploy, request

HEAD = b"HTTP/1.1 %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n"
NOT_FOUND, NO_BODY, EMPTY = (HEAD % (status, len(body)) + body for status, body in (
    (b"404 Not Found", b'{"error":"Object Not Found","reason":"Not Found"}'),
    (b"200 OK", b""), (b"200 OK", b"[]")))
DETAILS = re.compile(rb"GET /api/connections/\d")
NAMES = re.compile(rb"GET /api/connections\S*columns=name,vhost")
OF_VHOST = re.compile(rb"GET /api/vhosts/[^/]*/connections")


class Answering(relay.Link):
    """Answers a request itself if a function returns an answer for it."""

    def __init__(self, answer):
        self.answer = answer

    def forward(self, side, data):
        if side == relay.CLIENT and (answer := self.answer(data)):
            side, data = relay.SERVER, answer
        super().forward(side, data)


@contextlib.contextmanager
def answering(test, answer):
    with relay.Relay(broker.setting("API_PORT"), Answering, answer) as api:
        test.lilyq.ports["API_PORT"] = api.port
        yield


def recognises_a_returned_client_despite(test, fault):
    """The deletion cancels the client. Its namesakes connect before and after the attempt."""
    def let_it_return(data):
        if request(DELETE, "jobs") in data and not may_return.is_set():
            may_return.set()
            await_a_consumer(test)

    def answer(data):
        is_before = not may_return.is_set()
        if OF_VHOST.match(data) and not is_before and not later.is_alive():
            stack.enter_context(later)
            broker.wait_until(lambda: len(connected) == 2, "the later namesake is connected")
            return EMPTY
        if OF_VHOST.match(data) and is_before and fault == "late details":
            return EMPTY if next(readings) % 3 else None
        if DETAILS.match(data) and is_before and "details" in fault:
            return NOT_FOUND
        if NAMES.match(data):
            return ({"failed first lists": NO_BODY} if is_before else
                    {"failed lists": NO_BODY, "late lists": EMPTY}).get(fault)
        return None

    deploy(test, typed("quorum"))
    may_return, readings, connected = threading.Event(), itertools.count(1), []
    worker = Worker(test, delay=0)
    earlier, later = (Worker(test, connected.append, queues=()) for _ in range(2))
    with (earlier, contextlib.ExitStack() as stack, traffic(test, worker), answering(test, answer),
          relay.Relay(PORT, relay.Watch, let_it_return) as proxy):
        broker.wait_until(lambda: connected, "the earlier namesake is connected")
        worker.prepare = lambda _channel: may_return.wait(broker.PATIENCE)
        run(test, typed("classic"), *LIVE, *PATIENT, port=proxy.port)
    assert [each.times_closed for each in (worker, earlier, later)] == [2, 0, 0]


def closes_a_cancelled_client_that_the_api_did_not_find(test):
    def answer(data):
        if data.startswith(b"DELETE /api/connections") and not any(after_the_deletion):
            after_the_deletion.append(is_quorum(test))
            return NOT_FOUND
        return None

    deploy(test, typed("classic"))
    worker, after_the_deletion = Worker(test), []
    with traffic(test, worker), answering(test, answer):
        run(test, typed("quorum"), *LIVE, *PATIENT)
    assert worker.times_closed == 1 and any(after_the_deletion)


CASES = [
    *((recognises_a_returned_client_despite, fault) for fault in (
        "missing details", "late details", "failed first lists", "failed lists", "late lists")),
    (closes_a_cancelled_client_that_the_api_did_not_find,),
]
