"""Measures how lilyq uses the management API. The limits are those for RabbitMQ 4.2.

Exits with 1 if a figure is over its limit. Arguments choose among the parts: diff, owner and
connections.
"""

import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import broker
import relay

LILYQ = os.environ["LILYQ"]
PAIRS = 15


def seconds(*command: str) -> float:
    """Return the time of a program, which must succeed."""
    start = time.monotonic()
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True,
                   env={**os.environ, "LILYQ_PASSWORD": broker.setting("PASSWORD")})
    return time.monotonic() - start


def urls(vhost: str, api_port: int) -> list[str]:
    """Return lilyq's options for the broker."""
    user, port = broker.setting("USER"), broker.setting("PORT")
    return ["--url", f"amqp://{user}@{broker.HOST}:{port}/{vhost}",
            "--management-url", f"http://{broker.HOST}:{api_port}"]


def write_large(folder: Path) -> Path:
    """Return a file of entries that have 4644 queues."""
    file = folder / "large.ini"
    file.write_bytes(subprocess.check_output([Path(__file__).with_name("generate"), "ceiling"]))
    return file


def diff(folder: Path) -> Iterator[tuple[str, float, float]]:
    """Compare diff of 4644 queues with one GET of their definitions, in turns."""
    file, port = write_large(folder), broker.setting("API_PORT")
    login = f"{broker.setting('USER')}:{broker.setting('PASSWORD')}"
    with broker.Vhost("bench") as vhost:
        words = ["-q", *urls(vhost.name, port), file]
        get = ["curl", "-sf", "-u", login,
               f"http://{broker.HOST}:{port}/api/definitions/{vhost.name}"]
        seconds(LILYQ, "apply", *words)
        pairs = [(seconds(LILYQ, "diff", *words), seconds(*get)) for _ in range(PAIRS)]
    ours, theirs = (statistics.median(column) for column in zip(*pairs))
    yield (f"diff to GET: {ours:.3f} s, {theirs:.3f} s",
           statistics.median(a / b for a, b in pairs), 1.3)


def owner(folder: Path) -> Iterator[tuple[str, float, float]]:
    """Compare diff and a repeated apply of 4644 queues with an owner and without, in turns.

    Each has its own vhost, since an owner's list makes the definitions larger for everybody.
    """
    file, port = write_large(folder), broker.setting("API_PORT")
    with broker.Vhost("bench") as first, broker.Vhost("bench") as second:
        owned = ["-q", "--owner", "bench", *urls(first.name, port), file]
        plain = ["-q", *urls(second.name, port), file]
        for words in owned, plain:
            seconds(LILYQ, "apply", *words)
        for name, command in ("diff", "diff"), ("apply again", "apply"):
            pairs = []
            for turn in range(PAIRS):
                # Each goes first in turn, since a run may pay for the broker's work after the last.
                order = -1 if turn % 2 else 1
                times = [seconds(LILYQ, command, *words) for words in (owned, plain)[::order]]
                pairs.append(times[::order])
            with_owner, without = (statistics.median(column) for column in zip(*pairs))
            yield (f"{name}, owner to none: {with_owner:.3f} s, {without:.3f} s",
                   statistics.median(a / b for a, b in pairs), 1.1)


def count_connections(file: Path, names: list[str]) -> dict[str, int]:
    """Return by command the connections of a run in vhosts where there is nothing to do."""
    file.write_text(json.dumps({
        "vhosts": [{"name": name} for name in names],
        "queues": [{"vhost": name, "name": "jobs", "durable": True} for name in names]}))
    seconds(LILYQ, "apply", "-q", "--whole-file", *urls(names[0], broker.setting("API_PORT")), file)
    counts = {}
    for command, *words in (("diff", file), ("apply", file), ("sync", "--yes", file),
                            ("prune", "--owns-vhost", "--expect", "0", file), ("export",)):
        with relay.Relay(broker.setting("API_PORT"), relay.Link) as api:
            seconds(LILYQ, command, "-q", "--whole-file", *urls(names[0], api.port), *words)
            counts[command] = len(api.links)
    return counts


def connections(folder: Path) -> Iterator[tuple[str, float, float]]:
    """Compare the connections to the API for 20 vhosts with those for 2."""
    with contextlib.ExitStack() as stack:
        names = [stack.enter_context(broker.Vhost("bench")).name for _ in range(20)]
        few, many = (count_connections(folder / "whole.json", names[:count]) for count in (2, 20))
    for command, count in many.items():
        yield (f"{command}: {count} connections for 20 vhosts, {few[command]} for 2",
               count / few[command], 1)


def main() -> bool:
    """Measure the chosen parts, or all; return whether a figure is over its limit."""
    parts = {part.__name__: part for part in (diff, owner, connections)}
    missed = False
    with tempfile.TemporaryDirectory() as folder:
        for part in sys.argv[1:] or parts:
            for name, figure, limit in parts[part](Path(folder)):
                verdict = "MISSED" if figure > limit else "met"
                print(f"{name:52} {figure:6.2f}  {verdict}: at most {limit}", flush=True)
                missed |= figure > limit
    return missed


if __name__ == "__main__":
    raise SystemExit(main())
