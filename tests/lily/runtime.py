"""Lily's declarations, retries and dead letters on lilyq's topology, and its permissions."""

import json
import random
import sys
import uuid

import pika

import drawn
import lily
from harness import broker

DLQ = f"{lily.CREATED}.dlq.v2"


def declared(service):
    """Return all exchanges, queues and bindings, with their flags and arguments."""
    found = broker.api("GET", f"definitions/{service.vhost.name}")
    return {json.dumps(each, sort_keys=True)
            for kind in ("exchanges", "queues", "bindings") for each in found[kind]}


def let_lily_declare(service):
    run = service.client("declare")
    assert run.returncode == 0, run.stderr


def with_ownership(service, ownership, entries):
    """Return the entries as managed or external ones, which lilyq deploys in either case."""
    if ownership == "managed":
        return entries
    service.configure("manage_external = yes")
    return [lily.external(each) for each in entries]


def both_declare_the_same(service, ownership, seed):
    draw = random.Random(seed)
    entries = [drawn.valid_entry(draw, f"q{index}", 2) for index in range(3)]
    service.write(*entries)
    let_lily_declare(service)
    by_lily = declared(service)
    deployed = with_ownership(service, ownership, entries)
    service.write(*deployed)
    service.lilyq("diff", "--no-policies")  # Lily sets none
    service.lilyq("apply")
    service.lilyq("diff")
    assert declared(service) == by_lily, declared(service) ^ by_lily

    with broker.Vhost("lily") as empty:
        other = lily.Service(empty, service.directory, service.scratch)
        other.write(*deployed)
        other.lilyq("apply")
        assert declared(other) == by_lily, declared(other) ^ by_lily
        other.write(*entries)
        let_lily_declare(other)
        assert declared(other) == by_lily, declared(other) ^ by_lily


def outcomes(service, number):
    return [(each["retries"], each["outcome"]) for each in service.attempts(number)]


def await_dead_letters(service, count):
    service.wait_until(lambda: service.vhost.ready(DLQ) == count, f"{count} dead letters wait")


def retries_wait_as_planned(service, queue_type):
    service.write(lily.entry(queue_type=queue_type, retry_attempts=3, retry_backoff_millis=170,
                             retry_jitter_ratio=0.35))
    plan = json.loads(service.lilyq("plan", "-o", "json", "--fail-on", "never").stdout)
    service.lilyq("apply")
    service.start_consumers()
    publisher = service.start_publisher()
    jobs = [publisher.publish(failures=3) for _ in range(30)]
    service.await_done(jobs)
    for job in jobs:
        assert outcomes(service, job) == [
            (0, "retryable"), (1, "retryable"), (2, "retryable"), (3, "done")]
        times = [1000 * each["at"] for each in service.attempts(job)]
        for delays, failed, retried in zip(plan["logical_queues"][0]["delays_millis"],
                                           times, times[1:]):
            # The broker counts whole milliseconds.
            assert retried - failed >= min(delays) - 1, (delays, retried - failed)
    service.lilyq("diff")


def dead_letters_are_replayed(service, ownership, queue_type):
    service.write(*with_ownership(service, ownership, [
        lily.entry(queue_type=queue_type, retry_attempts=1, retry_backoff_millis=100)]))
    service.lilyq("apply")
    service.start_consumers()
    publisher = service.start_publisher()
    exhausted, permanent = publisher.publish(failures=9), publisher.publish(permanent=True)
    await_dead_letters(service, 2)
    shown = service.lilyq("dlq", "show", lily.CREATED).stdout
    assert "JOB_LATER" in shown and "JOB_INVALID" in shown, shown
    assert any("JOB_LATER" in line and " ~" in line for line in shown.splitlines()), shown

    service.mended.touch()
    service.lilyq("dlq", "replay", lily.CREATED, "--yes")
    service.await_done([exhausted, permanent])
    await_dead_letters(service, 0)
    assert outcomes(service, exhausted) == [(0, "retryable"), (1, "retryable"), (0, "done")]
    assert outcomes(service, permanent) == [(0, "permanent"), (0, "done")]
    assert len({(each["n"], each["event"]) for each in service.attempts()}) == 2, "a new event id"


def a_replay_bypasses_a_neighbour(service, api):
    service.write(lily.entry(retry_attempts=1, retry_backoff_millis=100))
    service.lilyq("apply")
    service.start_consumers()
    dead = service.start_publisher().publish(permanent=True)
    await_dead_letters(service, 1)
    service.vhost.channel.queue_declare("audit", durable=True)
    service.vhost.channel.queue_bind("audit", "orders", service.entries[0]["routing_key"])

    service.mended.touch()
    service.restrict("operator", "management")
    if api == "without the API":
        del service.environment["LILYQ_MANAGEMENT_URL"]
    service.lilyq("dlq", "replay", lily.CREATED, "--yes")
    service.await_done([dead])
    assert service.vhost.ready("audit") == 0


def policies_in_force(service):
    """Return by queue the name of its policy and that policy's keys."""
    path = f"queues/{service.vhost.name}?columns=name,policy,effective_policy_definition"
    return {each["name"]: (each.get("policy"), each.get("effective_policy_definition") or {})
            for each in broker.api("GET", path)}


def a_newcomer_needs_no_option(service, files):
    service.write(lily.entry(queue_type="quorum", retry_attempts=2, retry_backoff_millis=100))
    if files == "with init":
        service.ini.write_text(service.lilyq("init").stdout)
    for command in "plan", "apply":
        result = service.lilyq(command)
        assert "warning" not in result.stderr, str(result)
    service.lilyq("diff")

    sources = [lily.CREATED, *(f"{lily.CREATED}.retry.v2.{delay}ms" for delay in (100, 200))]
    expected = dict.fromkeys(sources, (f"lilyq-at-least-once:{lily.CREATED}", "at-least-once"))
    if broker.version() >= (4, 0):  # older ones have no default delivery limit
        expected[DLQ] = f"lilyq-dlq:{lily.CREATED}", None
    service.wait_until(lambda: expected.items() <= {
        queue: (name, keys.get("dead-letter-strategy"))
        for queue, (name, keys) in policies_in_force(service).items()}.items(),
        f"these policies are in force: {expected}")

    service.start_consumers()
    publisher = service.start_publisher()
    retried, exhausted = publisher.publish(failures=2), publisher.publish(failures=9)
    service.await_done([retried])
    assert outcomes(service, retried) == [(0, "retryable"), (1, "retryable"), (2, "done")]
    await_dead_letters(service, 1)
    for _ in range(25):  # more often than the default delivery limit allows
        viewer = service.vhost.connect()
        assert viewer.basic_get(DLQ)[0]
        broker.disconnect(viewer)
        await_dead_letters(service, 1)
    service.mended.touch()
    service.lilyq("dlq", "replay", lily.CREATED, "--yes")
    service.await_done([exhausted])
    service.lilyq("diff")  # Lily's own declarations changed nothing


def send(channel, exchange, key, number, headers):
    """Publish a job in a way that Lily's publisher cannot."""
    identity = {"x-lily-event-id": str(uuid.uuid4()), "x-lily-schema-version": "1",
                "x-lily-content-kind": "json"}
    channel.basic_publish(exchange, key, json.dumps({"n": number}), pika.BasicProperties(
        content_type="application/json", priority=1, timestamp=1, headers={**identity, **headers}))


def handled(service, total):
    """Wait until each job is done or a dead letter, and return the numbers of the former."""
    service.wait_until(lambda: len(service.attempts()) + service.vhost.ready(DLQ) == total,
                       "all jobs have ended")
    return {each["n"] for each in service.attempts()}


def nested(levels):
    return {"a": nested(levels - 1)} if levels else 1


def filling(size):
    return {**dict.fromkeys("abc", "v" * 8192), "d": "v" * size}


# For each bound: the greatest number that Lily admits in a replay, and the headers for a number.
BOUNDS = {
    "headers": (54, lambda n: {f"h{index}": 1 for index in range(n)}),
    "name": (128, lambda n: {"h" * n: 1}),
    "nested name": (128, lambda n: {"h": [{"a" * n: 1}]}),
    "character": (126, lambda n: {"h": {chr(n): 1}}),
    "text": (8192, lambda n: {"h": "v" * n}),
    "nested text": (8186, lambda n: {"h": {"a": [1, True, "v" * n]}}),
    "depth": (4, lambda n: {"h": nested(n)}),
    "values": (245, lambda n: {"h": [1] * n}),
    "values that a retry replaces": (250, lambda n: {"tracestate": [1] * n}),
    "size": (7264, filling),
    "size with a trace": (7264, lambda n: {**filling(n), "tracestate": "a=b"}),
    "size with a long trace": (6979, lambda n: {**filling(n), "tracestate": "v" * 1000}),
    "size that a replay lowers": (7264, lambda n: {**filling(n), "x-first-death-queue": "q"}),
}


def the_verdict_holds_at_each_bound(service, queue_type):
    service.write(lily.entry(queue_type=queue_type, retry_attempts=1))
    service.lilyq("apply")
    jobs = [(name, over) for name in BOUNDS for over in (0, 1)]
    expected = {(name, 0) for name in BOUNDS}
    channel = service.vhost.connect()
    for number, (name, over) in enumerate(jobs):
        most, headers = BOUNDS[name]
        send(channel, "orders.dlx.v2", lily.CREATED, number,
             {**headers(most + over), "x-lily-rejection-code": str(number)})
    await_dead_letters(service, len(jobs))
    shown = service.lilyq("dlq", "show", lily.CREATED, "--limit", "0", "-o", "json").stdout
    admitted = {jobs[int(each["code"])] for each in json.loads(shown)["letters"]
                if each["verdict"] == "admitted"}
    assert admitted == expected, admitted ^ expected

    service.start_consumers()
    for option in "--skip-refused", "--allow-refused":
        service.lilyq("dlq", "replay", lily.CREATED, option, "--yes")
        done = {jobs[number] for number in handled(service, len(jobs))}
        assert done == expected, (option, done ^ expected)


def an_empty_exchange_or_key_is_refused(service):
    service.write(lily.entry(retry_attempts=1))
    (service.directory / "routes.json").write_text(json.dumps({
        "exchanges": [{"name": "billing", "type": "topic"}],
        "bindings": [
            {"source": "billing", "routing_key": key, "destination": to, "destination_type": kind}
            for key, to, kind in ((lily.CREATED, "orders", "exchange"),
                                  ("second", lily.CREATED, "queue"),
                                  ("", lily.CREATED, "queue"))]}))
    report = service.lilyq("lint", "lily.toml", "routes.json", "-o", "json", status=None).stdout
    assert [each["code"] for each in json.loads(report)["findings"]].count("LQ075") == 1, report
    service.lilyq("apply", "lily.toml", "routes.json")
    service.start_consumers()
    channel = service.vhost.connect()
    routes = ("billing", lily.CREATED), ("billing", "second"), ("billing", ""), ("", lily.CREATED)
    for number, route in enumerate(routes):
        send(channel, *route, number, {})
    assert handled(service, len(routes)) == {0, 1}


def printed_permissions_suffice(service, ownership):
    service.write(*with_ownership(service, ownership, [
        lily.entry(retry_attempts=2, retry_backoff_millis=100),
        lily.entry(lily.PAID, exchange_name="billing", queue_type="quorum")]))
    service.restrict("deployer", "policymaker")  # the tag for the quorum entry's policies
    service.lilyq("apply")
    del service.environment["LILYQ_MANAGEMENT_URL"]  # the other users have no tags
    service.restrict("consumer")
    service.start_consumers()
    service.restrict("publisher")
    orders, billing = map(service.start_publisher, service.entries)
    dead = orders.publish(permanent=True)
    service.await_done([orders.publish(failures=2), billing.publish()])
    await_dead_letters(service, 1)

    service.mended.touch()
    service.restrict("operator")
    service.lilyq("dlq", "replay", lily.CREATED, "--yes")
    service.await_done([dead])


def manage_external_gives_the_application_no_permission(service):
    external = lily.external(lily.entry(retry_attempts=2))
    service.write({**external, "topology_ownership": "framework_managed"})
    expected = {role: service.permissions(role) for role in ("deployer", "migrator")}
    service.write(external)
    expected.update({role: service.permissions(role) for role in ("consumer", "publisher")})
    service.configure("manage_external = yes")
    for role, patterns in expected.items():
        assert service.permissions(role) == patterns, (role, service.permissions(role), patterns)


OWNERSHIPS, TYPES = ("managed", "external"), ("classic", "quorum")
CASES = [
    *((a_newcomer_needs_no_option, files) for files in ("with lily.toml alone", "with init")),
    *((dead_letters_are_replayed, each, kind) for each in OWNERSHIPS for kind in TYPES),
    *((a_replay_bypasses_a_neighbour, api) for api in ("with the API", "without the API")),
    *((the_verdict_holds_at_each_bound, kind) for kind in TYPES),
    (an_empty_exchange_or_key_is_refused,),
    *((printed_permissions_suffice, each) for each in OWNERSHIPS),
    (manage_external_gives_the_application_no_permission,),
    *((retries_wait_as_planned, kind) for kind in TYPES),
    *((both_declare_the_same, OWNERSHIPS[seed % 2], seed) for seed in range(8)),
]

if __name__ == "__main__":
    sys.exit(lily.run_cases(CASES))
