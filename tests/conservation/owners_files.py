"""The files of an owner, and the objects that they stand for, worked out without lilyq.

A file is a tuple of subscribers. An object is one of the named tuples below, so that sets
of objects can be compared with what `exported_objects` reads from a broker.
"""

import json
import re
from collections import namedtuple
from dataclasses import dataclass

from harness import edits

LONG_DELAY = 300000  # milliseconds; the test dead-letters such messages itself
LIMIT = 100000  # messages; no queue gets full
BYTES = 10**8

Exchange = namedtuple("Exchange", "name type")
Queue = namedtuple("Queue", "name arguments")
Binding = namedtuple("Binding", "source key destination destination_type", defaults=["queue"])
Policy = namedtuple("Policy", "name pattern definition")
# One of lilyq's policies, once for each quorum queue that its pattern matches.
Coverage = namedtuple("Coverage", "policy queue tag", defaults=["covers"])


def frozen(table):
    return tuple(sorted(table.items()))


@dataclass(frozen=True)
class Subscriber:
    """A queue with its dead-letter queue and its delay queues."""

    origin: str  # its first name
    name: str
    is_entry: bool  # it has the objects of an entry, even in a definitions file
    exchange: str
    keys: tuple  # an entry has one
    type: str
    retries: int
    delay: int
    limit: int = LIMIT
    dead_letters: str = "arguments"  # what sets the route: that, "policy" or ""
    has_policy: bool = False
    has_fanout: bool = False  # an exchange of its own lies between `exchange` and the queue
    renamed_from: str = ""

    @property
    def dlq(self):
        return self._dlq_of(self.name)

    def _dlq_of(self, name):
        return name + (".dlq.v2" if self.is_entry else ".dead")

    @property
    def dlq_route(self):
        return self.exchange + (".dlx.v2" if self.is_entry else ".dead"), self.name

    @property
    def delays(self):
        """The milliseconds and the route of each delay queue, by its name."""
        name, times = self.name, [self.delay * 2**attempt for attempt in range(self.retries)]
        if self.is_entry:
            return {f"{name}.retry.v2.{ms}ms":
                    (ms, (f"{self.exchange}.retry.v2", f"{name}.retry.{ms}ms")) for ms in times}
        return {f"{name}.delay.{ms}": (ms, (f"{self.exchange}.delay", f"{name}.{ms}"))
                for ms in times}

    @property
    def queues(self):
        return [self.name, *[self.dlq] * bool(self.dead_letters), *self.delays]

    @property
    def renames(self):
        """The new name of each renamed queue, by its former name."""
        former = self.renamed_from
        pairs = [(former, self.name), (self._dlq_of(former), self.dlq)]
        return {old: new for old, new in pairs if former and new in self.queues}

    def _queue(self, name, limit=LIMIT, **arguments):
        arguments |= {"queue_type": self.type, "max_length": limit}
        if self.is_entry:
            arguments |= {"max_length_bytes": BYTES, "overflow": "reject-publish"}
        return Queue(name, frozen({f"x-{key.replace('_', '-')}": value
                                   for key, value in arguments.items()}))

    def needs(self, queue):
        """Return one of its queues, with its policy and the route of its dead letters."""
        if queue == self.dlq:
            return {self._queue(queue)}
        if queue in self.delays:
            key = self.keys[0] if self.is_entry else f"{self.name}.again"
            return {self._queue(queue, message_ttl=self.delays[queue][0],
                                dead_letter_exchange=self.exchange, dead_letter_routing_key=key),
                    Exchange(self.exchange, "direct"), Binding(self.exchange, key, self.name)}
        exchange, key = self.dlq_route
        route = {"dead-letter-exchange": exchange, "dead-letter-routing-key": key}
        found = {self._queue(queue, self.limit,
                             **(route if self.dead_letters == "arguments" else {}))}
        if self.dead_letters:
            found |= {Exchange(exchange, "direct"), Binding(exchange, key, self.dlq),
                      self._queue(self.dlq)}
        definition = route if self.dead_letters == "policy" else {}
        if self.has_policy:
            definition["max-length-bytes"] = BYTES + self.limit
        if definition:
            found.add(Policy(f"{queue}-policy", f"^{queue}$", frozen(definition)))
        return found

    def objects(self):
        found = {Exchange(self.exchange, "direct")}.union(*map(self.needs, self.queues))
        target = self.name, "queue"
        if self.has_fanout:
            fanout = f"{self.origin}.in"
            found |= {Exchange(fanout, "fanout"), Binding(fanout, "", self.name)}
            target = fanout, "exchange"
        found |= {Binding(self.exchange, key, *target) for key in self.keys}
        for queue, (_, route) in self.delays.items():
            found |= {Exchange(route[0], "direct"), Binding(*route, queue)}
        return found

    def entry(self):
        keys = {"exchange_name": self.exchange, "routing_key": self.keys[0],
                "queue_type": self.type, "retry_attempts": self.retries,
                "retry_backoff_millis": self.delay, "max_retry_backoff_millis": 3 * LONG_DELAY}
        for role, limit in ("main", self.limit), ("retry_bucket", LIMIT), ("dead_letter", LIMIT):
            keys |= {f"retention.{role}_max_messages": limit, f"retention.{role}_max_bytes": BYTES}
        if self.renamed_from:
            keys["renamed_from"] = self.renamed_from
        return "; lilyq:ignore LQ001 a test\n" + section(f"queue:{self.name}", keys)


class File(tuple):
    """The subscribers of an owner, and the names that it retires."""

    def __new__(cls, subscribers, retired=()):
        file = super().__new__(cls, subscribers)
        file.retired = retired
        return file


def section(header, keys):
    return f"[{header}]\n" + "".join(f"{key} = {value}\n" for key, value in keys.items())


def queues_of(file):
    """Return the subscriber of each queue."""
    return {queue: each for each in file for queue in each.queues}


def objects_in(file):
    return set().union(*(each.objects() for each in file))


def renames_of(file):
    return {old: new for each in file for old, new in each.renames.items()}


def routes_of(file):
    """Return the queue for each exchange and key that publishers use."""
    return {(each.exchange, key): each.name for each in file for key in each.keys}


@dataclass(frozen=True)
class Owner:
    """How a team writes its file."""

    name: str
    has_entries: bool
    uses_option: bool  # or else the file names the owner
    has_policies: bool  # or else entries have `policies = no`
    bound_queue: str = ""  # which an application binds
    forgotten: tuple = ()  # the names of a provider's policies

    def __str__(self):
        in_file = "[broker]" if self.has_entries else "lilyq_owner"
        return (f"{'entries' if self.has_entries else 'definitions'}"
                f"{' with policies' * self.has_policies} "
                f"({'--owner' if self.uses_option else in_file})")

    @property
    def options(self):
        return ["--owner", self.name] * self.uses_option

    def write(self, file, directory):
        removals = {key: names for key, names in
                    (("retire", file.retired), ("forget", self.forgotten)) if names}
        if self.has_entries:
            keys = {} if self.uses_option else {"owner": self.name}
            keys |= {key: ", ".join(names) for key, names in removals.items()}
            keys |= {} if self.has_policies else {"policies": "no"}
            (directory / "lilyq.ini").write_text(
                "\n".join([section("broker", keys), *(each.entry() for each in file)]))
        else:
            document = self.document(file) | {f"lilyq_{key}": names
                                              for key, names in removals.items()}
            (directory / "definitions.json").write_text(json.dumps(document, indent=1))

    def document(self, file):
        document = {"exchanges": [], "queues": [], "bindings": [], "policies": []}
        if not self.uses_option:
            document["lilyq_owner"] = self.name
        former = {new: old for old, new in renames_of(file).items()}
        for each in sorted(objects_in(file), key=str):
            if isinstance(each, Exchange):
                document["exchanges"].append(edits.exchange(*each))
            elif isinstance(each, Binding):
                document["bindings"].append(edits.binding(
                    each.source, each.destination, each.key, kind=each.destination_type))
            elif isinstance(each, Policy):
                document["policies"].append(edits.policy(*each[:2], dict(each.definition)))
            else:
                document["queues"].append(queue := edits.queue(each.name, None,
                                                               **dict(each.arguments)))
                if each.name in former:
                    queue["renamed_from"] = former[each.name]
                if each.name == self.bound_queue:
                    queue["foreign_bindings"] = True
        return document

    def with_policies(self, objects, version):
        """Add lilyq's policies for the queues among these objects."""
        found = set(objects)
        for each in objects if self.has_policies else ():
            if isinstance(each, Queue) and ("x-queue-type", "quorum") in each.arguments:
                entry = re.sub(r"\.(dlq\.v2|retry\.v2\.\d+ms)$", "", each.name)
                if not each.name.endswith(".dlq.v2"):
                    found.add(Coverage(f"lilyq-at-least-once:{entry}", each.name))
                elif version >= (4, 0):
                    found.add(Coverage(f"lilyq-dlq:{entry}", each.name))
        return found


def exported_objects(definitions):
    """Return the objects of an export, without lilyq's own."""
    def is_own(name):
        return name.startswith(("lilyq.owner.", "lilyq.migrate.", "lilyq.lock."))

    found = {Exchange(each["name"], each["type"]) for each in definitions["exchanges"]
             if not is_own(each["name"])}
    found |= {Queue(each["name"], frozen({"x-queue-type": "classic"} | each["arguments"]))
              for each in definitions["queues"] if not is_own(each["name"])}
    found |= {Binding(each["source"], each["routing_key"], each["destination"],
                      each["destination_type"])
              for each in definitions["bindings"] if not is_own(each["source"])}
    quorum = [each["name"] for each in definitions["queues"]
              if each["arguments"].get("x-queue-type") == "quorum"]
    for each in definitions["policies"]:
        pattern = each["pattern"].replace(r"\z", r"\Z")  # Python's spelling
        covered = {Coverage(each["name"], name) for name in quorum
                   if each["name"].startswith("lilyq-") and re.search(pattern, name)}
        found |= covered or {Policy(each["name"], each["pattern"], frozen(each["definition"]))}
    return found
