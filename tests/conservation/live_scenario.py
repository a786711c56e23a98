"""Draws the queues, the consumers and the fault of a live replacement."""

import collections
import json
import random
import signal

from edits import binding, exchange, queue
from fixture import entry

# What a consumer does, apart from consuming. Each seed's first consumer has the next habit.
HABITS = {
    "plain": "nothing else",
    "slow": "works through a backlog",
    "old release": "declares its queues with the former arguments at each connect",
    "new release": "declares them with the new arguments once it was closed",
    "rolling": "is a new release, beside an old release on the same queues",
    "binding": "binds its queues at each connect",
    "vanishing": "ends when its connection is closed",
    "long task": "needs seconds for one message",
    "leaving": "ends in the middle of its backlog",
    "stuck": "acknowledges nothing",
    "fast": "connects again at once",
}
HARMLESS = ["plain", "plain", "slow", "new release", "binding", "fast"]

# The requests of lilyq that can set off a fault: the port and the bytes of each.
MOMENTS = {
    "bind": ("PORT", b"\x00\x32\x00\x14"),
    "unbind": ("PORT", b"\x00\x32\x00\x32"),
    "close": ("API_PORT", b"DELETE /api/connections/"),
    "delete": ("PORT", b"\x00\x32\x00\x28"),
    "publish": ("PORT", b"\x00\x3c\x00\x28"),
}
SIGNALS = [signal.SIGKILL] * 3 + [signal.SIGINT, signal.SIGTERM]

UNCHANGED = ("audit", "mail")  # the first may share a connection with queues that change
LIMIT = 50000  # messages

Change = collections.namedtuple("Change", "kind old_type")
Client = collections.namedtuple("Client", "name habit queues delay")
Fault = collections.namedtuple("Fault", "signal moment count delay")


class Scenario:
    """A seed fixes all but the timing."""

    def __init__(self, seed):
        self.seed = seed
        rng = random.Random(f"live {seed}")
        self.command = rng.choice(["sync", "migrate"])
        self.has_entries = rng.random() < 0.25
        kinds = ["type", "type", "limit"] + ["single active consumer"] * (not self.has_entries)
        self.changes = {
            f"orders{number}": Change(rng.choice(kinds), rng.choice(["classic", "quorum"]))
            for number in range(rng.randint(1, 3))}
        self.clients = []
        self._add_client(list(HABITS)[seed % len(HABITS)], rng)
        for _ in range(rng.randint(0, 2)):
            self._add_client(rng.choice(HARMLESS), rng)
        self.clients.append(Client("mailer", "plain", ["mail"], 1))
        self.fault = None
        if rng.random() < 0.65:
            moment = rng.choice(list(MOMENTS))
            count = 1 if moment == "close" else rng.randint(1, 2 * len(self.changes))
            delay = rng.choice([0, 0, round(rng.uniform(0, 2), 2)])
            self.fault = Fault(rng.choice(SIGNALS), moment, count, delay)

    def __str__(self):
        changes = ", ".join(f"{kind} of {old_type}" for kind, old_type in self.changes.values())
        clients = ", ".join(f"{each.habit} on {'+'.join(each.queues)}"
                            for each in self.clients[:-1])
        fault = self.fault and "{0.name} {3} s after {1} {2}".format(*self.fault)
        return (f"seed {self.seed}: {self.command} {self.file_name}; {changes}; {clients}; "
                f"{fault or 'no fault'}")

    def _add_client(self, habit, rng):
        queues = sorted(rng.sample(list(self.changes), rng.randint(1, len(self.changes))))
        queues += ["audit"] * (rng.random() < 0.3)
        for each in ("old release", "new release") if habit == "rolling" else (habit,):
            delay = 0.01 if each == "fast" else rng.choice([0.1, 1, 1, 3])
            self.clients.append(Client(f"shop-{len(self.clients)}", each, queues, delay))

    @property
    def file_name(self):
        return "lilyq.ini" if self.has_entries else "definitions.json"

    def habits(self, *queues):
        """Return the habits of the consumers of these queues."""
        return {each.habit for each in self.clients if set(queues) & set(each.queues)}

    def deserted(self):
        """Return the queues that have consumers, of which none can attach to the new queue."""
        return [name for name in self.changes if self.habits(name)
                and self.habits(name) <= {"old release", "vanishing", "leaving"}]

    def text(self, is_new):
        """Return the file before or after the change."""
        queues = {name: {"x-queue-type": "classic", "x-max-length": LIMIT}
                  for name in (*self.changes, *UNCHANGED)}
        for name, (kind, old_type) in self.changes.items():
            changed = {"type": {"x-queue-type": "quorum" if old_type == "classic" else "classic"},
                       "limit": {"x-max-length": 2 * LIMIT},
                       "single active consumer": {"x-single-active-consumer": True}}[kind]
            queues[name] |= {"x-queue-type": old_type} | (changed if is_new else {})
        return (as_entries if self.has_entries else as_definitions)(queues)


def as_definitions(queues):
    """Return a file for queues, given their arguments. A queue's name is its routing key."""
    return json.dumps({
        "exchanges": [exchange("shop", "direct")],
        "queues": [queue(name, None, **arguments) for name, arguments in queues.items()],
        "bindings": [binding("shop", name, name) for name in queues]})


def as_entries(queues):
    return "".join(
        entry(name, arguments["x-max-length"], queue_type=arguments["x-queue-type"],
              retry_attempts=1) for name, arguments in queues.items())
