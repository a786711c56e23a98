"""Applications that keep running while `--live` replaces their queues."""

import collections
import functools
import itertools
import random
import threading
import time

import pika

from harness import broker

CONNECTION_FORCED = 320  # the reply code when somebody closes a connection through the API


class Application(threading.Thread):
    """Runs `serve` during a `with` block, and connects again whenever that fails."""

    def __init__(self, vhost, name, delay):
        super().__init__(name=name, daemon=True)
        self.vhost = vhost
        self.delay = delay  # seconds before it connects again
        self.errors = collections.Counter()  # by reply code
        self.stopping = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.join(30)  # a queue that was deleted may never confirm

    @property
    def times_closed(self):
        return self.errors[CONNECTION_FORCED]

    def run(self):
        while not self.stopping.is_set():
            channel = None
            try:
                channel = self.vhost.connect(random.choice(broker.nodes() or [1]), self.name)
                self.serve(channel)
            except pika.exceptions.AMQPError as error:
                self.errors[getattr(error, "reply_code", type(error).__name__)] += 1
            broker.disconnect(channel)
            self.stopping.wait(self.delay)


class Publisher(Application):
    """Publishes to each queue in turn. `routes` has an exchange and a key for each."""

    def __init__(self, vhost, ledger, routes, interval):
        super().__init__(vhost, "publisher", interval)
        self.ledger = ledger
        self.turns = itertools.cycle(routes.items())

    def serve(self, channel):
        while not self.stopping.wait(self.delay):
            self.publish(channel, *next(self.turns))

    def publish(self, channel, queue, route):
        # Without the mandatory flag, a moment without a binding loses a confirmed message.
        self.ledger.publish(channel, route, queue, mandatory=False)


class Consumer(Application):
    """Consumes queues on one connection. Like most clients, it ignores basic.cancel."""

    def __init__(self, vhost, name, queues, delay=1, prefetch=5):
        super().__init__(vhost, name, delay)
        self.queues = queues
        self.prefetch = prefetch
        self.exclusive = False
        self.work = 0  # seconds for each message
        self.handled = collections.Counter()  # by message id
        self.longest_pause = 0  # seconds between two messages of a queue
        self._latest = {}

    def serve(self, channel):
        channel.basic_qos(prefetch_count=self.prefetch)
        for queue in self.queues:
            channel.basic_consume(queue, functools.partial(self.handle, queue),
                                  exclusive=self.exclusive)
        self.listen(channel)

    def listen(self, channel):
        while channel.is_open and not self.stopping.is_set():
            channel.connection.process_data_events(0.2)

    def handle(self, queue, channel, method, properties, _body):
        now = time.monotonic()
        self.longest_pause = max(self.longest_pause, now - self._latest.get(queue, now))
        self._latest[queue] = now
        if self.work:
            time.sleep(self.work)
        self.handled[properties.message_id] += 1
        channel.basic_ack(method.delivery_tag)


def await_consumers(vhost, count):
    """Wait until the management API, which lags, shows consumers with their connections."""
    def are_shown():
        consumers = broker.api("GET", f"consumers/{vhost.name}")
        return sum(bool(each["channel_details"]) for each in consumers) >= count

    broker.wait_until(are_shown, "the management API shows the consumers")


def await_polling(vhost, queue=None):
    """Wait until the management API, which lags, shows a worker that finds its queue empty.

    Without `queue`, any queue of the virtual host will do.
    """
    def is_shown():
        path = f"queues/{vhost.name}"
        found = [broker.api("GET", f"{path}/{queue}")] if queue else broker.api("GET", path)
        return any(each.get("message_stats", {}).get("get_empty", 0) > 1 for each in found)

    broker.wait_until(is_shown, "the management API shows the worker")
