"""Counts the round trips that a program makes one after the other, over AMQP and HTTP.

Relays pass each request on at once, and hold all answers back until the broker owes none and the
program sleeps. That ends a round. What the program sends without waiting for an answer is thus in
one round, on whichever connections, and however slow the machine is.
"""

import collections
import contextlib
import select
import struct
import threading
import time
from collections.abc import Callable
from pathlib import Path

from harness import broker
from harness.fixture import Fixture
from harness.frames import GREETING, Method, take_methods
from harness.relay import CLIENT, SERVER, Link, Relay

# A round also ends when the broker has owed an answer, and sent nothing, for so many seconds.
PATIENCE = 10

START, CHANNEL_CLOSE, CHANNEL_CLOSE_OK = (10, 10), (20, 40), (20, 41)
PUBLISH, ACK, NACK, CONFIRM_SELECT = (60, 40), (60, 80), (60, 120), (85, 10)
ANSWERS = {(10, 11): (10, 30), (40, 40): (40, 51)} | {
    (group, method): (group, method + 1)
    for group, methods in {10: (40, 50), 20: (10, 40), 40: (10, 20, 30), 50: (10, 20, 30, 40, 50),
                           60: (10, 20, 30), 85: (10,)}.items() for method in methods}
# Where the no-wait flag is: after so many bytes and short strings, in this bit.
NO_WAIT = {(40, 10): (2, 2, 16), (40, 20): (2, 1, 2), (40, 30): (2, 3, 1), (40, 40): (2, 3, 1),
           (50, 10): (2, 1, 16), (50, 20): (2, 3, 1), (50, 30): (2, 1, 1), (50, 40): (2, 1, 4),
           (60, 20): (2, 2, 8), (60, 30): (0, 1, 1), CONFIRM_SELECT: (0, 0, 1)}


def has_no_wait(method: Method, arguments: bytes) -> bool:
    if method not in NO_WAIT:
        return False
    at, strings, bit = NO_WAIT[method]
    for _ in range(strings):
        at += 1 + arguments[at]
    return bool(arguments[at] & bit)


class Channel:
    """The answers and confirms that the broker owes on an AMQP channel."""

    def __init__(self) -> None:
        self.answers: list[Method] = []
        self.unconfirmed: set[int] = set()
        self.published: int | None = None  # None outside confirm mode
        self.closing = False  # the broker then drops all requests

    def owes(self) -> bool:
        return not self.closing and bool(self.answers or self.unconfirmed)

    def note_request(self, method: Method, arguments: bytes) -> None:
        if method in ANSWERS and not has_no_wait(method, arguments):
            self.answers.append(ANSWERS[method])
        if method == CONFIRM_SELECT:
            self.published = self.published or 0
        elif method == PUBLISH and self.published is not None:
            self.published += 1
            self.unconfirmed.add(self.published)

    def note_answer(self, method: Method, arguments: bytes) -> None:
        if method in self.answers:
            self.answers.remove(method)
        elif method == CHANNEL_CLOSE:
            self.closing = True
        elif method in (ACK, NACK):
            tag, flags = struct.unpack_from(">QB", arguments)
            self.unconfirmed -= set(range(tag + 1)) if flags & 1 else {tag}


class Held(Link):
    """A connection whose answers wait for the end of the round. Subclasses know the protocol."""

    def __init__(self, lockstep: "Lockstep") -> None:
        self.lockstep = lockstep
        self.held = bytearray()
        self.open = {CLIENT, SERVER}

    def note(self, side: str, data: bytes) -> None:
        raise NotImplementedError

    def owes(self) -> bool:
        raise NotImplementedError

    def is_busy(self) -> bool:
        """Whether the round must go on: an answer is due, or a side has sent more."""
        ends = [self.ends[side] for side in self.open]
        return (len(ends) == 2 and self.owes()) or bool(select.select(ends, [], [], 0)[0])

    def release(self) -> None:
        with contextlib.suppress(OSError):
            self.forward(SERVER, self.held)
        self.held.clear()

    def run(self) -> None:
        with self.lockstep.changed:
            self.lockstep.links.append(self)
        super().run()

    def _read(self, side: str) -> None:
        # Bytes leave the socket only under the lock, so `is_busy` misses none.
        while side in self.open:
            select.select([self.ends[side]], [], [])
            with self.lockstep.changed:
                self._receive(side)
                self.lockstep.changed.notify_all()
        with self.lockstep.changed:
            self.lockstep.changed.wait_for(lambda: side == CLIENT or not self.held)
        self.finish(side)

    def _receive(self, side: str) -> None:
        try:
            data = self.ends[side].recv(self.chunk_size)
            if side == CLIENT:
                self.forward(side, data)
        except OSError:
            data = b""
        if not data:
            self.open.remove(side)
            return
        self.note(side, data)
        self.lockstep.active_at = time.monotonic()
        if side == SERVER:
            self.held += data


class Amqp(Held):
    """A connection to the AMQP port."""

    def __init__(self, lockstep: "Lockstep") -> None:
        super().__init__(lockstep)
        self.streams = {CLIENT: bytearray(), SERVER: bytearray()}
        self.channels: dict[int, Channel] = collections.defaultdict(Channel)

    def note(self, side: str, data: bytes) -> None:
        if side == CLIENT and data == GREETING:
            self.channels[0].answers.append(START)
            self.lockstep.requests.append(data)
            return
        self.streams[side] += data
        for number, method, arguments in take_methods(self.streams[side]):
            if side == CLIENT:
                self.channels[number].note_request(method, arguments)
                self.lockstep.requests.append(bytes(method) + arguments)
            else:
                self.channels[number].note_answer(method, arguments)
            if method == CHANNEL_CLOSE_OK and (side == CLIENT or not self.channels[number].owes()):
                del self.channels[number]

    def owes(self) -> bool:
        return any(channel.owes() for channel in self.channels.values())


class Http(Held):
    """A connection to the management API."""

    is_asked = False

    def note(self, side: str, data: bytes) -> None:
        self.is_asked = side == CLIENT
        if side == CLIENT:
            self.lockstep.requests.append(data)

    def owes(self) -> bool:
        return self.is_asked


def is_running(pid: int | None) -> bool:
    """Whether a thread of the process runs, or waits for a processor or a disk."""
    with contextlib.suppress(OSError):
        return any(stat.read_text().rpartition(")")[2].split()[0] in "RD"
                   for stat in Path(f"/proc/{pid}/task").glob("*/stat"))
    return False


def without_polls(rounds: list[list[bytes]]) -> list[list[bytes]]:
    """Drop each series of rounds that repeats the one just before it.

    How often a program polls depends on time. One turn of each poll stays.
    """
    kept: list[list[bytes]] = []
    for requests in rounds:
        kept.append(requests)
        for length in range(1, len(kept) // 2 + 1):
            if kept[-1 - length] == requests and kept[-length:] == kept[-2 * length:-length]:
                del kept[-length:]
                break
    return kept


class Lockstep:
    """Ends the rounds of its links during a `with` block. `pid` returns the program's id."""

    def __init__(self, pid: Callable[[], int | None]) -> None:
        self.changed = threading.Condition()
        self.links: list[Held] = []
        self.requests: list[bytes] = []  # of the present round
        self.active_at = time.monotonic()
        self._pid = pid
        self.rounds: list[list[bytes]] = []  # the requests of each round that has ended
        self._stopping = False
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> "Lockstep":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        with self.changed:
            self._stopping = True
            self.changed.notify_all()
        self._thread.join()

    def _holds_answers(self) -> bool:
        return any(link.held for link in self.links)

    def _is_quiet(self) -> bool:
        # The program first: all that it sent before it slept is then in the sockets.
        return not is_running(self._pid()) and (
            not any(link.is_busy() for link in self.links)
            or time.monotonic() > self.active_at + PATIENCE)

    def _end_round(self) -> None:
        if self.requests:
            self.rounds.append(sorted(self.requests))
            self.requests.clear()
        for link in self.links:
            if link.held:
                link.release()
        self.changed.notify_all()

    def _run(self) -> None:
        with self.changed:
            while not self._stopping:
                if self._holds_answers() and self._is_quiet():
                    self._end_round()
                self.changed.wait(0.002 if self._holds_answers() else None)
            self._end_round()


def record(test: Fixture, *arguments: str) -> list[list[bytes]]:
    """Run lilyq, which must exit with 0. Return its rounds, without the repetitions of polls."""
    lilyq = test.lilyq
    with (Lockstep(lambda: lilyq.process and lilyq.process.pid) as lockstep,
          Relay(lilyq.ports.get("PORT") or broker.setting("PORT"), Amqp, lockstep) as amqp,
          Relay(broker.setting("API_PORT"), Http, lockstep) as api):
        ports, lilyq.ports = lilyq.ports, {"PORT": amqp.port, "API_PORT": api.port}
        try:
            lilyq.require(*arguments)
        finally:
            lilyq.ports = ports
    return without_polls(lockstep.rounds)
