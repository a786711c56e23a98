"""Finds out where the messages are, by consuming all of them."""

import collections
import functools
import time

from harness import broker, plans

from state import STATISTICS_LAG

HELD_PATIENCE = 90  # seconds without a delivery while the broker still reports messages

Delivery = collections.namedtuple("Delivery", "id queue exchange key headers body")


class Census:
    """The deliveries from all queues of a site, in the order of their arrival."""

    def __init__(self, site, topology):
        self.site = site
        self.deliveries = []
        self.copies = collections.Counter()
        self._queues = [queue for queue in topology.queues if not plans.is_bucket(queue)]
        self._last_activity = 0
        site.vhost.reconnect()
        # Consuming makes room, which would save retries that the command has doomed.
        site.await_retries(topology.queues)
        for node in broker.nodes():
            self._consume_one_each(site.connect(node))
        for queue in self._queues:
            site.vhost.channel.basic_consume(
                queue, functools.partial(self._receive, queue), auto_ack=True)

    def collect(self, expected, patience=HELD_PATIENCE):
        """Consume until the queues are empty and the expected messages came, or never will."""
        vhost = self.site.vhost
        self._last_activity = time.monotonic()
        deadline = time.monotonic() + patience + 2 * broker.PATIENCE
        while True:
            if time.monotonic() > deadline:
                raise broker.SetupError("timed out waiting until the queues are empty")
            count = len(self.deliveries)
            ready = any(map(vhost.ready, self._queues))
            vhost.channel.connection.sleep(2 if self._silence() > 2 else 0.5)
            if not ready and count == len(self.deliveries):
                if not self.missing(expected) or self._exhausted(patience):
                    return

    def missing(self, expected):
        return [message for message in expected if self.copies[message.id] < message.confirmed]

    def ids_in(self, *queues):
        return {delivery.id for delivery in self.deliveries if delivery.queue in queues}

    def _consume_one_each(self, channel):
        """Take the first message of each queue: a node that lacks a member delivers none."""
        channel.basic_qos(prefetch_count=1)
        for queue in filter(self.site.vhost.ready, self._queues):
            method, *message = next(channel.consume(queue))
            channel.cancel()
            channel.basic_ack(method.delivery_tag)
            self._receive(queue, channel, method, *message)

    def _silence(self):
        return time.monotonic() - self._last_activity

    def _exhausted(self, patience):
        if self._silence() < STATISTICS_LAG:
            return False
        return self._silence() > patience or all(
            queue.get("messages") == 0 for queue in self.site.vhost.statistics())

    def _receive(self, queue, _channel, method, properties, body):
        self.deliveries.append(Delivery(properties.message_id, queue, method.exchange,
                                        method.routing_key, properties.headers or {}, body))
        self.copies[properties.message_id] += 1
        if self.copies[properties.message_id] <= 2:  # endless redeliveries are no progress
            self._last_activity = time.monotonic()
