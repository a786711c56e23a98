"""violations.py RELEASE VHOST EMPTY_VHOST: compares lilyq with the validators.

Every known key gets values of every type and at every limit. The broker is
asked in VHOST, without lilyq. apply runs in EMPTY_VHOST, which must stay so.
"""

import http.client
import json
import os
import re
import subprocess
import sys

import pika

from harness import tap
from harness.broker import ApiError, api
from harness.program import advised_ignores

RELEASE, VHOST, EMPTY = sys.argv[1:]
LOGIN = f"{os.environ['BROKER_USER']}:{os.environ['BROKER_PASSWORD']}"
AMQP = f"amqp://{LOGIN}@127.0.0.1:{os.environ['BROKER_PORT']}"
API = f"127.0.0.1:{os.environ['BROKER_API_PORT']}"
BATCH = 30  # objects in a file, for all their errors to be shown

ANY = [-1, 0, 1, "5", True, ["a"]]
YEARS = [315360000000, 315360000001]
LOCATORS = ["client-local", "balanced", "random", "least-leaders", "min-masters"]
PROMOTIONS = ["always", "when-synced"]

# Without "x-": the queue type that has it, and values beside ANY. The first of
# these is valid.
KEYS = {
    "consumer-disconnected-timeout": ("quorum", [9000]),
    "consumer-timeout": ("quorum", [900000]),
    "dead-letter-exchange": ("classic", [""]),
    "dead-letter-routing-key": ("classic", ["k"]),
    "dead-letter-strategy": ("quorum", ["at-most-once", "at-least-once"]),
    "delayed-retry-max": ("quorum", [9000]),
    "delayed-retry-min": ("quorum", [9000]),
    "delayed-retry-type": ("quorum", ["disabled", "all", "failed", "returned"]),
    "delivery-limit": ("quorum", [5]),
    "expires": ("classic", YEARS),
    "initial-cluster-size": ("stream", [3]),
    "max-age": ("stream", ["7D", "1Y", "0s", "7d", "1.5h"]),
    "max-in-memory-bytes": ("quorum", [9]),
    "max-in-memory-length": ("quorum", [9]),
    "max-length": ("classic", [2**62]),
    "max-length-bytes": ("classic", [2**62]),
    "max-priority": ("classic", [255, 256]),
    "member-placement-tag": ("quorum", ["zone", ""]),
    "message-ttl": ("classic", YEARS),
    "overflow": ("classic", ["drop-head", "reject-publish", "reject-publish-dlx"]),
    "queue-leader-locator": ("quorum", LOCATORS),
    "queue-master-locator": ("classic", LOCATORS),
    "queue-mode": ("classic", ["lazy", "default"]),
    "queue-version": ("classic", [2, 3]),
    "quorum-initial-group-size": ("quorum", [3]),
    "single-active-consumer": ("classic", [False]),
    "stream-filter-size-bytes": ("stream", [16, 15, 255, 256]),
    "stream-initial-offset": ("stream", [2**62 - 1, 2**62]),
    "stream-max-segment-size-bytes": ("stream", [3000000000, 3000000001, 4095, 4096]),
}
# No policy has these, but for all that lilyq knows a plugin might add them.
ARGUMENTS_ONLY = ["quorum-initial-group-size", "single-active-consumer", "stream-initial-offset"]
POLICY_KEYS = {
    "alternate-exchange": ["e"],
    "federation-upstream": ["u"],
    "federation-upstream-pattern": ["u"],
    "federation-upstream-set": ["all"],
    "ha-mode": ["all", "exactly", "nodes"],
    "target-group-size": [3],
    "x-max-length": [],
}
MIRRORING_KEYS = {
    "ha-params": [[], ["a", 1]],
    "ha-promote-on-failure": PROMOTIONS,
    "ha-promote-on-shutdown": PROMOTIONS,
    "ha-sync-batch-size": [],
    "ha-sync-mode": ["automatic", "manual"],
}


def queues():
    def queue(kind, arguments, **flags):
        arguments = {"x-queue-type": kind, **arguments}
        return {"durable": True, "auto_delete": False, "arguments": arguments, **flags}

    for key, (own, values) in KEYS.items():
        # before 4.0, each bad one costs the connection and some seconds
        for value in values + ([5] if key == "queue-master-locator" else ANY):
            yield queue(own, {"x-" + key: value})
        for kind in sorted({"classic", "quorum", "stream"} - {own}):
            yield queue(kind, {"x-" + key: values[0]})
    for value in ANY:
        route = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": value}
        yield queue("classic", route)
    for kind in "quorum", "stream":
        yield queue(kind, {}, durable=False)
        yield queue(kind, {}, auto_delete=True)
    yield queue("classic", {"x-stream-filter-size-bytes": 1})
    yield queue("lazy", {})


def exchanges():
    hashed = ["correlation_id", "message_id", "timestamp"]
    for kind, key, values in (
        ("fanout", "alternate-exchange", []),
        ("fanout", "x-delayed-type", []),
        ("fanout", "hash-property", []),
        ("x-consistent-hash", "hash-property", hashed),
        ("x-recent-history", "x-recent-history-length", []),
    ):
        for value in values + ANY:
            yield {"type": kind, "arguments": {key: value}}
    both = {"hash-header": "h", "hash-property": "timestamp"}
    yield {"type": "x-consistent-hash", "arguments": both}


def bindings():
    for source in "amq.match", "amq.direct":
        for value in ["all", "any", "all-with-x", "any-with-x", "ALL", *ANY]:
            yield {"source": source, "routing_key": "", "arguments": {"x-match": value}}
    for source in "amq.topic", "amq.direct":
        for key in "", "#.#", "#.#.#", "a.#.b.#.c.#.d", "a#.#b.##.#.#", "*.*.*":
            yield {"source": source, "routing_key": key, "arguments": {}}
    for key in "", "0", "-1", "+2", "007", "1.5", " 1", "a", "10000", "10001":
        yield {"source": "hash", "routing_key": key, "arguments": {}}


def definitions():
    shared = {key: row[1] for key, row in KEYS.items() if key not in ARGUMENTS_ONLY}
    for key, values in {**shared, **POLICY_KEYS}.items():
        for value in [*values, *ANY, 1.5]:
            yield {key: value}
    for key, values in MIRRORING_KEYS.items():
        yield {key: (values + [1])[-1]}
        for mode in ["all", "exactly", "nodes"] if key == "ha-params" else ["all"]:
            for value in values + ANY:
                yield {"ha-mode": mode, key: value}
    for most in 4, 5:
        retry = {"type": "all", "min": 5, "max": most}
        yield {"delayed-retry-" + key: value for key, value in retry.items()}
    yield {"federation-upstream": "u", "federation-upstream-set": "all"}


def policies():
    usual = {"pattern": "^none$", "apply-to": "all", "definition": {"max-length": 1}}
    for definition in definitions():
        yield {**usual, "definition": definition}
    for scope in "exchanges", "queues", "classic_queues", "quorum_queues", "streams":
        yield {**usual, "apply-to": scope}
    for pattern in "z" * 1024, "z" * 1025, "z" * 4096, "z" * 4097, "(", "[z-a]", r"^z[\w.-]":
        yield {**usual, "pattern": pattern}


class Broker:
    """Asks whether an object is accepted, as any client would."""

    def __init__(self):
        self.connection = None
        self.channel = None

    def accepts(self, kind, item):
        if kind == "policies":
            try:
                api("PUT", f"policies/{VHOST}/p", {**item, "name": "p"})
                return True
            except ApiError:
                return False
            except http.client.RemoteDisconnected:  # a validator crashed
                tap.comment(f"no answer to {json.dumps(item['definition'])}")
                return False
        if not (self.connection and self.connection.is_open):
            url = pika.URLParameters(f"{AMQP}/{VHOST}?heartbeat=0")
            self.connection = pika.BlockingConnection(url)
        if not (self.channel and self.channel.is_open):
            self.channel = self.connection.channel()
        try:
            self.declare(kind, dict(item))
        except (pika.exceptions.ChannelClosed, pika.exceptions.ConnectionClosed):
            return False
        return True

    def declare(self, kind, item):
        if kind == "queues":
            self.channel.queue_declare(item.pop("name"), **item)
        elif kind == "exchanges":
            self.channel.exchange_declare(item.pop("name"), item.pop("type"), **item)
        else:
            self.channel.exchange_declare("hash", "x-consistent-hash")
            self.channel.queue_declare(item["destination"], durable=True)
            self.channel.queue_bind(item.pop("destination"), item.pop("source"), **item)

    def is_untouched(self):
        held = api("GET", f"definitions/{EMPTY}")
        return not any(held[kind] for kind in KINDS)


def lilyq(kind, items, *arguments):
    """Run a command on a file that has item N on line N + 2."""
    others = {
        "exchanges": [{"name": "hash", "type": "x-consistent-hash"}],
        "queues": [{"name": item.get("destination", "first")} for item in items],
        "policies": [
            {"name": "a", "pattern": "^a$", "priority": 9, "definition": {"expires": 9}}
        ],
    }
    lines = ",\n".join(json.dumps(item) for item in items + others.pop(kind, []))
    with open("d.json", "w", encoding="utf-8") as file:
        file.write(f'{{"{kind}": [\n{lines}],\n{json.dumps(others)[1:]}')
    command = [os.environ["LILYQ"], *arguments, "d.json"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def apply(kind, items, *options):
    broker = "--url", f"{AMQP}/{EMPTY}", "--management-url", f"http://{API}"
    done = lilyq(kind, items, "apply", *broker, *options)
    if accepted := advised_ignores(done.stderr):  # only what the broker refuses counts here
        done = lilyq(kind, items, "apply", *broker, *options, *accepted)
    return done


def run_on(document, *arguments):
    """Run a command on a document, in the empty vhost."""
    with open("d.json", "w", encoding="utf-8") as file:
        json.dump(document, file)
    broker = "--url", f"{AMQP}/{EMPTY}", "--management-url", f"http://{API}"
    command = [os.environ["LILYQ"], *arguments, *broker, "d.json"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def named(items, text):
    """Return the items at whose lines there are errors."""
    lines = {int(n) for n in re.findall(r"d\.json:(\d+): (?!warn|note|error: LQ)", text)}
    return [item for n, item in enumerate(items, 2) if n in lines]


def refused_by_lint(kind, items):
    done = lilyq(kind, items, "lint", "-o", "json", "--broker-version", RELEASE)
    findings = json.loads(done.stdout)["findings"]
    lines = {found["line"] for found in findings if found["code"] == "LQ063"}
    return [item for n, item in enumerate(items, 2) if n in lines]


def without(items, others):
    return [item for item in items if item not in others]


def compare(broker, kind, items):
    """Return what each command gets wrong, and how many the broker refuses."""
    wrong = {"plan": [], "lint": [], "apply": []}
    refused = [item for item in items if not broker.accepts(kind, item)]
    for start in range(0, len(items), BATCH):
        batch = items[start:][:BATCH]
        invalid = named(batch, lilyq(kind, batch, "plan").stderr)
        wrong["plan"] += without(invalid, refused)
        if not (batch := without(batch, invalid)):
            continue
        late = [item for item in batch if item in refused]
        found = refused_by_lint(kind, batch)
        wrong["lint"] += without(found, late) + without(late, found)
        done = apply(kind, batch, *([] if late else ["--dry-run"]))
        found = named(batch, done.stderr)
        wrong["apply"] += without(found, late) + without(late, found)
        if (done.returncode == 4) != bool(late) or not broker.is_untouched():
            wrong["apply"].append(done.stderr)
    return wrong, len(refused)


def check(good, name, details=()):
    tap.result(good, name)
    for detail in [] if good else details:
        tap.comment(json.dumps(detail)[:400])


def check_erlang(broker):
    """Only the broker knows its Erlang, and with it its patterns."""
    item = {"name": "b", "pattern": r"^z[\w-.]\i", "definition": {"max-length": 1}}
    accepted = broker.accepts("policies", item)
    done = apply("policies", [item])
    check(
        (done.returncode, broker.is_untouched()) == ((0, False) if accepted else (4, True)),
        "apply takes a pattern of PCRE 1 if the broker does, or writes nothing",
        [done.stderr],
    )


def check_upstreams():
    """A whole file's upstream is refused exactly if the broker refuses it."""
    wrong = []
    for key, number in ("max-hops", 32767), ("max-hops", 32768), ("max-hops", -1), (
            "reconnect-delay", 0), ("reconnect-delay", -1):
        value = {"uri": AMQP, key: number}
        try:
            api("PUT", f"parameters/federation-upstream/{VHOST}/u", {"value": value})
            status = 3  # of a dry run with changes
        except ApiError:
            status = 4
        upstream = {"vhost": EMPTY, "component": "federation-upstream", "name": "u", "value": value}
        done = run_on({"parameters": [upstream]}, "apply", "--whole-file", "--dry-run")
        if done.returncode != status:
            wrong.append([key, number, done.returncode, done.stderr])
    check(not wrong, "apply refuses the upstreams that the broker refuses", wrong)


def check_name_prefix():
    """RabbitMQ 4.4 takes x-name-prefix, but does not store it."""
    document = {"queues": [{"name": "named", "arguments": {"x-name-prefix": "p"}}]}
    runs = [run_on(document, *command) for command in (["apply"], ["diff"])]
    check(not any(done.returncode for done in runs), "a queue with x-name-prefix is in sync",
          [done.stdout + done.stderr for done in runs])


def main():
    broker = Broker()
    for kind, make in KINDS.items():
        member = "destination" if kind == "bindings" else "name"
        items = [{**item, member: f"{kind}{n}"} for n, item in enumerate(make())]
        wrong, refused = compare(broker, kind, items)
        check(0 < refused < len(items), f"{RELEASE} refuses {refused} of {len(items)} {kind}")
        check(not wrong["plan"], "plan refuses none of the others", wrong["plan"])
        check(not wrong["lint"], "lint names exactly the rest", wrong["lint"])
        check(not wrong["apply"], "so does apply, before it writes", wrong["apply"])
    check_erlang(broker)
    check_upstreams()
    check_name_prefix()
    sys.exit(tap.done())


KINDS = {
    "exchanges": exchanges,
    "queues": queues,
    "bindings": bindings,
    "policies": policies,
}
main()
