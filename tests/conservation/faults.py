"""Faults, set off by lilyq's progress rather than by the clock."""

import contextlib
import selectors
import signal
import socket
import threading

import pika

import broker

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


class Relay(threading.Thread):
    """Forwards lilyq's AMQP connections, and sets off the fault at the drawn request."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.site = site
        self.fired = False
        self._requests = -HANDSHAKE_REQUESTS
        self._stopping = False
        self._listener = socket.create_server((broker.HOST, 0))
        self.port = self._listener.getsockname()[1]
        self._peers = {}
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._listener, selectors.EVENT_READ)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._stopping = True
        self.join()
        self.disconnect()
        self._selector.close()
        self._listener.close()

    def run(self):
        while (events := self._selector.select(0.5)) or not self._stopping:
            for key, _ in events:
                if key.fileobj is self._listener:
                    self._accept()
                elif key.fileobj in self._peers:
                    self._forward(key.fileobj, from_lilyq=key.data)

    def disconnect(self):
        """Drop the open connections; new ones are still accepted."""
        while self._peers:
            self._close(next(iter(self._peers)))

    def _accept(self):
        client, _ = self._listener.accept()
        server = socket.create_connection((broker.HOST, int(broker.setting("PORT"))))
        self._peers.update({client: server, server: client})
        for end in client, server:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._selector.register(end, selectors.EVENT_READ, end is client)

    def _close(self, source):
        for end in source, self._peers[source]:
            self._selector.unregister(end)
            del self._peers[end]
            end.close()

    def _forward(self, source, from_lilyq):
        try:
            data = source.recv(1 << 20)
            self._peers[source].sendall(data)
        except OSError:
            data = b""
        if not data:
            self._close(source)
        elif from_lilyq:
            self._count_request()

    def _count_request(self):
        self._requests += 1
        if self._requests >= self.site.scenario.fault_at and not self.fired:
            # While the queue is absent, the fault waits for the next request.
            with contextlib.suppress(pika.exceptions.AMQPError):
                FAULTS[self.site.scenario.fault](self)
                self.fired = True
