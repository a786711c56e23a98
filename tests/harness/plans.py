"""Queue entries, what topology v2 derives from them, and the ways a plan changes."""

from dataclasses import dataclass, replace

BOUND = 40  # messages; small, so that a queue is quickly full
AMPLE = 5000  # more messages than a scenario publishes


@dataclass(frozen=True)
class Entry:
    """One [queue:NAME] section. A route is a pair of exchange and routing key."""

    name: str = "orders"
    exchange: str = "shop"
    key: str = "orders"
    dlq_key: str = "orders"
    queue_type: str = "classic"
    main_bound: int = BOUND
    main_bytes: int = 2**30
    bucket_bound: int = BOUND
    dlq_bound: int = BOUND
    retries: int = 0
    backoff_ms: int = 500
    ttl_ms: int = 0

    @property
    def dlq(self):
        return f"{self.name}.dlq.v2"

    @property
    def delays(self):
        return [self.backoff_ms * 2**attempt for attempt in range(self.retries)]

    @property
    def main_route(self):
        return self.exchange, self.key

    @property
    def dlq_route(self):
        return f"{self.exchange}.dlx.v2", self.dlq_key

    @property
    def retry_route(self):
        """The route to the bucket with the longest delay."""
        return self._bucket_binding(self.delays[-1])[:2]

    def _bucket_binding(self, delay):
        return (f"{self.exchange}.retry.v2", f"{self.name}.retry.{delay}ms",
                f"{self.name}.retry.v2.{delay}ms")

    @property
    def bindings(self):
        return {(*self.main_route, self.name), (*self.dlq_route, self.dlq),
                *map(self._bucket_binding, self.delays)}

    @property
    def queues(self):
        return {queue for _, _, queue in self.bindings}

    def ini(self):
        """Return the section as text."""
        keys = {
            "exchange_name": self.exchange,
            "routing_key": self.key,
            "dead_letter_routing_key": self.dlq_key,
            "queue_type": self.queue_type,
            "retry_attempts": self.retries,
            "retry_backoff_millis": self.backoff_ms,
            "message_ttl_ms": self.ttl_ms,
            "retention.main_max_messages": self.main_bound,
            "retention.main_max_bytes": self.main_bytes,
            "retention.retry_bucket_max_messages": self.bucket_bound,
            "retention.retry_bucket_max_bytes": "1GiB",
            "retention.dead_letter_max_messages": self.dlq_bound,
            "retention.dead_letter_max_bytes": "1GiB",
        }
        lines = [f"{key} = {value}\n" for key, value in keys.items() if value]
        return f"[queue:{self.name}] ; lilyq:ignore LQ001 a test\n{''.join(lines)}"


# An entry that only the old plan has, in the change "retire-entry".
RETIRED = Entry("legacy", "post", "legacy", "legacy")


def neighbour(exchange):
    """Return the entry of another team's file."""
    return Entry("mail", exchange, "mail", "mail", retries=1)


def is_bucket(queue):
    return ".retry.v2." in queue


def _raise_bounds(entry):
    return replace(entry, main_bound=AMPLE, bucket_bound=AMPLE, dlq_bound=2 * AMPLE)


def _switch_type(entry):
    return replace(entry, queue_type="quorum" if entry.queue_type == "classic" else "classic")


def _change_delays(entry):
    return replace(entry, backoff_ms=entry.backoff_ms + 100)


# Changes that need queues to be replaced.
REPLACING = {
    "raise-bounds": _raise_bounds,
    "raise-bounds-and-switch-type": lambda entry: _raise_bounds(_switch_type(entry)),
    "switch-type": _switch_type,
    "lower-bound": lambda entry: replace(entry, main_bound=BOUND // 2),
    "lower-bytes": lambda entry: replace(_switch_type(entry), main_bytes=2000),
    "change-dlq-key": lambda entry: replace(entry, dlq_key="orders.failed"),
    "change-exchange": lambda entry: replace(entry, exchange="store"),
}

# Changes that `apply` can make, and that leave something to prune.
ADDITIVE = {
    "fewer-retries": lambda entry: replace(entry, retries=entry.retries - 1),
    "change-delays": _change_delays,
    "change-key-and-delays": lambda entry: replace(_change_delays(entry), key="orders.new"),
    "retire-entry": lambda entry: entry,
}

UNCHANGED = {"none": lambda entry: entry}
