"""Consumes queues without acknowledging, until its connection is closed.

    [CLIENT=NAME] [POLL=QUEUE] consume.py URL [QUEUE...]

Once it has attached, it prints the broker's name for the connection. With POLL, it also
fetches from that queue with basic.get, ten times a second.
"""

import contextlib
import os
import sys

import pika

# The stored messages have a timestamp on which pika would drop the connection.
pika.BasicProperties.decode = lambda self, *_: self

parameters = pika.URLParameters(sys.argv[1])
if "CLIENT" in os.environ:
    parameters.client_properties = {"connection_name": os.environ["CLIENT"]}
connection = pika.BlockingConnection(parameters)
channel = connection.channel()
channel.basic_qos(prefetch_count=1)
for queue in sys.argv[2:]:
    channel.basic_consume(queue, lambda *_: None)
link = connection._impl._transport._sock  # pika has no public way to the local port
print("{}:{} -> {}:{}".format(*link.getsockname(), *link.getpeername()), flush=True)
with contextlib.suppress(pika.exceptions.AMQPError):
    while connection.is_open:
        if "POLL" in os.environ:
            channel.basic_get(os.environ["POLL"])
            connection.sleep(0.1)
        else:
            connection.process_data_events(None)
