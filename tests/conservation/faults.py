"""Faults, set off by lilyq's progress rather than by the clock."""

import contextlib
import signal
import threading

import pika

from harness import broker, relay as tcp

LATE_BINDING = ("amq.direct", "late", "orders")
HANDSHAKE_REQUESTS = 4


def _bind(relay):
    exchange, key, queue = LATE_BINDING
    relay.site.connect().queue_bind(queue, exchange, key)


FAULTS = {
    "kill": lambda relay: relay.site.lilyq.process.kill(),
    "interrupt": lambda relay: relay.site.lilyq.process.send_signal(signal.SIGINT),
    "disconnect": lambda relay: relay.disconnect(),
    "consumer": lambda relay: relay.site.hold_unacked(relay.site.old.name),
    "binding": _bind,
}

# After these, lilyq has no chance to put a queue back in service.
FATAL = ("kill", "disconnect")


class CountingLink(tcp.Link):
    """Reports each request. No byte passes while a fault is being set off."""

    chunk_size = 1 << 20

    def __init__(self, relay):
        self.relay = relay
        self.over = threading.Event()

    def run(self):
        super().run()
        self.over.set()

    def forward(self, side, data):
        with self.relay.lock:
            super().forward(side, data)
            if side == tcp.CLIENT:
                self.relay.count_request(data)


class Relay(tcp.Relay):
    """Forwards lilyq's AMQP connections, and calls fault(relay) at the nth request.

    With `marker`, only the requests that contain those bytes count.
    """

    def __init__(self, fault, request, site=None, marker=b""):
        self.site = site
        self._fault = fault
        self.fired = False
        self.lock = threading.Lock()
        self._marker = marker
        self._requests_left = request + (0 if marker else HANDSHAKE_REQUESTS)
        super().__init__(broker.setting("PORT"), CountingLink, self)

    def __exit__(self, *_):
        # What lilyq sent last still reaches the broker, unless that has stopped reading.
        for link in self.links:
            link.over.wait(5)
        with self.lock:
            super().__exit__()

    def count_request(self, data):
        self._requests_left -= self._marker in data
        if self._requests_left <= 0 and not self.fired:
            # While the queue is absent, the fault waits for the next request.
            with contextlib.suppress(pika.exceptions.AMQPError):
                self._fault(self)
                self.fired = True
