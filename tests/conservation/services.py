"""Draws services with dead-letter routes, and edits their keys, exchanges and names together.

A service has a work queue and a dead-letter queue, and may have a delay queue. retries.py adds
limits and TTLs. routing.py decides whether the edit is safe, and routes.py deploys it.
"""

import copy
import random
import re
from dataclasses import dataclass

from harness.edits import Route, binding, exchange, policy, queue

import retries
from routing import Routing

DELAY = 10000  # milliseconds; on a busy machine, a backlog must still wait when the run begins
PARTS = "exchanges", "queues", "bindings", "policies"
# Which of the dead-letter settings a policy gives; the others are arguments.
BY_POLICY = [(), (), ("exchange", "routing-key"), ("exchange", "routing-key"), ("routing-key",)]


@dataclass
class Queue:
    """A queue and its dead-letter settings."""

    name: str
    kind: str
    exchange: str = None  # "" is the default exchange, and a name with "fanout" is of that type
    key: str = None
    by_policy: tuple = ()
    outranked: bool = False  # by a policy without dead-letter settings


class Service:
    """What a team would edit. The bindings follow from it."""

    def __init__(self, name, kind, rng, has_delay):
        self.name = name
        self.kind = kind  # of its exchanges
        self.entrances = [f"{name}.in"]  # exchanges
        self.keys = [f"{name}.eu", f"{name}-bulk.eu"]
        self.later_keys = [f"{name}-later.eu"]  # that lead to the delay queue
        self.taken_keys = []  # that come through another service's exchange
        self.unrouted_keys = [f"{name}-ping.eu"] * (rng.random() < 0.3)  # with no way out
        self.work, self.dead, self.delay = (
            Queue(name + suffix, rng.choice(["classic"] * 4 + ["quorum"]))
            for suffix in ("", ".dlq", ".delay"))
        self.retries = has_delay and rng.random() < 0.3  # rejected messages go to the delay queue
        if not has_delay:
            self.delay = None
        for each, _ in self.dead_letter_routes():
            each.exchange = rng.choice([f"{each.name}.dlx"] * 4 + [f"{each.name}.fanout", ""])
            each.key = rng.choice([None, None, f"{each.name}-out.eu"])
            each.by_policy = rng.choice(BY_POLICY)

    def queues(self):
        return [each for each in (self.work, self.dead, self.delay) if each]

    def pattern(self, key):
        return key.replace(".eu", ".*") if self.kind == "topic" else key

    def dead_letter_routes(self):
        """Return pairs of a queue and the queue that is meant to get its dead letters."""
        return [(self.work, self.delay if self.retries else self.dead),
                *[(self.delay, self.work)] * bool(self.delay)]

    def published_keys(self):
        return {self.work.name: self.keys,
                self.dead.name: [f"{self.name}-parked.eu"] * self.retries,
                **({self.delay.name: self.later_keys} if self.delay else {})}

    def held_keys(self, former):
        """Return the keys that messages can have in each queue, including the `former` keys."""
        held = {name: {*keys, *former.get(name, ())}
                for name, keys in self.published_keys().items()}
        held[self.work.name].update(self.taken_keys)
        for source, target in self.dead_letter_routes() * 2:
            held[target.name] |= ({target.name} if source.exchange == "" else
                                  {source.key} if source.key else held[source.name])
        return held

    def add_to(self, document, former):
        """Add the service's objects. Its dead-letter exchanges route the `former` keys too."""
        def bind(source, target, keys):
            kind = "fanout" if "fanout" in source else self.kind
            add(document, "exchanges", exchange(source, kind))
            for key in sorted(keys):
                pattern = "" if kind == "fanout" else self.pattern(key)
                add(document, "bindings", binding(source, target, pattern))

        for entrance in self.entrances:
            bind(entrance, self.work.name, self.unrouted_keys)
            for name, keys in self.published_keys().items():
                bind(entrance, name, keys)
        document["queues"].append(queue(self.dead.name, self.dead.kind))
        held = self.held_keys(former)
        for role, (source, target) in enumerate(self.dead_letter_routes()):
            if source.exchange:
                keys = [source.key] if source.key else held[source.name]
                bind(source.exchange, target.name, keys)
            self._add_queue(document, source, target.name, f"{self.name}-{role}")

    def _add_queue(self, document, source, target, policy_name):
        settings = {"exchange": source.exchange,
                    "routing-key": target if source.exchange == "" else source.key}
        arguments, definition = {"x-message-ttl": DELAY} if source is self.delay else {}, {}
        for name, value in settings.items():
            if value is not None and source.exchange is not None:
                if name in source.by_policy:
                    definition[f"dead-letter-{name}"] = value
                else:
                    arguments[f"x-dead-letter-{name}"] = value
        document["queues"].append(queue(source.name, source.kind, **arguments))
        pattern = f"^{re.escape(source.name)}$"
        if definition:
            document["policies"].append(policy(policy_name, pattern, definition))
        if source.outranked:
            document["policies"].append(
                {**policy(f"{self.name}-limit", pattern, {"max-length": 90000}), "priority": 1})


def add(document, part, item):
    if item not in document[part]:
        document[part].append(item)


class Scenario:
    """The file before and after its edit, and what the edit means for messages."""

    risk = "routes"

    def __init__(self, seed, _version):
        self.seed = seed
        self.rng = rng = random.Random(f"routes {seed}")
        kind = rng.choice(["direct", "direct", "topic"])
        before = [Service("mail", kind, rng, has_delay=rng.random() < 0.8),
                  Service("bill", kind, rng, has_delay=rng.random() < 0.2)]
        self.service, self.other = after = copy.deepcopy(before)
        self.keeps_publishers = rng.random() < 0.7  # their keys and exchanges stay bound
        self.keeps_dead_letters = rng.random() < 0.4  # the keys of the backlog stay bound
        self.moved_key = None
        self.edits = list(dict.fromkeys([EDITS[seed % len(EDITS)],
                                         *rng.sample(COMMON_EDITS, rng.randint(1, 3))]))
        # Two seeds in five put retries at risk, and make no other edit: its refusal would
        # hide theirs, and its duration would let them expire first.
        hazard = seed // 5 * 2 + seed % 5 if seed % 5 < 2 else None
        if hazard is not None:
            self.edits = []
        for edit in self.edits:
            edit(self)
        self.scope = rng.choice([["--owns-vhost"]] * 2 + [["--against", "old.json"]] * 2 + [[]])
        self.awaits_expiry = rng.random() < 0.5  # or rejects the messages of delay queues too
        self.names = {old.name: new.name for pair in zip(before, after)
                      for old, new in zip(*(each.queues() for each in pair))}
        self.old, self.new = ({part: [] for part in PARTS} for _ in range(2))
        for old, new in zip(before, after):
            old.add_to(self.old, {})
            new.add_to(self.new, {self.names[name]: keys for name, keys in old.held_keys({}).items()
                                  if self.keeps_dead_letters})
        if self.moved_key:
            self.new["bindings"] += [
                binding(entrance, self.other.work.name, self.service.pattern(self.moved_key))
                for entrance in self.service.entrances]
        self._add_untouched_queue(before[0])
        self._work_out_routes(before)
        self._add_limits(before, hazard)

    def __str__(self):
        words = [edit.__name__.replace("_", " ") for edit in self.edits] + [str(self.retries)]
        return (f"seed {self.seed}: {', '.join(words)}; "
                f"{' '.join(['sync --yes', *self.scope[:1]])}; {self.safety}")

    def some_queue(self):
        """Return a queue of the edited service that has dead-letter settings."""
        return self.rng.choice(self.service.dead_letter_routes())[0]

    def _add_untouched_queue(self, host):
        """Add a queue that shares the edited service's dead-letter queue, which it may forget."""
        source = self.rng.choice(["", "shared.dlx", "shared.dlx", "shared.dlx"])
        is_forgotten = self.edits and not self.keeps_dead_letters and self.rng.random() < 0.2
        by_name = {} if source else {"x-dead-letter-routing-key": host.dead.name}
        for document, target in (self.old, host.dead.name), (self.new, self.names[host.dead.name]):
            document["exchanges"] += [exchange(name, "direct")
                                      for name in ("audit.in", "shared.dlx")]
            document["queues"].append(
                queue("audit", "classic", **{"x-dead-letter-exchange": source}, **by_name))
            document["bindings"].append(binding("audit.in", "audit", "audit.eu"))
            if source and not (is_forgotten and document is self.new):
                document["bindings"].append(binding(source, target, "audit.eu"))
        self.names["audit"] = "audit"

    def _work_out_routes(self, services):
        named = {each["name"] for each in self.new["policies"]}
        left = [each for each in self.old["policies"]
                if each["name"] not in named and not self.scope]
        self.before = old = Routing(self.old)
        new = Routing({**self.new, "policies": self.new["policies"] + left})
        # A backlog has every key that can lead into its queue, so lilyq need not guess.
        ways_in = {(each["source"], each["routing_key"].replace("*", "eu"))
                   for each in self.old["bindings"] if each["routing_key"]}
        ways_in |= {(source.exchange, key) for service in services
                    for source, _ in service.dead_letter_routes() if source.exchange
                    for key in ([source.key] if source.key else service.held_keys({})[source.name])}
        by_name = {name: old.setting(name, "dead-letter-routing-key") for name in old.queues
                   if old.setting(name, "dead-letter-exchange") == ""}
        ways_in |= {("", target) for target in by_name.values()}
        self.backlog = [Route(*way, {}, target, False)
                        for way in sorted(ways_in) for target in old.targets(*way)]
        # The default exchange cannot be redirected, so what feeds such a dead letter must stop.
        self.stopped = {name for name, target in by_name.items()
                        if old.queues[target] != new.queues.get(target)}
        self.routes = [route for route in self.backlog
                       if route.exchange.endswith(".in") and route.queue not in self.stopped]
        self.unbound = [route for route in self.routes
                        if not new.targets(route.exchange, route.key)]
        self.without_exchange = {self.names[name] for name in old.queues if old.dead_letters(name)
                                 and not new.dead_letters(self.names[name])}
        self.cut_off = [route for route in self.backlog if self.had_way_out(route)
                        and new.dropped_at(self.names[route.queue], route.key)]
        # What expires while its target is being replaced finds no queue of that name.
        replaced = {name for name in old.queues.keys() & new.queues.keys()
                    if old.queues[name] != new.queues[name]}
        expires_into_gap = any(
            "x-message-ttl" in arguments and each.setting(name, "dead-letter-exchange") == ""
            and each.setting(name, "dead-letter-routing-key") in replaced
            for each in (old, new) for name, arguments in each.queues.items())
        self.safety = ("unsafe" if self.cut_off or expires_into_gap else
                       "lossy by design" if self.unbound or self.without_exchange else "safe")

    def _add_limits(self, services, hazard):
        """Give the dead-letter queues roomy settings, and add the edit of retries.py."""
        rng = random.Random(f"limits {self.seed}")
        for service in services:
            if rng.random() < 0.5:
                settings, _ = rng.choice(list(retries.ROOMY.values()))
                by_policy = retries.some_keys(rng, settings)
                retries.configure(self.old, service.dead.name, settings, by_policy)
                retries.configure(self.new, self.names[service.dead.name], settings, by_policy)
        self.retries = retries.Redirection(rng, DELAY, hazard)
        self.retries.add_to(self.old, is_edited=False)
        self.retries.add_to(self.new, is_edited=True)
        self.names.update(self.retries.names)
        self.before = Routing(self.old)
        is_kept = self.retries.is_kept(Routing(self.new))
        self.risks_later_retries = not is_kept and not self.retries.count
        if not is_kept:
            self.safety = "unsafe" if self.retries.count else "lossy by design"

    def had_way_out(self, route):
        return (self.before.dead_letters(route.queue)
                and not self.before.dropped_at(route.queue, route.key))


def change_keys(scenario):
    service = scenario.service
    for keys in service.keys, service.later_keys:
        keys[:] = [f"new-{key}" for key in keys] + keys * scenario.keeps_publishers


def rename_entrance(scenario):
    service = scenario.service
    service.entrances = ["new.in"] + service.entrances * scenario.keeps_publishers


def rename_work_queue(scenario):
    scenario.service.work.name += ".v2"


def rename_dead_letter_queue(scenario):
    scenario.service.dead.name += ".v2"


def change_dead_letter_exchange(scenario):
    each = scenario.some_queue()
    each.exchange = scenario.rng.choice([f"{each.name}.dlx2"] * 4 + [f"{each.name}.fanout2"])


def change_dead_letter_key(scenario):
    each = scenario.some_queue()
    each.key = None if each.key and scenario.rng.random() < 0.5 else f"{each.name}-failed.eu"


def dead_letter_by_name(scenario):
    scenario.some_queue().exchange = ""


def move_settings(scenario):
    """From arguments to a policy, or back."""
    each = scenario.some_queue()
    each.by_policy = scenario.rng.choice([way for way in BY_POLICY if way != each.by_policy])


def change_type(scenario):
    each = scenario.rng.choice(scenario.service.queues())
    each.kind = "classic" if each.kind == "quorum" else "quorum"


def replace_service_name(scenario):
    """As a search and replace does, but for the exchange that publishers use."""
    for each in scenario.service.queues():
        each.name, each.exchange, each.key = (
            text and text.replace("mail", "post") for text in (each.name, each.exchange, each.key))
    change_keys(scenario)


def redirect_delay(scenario):
    """The queue gets another key and another dead-letter exchange."""
    service = scenario.service
    (service.delay or service.work).exchange = "due.dlx"
    change_keys(scenario)


def move_key(scenario):
    """To the other service, whose replacement makes the run long."""
    scenario.moved_key = "mail-bulk.eu"
    scenario.service.keys.remove(scenario.moved_key)
    other = scenario.other
    other.taken_keys.append(scenario.moved_key)
    other.work.kind = "classic" if other.work.kind == "quorum" else "quorum"


def remove_dead_letter_exchange(scenario):
    scenario.service.work.exchange = None


def outrank_policy(scenario):
    scenario.service.work.outranked = True


COMMON_EDITS = [change_keys, rename_entrance, rename_work_queue, rename_dead_letter_queue,
                change_dead_letter_exchange, change_dead_letter_key, dead_letter_by_name,
                move_settings, change_type]
# Each seed begins with the next of these.
EDITS = [replace_service_name, redirect_delay, move_key, change_keys, change_dead_letter_exchange,
         remove_dead_letter_exchange, replace_service_name, redirect_delay, move_key,
         change_dead_letter_key, outrank_policy, rename_dead_letter_queue]
