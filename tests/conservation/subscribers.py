"""Edits one of two subscribers that share an exchange and a delay queue, with `sync --yes`.

The other one, the sibling, has a backlog and a publisher. Every message is meant for one
queue, and a copy elsewhere does not count. An edit is safe if the new file returns each delayed
message to its queue, and that has room for it. The run must then finish the edit.

The edit removes the subscriber, changes its keys or limits its length. The seeds take turns at
four kinds, and seeds 1 to 28 draw every variant:

    wildcard        the delay queue is bound with # or *; only the sibling dead-letters into it
    own expiration  the delay queue has a neutral name and no TTL; each message has an expiration
    audit queue     a third queue gets a copy of every message
    busy sibling    a removal, also with a dead-letter queue, a backlog or a shared policy; the
                    delay queue is empty or has only the sibling's key
"""

import collections
import contextlib
import functools
import json
import random
import time
from pathlib import Path

from harness import broker
from harness.balancer import balanced
from harness.edits import Route, binding, exchange, policy, queue
from harness.program import DONE, DRIFT, REFUSED
from harness.seeded import counts

import advice
import retries
import routes
from routing import Routing
from services import DELAY, PARTS

EDITED, SIBLING = "mail", "bill"
KEYS = {EDITED: "order.sent", SIBLING: "order.paid"}
NEW_KEY = "order.shipped"
COUNT = 8  # messages of each sort
LIMITS = {"low limit": COUNT // 2, "high limit": 50000}
LONG_DELAY = 1800000  # milliseconds; the test rejects such messages, which routes them alike

# `delayed` and `filled` name the subscribers with messages in the delay queue, and the removed
# queues with a backlog. With `has_dlqs`, each subscriber has a dead-letter queue of its own.
Variant = collections.namedtuple("Variant", "edit delayed filled has_dlqs", defaults=((), False))
COMMON = [Variant("removal", [EDITED]), Variant("low limit", [EDITED]),
          Variant("changed key", [EDITED, SIBLING]), Variant("high limit", [EDITED, SIBLING]),
          Variant("added key", [EDITED])]
# Only reading shows that these are safe, and lilyq may read only a queue with a TTL.
BY_READING = [Variant("removal", [SIBLING]), Variant("changed key", [SIBLING])]
# The seeds take turns at the kinds, and at each kind's variants.
KINDS = {
    "wildcard": COMMON + BY_READING,
    "own expiration": COMMON,
    "audit queue": COMMON + BY_READING,
    "busy sibling": [
        Variant("removal", []), Variant("removal", [], has_dlqs=True),
        Variant("removal", [SIBLING]), Variant("removal", [SIBLING], has_dlqs=True),
        Variant("removal", [], [EDITED], has_dlqs=True), Variant("removal", [SIBLING], [EDITED]),
        Variant("removal", [], [f"{EDITED}.dlq"], has_dlqs=True)]}


class Scenario:
    """The file before and after its edit, and the messages that wait."""

    def __init__(self, seed, _version):
        self.seed = seed
        rng = random.Random(f"subscribers {seed}")
        turn, index = divmod(seed - 1, len(KINDS))
        self.risk, variants = list(KINDS.items())[index]
        self.edit, self.delayed, self.filled, self.has_dlqs = variants[turn % len(variants)]
        self.has_ttl = self.risk != "own expiration"
        self.delay_queue = ("shared.delay" if self.has_ttl else
                            rng.choice(["reminders", "followups", "outbox"]))
        self.delay = rng.choice([DELAY, LONG_DELAY, LONG_DELAY])
        # An empty pattern stands for a fanout exchange.
        self.pattern = rng.choice(["#", "#", "order.*", "order.#"] if self.risk == "wildcard"
                                  else ["", "", "#"])
        self.kind = "topic" if self.risk == "audit queue" else rng.choice(["direct", "topic"])
        self.types = {name: rng.choice(["classic"] * 3 + ["quorum"]) for name in KEYS}
        # The subscribers with a dead-letter exchange. Delayed messages for others are published.
        self.rejecting = {"wildcard": [SIBLING], "own expiration": []}.get(self.risk, list(KEYS))
        self.by_policy = self.edit not in LIMITS and rng.random() < 0.4
        self.has_consumer = rng.random() < 0.5  # the sibling
        owner = ["--owner", "shop"]  # without one, a queue with messages is not retired
        self.scope = owner if self.filled else rng.choice(
            [owner] * 3 + [["--owns-vhost"], ["--against", "old.json"]])
        self.old, self.new = self._document(None), self._document(self.edit)
        new = Routing(self.new)
        self.cut_off = [Route("later", KEYS[name], {}, self.delay_queue, False)
                        for name in self.delayed if name not in new.targets("events", KEYS[name])]
        is_safe = not self.cut_off and all(new.has_room(name, COUNT, 0) for name in self.delayed)
        self.safety = "safe" if is_safe else "unsafe"

    def __str__(self):
        words = [self.risk, self.edit,
                 f"'{self.delay_queue}' holds {' and '.join(self.delayed) or 'nothing'} "
                 f"for {self.delay // 1000} s", *["own dead-letter queues"] * self.has_dlqs,
                 *["one policy"] * bool(self.by_policy and self.rejecting),
                 *(f"a backlog in {name}" for name in self.filled),
                 *["a consumer"] * self.has_consumer]
        return f"seed {self.seed}: {', '.join(words)}; sync --yes {self.scope[0]}; {self.safety}"

    def _document(self, edit):
        document = {part: [] for part in PARTS}

        def add_queue(name, source, keys, **arguments):
            document["queues"].append(queue(name, self.types.get(name, "classic"), **arguments))
            document["bindings"] += [binding(source, name, key) for key in keys]

        document["exchanges"] += [exchange("events", self.kind),
                                  exchange("later", "topic" if self.pattern else "fanout"),
                                  *[exchange("dead", "direct")] * self.has_dlqs]
        add_queue(self.delay_queue, "later", [self.pattern], **{"x-dead-letter-exchange": "events"},
                  **({"x-message-ttl": self.delay} if self.has_ttl else {}))
        if self.risk == "audit queue":
            add_queue("audit", "events", ["#"])
        bound = {SIBLING: [KEYS[SIBLING]]}
        if edit != "removal":
            bound[EDITED] = {"changed key": [NEW_KEY],
                             "added key": [KEYS[EDITED], NEW_KEY]}.get(edit, [KEYS[EDITED]])
        for name, keys in bound.items():
            add_queue(name, "events", keys)
            if self.has_dlqs:
                add_queue(f"{name}.dlq", "dead", keys)
        rejecting = [name for name in self.rejecting if name in bound]
        way_out = {"dead-letter-exchange": "dead" if self.has_dlqs else "later"}
        if self.by_policy and rejecting:
            document["policies"].append(policy("way-out", f"^({'|'.join(rejecting)})$", way_out))
        else:
            for name in rejecting:
                retries.configure(document, name, way_out, ())
        if edit in LIMITS:
            retries.configure(document, EDITED, {"max-length": LIMITS[edit]}, ["max-length"])
        return document

    def route_to(self, name):
        """Return the direct route to a subscriber or to its dead-letter queue."""
        source = "events" if name in KEYS else "dead"
        return Route(source, KEYS[name.removesuffix(".dlq")], {}, name, False)

    def delayed_route_to(self, name):
        return Route("later", KEYS[name], {}, name, False,
                     expiration=None if self.has_ttl else str(self.delay))

    def deleted_queues(self):
        """Return the removed queues that neither have messages nor get their dead letters."""
        needed = {name + suffix for name in self.filled for suffix in ("", ".dlq")}
        return Routing(self.old).queues.keys() - Routing(self.new).queues.keys() - needed


class Traffic(advice.Traffic):
    """Follows each message to its queue, and the sibling's through one rejection more."""

    def __init__(self, scenario, vhost):
        super().__init__(scenario, vhost, None)
        self.rejected = set()

    def send(self, route):
        for _ in range(COUNT):
            broker.wait_until(functools.partial(self.publish, route, True), f"{route} is open")

    def delay(self):
        """Fill the delay queue. The edited subscriber's retries are real ones, if it has any."""
        scenario = self.scenario
        for name in scenario.delayed:
            if name == EDITED and name in scenario.rejecting:
                self.send(scenario.route_to(name))
                self.reject_all(name)
            else:
                self.send(scenario.delayed_route_to(name))

    def reject_all(self, name):
        channel = self.vhost.channel
        while method := channel.basic_get(name)[0]:
            channel.basic_reject(method.delivery_tag, requeue=False)

    def consume(self):
        """End the delay before any consumer makes room, and then empty all queues."""
        scenario, vhost = self.scenario, self.vhost
        vhost.reconnect()
        if scenario.delay == LONG_DELAY:
            self.reject_all(scenario.delay_queue)
        broker.wait_until(lambda: not vhost.ready(scenario.delay_queue), "the delay is over")
        for name in vhost.topology().queues:
            vhost.channel.basic_consume(name, functools.partial(self._receive, name))
        left, since = None, time.monotonic()
        while (missing := self.missing()) and (
                missing != left or time.monotonic() - since < routes.QUIET):
            if missing != left:
                left, since = missing, time.monotonic()
            vhost.channel.connection.sleep(0.2)

    def _receive(self, name, channel, method, _properties, body):
        number = int(body)
        fails = name == SIBLING and name in self.scenario.rejecting and number not in self.rejected
        if fails:
            self.rejected.add(number)
        if fails or name == self.scenario.delay_queue:
            channel.basic_reject(method.delivery_tag, requeue=False)
        else:
            self.found[SIBLING if name == f"{SIBLING}.dlq" else name].append(number)
            channel.basic_ack(method.delivery_tag)


class Deployment:
    """One scenario in one virtual host, for routes.judge."""

    warnings = ()  # none excuses a loss

    def __init__(self, scenario, lilyq):
        self.scenario = scenario
        self.lilyq = lilyq
        self.traffic = Traffic(scenario, lilyq.vhost)
        self.results = []
        self.problems = []
        self.lost = 0

    def play(self):
        """Return the status of the run."""
        scenario, traffic, lilyq = self.scenario, self.traffic, self.lilyq
        for name, document in ("old", scenario.old), ("new", scenario.new):
            Path(lilyq.directory, f"{name}.json").write_text(json.dumps(document, indent=1))
        lilyq.require("apply", *scenario.scope * ("--owner" in scenario.scope),
                      *lilyq.acceptance("old.json"), "old.json")
        before = advice.export(lilyq.vhost)
        command = "sync", *scenario.scope, *lilyq.acceptance("new.json"), "new.json"
        for name in SIBLING, *scenario.filled:
            traffic.send(scenario.route_to(name))
        with contextlib.ExitStack() as running:
            if broker.nodes():
                running.enter_context(balanced(lilyq))
            if scenario.has_consumer:
                running.callback(broker.disconnect, channel := lilyq.vhost.connect())
                channel.basic_qos(prefetch_count=2)
                channel.basic_consume(SIBLING, lambda *_: None)
            if scenario.delay == LONG_DELAY:
                traffic.delay()
            lilyq.look(*command)
            if scenario.delay != LONG_DELAY:  # it would have ended during the dry run
                traffic.delay()
            with traffic.flowing([scenario.route_to(SIBLING)]):
                self.results.append(result := lilyq.run(*command, "--yes"))
        self.problems += self.judge_end(result.status, before)
        traffic.consume()
        if lost := traffic.missing():
            self.lost = lost.total()
            self.problems.append(("backlog", f"lost, by their queue: {counts(lost)}"))
        return result.status

    def judge_end(self, status, before):
        vhost = self.lilyq.vhost
        if status not in (DONE, DRIFT, REFUSED):
            yield "status", f"the run ended with {status}"
        if status == REFUSED and (changed := before ^ advice.export(vhost)):
            yield "refusal", f"it changed {sorted(changed)}"
        if self.scenario.safety == "safe":
            undone = list(self.undone(Routing(broker.api("GET", f"definitions/{vhost.name}"))))
            if status != DONE or undone:
                yield "safe edit", "; ".join([f"status {status}", *undone])

    def undone(self, deployed):
        """Yield what the broker lacks of the edit."""
        new = Routing(self.scenario.new)
        for key in *KEYS.values(), NEW_KEY:
            if (targets := deployed.targets("events", key)) != new.targets("events", key):
                yield f"key '{key}' leads to {sorted(targets)}"
        for name in sorted(self.scenario.deleted_queues() & deployed.queues.keys()):
            yield f"queue '{name}' is still there"
        for name in new.queues:
            if deployed.setting(name, "max-length") != new.setting(name, "max-length"):
                yield f"queue '{name}' has another limit"
