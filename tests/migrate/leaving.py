"""Relays that stop a consumer just after lilyq has counted it.

    leaving.py PORT API_PORT URL QUEUE PID

Prints the two ports that it listens on. Once the broker has reported a consumer of QUEUE, lilyq's
next count waits until the process PID is killed, and the broker at URL has no such consumer.
"""

import os
import re
import signal
import struct
import sys
import threading

import pika

from harness import broker, relay


class Counting(relay.Link):
    """Sets an event at a queue.declare-ok with one consumer, and any number of messages."""

    def __init__(self, queue, counted):
        start = struct.pack(">HHB", 50, 11, len(queue)) + queue.encode()
        self.answer = re.compile(re.escape(start) + rb"....\0\0\0\x01", re.DOTALL)
        self.counted = counted
        self.received = b""

    def forward(self, side, data):
        if side == relay.SERVER:
            self.received += data
            if self.answer.search(self.received):
                self.counted.set()
        super().forward(side, data)


def main(port, api_port, url, queue, pid):
    counted, stopped = threading.Event(), threading.Event()

    def stop_consumer(request):
        # A count begins with the totals of the management API.
        is_count = broker.TOTALS_PARAMETER.encode() in request
        if not is_count or not counted.is_set() or stopped.is_set():
            return
        stopped.set()
        os.kill(int(pid), signal.SIGTERM)
        with pika.BlockingConnection(pika.URLParameters(url)) as connection:
            channel = connection.channel()
            broker.wait_until(
                lambda: not channel.queue_declare(queue, passive=True).method.consumer_count,
                "the consumer is gone")

    print(relay.Relay(port, Counting, queue, counted).port,
          relay.Relay(api_port, relay.Watch, stop_consumer).port, flush=True)
    signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
