#!/usr/bin/python3
"""Deletes queues and exchanges and creates them anew, over and over.

    race.py VHOST TYPE/NAME...

TYPE is queues or exchanges. What it creates carries the argument x-racer.
Prints a line when it has created all of them, and then one for each thing that it finds without,
which somebody else created.
"""

import itertools
import sys

from harness import broker

QUEUE = {"durable": True, "arguments": {"x-racer": "yes"}}
EXCHANGE = {"type": "direct", **QUEUE}


def ask(method, path, body=None):
    """Return the answer, or None if the request loses the race."""
    try:
        return broker.api(method, path, body, expects_500=True)
    except broker.ApiError:
        return None


def main(vhost, *things):
    for turn in itertools.count():
        for thing in things:
            kind, name = thing.split("/")
            path = f"{kind}/{vhost}/{name}"
            found = ask("GET", path)
            if turn > 0 and found and "x-racer" not in found["arguments"]:
                print("somebody else created", name, flush=True)
            ask("DELETE", path)
            ask("PUT", path, QUEUE if kind == "queues" else EXCHANGE)
        if turn == 0:
            print("begun", flush=True)


main(*sys.argv[1:])
