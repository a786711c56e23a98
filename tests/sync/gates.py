"""Runs lilyq through a relay that acts before chosen AMQP requests, even within a batch."""

import struct
import threading
from functools import partial

from harness import broker, relay
from harness.frames import GREETING, payload_of, take_frames


def request(group, method, *names):
    """Return how a method begins whose first arguments are these names."""
    return struct.pack(">HHH", group, method, 0) + b"".join(
        bytes([len(name)]) + name.encode() for name in names)


declaration = partial(request, 50, 10)  # of a queue, or its count
bind = partial(request, 50, 20)
unbind = partial(request, 50, 50)
deletion = partial(request, 50, 40)
publication = partial(request, 60, 40)


class Cut(Exception):
    """Raised by an action: all connections end, and the broker never gets the request."""


class InternalError(Exception):
    """Raised by an action: the relay answers as a broker does that has crashed in the request."""


class Frames(relay.Link):
    """Calls a function with the payload of each frame of lilyq, before the broker gets it."""

    def __init__(self, action):
        self.action = action
        self.pending = bytearray()

    def forward(self, side, data):
        if side == relay.SERVER or data == GREETING:
            super().forward(side, data)
            return
        self.pending += data
        for frame in take_frames(self.pending):
            try:
                self.action(payload_of(frame))
            except InternalError:
                close = struct.pack(">HHHB", 10, 50, 541, 14) + b"INTERNAL_ERROR" + frame[7:11]
                super().forward(relay.SERVER,
                                struct.pack(">BHI", 1, 0, len(close)) + close + b"\xce")
                raise ConnectionAbortedError from None
            super().forward(side, frame)


def run(test, gates, *arguments):
    """Run lilyq, which must reach the gates in turn. Each is a request, and an action or None."""
    left, failures, lock = list(gates), [], threading.Lock()

    def watch(payload):
        with lock:
            if not left or not payload.startswith(left[0][0]):
                return
            action = left.pop(0)[1]
        try:
            if action:
                action()
        except Cut:
            proxy.disconnect()
            raise ConnectionAbortedError from None
        except InternalError:
            raise
        except Exception as failure:
            failures.append(failure)

    port = test.lilyq.ports.get("PORT") or broker.setting("PORT")
    with relay.Relay(port, Frames, watch) as proxy:
        result = test.lilyq.run(*arguments, port=proxy.port)
    if failures:
        raise failures[0]
    assert not left, f"it never sent {left[0][0]}\n{result}"
    return result
