"""A consumer in a thread of the test."""

import contextlib
import threading


@contextlib.contextmanager
def working(vhost, queue, handle=None, prefetch=10):
    """Consume a queue, and yield the list of the bodies that were acknowledged.

    `handle(channel, properties, body)` runs before each acknowledgement.
    """
    bodies, done, channel = [], threading.Event(), vhost.connect()

    def take(_channel, method, properties, body):
        if done.is_set():
            return
        if handle:
            handle(channel, properties, body)
        channel.basic_ack(method.delivery_tag)
        bodies.append(body)

    def consume():
        while not done.is_set():
            channel.connection.process_data_events(0.1)
        channel.connection.close()

    channel.basic_qos(prefetch_count=prefetch)
    channel.basic_consume(queue, take)
    thread = threading.Thread(target=consume)
    thread.start()
    try:
        yield bodies
    finally:
        done.set()
        thread.join()
