"""Runs a live switch, and kills it when it has deleted "billing" under a consumer.

    kill_switch.py URL PROGRAM ARGUMENT...

A consumer returns just before the first deletion. The second attempt then stores the name
of that connection, and deletes the queue before it closes the connection.

With --hold-publishers among the arguments, no consumer returns: the run is killed at the
first deletion, during its hold.
"""

import os
import signal
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

from harness import relay

# The class and method ids, a reserved field, and the queue's name.
DELETE = b"\0\x32\0\x28\0\0\x07billing"
DELETED = b"\0\x32\0\x29"

url, *command = sys.argv[1:]
consumers = []
is_held = "--hold-publishers" in command


class Killing(relay.Link):
    is_deleting = False

    def forward(self, side, data):
        if side == relay.CLIENT and DELETE in data and (consumers or is_held):
            self.is_deleting = True
        elif side == relay.CLIENT and DELETE in data:
            consumers.append(subprocess.Popen(
                [sys.executable, Path(__file__).with_name("consume.py"), url, "billing"],
                stdout=subprocess.PIPE))
            consumers[0].stdout.readline()
        elif side == relay.SERVER and self.is_deleting and DELETED in data:
            switch.kill()
        super().forward(side, data)


port = urlsplit(url).port
with relay.Relay(port, Killing) as proxy:
    switch = subprocess.Popen(command, env={
        **os.environ, "LILYQ_URL": os.environ["LILYQ_URL"].replace(f":{port}", f":{proxy.port}")})
    switch.wait()
for consumer in consumers:
    consumer.kill()
sys.exit(switch.returncode != -signal.SIGKILL)
