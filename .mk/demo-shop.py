"""The application of .mk/demo: it sends and handles orders until it gets SIGTERM.

It is in a rolling deployment: release 1 declares a classic queue, and release 2 a quorum queue.
Each tries again a second after it was closed or refused, as most clients do.
Exits with 1 unless every confirmed order was handled.
"""

import contextlib
import itertools
import os
import signal
import sys
import threading
import time

import pika

PATIENCE = 60  # seconds for the last orders

sent = set()
handled = []  # pairs of a time and an order
stopping = threading.Event()


def connect(name):
    parameters = pika.URLParameters(os.environ["LILYQ_URL"].replace(
        "@", f":{os.environ['LILYQ_PASSWORD']}@"))
    parameters.client_properties = {"connection_name": name}
    return pika.BlockingConnection(parameters).channel()


def consume(release, queue_type):
    while True:
        with contextlib.suppress(pika.exceptions.AMQPError):
            channel = connect(release)
            with channel.connection:
                channel.queue_declare("orders", durable=True,
                                      arguments={"x-queue-type": queue_type})
                channel.queue_bind("orders", "shop", "order.new")
                for method, _, order in channel.consume("orders"):
                    handled.append((time.monotonic(), int(order)))
                    channel.basic_ack(method.delivery_tag)
        time.sleep(1)


def publish():
    channel = None
    for order in itertools.count():
        if stopping.wait(0.05):
            return
        with contextlib.suppress(pika.exceptions.AMQPError):
            if not channel or channel.is_closed:
                channel = connect("checkout")
                channel.confirm_delivery()
            channel.basic_publish("shop", "order.new", str(order))
            sent.add(order)


def main():
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    for release in ("shop-1", "classic"), ("shop-2", "quorum"):
        threading.Thread(target=consume, args=release, daemon=True).start()
    publish()
    deadline = time.monotonic() + PATIENCE
    while sent - {order for _, order in handled}:
        if time.monotonic() > deadline:
            return 1
        time.sleep(0.1)
    pause = max(later - earlier for (earlier, _), (later, _) in itertools.pairwise(handled))
    print(f"The shop handled all {len(sent)} orders; its longest pause was {pause:.1f} s.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
