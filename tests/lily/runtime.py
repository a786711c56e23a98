"""Lily's declarations, retries and dead letters on lilyq's topology, and its permissions."""

import json
import random
import sys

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
    service.lilyq("diff")
    service.lilyq("apply")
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
    service.configure("policies = yes")
    service.write(lily.entry(queue_type=queue_type, retry_attempts=3, retry_backoff_millis=170,
                             retry_jitter_ratio=0.35))
    plan = json.loads(service.lilyq("plan", "-o", "json").stdout)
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
    service.configure("policies = yes")
    service.write(*with_ownership(service, ownership, [
        lily.entry(queue_type=queue_type, retry_attempts=1, retry_backoff_millis=100)]))
    service.lilyq("apply")
    service.start_consumers()
    publisher = service.start_publisher()
    exhausted, permanent = publisher.publish(failures=9), publisher.publish(permanent=True)
    await_dead_letters(service, 2)
    shown = service.lilyq("dlq", "show", lily.CREATED).stdout
    assert "JOB_LATER" in shown and "JOB_INVALID" in shown, shown

    service.mended.touch()
    service.lilyq("dlq", "replay", lily.CREATED, "--yes")
    service.await_done([exhausted, permanent])
    await_dead_letters(service, 0)
    assert outcomes(service, exhausted) == [(0, "retryable"), (1, "retryable"), (0, "done")]
    assert outcomes(service, permanent) == [(0, "permanent"), (0, "done")]
    assert len({(each["n"], each["event"]) for each in service.attempts()}) == 2, "a new event id"


def printed_permissions_suffice(service, ownership):
    service.write(*with_ownership(service, ownership, [
        lily.entry(retry_attempts=2, retry_backoff_millis=100),
        lily.entry(lily.PAID, exchange_name="billing", queue_type="quorum")]))
    del service.environment["LILYQ_MANAGEMENT_URL"]  # these users have no tags
    service.restrict("deployer")
    service.lilyq("apply")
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
    *((dead_letters_are_replayed, each, kind) for each in OWNERSHIPS for kind in TYPES),
    *((printed_permissions_suffice, each) for each in OWNERSHIPS),
    (manage_external_gives_the_application_no_permission,),
    *((retries_wait_as_planned, kind) for kind in TYPES),
    *((both_declare_the_same, OWNERSHIPS[seed % 2], seed) for seed in range(8)),
]

if __name__ == "__main__":
    sys.exit(lily.run_cases(CASES))
