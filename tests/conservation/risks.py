"""Adds one risk to a scenario of edits.py: a state in which a migration can lose messages.

A risk has queues of its own. Its traffic never exceeds a limit or outlasts a TTL that the
files give to those queues, so a missing message is lilyq's fault.

The risks are a byte limit, a catch-all or ignored policy, a changed TTL, a returning consumer,
a shovel and federation. Seeds 1 to 60 draw every variant.
"""

import re

from harness import edits
from harness.edits import BACKLOG, Route, binding, exchange, policy, queue

TEMPORARY = ".lilyq-migrate"  # the suffix of a temporary queue
HOUR, DAY = 3600000, 86400000  # milliseconds
# A class and a method of AMQP, as they start a frame's payload.
REQUESTS = {"delete": b"\0\x32\0\x28", "unbind": b"\0\x32\0\x32", "publish": b"\0\x3c\0\x28",
            "bind": b"\0\x32\0\x14", "exchange deletion": b"\0\x28\0\x14"}


class Scenario(edits.Scenario):
    """Risks and their variants take turns, so that seeds 1 to 60 draw each of them."""

    def __init__(self, seed, version):
        super().__init__(seed, version < (4, 0))
        self.version = version
        self.risk = "no risk"
        self.variant = []  # words that describe it
        self.queue = None  # that is at risk
        self.obstacle = None  # a pattern for the reason, if lilyq may refuse or stop
        self.records = {}  # by API path; VHOST and UPSTREAM stand for the virtual hosts
        self.awaited = None  # a queue that gets its backlog after the confirms
        self.expires_to = {}  # by queue, the queue to which its messages may expire
        self.rejecting = []  # queues whose consumers reject every message in the end
        self.consumer = None  # (request, n): it returns to `queue` at lilyq's nth such request
        self.burst = []  # routes that get a message just after lilyq has deleted `queue`
        rounds, index = divmod(seed - seed // 5 - 1, len(RISKS))
        risk = RISKS[index]
        if risk and not self.refusal:
            self._turn = rounds * RISKS.count(risk) + RISKS[:index].count(risk)
            self.risk = risk.__name__.replace("_", " ")
            risk(self)
        if any("x-dead-letter-exchange" in each["arguments"].keys()
               - self.named("queues", each["name"])["arguments"].keys()
               for each in self.old["queues"] if not self.refusal and each["name"] in self.work):
            self.obstacle = "|".join(filter(None, [self.obstacle, "lose its dead-letter exchange"]))
        if self.refusal or self.obstacle:
            self.kills = []

    def __str__(self):
        risk = f"; {self.risk} ({', '.join(map(str, self.variant))})"
        return super().__str__() + risk * bool(self.variant)

    def in_turn(self, *variants):
        """Return the variant after the one that the previous seed with this risk got."""
        return variants[self._turn % len(variants)]

    def add(self, part, old, new=None):
        """Add an object to both files."""
        self.old[part].append(old)
        self.new[part].append(new or old)

    def add_queue(self, old, new=None, source="direct"):
        """Add a queue that is bound with its name as the key; return the route to it."""
        name = old["name"]
        self.add("queues", old, new)
        self.add("bindings", binding(source, name, name))
        return Route(source, name, {}, name, True)

    def add_dead_letter_source(self, target):
        """Return a route whose messages expire at once, and reach a queue as dead letters."""
        return self.add_queue(queue("failing", "classic", **{
            "x-message-ttl": 0, "x-dead-letter-exchange": "direct",
            "x-dead-letter-routing-key": target}))._replace(queue=target)

    def add_dead_letter_queue(self, name):
        """Add a queue behind a fanout exchange of the same name."""
        self.add("exchanges", exchange(name, "fanout"))
        self.add_queue(queue(name, "classic"), source=name)


def byte_limit(scenario, dead_letters=False):
    """A queue with a byte limit is replaced while it is partly full."""
    rng, name, count, size = scenario.rng, "bounded", 30 * BACKLOG, 100
    overflow, old_type, new_type, percent = scenario.in_turn(
        ("drop-head", "classic", "quorum", 50), ("reject-publish", "classic", "quorum", 50),
        ("reject-publish-dlx", "classic", "quorum", 50), ("drop-head", "quorum", "quorum", 75),
        ("reject-publish", "quorum", "quorum", 90), ("drop-head", "classic", "quorum", 4),
        ("reject-publish-dlx", "classic", "classic", 90), ("drop-head", "quorum", "classic", 50),
        ("reject-publish", "classic", "classic", 50))
    padding = rng.choice([0, 200, 200, 200])

    def counted(queue_type, x_death):
        """Return at most how many bytes the backlog counts for in a type of queue."""
        has_headers = queue_type == "quorum" and scenario.version >= (4, 3)
        return count * (size + has_headers * (padding + 40 + x_death * dead_letters))

    limit = counted(old_type, x_death=0) * 100 // percent
    settings = {"max-length-bytes": limit, "overflow": overflow}
    is_ignored = (overflow, new_type) == ("reject-publish-dlx", "quorum")
    by_policy = rng.random() < 0.3 and not is_ignored
    arguments = {} if by_policy else {f"x-{key}": value for key, value in settings.items()}
    if by_policy:
        scenario.add("policies", policy(name, rng.choice([f"^{name}$", f"^{name}"]), settings))
    # A quorum queue would ignore reject-publish-dlx, so the file must say that it drops.
    drops = {"x-overflow": "drop-head"} if is_ignored else {}
    route = scenario.add_queue(queue(name, old_type, **arguments),
                               queue(name, new_type, **arguments | drops, note="new"))
    if dead_letters:
        route = scenario.add_dead_letter_source(name)
    route = route._replace(headers={"trace": "x" * padding}, size=size)
    scenario.idle_routes += [route] * (count // BACKLOG)
    if overflow == "reject-publish" and not dead_letters:  # the excess is not confirmed
        scenario.routes.append(route)
    scenario.queue = scenario.awaited = name
    if percent >= 50:  # the duplicates of a kill would not fit
        scenario.kills = []
    if 2 * counted(new_type, x_death=400) > limit:
        scenario.obstacle = "max-length-bytes|limit"
    scenario.variant = [f"{old_type} to {new_type}", overflow, f"{percent} % full",
                        f"{padding} bytes of headers", *["by policy"] * by_policy]


def byte_limit_on_dead_letters(scenario):
    """The same with dead letters, whose x-death becomes a header when they move."""
    byte_limit(scenario, dead_letters=True)


def catch_all_policy(scenario):
    """A policy reaches the temporary queues. If it is tight, the files' queues are exempt."""
    name, share = "busy", 5
    backlog = share * BACKLOG
    scope, definition, new_type = scenario.in_turn(
        ("exempting", {"max-length": backlog + 15}, "classic"),
        ("all", {"max-length": 10**6}, "quorum"),
        ("temporary", {"message-ttl": 1000}, "quorum"),
        ("operator", {"max-length": backlog + 15}, "classic"),
        ("exempting", {"max-length-bytes": 150 * backlog}, "quorum"),
        ("all", {"message-ttl": DAY}, "classic"),
        ("temporary", {"max-length": backlog + 15, "overflow": "drop-head"}, "classic"),
        ("operator", {"message-ttl": 1000}, "classic"),
        ("exempting", {"message-ttl": 1000}, "quorum"))
    scenario.add_queue(queue(name, "classic"), queue(name, new_type, note="new"))
    # A full classic queue can reject a publisher's message, but it drops a dead letter.
    route = scenario.add_dead_letter_source(name)._replace(size=100, ordered=False)
    scenario.routes.append(route)
    scenario.idle_routes += [route] * (share - 1)
    scenario.burst, scenario.kills = [route] * 2 * backlog, []
    pattern = ".*" if scope in ("all", "exempting") else re.escape(TEMPORARY) + "$"
    rule = {**policy("catch-all", pattern, definition), "priority": -2}
    if scope == "operator":
        scenario.records["operator-policies/VHOST/catch-all"] = rule
    else:
        scenario.add("policies", rule)
    if scope == "exempting":
        names = {re.escape(each["name"])
                 for each in scenario.old["queues"] + scenario.new["queues"]}
        exempt = policy("exempt", f"^({'|'.join(sorted(names))})$", {"max-length": 10**6})
        scenario.add("policies", {**exempt, "priority": -1})
    scenario.queue = scenario.awaited = name
    scenario.variant = [scope, definition, f"to {new_type}"]
    scenario.obstacle = None if scope == "all" else "catch-all|a policy sets"


def ignored_policy(scenario):
    """A queue becomes a quorum queue, and its policy has a key for classic queues only."""
    name, route_out = "ruled", {"dead-letter-exchange": "rejects"}
    keys = [("queue-mode", "lazy"), ("ha-mode", "all"), ("queue-master-locator", "client-local")]
    key, value = scenario.rng.choice(keys[:1] * 3 if scenario.version >= (4, 0) else keys)
    change = scenario.in_turn("key stays", "key goes", "route becomes an argument")
    arguments = {"x-dead-letter-exchange": "rejects"} if change.startswith("route") else {}
    scenario.add_dead_letter_queue("rejects")
    route = scenario.add_queue(queue(name, "classic"), queue(name, "quorum", **arguments))
    scenario.add("policies", policy(name, f"^{name}$", {key: value, **route_out}),
                 policy(name, f"^{name}$", route_out) if change == "key goes" else None)
    scenario.routes.append(route._replace(queue="rejects", ordered=False))
    scenario.queue, scenario.rejecting, scenario.variant = name, [name], [key, change]
    scenario.obstacle = key if change == "key stays" else None


def changed_ttl(scenario):
    """A work queue's TTL changes. Its name may suggest that it is a delay queue."""
    name = scenario.rng.choice(["timed", "scheduled-jobs", "retry.wait"])
    old, new, has_route = scenario.in_turn(
        (HOUR, DAY, True), (DAY, 1500, False), (DAY, None, False), (DAY, 1500, True),
        (None, DAY, False), (DAY, 2 * HOUR, True))
    route_out = {"x-dead-letter-exchange": "expired"} if has_route else {}
    scenario.add_dead_letter_queue("expired")
    route = scenario.add_queue(*(
        queue(name, scenario.rng.choice(["classic", "quorum"]), **route_out,
              **({"x-message-ttl": ttl} if ttl else {})) for ttl in (old, new)))
    is_short = new == 1500
    scenario.routes.append(route._replace(ordered=not is_short))
    if is_short:
        scenario.obstacle = "(?i)ttl"
        scenario.expires_to[name] = "expired"
    scenario.queue = name
    scenario.variant = [name, f"{old} to {new}", *["dead-lettered"] * has_route]


def returning_consumer(scenario):
    """Queues share a policy that changes, and a consumer returns to one during the run."""
    names = [f"shared{number}" for number in range(4)]
    for name in names:
        scenario.routes.append(scenario.add_queue(queue(name, "classic"), queue(name, "quorum")))
    limit = {"max-length": 10**6}
    scenario.add("policies", policy("shared", "^shared", {**limit, "queue-mode": "lazy"}),
                 policy("shared", "^shared", limit))
    request, number = scenario.in_turn("delete", "unbind", "publish"), scenario.rng.randint(1, 4)
    scenario.queue, scenario.consumer = scenario.rng.choice(names), (REQUESTS[request], number)
    scenario.kills, scenario.variant = [], [scenario.queue, f"at {request} {number}"]


def shovel(scenario):
    """A queue at one end of a shovel, or behind the shovel's exchange, is replaced."""
    end = scenario.in_turn("destination", "behind its exchange", "source")
    scenario.queue = "outbox" if end == "source" else "inbox"
    for name in "inbox", "outbox":
        route = scenario.add_queue(queue(name, "classic"),
                                   queue(name, "quorum") if name == scenario.queue else None)
    target = ({"dest-exchange": "direct", "dest-exchange-key": "inbox"}
              if end == "behind its exchange" else {"dest-queue": "inbox"})
    scenario.records["parameters/shovel/VHOST/carry"] = {"value": {
        "src-uri": "amqp:///VHOST", "src-queue": "outbox", "dest-uri": "amqp:///VHOST", **target}}
    scenario.routes.append(route._replace(queue="inbox", ordered=False))
    scenario.awaited, scenario.variant = "inbox", [end]
    scenario.obstacle = "shovel" if "dest-queue" in target else None


def federation(scenario):
    """A queue behind a federated exchange is replaced while the upstream has a publisher."""
    name = "remote.jobs"
    pattern, applies_to = scenario.in_turn(
        ("^remote$", "exchanges"), ("^remote", "all"), (r"^(?!amq\.)", "exchanges"))
    scenario.add("exchanges", exchange("remote", "topic"))
    route = scenario.add_queue(queue(name, "classic"), queue(name, "quorum"), "remote")
    scenario.add("policies", {**policy("federate", pattern, {"federation-upstream-set": "all"}),
                              "apply-to": applies_to})
    scenario.records = {
        "exchanges/UPSTREAM/remote": {"type": "topic", "durable": True},
        "parameters/federation-upstream/VHOST/site": {"value": {"uri": "amqp:///UPSTREAM"}}}
    scenario.routes.append(route._replace(ordered=False, upstream=True))
    scenario.queue = scenario.awaited = name
    scenario.variant = [pattern, applies_to]
    scenario.obstacle = "federat" if applies_to == "all" else None


RISKS = [None, byte_limit, catch_all_policy, returning_consumer, byte_limit_on_dead_letters,
         ignored_policy, changed_ttl, shovel, federation, byte_limit, catch_all_policy,
         returning_consumer, byte_limit_on_dead_letters, changed_ttl, byte_limit, catch_all_policy]
