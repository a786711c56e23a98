"""Draws an edit that sends the retries of a delay queue to a queue with a limit or a TTL.

Nobody publishes to these queues during the run, so the number of messages is known.

The edit changes a binding, a policy, an argument or a name. Arguments or a policy give the queue
a length limit, an overflow mode or a TTL. In three seeds of five, these settings are harmless.
In the others they lose messages, and the seed makes no other edit. Seeds 1 to 60 draw each
harmful setting with each kind of edit.

A queue keeps a retry if it has room for it beside its backlog, and no TTL under an hour. With a
shorter TTL, the retry must expire to a queue that keeps it.
"""

import itertools
import re

from harness.edits import Route, binding, exchange, policy, queue

from routing import HOUR

DELAY_QUEUE, WORK, TARGET, PARKED = "sms.delay", "sms", "sms.next", "sms.parked"
ENTRANCE = "sms.entrance"  # binds each queue by its first name
COUNT, SIZE = 12, 100  # of the waiting retries
WAYS = "binding", "policy", "argument", "rename"


def expiry_to(name):
    return {"message-ttl": 1000, "dead-letter-exchange": ENTRANCE, "dead-letter-routing-key": name}


# The target's settings and backlog. These lists only spread the draws; routing.py judges them.
ROOMY = {
    "a high limit": ({"max-length": 50000}, 4),
    "a high limit that rejects": ({"max-length": 50000, "overflow": "reject-publish"}, 4),
    "a high byte limit": ({"max-length-bytes": 10**8, "overflow": "drop-head"}, 0),
    "a long TTL": ({"message-ttl": 24 * HOUR}, 0)}
HARMLESS = {
    **ROOMY,
    "just enough room": ({"max-length": COUNT + 4}, 4),
    "a short TTL and a route": (expiry_to(PARKED), 0)}
HARMFUL = {
    "a low limit": ({"max-length": 4}, 0),
    "a short TTL": ({"message-ttl": 1000}, 0),
    "a low limit that rejects": ({"max-length": 4, "overflow": "reject-publish"}, 0),
    "a backlog near its limit": ({"max-length": COUNT + 2, "overflow": "drop-head"}, 10),
    "a low byte limit": ({"max-length-bytes": 4 * SIZE}, 0),
    "an expiry cycle": (expiry_to(DELAY_QUEUE), 0)}
HAZARDS = list(itertools.product(HARMFUL, WAYS))


def configure(document, name, settings, by_policy):
    """Give settings to a queue: those named in `by_policy` by a policy, the rest as arguments."""
    arguments = next(each["arguments"] for each in document["queues"] if each["name"] == name)
    arguments.update({f"x-{key}": value for key, value in settings.items() if key not in by_policy})
    if definition := {key: value for key, value in settings.items() if key in by_policy}:
        document["policies"].append(policy(name, f"^{re.escape(name)}$", definition))


def some_keys(rng, settings):
    """Draw the settings that a policy gives."""
    keys = {key for key in settings if rng.random() < 0.5}
    if "dead-letter-exchange" in keys:  # the broker refuses the key as the only argument
        keys.add("dead-letter-routing-key")
    return keys


class Redirection:
    """The retries go to TARGET instead of WORK. `hazard` counts through HAZARDS, or is None."""

    def __init__(self, rng, delay, hazard):
        self.delay = delay
        self.label, self.way = ((rng.choice(list(HARMLESS)), rng.choice(WAYS)) if hazard is None
                                else HAZARDS[hazard % len(HAZARDS)])
        self.settings, self.backlog = {**HARMLESS, **HARMFUL}[self.label]
        self.by_policy = some_keys(rng, self.settings)
        self.kind = rng.choice(["classic"] * 3 + ["quorum"])
        if hazard is not None and self.settings.get("overflow") == "reject-publish":
            self.kind = "classic"  # a quorum queue may take a few dead letters above its limit
        self.is_target_new = self.way == "rename" or (not self.backlog and rng.random() < 0.3)
        # Without waiting retries, only later ones are at risk.
        self.count = 0 if hazard is not None and not self.backlog and rng.random() < 0.2 else COUNT
        self.names = {WORK: TARGET} if self.way == "rename" else {}

    def __str__(self):
        return f"{self.count} retries by {self.way} to a queue with {self.label}"

    def add_to(self, document, is_edited):
        """Add the objects, as they are before or after the edit."""
        way = self.way if is_edited else None
        has_target = is_edited or not self.is_target_new
        for name in DELAY_QUEUE, WORK, PARKED, *[TARGET] * has_target:
            successor = self.names.get(name, name) if is_edited else name
            document["bindings"].append(binding(ENTRANCE, successor, name))
            if successor == name:
                document["queues"].append(queue(name, self.kind if name == TARGET else "classic"))
        document["exchanges"] += [exchange(ENTRANCE, "direct"), exchange("sms.due", "fanout")]
        document["bindings"].append(
            binding("sms.due", TARGET if way in ("binding", "rename") else WORK))
        due = "sms.due"
        if way in ("policy", "argument"):
            due = "sms.due2"
            document["exchanges"].append(exchange(due, "fanout"))
            document["bindings"].append(binding(due, TARGET))
        configure(document, DELAY_QUEUE, {"message-ttl": self.delay, "dead-letter-exchange": due},
                  ["dead-letter-exchange"] * (self.way == "policy"))
        if has_target:
            configure(document, TARGET, self.settings, self.by_policy)

    def messages(self):
        """Return a route for each message that waits, the retries last."""
        names = [WORK if self.names else TARGET] * self.backlog + [DELAY_QUEUE] * self.count
        return [Route(ENTRANCE, name, {}, name, False, SIZE) for name in names]

    def is_kept(self, routing):
        """Whether COUNT retries, now or later, end in a queue that keeps them."""
        return any(routing.has_room(end, COUNT + self.backlog * (end == TARGET), SIZE)
                   for end in routing.ends_of_expiry(DELAY_QUEUE, DELAY_QUEUE))
