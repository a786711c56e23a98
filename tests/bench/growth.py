#!/usr/bin/python3
"""Checks that ten times the definitions take at most 12 times the CPU time.

    growth.py BUILD [RUNS [INPUT...]]

Each input has objects that refer to each other. The figure is the median over pairs of runs.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

MAX_RATIO = 12
DIFF = ["diff", "--owns-vhost", "--definitions", "old.json", "new.json"]


def queue(name: str, vhost: str = "/", **arguments: object) -> dict:
    """Return a durable queue; the arguments lack their prefix."""
    return {"name": name, "vhost": vhost, "durable": True, "auto_delete": False,
            "arguments": {"x-" + key.replace("_", "-"): value for key, value in arguments.items()}}


def policy(name: str, pattern: str, definition: dict, scope: str = "queues") -> dict:
    """Return a policy."""
    return {"name": name, "vhost": "/", "pattern": pattern, "apply-to": scope, "priority": 0,
            "definition": definition}


def bound(queues: list[dict], **others: list[dict]) -> dict:
    """Return definitions in which a topic exchange leads to each queue."""
    return {"exchanges": [{"name": "in", "vhost": "/", "type": "topic", "durable": True}],
            "bindings": [{"source": "in", "vhost": "/", "destination": item["name"],
                          "destination_type": "queue", "routing_key": item["name"]}
                         for item in queues],
            "queues": queues, **others}


def shovels(size: int, new: bool) -> dict:
    """Every queue changes, and a shovel keeps one in four from being replaced."""
    return bound([queue(f"jobs.{i}", message_ttl=60_000_000 + new) for i in range(size)],
                 parameters=[{"vhost": "/", "component": "shovel", "name": f"out.{i}", "value": {
                     "src-uri": "amqp://", "src-queue": f"jobs.{i}",
                     "dest-uri": "amqp://far/other", "dest-queue": "all"}}
                     for i in range(0, size, 4)])


def policies(size: int, new: bool) -> dict:
    """Four queues share a policy, and every other policy is deleted."""
    return bound([queue(f"eu.shop{i // 4}.jobs{i % 4}") for i in range(size)],
                 policies=[policy(f"shop{i}", rf"(?i)^[[:alpha:]]+\Q.shop{i}.\E", {"max-length": 9})
                           for i in range(0, size // 4, 1 + new)])


def routes(size: int, new: bool) -> dict:
    """Every queue gets a type that ignores the policy with its dead-letter routing key."""
    queue_type = "quorum" if new else "classic"
    return bound([queue(f"jobs.{i}", queue_type=queue_type, dead_letter_exchange="in")
                  for i in range(size)],
                 policies=[policy("route", "^jobs", {"dead-letter-routing-key": "jobs.0"},
                                  "classic_queues")])


def vhosts(size: int, new: bool) -> dict:
    """Each vhost has one queue, which changes."""
    names = [f"customer{i}" for i in range(size // 4)]
    return {"vhosts": [{"name": name} for name in names],
            "queues": [queue("jobs", name, max_length=100 + new) for name in names]}


INPUTS = {"shovels": (shovels, DIFF), "policies": (policies, DIFF), "routes": (routes, DIFF),
          "patterns": (policies, ["lint", "old.json"]),
          "vhosts": (vhosts, ["diff", "--against", "old.json", "new.json"])}


def cpu_seconds(command: list, folder: Path) -> float:
    """Run lilyq, which must reach a verdict."""
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(status) not in (0, 3):
        sys.exit(f"FAILED: {command}")
    return usage.ru_utime + usage.ru_stime


def main(build: str, runs: str = "11", *chosen: str) -> bool:
    """Print the ratio of each input; return whether one is over the limit."""
    missed = False
    for name in chosen or INPUTS:
        make, words = INPUTS[name]
        command = [Path(build, "lilyq").resolve(), *words]
        with tempfile.TemporaryDirectory() as top:
            folders = {size: Path(top, str(size)) for size in (2000, 20_000)}
            for size, folder in folders.items():
                folder.mkdir()
                for file, new in ("old.json", False), ("new.json", True):
                    (folder / file).write_text(json.dumps(make(size, new)))
            pairs = [[cpu_seconds(command, folder) for folder in folders.values()]
                     for _ in range(int(runs))]
        ratio = statistics.median(large / small for small, large in pairs)
        print(f"{words[0]}, ten times the {name:10} {ratio:6.1f} ",
              f"{'MISSED' if ratio > MAX_RATIO else 'met'}: at most {MAX_RATIO}", flush=True)
        missed |= ratio > MAX_RATIO
    return missed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
