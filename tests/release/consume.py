"""Consumes a queue without acknowledging, until its connection is closed. Prints a line first.

    consume.py URL QUEUE
"""

import contextlib
import sys

import pika

channel = pika.BlockingConnection(pika.URLParameters(sys.argv[1])).channel()
channel.basic_qos(prefetch_count=1)
channel.basic_consume(sys.argv[2], lambda *_: None)
print("consuming", flush=True)
with contextlib.suppress(pika.exceptions.AMQPError):
    channel.start_consuming()
