"""Draws the queues, the consumers and the fault of a live replacement."""

import collections
import json
import random
import signal

from harness.edits import binding, exchange, queue
from harness.fixture import entry

# What a consumer does, apart from consuming. Each seed's first consumer has the next habit.
HABITS = {
    "plain": "nothing else",
    "slow": "works through a backlog",
    "old release": "declares all its queues with the former arguments at each connect",
    "new release": "declares them with the new arguments once it was closed",
    "rolling": "is a new release, beside an old release on the same queues",
    "binding": "binds its queues at each connect",
    "vanishing": "ends when its connection is closed",
    "long task": "needs seconds for one message, beside an idle replica",
    "leaving": "ends in the middle of its backlog",
    "stuck": "acknowledges nothing",
    "fast": "connects again at once",
    "next release": "declares the new arguments from the start, beside an old release",
    "untyped": "declares all its queues without a type, and the file changes the default type",
    "countdown": "holds one message for ever, and handles the others",
}
KEEPING_UP = {"plain", "old release", "new release", "fast", "untyped", "binding"}
LATE = 6  # seconds after which a consumer of a bounded queue connects again
HARMLESS = ["plain", "plain", "slow", "new release", "binding", "fast"]

# The requests of lilyq that can set off a fault: the port and the bytes of each.
MOMENTS = {
    "bind": ("PORT", b"\x00\x32\x00\x14"),
    "unbind": ("PORT", b"\x00\x32\x00\x32"),
    "close": ("API_PORT", b"DELETE /api/connections/"),
    "delete": ("PORT", b"\x00\x32\x00\x28"),
    "publish": ("PORT", b"\x00\x3c\x00\x28"),
}
HELD = "hold"  # a further moment: the command of --hold-publishers has printed its line
SIGNALS = [signal.SIGKILL] * 3 + [signal.SIGINT, signal.SIGTERM]

UNCHANGED = ("audit", "mail")  # the first may share a connection with queues that change
ARCHIVE = "archive"  # has no consumer, and a long backlog
LIMIT = 50000  # messages
LOW_LIMIT = 200  # messages by name fill it during a pause, but the backlog does not
RETRY_DELAY = 1000  # milliseconds

Change = collections.namedtuple("Change", "kind old_type")
Client = collections.namedtuple("Client", "name habit queues delay")
Fault = collections.namedtuple("Fault", "signal moment count delay")


class Scenario:
    """A seed fixes all but the timing."""

    def __init__(self, seed, version):
        self.seed = seed
        rng = random.Random(f"live {seed}")
        self.command = rng.choice(["sync", "migrate"])
        self.has_entries = rng.random() < 0.25
        kinds = ["type", "type", "limit"] + ["single active consumer"] * (not self.has_entries)
        self.changes = {
            f"orders{number}": Change(rng.choice(kinds), rng.choice(["classic", "quorum"]))
            for number in range(rng.randint(1, 3))}
        habit = list(HABITS)[seed % len(HABITS)]
        if habit == "untyped" and version < (3, 11):  # it has no default type
            habit = "new release"
        self.clients = []
        self._add_client(habit, rng)
        for _ in range(rng.randint(0, 2)):
            self._add_client(rng.choice(HARMLESS), rng)
        self.sets_default_type = habit == "untyped"
        if self.sets_default_type:
            self._move_to_quorum(rng)
        self.clients.append(Client("mailer", "plain", ["mail"], 1))
        self.fault = None
        if rng.random() < 0.65:
            moment = rng.choice(list(MOMENTS))
            count = 1 if moment == "close" else rng.randint(1, 2 * len(self.changes))
            delay = rng.choice([0, 0, round(rng.uniform(0, 2), 2)])
            self.fault = Fault(rng.choice(SIGNALS), moment, count, delay)
        # These have a retry and a dead-letter queue, as each entry has.
        self.retrying = [name for name in self.changes
                         if rng.random() < 0.5 and not self.has_entries]
        # Every other message for these has an expiration. Their consumers would be in time.
        self.expiring = [name for name in self.changes if rng.random() < 0.5 and self.habits(name)
                         and self.habits(name) <= {"plain", "binding", "fast", "long task",
                                                   "untyped", "countdown"}]
        self.task_seconds = rng.choice([12, 25, 25]) if habit == "long task" else 0
        self.closes_busy = habit == "countdown" and rng.random() < 0.6
        # Each has its own generator, so that a new choice changes no other.
        self._draw_hold(random.Random(f"holds {seed}"))
        self._draw_requests(random.Random(f"requests {seed}"))
        self._draw_bounds(random.Random(f"bounds {seed}"))

    def __str__(self):
        changes = ", ".join(f"{kind} of {old_type}" + " with retries" * (name in self.retrying)
                            + " (expiring)" * (name in self.expiring)
                            + " (bounded)" * (name in self.bounded)
                            for name, (kind, old_type) in self.changes.items())
        clients = ", ".join(f"{each.habit} on {'+'.join(each.queues)} ({each.delay} s)"
                            for each in self.clients[:-1])
        if self.hold:
            clients += f"; by name to {'+'.join(self.by_name)}, held by {self.hold}"
        if self.rebound:
            clients += f"; each request binds {'+'.join(self.rebound)}"
        command = " ".join([self.command, *self.options, self.file_name])
        fault = self.fault and "{0.name} {3} s after {1} {2}".format(*self.fault)
        return f"seed {self.seed}: {command}; {changes}; {clients}; {fault or 'no fault'}"

    def _add_client(self, habit, rng):
        queues = sorted(rng.sample(list(self.changes), rng.randint(1, len(self.changes))))
        queues += ["audit"] * (rng.random() < 0.3)
        replicas = {"rolling": ["old release", "new release"], "long task": [habit, "plain"],
                    "next release": ["old release", habit]}
        for each in replicas.get(habit, [habit]):
            delay = 0.01 if each == "fast" else rng.choice([0.1, 1, 1, 3])
            self.clients.append(Client(f"shop-{len(self.clients)}", each, queues, delay))

    def _move_to_quorum(self, rng):
        """Change every type. Another application may fail the trial, which all then share."""
        self.command, self.has_entries = "sync", False
        if rng.random() < 0.4:
            self.changes["refunds"] = None
            self.clients.append(Client("refunder", "vanishing", ["refunds"], 1))
        self.changes = dict.fromkeys(self.changes, Change("type", "classic"))

    def _draw_hold(self, rng):
        """Add publishers by name, and the way in which they are held."""
        self.hold = rng.choices([None, "pause", "alarm"], [60, 34, 6])[0]
        self.by_name = []
        if not self.hold:
            return
        self.by_name = sorted(rng.sample(list(self.changes), rng.randint(1, len(self.changes))))
        if rng.random() < 0.4:
            self.by_name.append(self._add_queue(ARCHIVE, rng))
        if not self.fault and rng.random() < 0.7:
            self.fault = Fault(rng.choice(SIGNALS), HELD, rng.choice([1, 1, 2]) if self.deserted()
                               else 1, rng.choice([0, round(rng.uniform(0, 2), 2)]))

    def _draw_requests(self, rng):
        """Add a worker that polls, and a publisher that binds its queues at each request."""
        self.rebound = []
        if rng.random() < 0.25:
            self.rebound.append(rng.choice(list(self.changes)))
        if rng.random() < 0.25:
            name = self._add_queue("invoices", rng)
            self.clients.insert(-1, Client("poller", "polling", [name], rng.choice([0.1, 1])))
            self.rebound += [name] * (rng.random() < 0.6)
            self.by_name += [name] * (bool(self.hold) and rng.random() < 0.5)

    def _draw_bounds(self, rng):
        """Give a low limit to a queue that gets messages by name, and whose consumers keep up."""
        self.bounded = []
        if not self.hold and self.deserted() and rng.random() < 0.7:
            self.hold, self.by_name = rng.choice(["pause", "pause", "alarm"]), self.deserted()
        names = [name for name in self.by_name if self.habits(name) and name not in self.rebound
                 and self.habits(name) <= KEEPING_UP]
        # After a kill, nothing holds the publishers or empties the queue.
        is_killed = self.fault and self.fault.signal == signal.SIGKILL
        if not names or is_killed and rng.random() < 0.5:
            return
        if is_killed:
            self.fault = self.fault._replace(signal=signal.SIGTERM)
        deserted = [each for each in names if each in self.deserted()]
        self.bounded.append(rng.choice(deserted or names))
        self.clients = [each._replace(delay=LATE) if self.bounded[0] in each.queues else each
                        for each in self.clients]

    def _add_queue(self, name, rng):
        change = Change(rng.choice(["type", "limit"]), rng.choice(["classic", "quorum"]))
        self.changes[name] = Change("type", "classic") if self.sets_default_type else change
        return name

    @property
    def options(self):
        return ["--whole-file"] * self.sets_default_type + ["--close-busy"] * self.closes_busy

    @property
    def side_queues(self):
        return [f"{name}.{role}" for name in self.retrying for role in ("retry", "dead")]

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

    def blocked(self):
        """Return the queues that a consumer never lets become empty."""
        names = [name for name in self.changes if "stuck" in self.habits(name)]
        first = self.clients[0]
        # An alarm keeps lilyq from moving what a closed consumer gives back.
        is_closed = self.closes_busy and self.hold != "alarm"
        return names + first.queues[:1] * (first.habit == "countdown" and not is_closed)

    def text(self, is_new, vhost):
        """Return the file before or after the change."""
        queues = {name: {"x-queue-type": "classic", "x-max-length": LIMIT}
                  for name in (*self.changes, *UNCHANGED)}
        for name, (kind, old_type) in self.changes.items():
            changed = {"type": {"x-queue-type": "quorum" if old_type == "classic" else "classic"},
                       "limit": {"x-max-length": 2 * LIMIT},
                       "single active consumer": {"x-single-active-consumer": True}}[kind]
            queues[name] |= {"x-queue-type": old_type} | (changed if is_new else {})
            if name in self.retrying:
                queues |= with_retries(name, queues[name])
        for name in self.bounded:
            queues[name] = queues[name] | {
                "x-max-length": queues[name]["x-max-length"] // LIMIT * LOW_LIMIT}
        if self.sets_default_type and is_new:
            return with_quorum_default(as_definitions(queues), vhost)
        return (as_entries if self.has_entries else as_definitions)(queues)


def with_retries(name, arguments):
    """Return the arguments of a work queue, its retry queue and its dead-letter queue."""
    def leading_to(key):
        return arguments | {"x-dead-letter-exchange": "shop", "x-dead-letter-routing-key": key}

    return {name: leading_to(f"{name}.dead"),
            f"{name}.retry": leading_to(name) | {"x-message-ttl": RETRY_DELAY},
            f"{name}.dead": arguments}


def without_type(arguments):
    return {key: value for key, value in arguments.items() if key != "x-queue-type"}


def with_quorum_default(text, vhost):
    """Return definitions as a whole file, in which the default queue type is quorum."""
    return json.dumps({
        "vhosts": [{"name": vhost, "metadata": {"default_queue_type": "quorum"}}],
        **{kind: [each | {"vhost": vhost} for each in objects]
           for kind, objects in json.loads(text).items()}})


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
