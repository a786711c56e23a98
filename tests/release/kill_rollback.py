"""Runs a live switch under alarms, and kills its rollback once it has set messages aside.

    kill_rollback.py PROGRAM ARGUMENT...

No consumer may return, so that the trial fails. Events 6 to 8 reach "billing" just before
the rollback's alarm, so they can leave that queue only for a rescue file.
"""

import os
import signal
import subprocess
import sys
from pathlib import Path

from harness import broker, live_hold, relay

# The class and method ids, a reserved field, and the queue's name.
DELETE = b"\0\x32\0\x28\0\0\x07billing"


def publish(event):
    headers = {"x-lily-event-id": f"5ac1e9a0-0000-4000-8000-{event:012}", "shelf": ["ü", event]}
    broker.api("POST", "exchanges/release/amq.default/publish", {
        "routing_key": "billing", "payload": f"late {event}", "payload_encoding": "string",
        "properties": {"content_type": "text/plain", "delivery_mode": 2, "headers": headers}})


def begin_hold():
    if len(hold.lengths) == 1:
        switch.send_signal(signal.SIGSTOP)
        for event in 6, 7, 8:
            publish(event)
    live_hold.raise_alarm()
    switch.send_signal(signal.SIGCONT)


def kill_at_deletion(data):
    if DELETE in data and any(Path().glob("lilyq-rescue-*")):
        switch.kill()
        raise ConnectionAbortedError


port = broker.setting("PORT")
with (live_hold.Hold(begin_hold, live_hold.clear_alarm) as hold,
      relay.Relay(port, relay.Watch, kill_at_deletion) as proxy):
    switch = subprocess.Popen([*sys.argv[1:], "--hold-publishers", hold.command], env={
        **os.environ, "LILYQ_URL": os.environ["LILYQ_URL"].replace(f":{port}", f":{proxy.port}")})
    switch.wait()
live_hold.clear_alarm()
live_hold.await_no_alarm()
sys.exit(switch.returncode != -signal.SIGKILL)
