"""Where RabbitMQ sends a message under a definitions file, worked out without lilyq.

It knows direct, fanout and topic exchanges, the default exchange, and dead-letter settings,
limits and TTLs from arguments and policies. No queue may get a limit or TTL from both.
"""

import re

HOUR = 3600000  # milliseconds; a queue with a shorter TTL does not keep a message
WILDCARDS = {"*": r"\.[^.]+", "#": r"(\.[^.]*)*"}  # each with the dot before it


def matches(kind, pattern, key):
    if kind == "topic":
        return re.fullmatch("".join(WILDCARDS.get(word, re.escape(f".{word}"))
                                    for word in pattern.split(".")), f".{key}")
    return kind == "fanout" or pattern == key


class Routing:
    """The routes of one definitions file."""

    def __init__(self, document):
        self.document = document
        self.queues = {each["name"]: each["arguments"] for each in document["queues"]}
        self.kinds = {each["name"]: each["type"] for each in document["exchanges"]}

    def targets(self, exchange, key):
        """Return the queues that get a message."""
        if exchange == "":
            return self.queues.keys() & {key}
        return {each["destination"] for each in self.document["bindings"]
                if each["source"] == exchange
                and matches(self.kinds[exchange], each["routing_key"], key)}

    def setting(self, queue, name):
        """Return an argument's value, or else that of the one policy in force, or None."""
        policy = max((each for each in self.document["policies"]
                      if re.search(each["pattern"].replace(r"\z", r"\Z"), queue)),  # from PCRE
                     key=lambda each: each["priority"], default={"definition": {}})
        return self.queues[queue].get(f"x-{name}", policy["definition"].get(name))

    def dead_letters(self, queue):
        return self.setting(queue, "dead-letter-exchange") is not None

    def expires_soon(self, queue):
        ttl = self.setting(queue, "message-ttl")
        return ttl is not None and ttl < HOUR

    def has_room(self, queue, count, size):
        """Whether the queue can hold `count` messages of `size` bytes.

        Either overflow mode loses the excess, since nobody sends a rejected dead letter again.
        """
        return all(limit is None or needed <= limit for needed, limit in (
            (count, self.setting(queue, "max-length")),
            (count * size, self.setting(queue, "max-length-bytes"))))

    def ends_of_expiry(self, queue, key, passed=()):
        """Return the queues in which a message stays if nobody consumes it."""
        if not self.expires_soon(queue):
            return {queue}
        if queue in passed or not self.dead_letters(queue):
            return set()
        new_key = self.setting(queue, "dead-letter-routing-key") or key
        return {end for target in self.targets(self.setting(queue, "dead-letter-exchange"), new_key)
                for end in self.ends_of_expiry(target, new_key, (*passed, queue))}

    def dropped_at(self, queue, key, passed=()):
        """Return the queue from which a message that is rejected again and again finds no route.

        Return None if it comes to a queue without a dead-letter exchange, or goes round.
        """
        if not self.dead_letters(queue) or (queue, key) in passed:
            return None
        new_key = self.setting(queue, "dead-letter-routing-key") or key
        ends = [self.dropped_at(target, new_key, (*passed, (queue, key)))
                for target in self.targets(self.setting(queue, "dead-letter-exchange"), new_key)]
        return None if None in ends else min(ends, default=queue)
