"""Entries that a seed draws."""

import lily

NAMES = ("", " a", "a ", "a\u00a0", "a\u200b", "a\tb", "a\u0085b", "bücher", "a b", "q0",
         "q0.dlq.v2", "orders.dlx.v2", "orders.retry.v2", "${secret:key}", "x" * 184, "x" * 191,
         "x" * 192, "x" * 194, "x" * 200, "x" * 201, "ü" * 100, "ü" * 101, 7)

# Values on both sides of each limit. None leaves the key out.
EDGES = {
    **dict.fromkeys(("name", "exchange_name", "routing_key", "dead_letter_exchange",
                     "dead_letter_routing_key"), (*NAMES, None)),
    **dict.fromkeys(("durable", "auto_delete", "exclusive"), (True, False, "yes")),
    "exchange_kind": ("direct", "topic"),
    "queue_type": ("quorum", "Quorum", "stream"),
    "topology_ownership": ("external", "framework_managed", "managed"),
    "max_priority": (0, 1, 16, 17),
    "message_ttl_ms": (0, 1, 2**32 - 1, 2**32),
    "retry_attempts": (-1, 0, 2.0, 100, 101),
    "retry_backoff_millis": (99, 100, 60001, 300000, 300001),
    "max_retry_backoff_millis": (99, 100, 900000, 900001),
    "retry_jitter_ratio": (-0.1, 0, 0.0001, 0.5, 0.51),
    "concurrency": (0, 1, 1024, 1025),
    "prefetch_count": (0, 1, 4096, 4097),
    "delivery_buffer_capacity": (0, 1, 10, 11),
    "delivery_execution_timeout_millis": (99, 100, 900000, 900001),
    "settlement_timeout_millis": (0, 1, 60000, 60001),
    "max_message_size_bytes": (0, 1, 2**24, 2**24 + 1),
    "retention": (None, {"main_max_messages": 1},
                  *(lily.entry(main_max_bytes=bound)["retention"] for bound in (0, 1, 2**63 - 1))),
}


def valid_entry(random, name, most_attempts):
    """Return a managed entry that Lily and every broker accept."""
    optional = {
        "exchange_name": random.choice(("billing", "bücher")),
        "routing_key": f"{name}.v2",
        "queue_type": "quorum",
        "single_active_consumer": True,
        "max_priority": random.randint(1, 16),
        "message_ttl_ms": random.randint(1, 2**32 - 1),
        "dead_letter_exchange": "dead",
        "dead_letter_routing_key": f"{name}.dead",
        "retry_backoff_millis": random.randint(100, 5000),
        "max_retry_backoff_millis": random.randint(5000, 900000),
        "retry_jitter_ratio": random.randint(0, 50) / 100,
        **{bound: random.randint(2**20, 2**40) for bound in lily.entry()["retention"]}}
    keys = {key: value for key, value in optional.items() if random.random() < 0.5}
    if "queue_type" in keys:
        keys.pop("max_priority", None)
    return lily.entry(name, retry_attempts=random.randint(0, most_attempts), **keys)


def any_entries(random):
    """Return up to three entries. Lily refuses about half of these lists."""
    entries = [valid_entry(random, f"q{index}", 12) for index in range(random.randint(1, 3))]
    external_share = random.choice((0, 0.5, 1))
    entries = [lily.external(each) if random.random() < external_share else each
               for each in entries]
    for key in random.sample(list(EDGES), random.randint(0, 2)):
        random.choice(entries)[key] = random.choice(EDGES[key])
    return [{key: value for key, value in each.items() if value is not None} for each in entries]
