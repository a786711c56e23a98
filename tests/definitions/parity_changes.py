"""How a broker can differ from a v2 topology, and the verdicts that are right for it."""

# The exit statuses of diff, diff --owns-vhost and apply.
IN_SYNC = (0, 0, 0)
NEIGHBOURS = (0, 3, 0)
DRIFT = (3, 3, 0)
CONFLICT = (3, 3, 4)

CHANGES = []  # (function that edits a Broker, options of both forms, verdict as entries)
MEANT = {}  # by function: (another verdict as definitions, the reason)

TAPS = "only v2 knows that a route is not to be shared"
STRAYS = "entries cannot name every object, so a stray is only a note"


class Broker:
    """The definitions that a broker is to hold, with one entry to change."""

    def __init__(self, document, entries, rng):
        self.document = document
        self.rng = rng
        self.entry, self.other = entries

    def any(self, part):
        """Return one of the objects of a kind."""
        return self.rng.choice(self.document[part])

    def remove(self, part, name):
        """Delete an exchange or queue with its bindings."""
        self.document[part] = [item for item in self.document[part] if item["name"] != name]
        self.document["bindings"] = [item for item in self.document["bindings"]
                                     if name not in (item["source"], item["destination"])]

    def queue(self, name, **arguments):
        """Add a queue."""
        self.document["queues"].append({"name": name, "durable": True, "auto_delete": False,
                                        "arguments": {"x-queue-type": "classic", **arguments}})

    def exchange(self, name):
        """Add an exchange."""
        self.document["exchanges"].append({"name": name, "type": "fanout", "durable": True,
                                           "auto_delete": False, "arguments": {}})

    def bind(self, route, destination, kind="queue"):
        """Add a binding from a pair of exchange and routing key."""
        self.document["bindings"].append(
            {"source": route[0], "routing_key": route[1], "destination": destination,
             "destination_type": kind, "arguments": {}})

    def policy(self, name, definition, part="policies"):
        """Add a neighbour's policy for what begins with a name."""
        self.document[part].append(
            {"name": "theirs", "pattern": f"^{name}", "priority": 50, "definition": definition,
             "apply-to": "exchanges" if "alternate-exchange" in definition else "queues"})


def change(verdict, *options, meant=None):
    """Return a decorator that lists a change."""
    def register(function):
        CHANGES.append((function, options, verdict))
        if meant:
            MEANT[function] = meant
        return function
    return register


@change(DRIFT)
def empty_vhost(broker):
    for items in broker.document.values():
        items.clear()


@change(IN_SYNC)
def no_change(_):
    pass


@change(DRIFT)
def queue_missing(broker):
    broker.remove("queues", broker.any("queues")["name"])


@change(DRIFT)
def exchange_missing(broker):
    broker.remove("exchanges", broker.any("exchanges")["name"])


@change(DRIFT)
def binding_missing(broker):
    broker.document["bindings"].remove(broker.any("bindings"))


@change(CONFLICT)
def other_bound(broker):
    broker.any("queues")["arguments"]["x-max-length"] += 1


@change(CONFLICT)
def argument_missing(broker):
    del broker.any("queues")["arguments"]["x-overflow"]


@change(CONFLICT)
def other_queue_type(broker):
    arguments = broker.any("queues")["arguments"]
    arguments["x-queue-type"] = "quorum" if arguments["x-queue-type"] == "classic" else "classic"


@change(CONFLICT)
def further_compared_argument(broker):
    broker.any("queues")["arguments"]["x-expires"] = 86400000


@change(DRIFT)
def further_uncompared_arguments(broker):
    broker.any("queues")["arguments"]["owner"] = "ops"
    broker.any("exchanges")["arguments"]["owner"] = "ops"


@change(CONFLICT)
def other_exchange_type(broker):
    broker.any("exchanges")["type"] = "topic"


@change(CONFLICT)
def alternate_exchange(broker):
    broker.any("exchanges")["arguments"]["alternate-exchange"] = "amq.fanout"


@change(DRIFT)
def former_routing_key(broker):
    broker.bind((broker.entry.exchange, "former"), broker.entry.name)


@change(DRIFT)
def key_of_another_entry(broker):
    broker.bind(broker.other.main_route, broker.entry.name)


@change(DRIFT)
def dead_letter_queue_fed(broker):
    broker.bind(("amq.direct", "any"), broker.entry.dlq)


@change(DRIFT)
def retry_exchange_fed(broker):
    broker.bind((broker.entry.exchange, "any"), broker.entry.retry_route[0], "exchange")


@change(DRIFT)
def unfinished_migration(broker):
    broker.queue(f"{broker.entry.name}.lilyq-migrate")
    broker.bind(broker.entry.main_route, f"{broker.entry.name}.lilyq-migrate")


@change(IN_SYNC)
def system_objects(broker):
    broker.exchange("lilyq.replay.0123")
    broker.bind(("lilyq.replay.0123", ""), broker.entry.name)
    broker.queue("mqtt-subscription-phoneqos1")
    broker.bind(broker.entry.main_route, "mqtt-subscription-phoneqos1")


@change(IN_SYNC, meant=(NEIGHBOURS, STRAYS))
def stray_objects(broker):
    broker.queue("stray")
    broker.bind((broker.entry.exchange, "stray"), "stray")
    broker.policy("stray", {"max-length": 1})


@change(DRIFT, meant=(NEIGHBOURS, TAPS))
def neighbour_shares_a_route(broker):
    broker.queue("audit")
    entry = broker.entry
    broker.bind(broker.rng.choice([entry.main_route, entry.retry_route, entry.dlq_route]), "audit")


@change(DRIFT, meant=(NEIGHBOURS, "only v2 knows the names of an entry's former buckets"))
def former_bucket(broker):
    broker.queue(f"{broker.entry.name}.retry.v2.7ms")


@change(IN_SYNC, meant=(DRIFT, "an entry cannot list further sources of its main queue"))
def main_queue_fed(broker):
    broker.bind(("amq.topic", "#"), broker.entry.name)


@change(DRIFT)
def policy_lowers_a_bound(broker):
    broker.policy(broker.entry.name, {"max-length": 2})


@change(DRIFT)
def operator_policy_lowers_a_bound(broker):
    broker.policy(broker.entry.name, {"max-length": 2}, "operator-policies")


@change(DRIFT)
def policy_expires_messages(broker):
    broker.policy(broker.entry.dlq, {broker.rng.choice(["message-ttl", "expires"]): 80000000})


@change(DRIFT)
def policy_drops_the_head(broker):
    broker.policy(broker.other.name, {"overflow": "drop-head"})


@change(DRIFT)
def policy_adds_an_alternate_exchange(broker):
    broker.policy(broker.entry.exchange, {"alternate-exchange": "amq.fanout"})


@change(IN_SYNC, meant=(NEIGHBOURS, STRAYS))
def policy_without_effect(broker):
    broker.policy(broker.entry.name, {"max-length": 100000})


@change(IN_SYNC, "--policies")
def own_policies_in_force(_):
    pass


@change(DRIFT, "--policies")
def own_policy_missing(broker):
    broker.document["policies"].remove(broker.any("policies"))


@change(DRIFT, "--policies")
def own_policy_different(broker):
    broker.any("policies")["priority"] -= 1


@change(DRIFT, "--policies", meant=(DRIFT, "only the policy of an entry repeats another"))
def own_policy_outranked(broker):
    broker.policy(broker.other.name, {"max-length": 100000})
