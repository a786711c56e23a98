"""Applications that keep publishing while the command runs."""

import threading

import pika

from harness import broker

EXTRA_KEY = "team-b.orders"  # binds the main queue, but is in no plan

# The route of each kind, and whether it sets the mandatory flag. Without that flag,
# a moment in which the route ends nowhere loses a confirmed message.
PUBLISHERS = {
    "exchange": (lambda entry: entry.main_route, False),
    "rebinding": (lambda entry: entry.main_route, False),
    "extra-key": (lambda entry: (entry.exchange, EXTRA_KEY), False),
    "by-name": (lambda entry: ("", entry.name), True),
    "retry": (lambda entry: entry.retry_route, True),
    "dead-letter": (lambda entry: entry.dlq_route, False),
}
INTERVAL = 0.3  # seconds
LIMIT = 400  # messages


class Publisher(threading.Thread):
    """Publishes with confirms. The group of its messages is its kind."""

    def __init__(self, kind, vhost, ledger, entry, node=1):
        super().__init__(daemon=True)
        self.kind = kind
        self.vhost = vhost
        self.ledger = ledger
        self.entry = entry
        self.node = node
        self.channel = vhost.connect(node)
        self.stopping = threading.Event()

    def __enter__(self):
        self.start()

    def __exit__(self, *_):
        self.stopping.set()
        self.join(30)  # a queue that was deleted may never confirm

    def run(self):
        for _ in range(LIMIT):
            try:
                self._publish()
            except pika.exceptions.AMQPError:
                broker.disconnect(self.channel)
            if self.stopping.wait(INTERVAL):
                break
        broker.disconnect(self.channel)

    def _publish(self):
        route_of, mandatory = PUBLISHERS[self.kind]
        route = route_of(self.entry)
        if not self.channel.is_open:
            self.channel = self.vhost.connect(self.node)
        if self.kind == "rebinding":
            self.channel.queue_bind(self.entry.name, *route)
        self.ledger.publish(self.channel, route, self.kind, mandatory=mandatory)
