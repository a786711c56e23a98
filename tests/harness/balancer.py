"""A TCP load balancer in front of the cluster."""

import contextlib
import itertools
import socket

from harness import broker, relay


class Balancer(relay.Relay):
    """Gives each new connection to the next node that takes it, as HAProxy does."""

    def __init__(self, setting, first):
        self._ports = [int(broker.setting(setting, node)) for node in broker.nodes()]
        self._turns = itertools.count(first - 1)
        super().__init__(self._ports[0], relay.Link)

    def connect(self):
        for _ in self._ports[1:]:
            with contextlib.suppress(ConnectionRefusedError):
                return self._connect_next()
        return self._connect_next()

    def _connect_next(self):
        port = self._ports[next(self._turns) % len(self._ports)]
        return socket.create_connection((broker.HOST, port))


@contextlib.contextmanager
def balanced(lilyq, first=1):
    """Let the program reach AMQP and the management API through balancers that begin at a node."""
    with Balancer("PORT", first) as amqp, Balancer("API_PORT", first) as api:
        lilyq.ports = {"PORT": amqp.port, "API_PORT": api.port}
        try:
            yield
        finally:
            lilyq.ports = {}
