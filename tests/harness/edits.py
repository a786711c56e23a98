"""Draws a definitions file, the routes that publishers use, and an edit of the file."""

import collections
import copy
import random

BACKLOG = 6  # messages for each route
DELAY = 2000  # milliseconds
SUFFIXES = ["", "", ".v1", " b", "/%2F", "'$x", "-ü"]
KINDS = ["direct", "fanout", "topic", "headers"]
# Arguments and their possible values, of which none drops a message in a test.
ARGUMENTS = {
    "x-max-length": [50000, 90000], "x-max-length-bytes": [10**8, 2 * 10**8],
    "x-message-ttl": [86400000, 172800000], "x-overflow": ["drop-head", "reject-publish"],
    "x-dead-letter-exchange": ["dead"], "x-single-active-consumer": [True], "note": ["a", 7]}

# What is published to `exchange` ends in `queue`; `ordered` unless it takes a detour.
# Bodies are padded to `size` bytes. If `upstream`, the exchange is a federation upstream's.
Route = collections.namedtuple(
    "Route", "exchange key headers queue ordered size upstream expiration",
    defaults=(0, False, None))


def exchange(name, kind):
    return {"name": name, "type": kind, "durable": True, "auto_delete": False,
            "internal": False, "arguments": {}}


def queue(name, kind, **arguments):
    return {"name": name, "durable": True, "auto_delete": False,
            "arguments": {**arguments, "x-queue-type": kind} if kind else arguments}


def binding(source, destination, key="", arguments=None, kind="queue"):
    return {"source": source, "destination": destination, "destination_type": kind,
            "routing_key": key, "arguments": arguments or {}}


def policy(name, pattern, definition):
    return {"name": name, "pattern": pattern, "apply-to": "queues", "priority": 0,
            "definition": definition}


class Scenario:
    """The file before and after its edit. A seed fixes all but the broker's timing."""

    def __init__(self, seed, can_mirror):
        self.seed = seed
        self.rng = rng = random.Random(seed)
        self.old = {"exchanges": [exchange(kind, kind) for kind in KINDS if kind != "fanout"],
                    "queues": [], "bindings": [], "policies": []}
        self.foreign = {"exchanges": [], "bindings": []}  # another team's
        self.routes = []  # used before and during the change
        self.idle_routes = []  # used before it only
        self.has_neighbour = rng.random() < 0.4
        self.work = [f"work{i}{rng.choice(SUFFIXES)}" for i in range(rng.randint(2, 3))]
        for name in self.work:
            self._add_work_queue(name)
        self._add_other_objects(can_mirror and seed % 2 == 0)
        self.new = copy.deepcopy(self.old)
        self.refusal = None  # a pattern for the reason
        self.edits = ([rng.choice(REFUSED_EDITS)] if seed % 5 == 0
                      else [rng.choice(EDITS[:2]), *rng.sample(EDITS[2:], rng.randint(1, 4))])
        for edit in self.edits:
            edit(self)
        # The AMQP request of each of the first runs at which lilyq is killed.
        self.kills = [rng.randint(1, 120) for _ in range(rng.choice([0, 0, 1, 2]))]
        self.killed_at = "request"  # or a key of risks.REQUESTS: only such requests count

    def __str__(self):
        words = [edit.__name__.replace("_", " ") for edit in self.edits]
        words += ["another team's binding"] * self.has_neighbour
        words += [f"kill at {self.killed_at} {number}" for number in self.kills]
        return f"seed {self.seed}: " + ", ".join(words)

    def named(self, part, name):
        """Return an object of the new file."""
        return next(item for item in self.new[part] if item["name"] == name)

    def some_arguments(self):
        """Return the arguments of a work queue in the new file."""
        return self.named("queues", self.rng.choice(self.work))["arguments"]

    def remove(self, part, name):
        """Remove an object from the new file, with its bindings."""
        self.new[part].remove(self.named(part, name))
        self.new["bindings"] = [each for each in self.new["bindings"]
                                if name not in (each["source"], each["destination"])]

    def _add_work_queue(self, name):
        rng = self.rng
        arguments = {key: rng.choice(values) for key, values in ARGUMENTS.items()
                     if rng.random() < 0.25}
        self.old["queues"].append(queue(name, rng.choice([None, "classic", "quorum"]), **arguments))
        for kind in rng.choices(KINDS, k=rng.randint(1, 3)):
            self._add_route(self.old, kind, name)
        if self.has_neighbour:
            self._add_route(self.foreign, rng.choice(KINDS), name)

    def _add_route(self, document, kind, name):
        word = f"r{len(self.routes)}"
        source = kind
        if kind == "fanout" or document is self.foreign:
            source = f"{kind}.{word}"
            document["exchanges"].append(exchange(source, kind))
        arguments = {"x-match": "all", word: 1} if kind == "headers" else {}
        pattern = {"direct": f"{word}.key", "topic": f"{word}.*"}.get(kind, "")
        document["bindings"].append(binding(source, name, pattern, arguments))
        self.routes.append(Route(source, f"{word}.key", {word: 1}, name, True))

    def _add_other_objects(self, mirrored):
        old, first = self.old, self.work[0]
        old["exchanges"] += [exchange("dead", "fanout"), exchange("spare", "topic")]
        old["queues"] += [
            queue("dead", None), queue("by-name", "classic"), queue("retired", "classic"),
            queue("delay", "classic", **{
                "x-message-ttl": DELAY, "x-dead-letter-exchange": "direct",
                "x-dead-letter-routing-key": "again"})]
        old["bindings"] += [
            binding("dead", "dead"), binding("direct", "delay", "later"),
            binding("direct", first, "again"), binding("topic", first, "unused.#"),
            binding("headers", first, "", {"x-match": "any", "unused": "yes"}),
            binding("direct", "retired", "retired"),
            binding("topic", "spare", "spare.#", kind="exchange")]
        old["policies"].append(policy("spare", "^spare$", {"max-length": 5}))
        if mirrored:
            old["policies"].append(policy("work", "^work", {"ha-mode": "all"}))
        self.routes += [Route("direct", "later", {}, first, False),
                        Route("dead", "", {}, "dead", True)]
        self.idle_routes.append(Route("", "by-name", {}, "by-name", True))


def change_type(scenario):
    arguments = scenario.some_arguments()
    arguments["x-queue-type"] = "classic" if arguments.get("x-queue-type") == "quorum" else "quorum"


def change_argument(scenario):
    arguments = scenario.some_arguments()
    key = scenario.rng.choice(list(ARGUMENTS))
    others = [value for value in ARGUMENTS[key] if value != arguments.get(key)]
    if key in arguments and (not others or scenario.rng.random() < 0.5):
        del arguments[key]
    else:
        arguments[key] = scenario.rng.choice(others)


def make_all_quorum(scenario):
    for name in *scenario.work, "dead":
        scenario.named("queues", name)["arguments"]["x-queue-type"] = "quorum"
    scenario.new["policies"] = [each for each in scenario.new["policies"] if each["name"] != "work"]


def change_delay(scenario):
    scenario.named("queues", "delay")["arguments"]["x-message-ttl"] = DELAY + 500


def change_unbound_queue(scenario):
    scenario.named("queues", "by-name")["arguments"]["x-max-length"] = 1000


def add_objects(scenario):
    scenario.new["exchanges"].append(exchange("added", "topic"))
    scenario.new["queues"].append(queue("added", "quorum"))
    scenario.new["bindings"] += [binding("added", "added", "#"),
                                 binding("added", scenario.work[0], "a.*"),
                                 binding("direct", "added", "added", kind="exchange")]


def add_policy(scenario):
    scenario.new["policies"].append(policy("dead", "^dead$", {"max-length": 70000}))


def remove_bindings(scenario):
    scenario.new["bindings"] = [each for each in scenario.new["bindings"]
                                if "unused" not in str(each)]


def remove_queue(scenario):
    scenario.remove("queues", "retired")


def remove_exchange(scenario):
    scenario.remove("exchanges", "spare")


def remove_policy(scenario):
    scenario.new["policies"].remove(scenario.named("policies", "spare"))


def make_stream(scenario):
    scenario.named("queues", "dead")["arguments"] = {"x-queue-type": "stream"}
    scenario.refusal = "stream"


def make_auto_delete(scenario):
    scenario.named("queues", "dead")["auto_delete"] = True
    scenario.refusal = "auto.delete"


def expire_soon(scenario):
    scenario.named("queues", "dead")["arguments"]["x-expires"] = 2000
    scenario.refusal = "expires"


def lower_limit(scenario):
    scenario.named("queues", "dead")["arguments"]["x-max-length"] = BACKLOG // 2
    scenario.refusal = "limit"


def change_exchange(scenario):
    scenario.named("exchanges", "direct")["type"] = "topic"
    scenario.refusal = "exchange"


def remove_full_queue(scenario):
    scenario.remove("queues", "by-name")
    scenario.refusal = "messages"


EDITS = [change_type, change_argument, make_all_quorum, change_delay, change_unbound_queue,
         add_objects, add_policy, remove_bindings, remove_queue, remove_exchange, remove_policy]
REFUSED_EDITS = [make_stream, make_auto_delete, expire_soon, lower_limit, change_exchange,
                 remove_full_queue]
