"""Runs of lilyq for any number of queues, whose round trips tests count and benchmarks time.

Each prepares a fixture, calls `run` with lilyq's arguments, checks that the work was done, and
returns what `run` returned. The arguments name files in the fixture's directory.
"""

import json
from collections.abc import Callable
from typing import TypeVar

from harness.fixture import Fixture, entry

Figure = TypeVar("Figure")
ENTRY_QUEUES = 5  # the main queue, three buckets and the dead-letter queue


def names_of(queues: int) -> list[str]:
    return [f"jobs{number}" for number in range(queues)]


def definitions(names: list[str], queue_type: str) -> str:
    """Return a file in which the exchange "shop" routes to each queue by its name."""
    flags = {"durable": True, "auto_delete": False}
    return json.dumps({
        "exchanges": [{"name": "shop", "type": "direct", **flags}],
        "queues": [{"name": name, "arguments": {"x-queue-type": queue_type}, **flags}
                   for name in names],
        "bindings": [{"source": "shop", "destination": name, "destination_type": "queue",
                      "routing_key": name} for name in names]})


def save(test: Fixture, name: str, text: str) -> str:
    """Write a file in the fixture's directory, and return its path."""
    path = test.file.with_name(name)
    path.write_text(text)
    return str(path)


def assert_declared(test: Fixture, names: list[str], queue_type: str) -> None:
    """Check that the vhost has the queues and bindings of `definitions`, and no others."""
    found = test.vhost.topology()
    assert found.queues == dict.fromkeys(names, {"x-queue-type": queue_type}), found
    # A replaced queue keeps the exchange by which its messages came.
    bindings = {each for each in found.bindings if not each[0].startswith("lilyq.migrate.")}
    assert bindings == {("shop", name, name) for name in names}, found


def replace(test: Fixture, run: Callable[..., Figure], queues: int, messages: int) -> Figure:
    """Turn classic queues, with so many messages each, into quorum queues."""
    names = names_of(queues)
    test.lilyq.require("apply", save(test, "old.json", definitions(names, "classic")))
    for name in names:
        test.fill(range(messages), key=name)
    figure = run("sync", "--yes", save(test, "new.json", definitions(names, "quorum")))
    assert_declared(test, names, "quorum")
    for name in names:
        assert test.take(name) == list(range(messages)), name
    return figure


def prune(test: Fixture, run: Callable[..., Figure], queues: int,
          queue_type: str = "classic") -> Figure:
    """Delete the entries that have so many queues, beside one entry that stays."""
    kept = entry("kept", retry_attempts=3)
    test.lilyq.require("apply", save(test, "new.ini", kept))
    wanted = test.vhost.topology()
    removed = "".join(entry(name, retry_attempts=3, queue_type=queue_type)
                      for name in names_of(queues // ENTRY_QUEUES))
    old = save(test, "old.ini", kept + removed)
    test.lilyq.require("apply", "--no-policies", old)  # the deletions of queues are the work
    assert len(test.vhost.topology().queues) == len(wanted.queues) + queues
    figure = run("prune", "--yes", "--against", old, save(test, "new.ini", kept))
    found = test.vhost.topology()
    assert found == wanted, found
    return figure


def declare(test: Fixture, run: Callable[..., Figure], queues: int) -> dict[str, Figure]:
    """Apply classic queues to an empty vhost, apply them again, and compare them."""
    names = names_of(queues)
    file = save(test, "new.json", definitions(names, "classic"))
    figures = {"apply, new": run("apply", file)}
    assert_declared(test, names, "classic")
    return {**figures, "apply, again": run("apply", file), "diff": run("diff", file)}
