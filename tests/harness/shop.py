"""A hand-made topology without an entry file, for tests of `lilyq dlq --dlq`."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import traceback

import jsonschema
import pika

from harness import broker, tap
from harness.fixture import watched_threads

ROOT = pathlib.Path(__file__).resolve().parents[2]
AMQP, API, BOTH = [False], [True], [False, True]  # whether a case gets the management API


def validate(document, name):
    """Return the document if it fits its published schema."""
    schema = json.loads((ROOT / f"man/schema/lilyq-dlq-{name}.schema.json").read_text())
    jsonschema.validate(document, schema)
    return document


def api_option():
    """Return the option that gives one command the management API."""
    return f"--management-url http://{broker.HOST}:{broker.setting('API_PORT')}"


class Shop:
    """The queues `billing` and `mail` subscribe to the same events, and share `dead`."""

    def __init__(self, vhost, directory, managed):
        self.vhost = vhost
        self.channel = vhost.channel
        self.directory = pathlib.Path(directory)
        self.managed = managed  # whether lilyq gets the management API
        self.user = broker.setting("USER")
        self.channel.exchange_declare("events", "topic", durable=True)
        self.channel.exchange_declare("dlx", "topic", durable=True)
        self.declare("dead")
        self.channel.queue_bind("dead", "dlx", "order.#")
        for queue in "billing", "mail":
            self.declare(queue, dead_letter_exchange="dlx")
            self.channel.queue_bind(queue, "events", "order.#")

    def declare(self, queue, **arguments):
        self.channel.queue_declare(queue, durable=True, arguments={
            "x-" + name.replace("_", "-"): value for name, value in arguments.items()})

    def put(self, count=1, queue="dead", headers=None):
        """Publish identical messages without ids."""
        for _ in range(count):
            self.channel.basic_publish("", queue, "same", pika.BasicProperties(headers=headers))

    def fail(self, queue, key="order.created"):
        """Publish an event that one subscriber rejects and the other handles."""
        before = self.vhost.ready("dead")
        self.channel.basic_publish("events", key, queue)
        self.reject(queue)
        self.take("mail" if queue == "billing" else "billing")
        self.wait_for(before + 1)

    def reject(self, queue):
        self.channel.basic_reject(self.channel.basic_get(queue)[0].delivery_tag, requeue=False)

    def wait_for(self, count, queue="dead"):
        broker.wait_until(lambda: self.vhost.ready(queue) >= count, f"{queue} has {count}")

    def take(self, queue):
        """Consume a queue; return (method, properties, body) for each message."""
        return list(iter(lambda: self.channel.basic_get(queue, auto_ack=True), (None,) * 3))

    def counts(self, *queues):
        return [self.vhost.ready(queue) for queue in queues or ("dead", "billing", "mail")]

    def lines(self, name):
        return [json.loads(line) for line in (self.directory / name).read_text().splitlines()]

    def restrict(self, **permissions):
        """Run lilyq as a user with these permissions, and all others."""
        self.user = self.vhost.name
        self.vhost.put_user(self.user, broker.setting("PASSWORD"), "policymaker")
        broker.api("PUT", f"permissions/{self.vhost.name}/{self.user}",
                   {"configure": ".*", "write": ".*", "read": ".*", **permissions})

    def environment(self):
        """Return the variables that lead a program to the shop."""
        address = f"{broker.HOST}:{broker.setting('PORT')}"
        environment = {**os.environ, "LILYQ_PASSWORD": broker.setting("PASSWORD"),
                       "LILYQ_URL": f"amqp://{self.user}@{address}/{self.vhost.name}"}
        if self.managed:
            environment["LILYQ_MANAGEMENT_URL"] = (
                f"http://{broker.HOST}:{broker.setting('API_PORT')}")
        return environment

    def start(self, command, wrapper=()):
        return broker.Process(
            [*wrapper, os.environ["LILYQ"], *command.split(), "--connect-timeout=300"],
            cwd=self.directory, env=self.environment(), encoding="utf-8",
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run(self, command, status=0, says="", wrapper=()):
        """Check lilyq's exit status and a part of its messages; return its output."""
        process = self.start(command, wrapper)
        output, messages = process.communicate(timeout=broker.PATIENCE)
        assert process.returncode == status, (process.returncode, messages, output)
        assert says in " ".join(messages.split()), messages
        return output

    def replay(self, options, status=0, says=""):
        """Replay from `dead`, and return the report."""
        command = f"dlq replay --dlq dead --allow-no-consumer -o json {options}"
        return validate(json.loads(self.run(command, status, says)), "report")


@contextlib.contextmanager
def new_shop(managed):
    with (broker.Vhost("named") as vhost, tempfile.TemporaryDirectory() as directory,
          watched_threads()):
        yield Shop(vhost, directory, managed)


def failure_of(case, managed):
    """Run a case, and return its traceback, or "" if it passes."""
    try:
        with new_shop(managed) as shop:
            case(shop)
    except Exception:
        return traceback.format_exc()
    return ""


def run_cases(cases, names):
    """Run the named cases, or all, and print TAP; return the exit status."""
    runs = [(case, managed) for case, modes in cases.items() for managed in modes
            if not names or case.__name__ in names]
    tap.plan(len(runs))
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        failures = list(pool.map(failure_of, *zip(*runs)))
    for (case, managed), failure in zip(runs, failures):
        mode = "management API" if managed else "AMQP alone"
        tap.result(not failure, f"{case.__name__.replace('_', ' ')} ({mode})", failure)
    return tap.done()
