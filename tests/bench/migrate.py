"""Times migrations, each beside its baseline. The limits are those for RabbitMQ 4.2.

A goal is what lilyq should reach. A limit guards against a slowdown. Exits with 1 if a
figure is over its limit. Arguments choose among the parts: backlog, sync, empty, many,
small, live and application.
"""

import contextlib
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator

import pika

import broker
import live_apps
from fixture import Fixture, entry, fixture
from live_scenario import as_definitions, with_retries
from messages import Ledger

BACKLOG = 50_000  # messages
BODY_BYTES = 1024
FEW = 100  # messages in each of several queues
KEYS = 1000
RECONNECT_DELAY = 1  # seconds
PERSISTENT = pika.BasicProperties(delivery_mode=2)


def definitions(names: list[str], queue_type: str, **arguments: int) -> str:
    """Return a file in which each queue gets all that its own topic exchange gets."""
    arguments = {"x-queue-type": queue_type, **arguments}
    flags = {"durable": True, "auto_delete": False}
    return json.dumps({
        "exchanges": [{"name": name, "type": "topic", **flags} for name in names],
        "queues": [{"name": name, "arguments": arguments, **flags} for name in names],
        "bindings": [{"source": name, "destination": name, "destination_type": "queue",
                      "routing_key": "#"} for name in names]})


def run(test: Fixture, command: str, text: str) -> tuple[float, float]:
    """Run lilyq on definitions, which must succeed; return its seconds and peak MiB."""
    file, peak = test.file.with_name("definitions.json"), test.file.with_name("peak")
    file.write_text(text)
    user, port, api_port = (broker.setting(name) for name in ("USER", "PORT", "API_PORT"))
    start = time.monotonic()
    subprocess.run(
        ["/usr/bin/time", "-o", peak, "-f", "%M", os.environ["LILYQ"], *command.split(), "-q",
         file, "--url", f"amqp://{user}@{broker.HOST}:{port}/{test.vhost.name}",
         "--management-url", f"http://{broker.HOST}:{api_port}"],
        env={**os.environ, "LILYQ_PASSWORD": broker.setting("PASSWORD")},
        stdout=subprocess.DEVNULL, check=True)
    return time.monotonic() - start, int(peak.read_text()) / 1024


def fill(test: Fixture, names: list[str], messages: int, keys: int, queue_type: str) -> None:
    """Declare queues, and give each numbered messages that have no id."""
    run(test, "apply", definitions(names, queue_type))
    channel = test.vhost.channel.connection.channel()  # without confirms
    for name in names:
        for number in range(messages):
            channel.basic_publish(name, f"key{number % keys}", f"{number:{BODY_BYTES}}", PERSISTENT)
    broker.wait_until(lambda: all(test.vhost.ready(name) == messages for name in names),
                      "the queues are filled")


def migrate(queues: int, messages: int, keys: int = 1, old: str = "classic",
            new: str = "quorum", command: str = "migrate") -> tuple[float, float]:
    """Return the seconds and peak MiB of a migration, which must keep every message."""
    names = [f"jobs{number}" for number in range(queues)]
    with fixture() as test:
        fill(test, names, messages, keys, old)
        figures = run(test, command, definitions(names, new, revision=2))
        queues_now = test.vhost.topology().queues
        assert queues_now == dict.fromkeys(names, {"x-queue-type": new, "revision": 2}), queues_now
        assert all(test.take(name) == list(range(messages)) for name in names)
    return figures


def shovel_twice(messages: int, queue_type: str, queues: int = 1) -> float:
    """Return the seconds of the two moves by which RabbitMQ's guide replaces each queue.

    The shovels of different queues run side by side.
    """
    names = [f"jobs{number}" for number in range(queues)]
    with fixture() as test:
        fill(test, names, messages, 1, "classic")
        uri, path = f"amqp:///{test.vhost.name}", f"parameters/shovel/{test.vhost.name}"
        for name in names:
            for suffix in ".temporary", ".new":
                test.vhost.channel.queue_declare(name + suffix, durable=True,
                                                 arguments={"x-queue-type": queue_type})
        start = time.monotonic()
        for source, target in ("", ".temporary"), (".temporary", ".new"):
            for name in names:
                broker.api("PUT", f"{path}/{name}{source}", {"value": {
                    "src-uri": uri, "src-queue": name + source,
                    "dest-uri": uri, "dest-queue": name + target, "ack-mode": "on-confirm",
                    "src-prefetch-count": 1000, "src-delete-after": messages}})
            while broker.api("GET", path):  # they delete themselves
                time.sleep(0.1)
        seconds = time.monotonic() - start
        assert all(test.vhost.ready(f"{name}.new") == messages for name in names)
    return seconds


def longest_pause(queues: int, messages: int) -> float:
    """Return the longest pause of a consumer under --live, less its own delay in reconnecting.

    Each queue has a backlog of `messages`, steady traffic, and a consumer with a connection.
    """
    names = [f"jobs{number}" for number in range(queues)]
    ledger = Ledger()
    with fixture() as test, contextlib.ExitStack() as running:
        fill(test, names, messages, 1, "classic")
        consumers = [live_apps.Consumer(test.vhost, name, [name], RECONNECT_DELAY, prefetch=100)
                     for name in names]
        for consumer in consumers:
            consumer.work = 0.01  # keeps the backlog until the run begins
            running.enter_context(consumer)
        routes = {name: (name, "key") for name in names}
        with live_apps.Publisher(test.vhost, ledger, routes, max(0.002, 0.02 / queues)):
            live_apps.await_consumers(test.vhost, queues)
            for consumer in consumers:
                consumer.work = consumer.longest_pause = 0
            run(test, "sync --live --yes", definitions(names, "quorum"))
        broker.wait_until(lambda: all(ledger.ids(each.name) <= each.handled.keys()
                                      for each in consumers), "every message is handled")
        assert all(each.handled[None] >= messages for each in consumers)  # the backlog has no ids
    return max(each.longest_pause for each in consumers) - RECONNECT_DELAY


class Release(live_apps.Consumer):
    """Declares all its queues at each connect: as quorum queues once it was closed."""

    @staticmethod
    def queues_of(queue_type: str) -> dict[str, dict]:
        return with_retries("jobs", {"x-queue-type": queue_type})

    def serve(self, channel) -> None:
        for name, arguments in self.queues_of("quorum" if self.errors else "classic").items():
            channel.queue_declare(name, durable=True, arguments=arguments)
            channel.queue_bind(name, "shop", name)
        super().serve(channel)


def application_pause(dead_letters: int) -> float:
    """Return the same for an application with a work, a retry and a dead-letter queue."""
    ledger = Ledger()
    with fixture() as test:
        run(test, "apply", as_definitions(Release.queues_of("classic")))
        channel = test.vhost.channel.connection.channel()  # without confirms
        for number in range(dead_letters):
            channel.basic_publish("shop", "jobs.dead", f"{number:{BODY_BYTES}}", PERSISTENT)
        broker.wait_until(lambda: test.vhost.ready("jobs.dead") == dead_letters, "it is filled")
        routes = {name: ("shop", name) for name in ("jobs", "jobs.retry")}
        with Release(test.vhost, "shop", ["jobs"], RECONNECT_DELAY, prefetch=100) as consumer:
            with live_apps.Publisher(test.vhost, ledger, routes, 0.02):
                live_apps.await_consumers(test.vhost, 1)
                consumer.longest_pause = 0
                run(test, "sync --live --yes", as_definitions(Release.queues_of("quorum")))
            broker.wait_until(lambda: ledger.ids() <= consumer.handled.keys(),
                              "every message is handled")
        assert test.take("jobs.dead") == list(range(dead_letters))
    return consumer.longest_pause - RECONNECT_DELAY


def migrate_entries(entries: int) -> float:
    """Return the seconds that entries of five queues take, which must keep every message."""
    names = [f"jobs{number}" for number in range(entries)]

    def plan(queue_type: str) -> str:
        return "".join(entry(name, queue_type=queue_type, retry_attempts=3) for name in names)

    with fixture() as test:
        test.run(plan("classic"), "apply")
        for name in names:
            test.fill(range(FEW), key=name)
        start = time.monotonic()
        test.run(plan("quorum"), "migrate")
        seconds = time.monotonic() - start
        assert all(test.take(name) == list(range(FEW)) for name in names)
    return seconds


def report(name: str, figure: float, goal: float, limit: float) -> bool:
    """Print a figure beside its goal and its limit; return whether it is over the limit."""
    verdict = "OVER THE LIMIT" if figure > limit else "goal missed" if figure > goal else "met"
    print(f"{name:60} {figure:7.2f} {goal:5} {limit:5}  {verdict}", flush=True)
    return figure > limit


def compare(name: str, seconds: float, baseline: float, goal: float, limit: float) -> bool:
    """Report the ratio of two times."""
    return report(f"{name}: {seconds:.1f} s, {baseline:.1f} s", seconds / baseline, goal, limit)


def backlog() -> Iterator[bool]:
    """Compare the migration of a long classic queue with two shovel moves."""
    for new, limit in ("quorum", 1.5), ("classic", 1.3):
        name = f"{BACKLOG} messages, classic to {new}"
        seconds, mebibytes = migrate(1, BACKLOG, new=new)
        yield compare(f"{name}, shovels", seconds, shovel_twice(BACKLOG, new), limit, limit)
        yield report(f"{name}, MiB", mebibytes, 50, 50)


def sync() -> Iterator[bool]:
    """Compare sync with migrate for a long queue: the medians of three runs in turns."""
    rounds = [[migrate(1, BACKLOG, command=command)[0] for command in ("sync --yes", "migrate")]
              for _ in range(3)]
    synced, migrated = (statistics.median(column) for column in zip(*rounds))
    yield compare(f"{BACKLOG} messages, sync to migrate", synced, migrated, 1.15, 1.15)


def empty() -> Iterator[bool]:
    """Time the whole run for an empty queue: its consumers are stopped for that long."""
    for old, limit in ("classic", 8), ("quorum", 14):
        yield report(f"empty queue, {old} to quorum, s", migrate(1, 0, old=old)[0], limit, limit)


def many() -> Iterator[bool]:
    """Compare many routing keys, queues and entries with one, from classic to quorum."""
    yield compare(f"{KEYS} routing keys to one", migrate(1, KEYS, KEYS)[0], migrate(1, KEYS)[0],
                  1.2, 1.2)
    yield compare("10 queues to one", migrate(10, FEW)[0], migrate(1, FEW)[0], 1.5, 1.3)
    one = migrate_entries(1)
    for entries, goal, limit in (10, 1.5, 1.35), (100, 5, 3.5):
        yield compare(f"{entries} entries to one", migrate_entries(entries), one, goal, limit)


def small() -> Iterator[bool]:
    """Compare many short queues with two shovel moves each, from classic to quorum."""
    yield compare("40 queues of 250 messages, shovels", migrate(40, 250)[0],
                  shovel_twice(250, "quorum", 40), 1.5, 1.5)


def live() -> Iterator[bool]:
    """Time the longest pause of a consumer while --live goes from classic to quorum."""
    for messages in 0, BACKLOG:
        yield report(f"--live, pause with a backlog of {messages}, s", longest_pause(1, messages),
                     3, 3)
    yield report("--live, pause with 60 queues, s", longest_pause(60, 0), 5, 5)


def application() -> Iterator[bool]:
    """Time that pause beside a long dead-letter queue, which changes too."""
    yield report(f"--live, pause with {BACKLOG} dead letters, s", application_pause(BACKLOG), 3, 3)


def main() -> bool:
    """Measure the chosen parts, or all; return whether a figure is over its limit."""
    parts = {part.__name__: part for part in (backlog, sync, empty, many, small, live,
                                              application)}
    chosen = [parts[name] for name in sys.argv[1:] or parts]
    print(f"{'':60} {'figure':>7} {'goal':>5} {'limit':>5}")
    return any([over for part in chosen for over in part()])


if __name__ == "__main__":
    raise SystemExit(main())
