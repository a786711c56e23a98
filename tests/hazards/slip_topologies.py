"""Right retry topologies, and what their applications expect of each message."""

from dataclasses import dataclass, field

DELAY = 100  # milliseconds
LONGEST_DELAY = 2 * DELAY
UNROUTABLE = "nobody.binds.this"
ALTERNATE = "alternate-exchange"
DLX, DLK, TTL = "dead-letter-exchange", "dead-letter-routing-key", "message-ttl"
QUORUM = {"queue-type": "quorum"}


@dataclass(frozen=True)
class Delivery:
    """A message in a queue that somebody reads."""

    queue: str
    delays: tuple = ()  # the queues in which the message has expired so far, sorted


@dataclass(frozen=True)
class Message:
    """A publish, and the deliveries that follow if each but the last is rejected."""

    exchange: str
    key: str
    deliveries: tuple = ()


@dataclass
class Topology:
    """The files of a team, and the messages of its applications."""

    name: str
    definitions: dict
    messages: list
    entries: dict = field(default_factory=dict)  # the keys of each entry, by its name
    kinds: str = ""  # a pattern for the kinds of slip to try


def exchange(name, kind, arguments=None):
    return {"name": name, "type": kind, "durable": True, "auto_delete": False,
            "arguments": arguments or {}}


def queue(name, settings=None):
    return {"name": name, "durable": True, "auto_delete": False,
            "arguments": {f"x-{key}": value for key, value in (settings or {}).items()}}


def binding(source, key, destination, kind="queue"):
    return {"source": source, "routing_key": key, "destination": destination,
            "destination_type": kind, "arguments": {}}


def policy(name, pattern, priority, definition, apply_to="queues"):
    return {"name": name, "pattern": pattern, "priority": priority, "apply-to": apply_to,
            "definition": definition}


def through(*queues):
    """Return the deliveries of a message that goes from queue to queue without a delay."""
    return tuple(Delivery(name) for name in queues)


def retried(work, delay):
    """Return the deliveries of a message that is retried twice, since its key may change."""
    return tuple(Delivery(work, (delay,) * retries) for retries in range(3))


def delayed(work, delay, dlq):
    """Return the deliveries of a retry that a consumer publishes, and that fails again."""
    return Delivery(work, (delay,)), Delivery(dlq, (delay,))


# A rejected message waits in a delay queue, and returns. Everything is an argument.
ARGUMENTS = Topology("arguments", {
    "exchanges": [exchange("events", "topic", {ALTERNATE: "unrouted"}),
                  exchange("retry", "direct"), exchange("unrouted", "fanout")],
    "queues": [queue("orders", {DLX: "retry", DLK: "wait"}),
               queue("orders.wait", {TTL: DELAY, DLX: "retry", DLK: "back"}),
               queue("unrouted")],
    "bindings": [binding("events", "order.*", "orders"), binding("retry", "wait", "orders.wait"),
                 binding("retry", "back", "orders"), binding("unrouted", "", "unrouted")],
    "policies": [],
}, [Message("events", "order.created", retried("orders", "orders.wait")),
    Message("events", UNROUTABLE, through("unrouted"))])

# The same by policies of the default priority. Messages keep their keys, and no name is a hint.
NEUTRAL = Topology("neutral", {
    "exchanges": [exchange("north", "direct"), exchange("east", "fanout"),
                  exchange("south", "topic")],
    "queues": [queue("amber"), queue("blue"), queue("green")],
    "bindings": [binding("north", "one", "amber"), binding("east", "", "blue"),
                 binding("south", "#", "green")],
    "policies": [policy("first", "^amber$", 0, {DLX: "east"}),
                 policy("second", "^blue$", 0, {TTL: DELAY, DLX: "north"}),
                 policy("third", "^north$", 0, {ALTERNATE: "south"}, "exchanges")],
}, [Message("north", "one", retried("amber", "blue")),
    Message("north", UNROUTABLE, through("green"))])

# The consumer publishes a retry with one of two delays, and at last rejects the message.
DELAYS = Topology("delays", {
    "exchanges": [exchange("jobs", "direct"), exchange("jobs.retry", "direct")],
    "queues": [queue("mail", {**QUORUM, DLX: "", DLK: "mail.dlq"}),
               queue("mail.retry.1", {TTL: DELAY, DLX: "jobs", DLK: "send"}),
               queue("mail.retry.2", {TTL: LONGEST_DELAY, DLX: "", DLK: "mail"}),
               queue("mail.dlq")],
    "bindings": [binding("jobs", "send", "mail"), binding("jobs.retry", "short", "mail.retry.1"),
                 binding("jobs.retry", "long", "mail.retry.2")],
    "policies": [],
}, [Message("jobs", "send", through("mail", "mail.dlq")),
    Message("jobs.retry", "short", delayed("mail", "mail.retry.1", "mail.dlq")),
    Message("jobs.retry", "long", delayed("mail", "mail.retry.2", "mail.dlq")),
    Message("jobs", UNROUTABLE)])

# Two queues share a dead-letter exchange, which routes by the keys of the publishers.
SHARED = Topology("shared", {
    "exchanges": [exchange("billing", "topic"), exchange("dlx", "topic")],
    "queues": [queue("invoices", QUORUM), queue("refunds"), queue("invoices.dlq"),
               queue("refunds.dlq")],
    "bindings": [binding("billing", "invoice.*", "invoices"),
                 binding("billing", "refund.due", "refunds"),
                 binding("dlx", "invoice.#", "invoices.dlq"),
                 binding("dlx", "refund.due", "refunds.dlq")],
    "policies": [policy("dead-letters", "^(invoices|refunds)$", 1, {DLX: "dlx"})],
}, [Message("billing", "invoice.sent", through("invoices", "invoices.dlq")),
    Message("billing", "refund.due", through("refunds", "refunds.dlq")),
    Message("billing", UNROUTABLE)])

# A general policy parks dead letters. Specific policies above it give one queue its retries.
LAYERED = Topology("layered", {
    "exchanges": [exchange("failed", "fanout")],
    "queues": [queue("app.audit"), queue("app.sms"), queue("app.sms.delay"), queue("parked")],
    "bindings": [binding("failed", "", "parked")],
    "policies": [policy("general", r"^app\.", 1, {DLX: "failed"}),
                 policy("sms", r"^app\.sms$", 5, {DLX: "", DLK: "app.sms.delay"}),
                 policy("delay", r"^app\.sms\.delay$", 5, {TTL: DELAY, DLX: "", DLK: "app.sms"})],
}, [Message("", "app.sms", retried("app.sms", "app.sms.delay")),
    Message("", "app.audit", through("app.audit", "parked")),
    Message("", UNROUTABLE)])

# Definitions put an exchange in front of an entry, and add a queue that uses the entry's DLQ.
ENTRIES = Topology("entries", {
    "exchanges": [exchange("front", "topic"), exchange("rest", "fanout")],
    "queues": [queue("stock", {DLX: "shop.dlx.v2", DLK: "carts"}), queue("unknown")],
    "bindings": [binding("front", "cart.*", "shop", "exchange"),
                 binding("front", "stock.*", "stock"), binding("rest", "", "unknown")],
    "policies": [policy("alternate", "^front$", 0, {ALTERNATE: "rest"}, "exchanges")],
}, [Message("front", "cart.paid", through("carts", "carts.dlq.v2")),
    Message("front", "stock.low", through("stock", "carts.dlq.v2")),
    Message("shop.retry.v2", f"carts.retry.{DELAY}ms",
            delayed("carts", f"carts.retry.v2.{DELAY}ms", "carts.dlq.v2")),
    Message("front", UNROUTABLE, through("unknown"))],
    {"carts": {"exchange_name": "shop", "routing_key": "cart.paid", "retry_attempts": 1,
               "retry_backoff_millis": DELAY,
               **{f"retention.{role}_max_{unit}": bound
                  for role in ("main", "retry_bucket", "dead_letter")
                  for unit, bound in (("messages", 1000), ("bytes", "1GiB"))}}})

# Two queues differ only in their names and keys. Other kinds of slip would repeat those above.
PAYMENTS = ("charge", "refund")
OWN_KEYS = Topology("own keys", {
    "exchanges": [exchange(name, "direct") for name in ("pay", "pay.retry", "pay.dlx")],
    "queues": [*(queue(name, {DLX: "pay.dlx", DLK: name}) for name in PAYMENTS),
               *(queue(f"{name}.retry", {TTL: DELAY, DLX: "pay", DLK: name}) for name in PAYMENTS),
               *(queue(f"{name}.dlq") for name in PAYMENTS)],
    "bindings": [binding(source, name, name + suffix) for name in PAYMENTS
                 for source, suffix in (("pay", ""), ("pay.retry", ".retry"), ("pay.dlx", ".dlq"))],
    "policies": [],
}, [*(Message("pay", name, through(name, f"{name}.dlq")) for name in PAYMENTS),
    *(Message("pay.retry", name, delayed(name, f"{name}.retry", f"{name}.dlq"))
      for name in PAYMENTS)], kinds="paste")

# Two queues each have a policy and a dead-letter exchange. One DLQ is behind an alternate exchange.
OWN_EXCHANGES = Topology("own exchanges", {
    "exchanges": [exchange("charge.dlx", "fanout"), exchange("rest", "fanout"),
                  exchange("refund.dlx", "direct", {ALTERNATE: "rest"})],
    "queues": [queue(name + suffix) for name in PAYMENTS for suffix in ("", ".dlq")],
    "bindings": [binding("charge.dlx", "", "charge.dlq"), binding("rest", "", "refund.dlq")],
    "policies": [policy(name, f"^{name}$", 0, {DLX: f"{name}.dlx", DLK: f"{name}.dlq"})
                 for name in PAYMENTS],
}, [Message("", name, through(name, f"{name}.dlq")) for name in PAYMENTS],
    kinds="paste|empty alternate")

TOPOLOGIES = (ARGUMENTS, NEUTRAL, DELAYS, SHARED, LAYERED, ENTRIES, OWN_KEYS, OWN_EXCHANGES)
