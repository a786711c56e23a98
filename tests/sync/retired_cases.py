"""What a retired queue keeps, and what its removal leaves in place. Prints TAP."""

import contextlib
import json
import re
import threading

import jsonschema

from harness import broker
from harness.fixture import entry, publish, run_cases
from harness.migrations import binding, definitions, policy, queue

import gates
from owner_cases import (BOTH, ENTRIES, JOBS, JOBS_ENTRY, deploy, keys_of, lilyq, queues,
                         reject, take, user, words)
from sync_cases import SCHEMA, save

TIDY = policy("tidy", ".", expires=600000, max_length=50)
ROUTE = {"dead_letter_exchange": "", "dead_letter_routing_key": "dead"}


def protection(test):
    """Return the definitions of the policies of retired queues."""
    return [item["definition"] for item in broker.api("GET", f"policies/{test.vhost.name}")
            if item["name"].startswith("lilyq.retired.")]


def remove(test, document, way):
    """Deploy a file that lacks the queue 'audit'."""
    if way == "retire":
        lilyq(test, document, "sync", "--yes", "--retire", "audit", owner=None, status=3)
    elif way == "advice":
        result = lilyq(test, document, "diff", status=3)
        assert "to review the changes: lilyq sync" in result.stderr, result
        save(test, "owner.ini", "[broker]\nowner = shop\n")
        lilyq(test, document, "sync", *test.lilyq.agreement(result.arguments[-1], "owner.ini"))
    elif way in ("sync", "prune"):
        steps = lilyq(test, document, way, "-n", "-ojson", status=3).stdout
        jsonschema.validate(json.loads(steps), SCHEMA)
        save(test, "steps.json", steps)
        for _ in range(2):
            lilyq(test, document, way, "--steps", "steps.json")
    if way != "retire":
        lilyq(test, document, "diff", "--owns-vhost")
        lilyq(test, document, "sync", "-n")
    assert not keys_of(test, "audit")


def takes_the_expiry_away(test, kind, way):
    jobs = {**JOBS, "policies": [TIDY]}
    deploy(test, definitions(queue("jobs"), queue("audit", queue_type=kind), policies=[TIDY]),
           owner=None if way == "retire" else "shop")
    test.fill([1], key="audit")
    broker.wait_until(lambda: broker.api("GET", f"queues/{test.vhost.name}/audit").get("messages"),
                      "diff can see the message")
    remove(test, jobs, way)
    assert protection(test) == [{"max-length": 50}]
    assert "lilyq.retired" not in test.lilyq.require("export").stdout
    assert take(test, "audit") == [1]
    deploy(test, jobs, "--retire", "audit")
    assert queues(test) == {"jobs"} and not protection(test)


def gives_a_returning_queue_its_policy(test, kind, *options):
    both, jobs = ENTRIES, JOBS_ENTRY
    if kind == "entries":
        test.set_policy("^audit$", {"expires": 600000})
    else:
        both, jobs = (definitions(*map(queue, names), policies=[TIDY])
                      for names in (("jobs", "audit"), ("jobs",)))
    status, accepted = (3, ("--ignore", "LQ040:audit")) if kind == "entries" else (0, ())
    deploy(test, both, *options, *accepted, status=status)
    test.fill([1], key="audit")
    deploy(test, jobs, *options)
    assert len(protection(test)) == 1
    result = deploy(test, both, *options, *accepted, status=status)
    assert "expire" in result.stderr, result
    assert not protection(test) and take(test, "audit") == [1]


def retired_under(test, *policies):
    deploy(test, definitions(*map(queue, ("jobs", "audit", "dead")), policies=policies),
           "--ignore", "LQ040:dead")
    test.fill([1], key="audit")
    deploy(test, definitions(queue("jobs"), queue("dead"), policies=policies))


def lets_the_new_policy_of_a_returning_queue_apply(test, *command):
    retired_under(test, TIDY)
    audit = queue("audit", **{"max_length": 9} if "migrate" in command else {})
    back = definitions(queue("jobs"), audit, queue("dead"),
                       policies=[policy("tidy", "^audit$", **ROUTE)])
    lilyq(test, back, *command, "--policies")
    reject(test, "audit", "dead")
    deploy(test, back)
    assert not protection(test)


def refuses_a_shorter_expiry_for_a_returning_queue(test):
    retired_under(test, TIDY)
    back = definitions(*map(queue, ("jobs", "audit", "dead")),
                       policies=[policy("tidy", "^audit$", expires=3000)])
    assert "'--expect 1'" in deploy(test, back, status=4).stderr


def takes_the_route_of_another_key_for_none(test):
    rest = definitions(queue("jobs"), bindings=[binding("amq.direct", "jobs", "jobs")])
    deploy(test, definitions(
        queue("jobs"), queue("audit", message_ttl=600000, dead_letter_exchange="amq.direct"),
        bindings=[*rest["bindings"], binding("shop", "audit", "audit")]), "--ignore", "LQ047:audit")
    test.fill([1], key="audit")
    assert "are lost when" in words(lilyq(test, rest, "sync", "-n", status=3).stdout)


def keeps_the_former_settings(test, kind, edit):
    cap = {**policy("cap", "^(jobs|audit)$", max_length=1), "priority": 0}
    later = {"narrowed": [policy("route", "^jobs$", max_length=9), cap], "removed": [cap],
             "outranked": [{**cap, "priority": 9}]}
    route = policy("route", "^(jobs|audit)$", **ROUTE)
    deploy(test, definitions(queue("jobs"), queue("audit", queue_type=kind), queue("dead"),
                             policies=[route, cap]))
    test.fill(range(3), key="audit")
    # the new argument makes a migration set the policies
    jobs = queue("jobs", max_length=7) if kind == "quorum" else queue("jobs")
    remove(test, definitions(jobs, policies=later[edit]), "sync")
    assert protection(test) == [route["definition"]]
    deploy(test, definitions(jobs, policies=[{**cap, "priority": 50}]))
    reject(test, "audit", "dead")
    assert take(test, "audit") == [1, 2]


def protects_against_each_winner_of_a_tie(test, harmful, key, waiting):
    """The run that removes 'audit' gives it two policies, of which either may win."""
    tied = [policy(name, "^audit$", **{key: 600000} if name == harmful else {"queue_version": 2})
            for name in ("one", "two")]
    deploy(test, BOTH)
    test.fill(range(waiting), key="audit")
    result = lilyq(test, {**JOBS, "policies": tied}, "sync", "-n", "-ojson", status=3)
    assert "lilyq.retired" in result.stdout, result
    deploy(test, {**JOBS, "policies": tied})
    assert [key.replace("_", "-") in keys for keys in protection(test)] == [False] * waiting


def sets_no_policy_in_a_run_that_a_lock_refuses(test):
    tidy = policy("tidy", "audit", expires=600000)
    deploy(test, definitions(queue("jobs"), queue("audit"), policies=[tidy]))
    test.fill([1], key="audit")
    save(test, "d.json", definitions(queue("jobs", max_length=7), policies=[tidy]))

    def take_lock():
        test.vhost.channel.queue_declare("lilyq.lock.jobs", exclusive=True)

    result = gates.run(test, [(gates.declaration("lilyq.lock.jobs"), take_lock)],
                       "sync", "--yes", "--owner", "shop", "d.json")
    assert "they hold the lock" in result.stderr, result
    assert result.status == 4 and not protection(test), result


def sets_no_policy_without_need(test):
    policies = [policy("cap", "^(jobs|audit)$", max_length=5),
                policy("tidy", "idle", expires=10**6)]
    deploy(test, definitions(*map(queue, ("jobs", "audit", "idle")), policies=policies))
    test.fill([1], key="audit")
    result = lilyq(test, {**JOBS, "policies": policies}, "sync", "-n", "-ojson", status=3)
    assert "lilyq.retired" not in result.stdout and "are lost" not in result.stdout


def deletes_the_policy_of_a_queue_that_is_gone(test):
    deploy(test, definitions(queue("jobs"), queue("audit"), policies=[TIDY]))
    test.fill([1], key="audit")
    deploy(test, {**JOBS, "policies": [TIDY]})
    test.vhost.channel.queue_delete("audit")
    deploy(test, {**JOBS, "policies": [TIDY]})
    assert not protection(test)


def says_when_messages_are_lost(test, cause):
    audit = {"argument 'x-expires'": queue("audit", expires=600000),
             "auto-delete": {**queue("audit"), "auto_delete": True}}.get(cause, queue("audit"))
    deploy(test, definitions(queue("jobs"), audit))
    if cause == "operator policy":
        broker.api("PUT", f"operator-policies/{test.vhost.name}/tidy", {**TIDY, "pattern": "audit"})
    elif cause in ("policymaker", "age of 600000 ms"):
        test.set_policy("audit", {"expires" if cause == "policymaker" else "message-ttl": 600000})
    test.fill([1], key="audit")
    tag = "management" if cause == "policymaker" else "policymaker"
    with user(test, tag, ".*", ".*", ".*") as login:
        for options in ("-n",), ("-n", "-omarkdown"), ("-n", "-ojson"), ("--yes",):
            result = lilyq(test, JOBS, "sync", *options, *login, status=3 * ("-n" in options))
            text = words(result.stdout + result.stderr).replace("`", "'")
            assert re.search(f"are lost when .*{cause}", text), text
    assert not keys_of(test, "audit") and len(protection(test)) == cause.startswith("age")


@contextlib.contextmanager
def retrying(test, name):
    """Publish to a queue by name during a `with` block, and yield the confirmed numbers."""
    sent, done = [], threading.Event()

    def loop():
        while not done.wait(0.1):
            publish(test.vhost.channel, len(sent), "", name)
            sent.append(len(sent))

    thread = threading.Thread(target=loop)
    thread.start()
    try:
        broker.wait_until(lambda: sent, "a retry waits")
        yield sent
    finally:
        done.set()
        thread.join()


def retires_a_delay_queue_that_is_fed(test, kind, owner):
    name, after = "jobs.retry.v2.2000ms", entry(retry_attempts=1, retry_backoff_millis=3000)
    before = entry(retry_attempts=1, retry_backoff_millis=2000)
    if kind != "bucket":
        name, after = "jobs.retry", JOBS
        delay = queue(name, queue_type=kind, message_ttl=2000, dead_letter_exchange="amq.direct")
        before = definitions(queue("jobs"), queue("audit"), delay,
                             bindings=[*JOBS["bindings"], binding("amq.direct", "jobs", name)])
    deploy(test, before, owner=owner)
    with retrying(test, name) as sent:
        result = deploy(test, after, owner=owner, status=0 if owner else 3)
        assert "still gets messages" in words(result.stderr), result
        lilyq(test, after, "sync", "-n", owner=owner, status=0 if owner else 3)
    assert name in queues(test) and "audit" not in queues(test)
    broker.wait_until(lambda: test.vhost.ready("jobs") == len(sent), "all retries are back")
    deploy(test, after, owner=owner)
    assert name not in queues(test)


def with_auto_delete(kind, *subscribers, **arguments):
    """Return a file whose auto-delete exchange is fed by another; 'jobs' gets what is unrouted."""
    document = definitions(*map(queue, ("jobs", *subscribers)), bindings=[
        binding("amq.direct", "shop", "audit", "exchange"), binding("amq.fanout", "jobs"),
        *(binding("shop", name, name) for name in subscribers)])
    document["exchanges"][0].update(type=kind, auto_delete=True, arguments=arguments)
    return document


def removes_the_last_subscriber(test, kind, way):
    spare = {} if kind == "fanout" else {"alternate-exchange": "amq.fanout"}
    deploy(test, with_auto_delete(kind, "audit", **spare),
           owner=None if way == "retire" else "shop")
    test.fill([1], key="audit")
    broker.wait_until(lambda: broker.api("GET", f"queues/{test.vhost.name}/audit").get("messages"),
                      "diff can see the message")
    remove(test, with_auto_delete(kind, **spare), way)
    assert "lilyq.anchor" not in test.lilyq.require("export").stdout
    if spare:
        test.fill([2], "amq.direct", "audit")
        assert take(test, "jobs") == [2]
    deploy(test, with_auto_delete(kind, "audit", **spare))
    test.fill([3], "amq.direct", "audit")
    assert take(test, "audit") == [1, 3]
    deploy(test, {"queues": [queue("jobs")]})
    assert "shop" not in test.vhost.topology().exchanges


def advises_what_helps(test, advice):
    spare = {"alternate-exchange": "amq.fanout"} if advice == "turn off" else {}
    deploy(test, with_auto_delete("fanout", "audit", **spare))
    after = with_auto_delete("fanout", **spare)
    with user(test, "management", ".*", "^(?!shop)", ".*") as login:
        text = words(lilyq(test, after, "sync", "--yes", *login, status=3).stderr)
    assert advice in text and "--retire" not in text, text
    after["exchanges"][0]["auto_delete"] = not spare
    deploy(test, after, "--publishers-stopped")
    assert queues(test) == {"jobs"}


def protects_an_empty_queue_until_it_is_unbound(test, kind, owner):
    """The run that removes 'audit' also gives it a TTL. With an owner, a message comes late."""
    after = [policy("short", "^audit$", message_ttl=1)]
    if kind == "entries":
        deploy(test, ENTRIES, owner=owner)
        save(test, "old.ini", ENTRIES)
        save(test, "e.ini", JOBS_ENTRY)
        save(test, "d.json", {"policies": after})
        files, earlier = ("e.ini", "d.json"), "old.ini"
    else:
        deploy(test, BOTH, owner=owner)
        save(test, "old.json", BOTH)
        save(test, "d.json", {**JOBS, "policies": after})
        files, earlier = ("d.json",), "old.json"

    def check():
        assert len(protection(test)) == 1
        if owner:
            test.fill([1], key="audit")

    result = gates.run(test, [(gates.unbind("audit", "shop"), check)], "sync", "--yes", *files,
                       *(("--owner", owner) if owner else ("--against", earlier)),
                       "--max-deletions", "2" if kind == "definitions" else "9")
    assert result.status == 0, result
    if owner:
        assert take(test, "audit") == [1]
    else:
        assert "audit" not in queues(test) and not protection(test)


def with_retries(names, shared, ttl=100):
    """Return a file whose subscribers reject into delay queues, or all into one."""
    delay = {name: "wait" if shared else f"{name}.wait" for name in names}
    return definitions(
        *(queue(name, dead_letter_exchange="amq.direct") for name in names),
        *(queue(name, message_ttl=ttl, dead_letter_exchange="shop") for name in {*delay.values()}),
        bindings=[*(binding("shop", name, f"{name}.new") for name in names),
                  *(binding("amq.direct", delay[name], f"{name}.new") for name in names)])


def consume_audit(test):
    """Start a consumer that the statistics show."""
    test.vhost.channel.basic_consume("audit", lambda *_: None)
    listing = f"queues/{test.vhost.name}?columns=name,consumers"
    broker.wait_until(lambda: any(each.get("consumers") for each in broker.api("GET", listing)),
                      "the statistics show the consumer")


def stop_consumer(test):
    test.vhost.reconnect()
    broker.wait_until(lambda: test.vhost.channel.queue_declare(
        "audit", passive=True).method.consumer_count == 0, "the consumer has left")


def keeps_the_retries_of_a_consumer(test, kind, owner, *options):
    both, jobs = ENTRIES, JOBS_ENTRY
    if kind != "entries":
        both, jobs = (with_retries(names, kind == "shared")
                      for names in (("jobs", "audit"), ("jobs",)))
    deploy(test, both, owner=owner)
    save(test, "old.ini" if kind == "entries" else "old.json", both)
    consume_audit(test)
    before = test.vhost.topology()
    for _ in range(2):
        lilyq(test, jobs, "sync", "--yes", "--retire", "audit", *options, owner=owner,
              status=0 if owner else 3)
        assert test.vhost.topology() == before
    lilyq(test, jobs, "diff", owner=owner)
    stop_consumer(test)
    lilyq(test, jobs, "sync", "--yes", "--retire", "audit", *options, owner=owner)
    assert not any("audit" in name for name in queues(test))
    assert not any("audit" in key for _, key, _ in test.vhost.topology().bindings)


def finds_no_drift_while_a_retry_waits_in_a_shared_queue(test):
    both, jobs = (with_retries(names, True, 600000) for names in (("jobs", "audit"), ("jobs",)))
    deploy(test, both)
    test.fill([1], key="audit.new")
    test.fill([2], "amq.direct", "audit.new")
    for _ in range(2):
        deploy(test, jobs)
        assert keys_of(test, "audit")
    test.vhost.channel.queue_purge("wait")
    lilyq(test, jobs, "sync", "--yes")
    assert not keys_of(test, "audit") and take(test, "audit") == [1]


def calls_no_queue_retired_before_a_sync(test, edit):
    deploy(test, ENTRIES)
    test.fill([1], key="audit")
    test.fill([2], "", "audit.dlq.v2")
    keys = {"renamed_from": "audit"} if edit == "renamed_from" else {}
    edited = JOBS_ENTRY + ("" if edit == "removed" else entry("log", routing_key="audit", **keys))
    diff = lilyq(test, edited, "diff", "-v", status=3)
    assert "dlq discard" not in diff.stderr and ": retired" not in diff.stdout, (diff.stdout, diff)
    deploy(test, edited, *re.findall(r"--rename|audit=log", diff.stderr))
    if edit == "removed":
        assert "--dlq audit.dlq.v2" in lilyq(test, edited, "diff").stderr
    else:
        assert (take(test, "log"), take(test, "log.dlq.v2")) == ([1], [2])


CASES = [
    *((calls_no_queue_retired_before_a_sync, edit)
      for edit in ("renamed", "renamed_from", "removed")),
    (sets_no_policy_in_a_run_that_a_lock_refuses,),
    (finds_no_drift_while_a_retry_waits_in_a_shared_queue,),
    (keeps_the_retries_of_a_consumer, "shared", "shop"),
    (keeps_the_retries_of_a_consumer, "entries", None),
    (keeps_the_retries_of_a_consumer, "entries", None, "--against", "old.ini"),
    (keeps_the_retries_of_a_consumer, "own", None, "--against", "old.json"),
    *((protects_an_empty_queue_until_it_is_unbound, kind, owner)
      for kind in ("definitions", "entries") for owner in ("shop", None)),
    *((retires_a_delay_queue_that_is_fed, kind, "shop")
      for kind in ("quorum", "classic", "bucket")),
    (retires_a_delay_queue_that_is_fed, "bucket", None),
    (takes_the_expiry_away, "quorum", "sync"),
    *((takes_the_expiry_away, "classic", way) for way in ("prune", "retire", "advice")),
    *((gives_a_returning_queue_its_policy, kind) for kind in ("definitions", "entries")),
    (gives_a_returning_queue_its_policy, "definitions", "--whole-file"),
    (keeps_the_former_settings, "quorum", "narrowed"),
    *((keeps_the_former_settings, "classic", edit)
      for edit in ("narrowed", "removed", "outranked")),
    (lets_the_new_policy_of_a_returning_queue_apply, "apply"),
    (lets_the_new_policy_of_a_returning_queue_apply, "migrate", "--publishers-stopped"),
    (refuses_a_shorter_expiry_for_a_returning_queue,),
    (takes_the_route_of_another_key_for_none,),
    *((protects_against_each_winner_of_a_tie, harmful, *rest) for harmful in ("one", "two")
      for rest in (("expires", 1), ("message_ttl", 0))),
    (sets_no_policy_without_need,),
    (deletes_the_policy_of_a_queue_that_is_gone,),
    *((says_when_messages_are_lost, cause) for cause in (
        "argument 'x-expires'", "auto-delete", "operator policy", "policymaker",
        "age of 600000 ms")),
    *((removes_the_last_subscriber, kind, way) for kind, way in (
        ("direct", "sync"), ("topic", "prune"), ("headers", "retire"), ("fanout", "advice"))),
    *((advises_what_helps, advice) for advice in ("turn off", "may write")),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
