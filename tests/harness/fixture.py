"""A virtual host with a plan and numbered messages, for tests of `lilyq migrate`."""

import concurrent.futures
import contextlib
import itertools
import pathlib
import tempfile
import threading
import time
import traceback

import pika

from harness import broker, program, relay, tap, threads

# After the header of a section, this lets a classic entry with retries have bounds.
ACCEPTS_BOUNDS = " ; lilyq:ignore LQ001 a test"


def entry(name="jobs", limit=1000, dlq_limit=1000, **keys):
    """Return an entry whose routing key is its name and whose main queue has that limit."""
    keys = {"exchange_name": "shop", "routing_key": name, **keys}
    for role, messages in (("main", limit), ("retry_bucket", 1000), ("dead_letter", dlq_limit)):
        keys[f"retention.{role}_max_messages"] = messages
        keys[f"retention.{role}_max_bytes"] = "1GiB"
    return f"[queue:{name}]{ACCEPTS_BOUNDS}\n" + "".join(
        f"{key} = {value}\n" for key, value in keys.items())


def publish(channel, number, exchange="shop", key="jobs", **headers):
    """Publish one message with an event id, and wait for its confirm."""
    headers["x-lily-event-id"] = f"5ac1e9a0-0000-4000-8000-{number:012}"
    properties = pika.BasicProperties(delivery_mode=2, headers=headers)
    channel.basic_publish(exchange, key, str(number), properties, mandatory=True)


class CuttableLink(relay.Link):
    """A connection of the Relay below."""

    def __init__(self, cut, break_at):
        self.cut = cut
        self.break_at = break_at
        self.linger = 0  # seconds until the broker learns that the client is gone

    def forward(self, side, data):
        if self.cut.is_set():
            raise ConnectionAbortedError
        if side == relay.CLIENT and self.break_at and self.break_at[0] in data:
            self.break_at.pop(0)
            raise ConnectionAbortedError
        super().forward(side, data)

    def finish(self, side):
        time.sleep(self.linger)
        self.disconnect()


class Relay(relay.Relay):
    """Forwards to a port of the broker, except while `cut` is set."""

    def __init__(self, setting):
        self.cut = threading.Event()
        self.break_at = []  # requests, each of which in turn ends its connection
        super().__init__(broker.setting(setting), CuttableLink, self.cut, self.break_at)

    def drop_clients(self):
        """Close the present connections, at first on the clients' side only."""
        for link in list(self.links):
            link.linger = 6
            link.disconnect([relay.CLIENT])


class Fixture:
    """Runs lilyq in one virtual host, and reads what its queues hold."""

    def __init__(self, vhost, directory):
        self.vhost = vhost
        self.lilyq = program.Lilyq(vhost, directory)
        self.file = pathlib.Path(directory, "lilyq.ini")

    def run(self, plan, *arguments, status=0, port=None):
        """Run a command on a plan, and check its exit status."""
        self.file.write_text(plan)
        result = self.lilyq.run(*arguments, port=port)
        assert result.status == status, result
        return result

    def fill(self, numbers, exchange="shop", key="jobs"):
        """Publish a message for each number."""
        for number in numbers:
            publish(self.vhost.channel, number, exchange, key)

    def set_policy(self, pattern, definition):
        """Set somebody else's policy for queues."""
        broker.api("PUT", f"policies/{self.vhost.name}/theirs",
                   {"pattern": pattern, "definition": definition, "apply-to": "queues"})

    def take(self, queue="jobs"):
        """Empty a queue, and return the numbers of its messages in order."""
        self.vhost.reconnect()
        count = self.vhost.ready(queue)
        deliveries = self.vhost.channel.consume(queue, auto_ack=True)
        return [int(next(deliveries)[2]) for _ in range(count)]

    def assert_in_service(self):
        """Check that the main queue is bound, and that no temporary queue is left."""
        topology = self.vhost.topology()
        assert ("shop", "jobs", "jobs") in topology.bindings, topology
        assert not any(name.endswith(".lilyq-migrate") for name in topology.queues), topology

    @contextlib.contextmanager
    def publishing(self, first, pause, exchange="shop"):
        """Publish from before a `with` block until its end; yields the confirmed numbers.

        A full queue may refuse a message. A returned or unanswered message fails the case.
        """
        channel, confirmed, stop = self.vhost.connect(), [], threading.Event()

        def send(number):
            with contextlib.suppress(pika.exceptions.NackError):
                publish(channel, number, exchange)
                confirmed.append(number)

        def loop():
            for number in itertools.count(first + 1):
                if stop.wait(pause):
                    return
                send(number)

        send(first)
        thread = threading.Thread(target=loop, name="publisher", daemon=True)
        thread.start()
        try:
            yield confirmed
        finally:
            stop.set()
            thread.join(broker.PATIENCE)
        assert not thread.is_alive(), "the broker has not answered the publisher"

    def once_unbound(self, action):
        """Call `action` in the background once the main queue has lost its binding."""
        in_background(lambda: ("shop", "jobs", "jobs") not in self.vhost.topology().bindings,
                      action)


def in_background(condition, action):
    """Call `action` in a thread once the condition holds."""
    def watch():
        broker.wait_until(condition, "the run has come that far")
        action()

    threading.Thread(target=watch, daemon=True).start()


def watched_threads():
    """Return threads.watched() for a block whose virtual host is deleted afterwards.

    A thread that still uses the virtual host then gets an error from the broker.
    """
    return threads.watched((broker.ApiError, pika.exceptions.AMQPError))


@contextlib.contextmanager
def fixture():
    """Yield a Fixture whose virtual host and directory are deleted afterwards."""
    with (broker.Vhost("migrate") as vhost, tempfile.TemporaryDirectory() as directory,
          watched_threads()):
        yield Fixture(vhost, directory)


def failure_of(case):
    """Run a case, and return its traceback, or "" if it passes."""
    try:
        with fixture() as test:
            case[0](test, *case[1:])
    except Exception:
        return traceback.format_exc()
    return ""


def run_cases(cases, at_once=8, alone=()):
    """Run the cases, `at_once` at a time, and then the cases that must run alone. Print TAP.

    lilyq keeps its real deadlines, which more cases at a time can make it miss.
    """
    tap.plan(len(cases) + len(alone))
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        failures = list(pool.map(failure_of, cases))
    failures += map(failure_of, alone)
    for (function, *arguments), failure in zip([*cases, *alone], failures):
        name = " ".join([function.__name__.replace("_", " "), *map(str, arguments)])
        tap.result(not failure, name, failure)
    return tap.done()
