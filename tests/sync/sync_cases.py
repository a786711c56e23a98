"""Runs of lilyq sync from many kinds of drift, side by side. Prints TAP."""

import json
import os
import pathlib
import pty
import select
import signal
import subprocess

import jsonschema

from harness import broker, relay
from harness.fixture import entry, publish, run_cases
from harness.migrations import (DECLARE, DELETE, TEMPORARY, Before, Signal, binding, definitions,
                                policy, queue, run, type_of)

SCHEMA = json.loads(
    (pathlib.Path(__file__).parents[2] / "man/schema/lilyq-steps.schema.json").read_text())
BEFORE = definitions(
    queue("jobs"), queue("old"), policies=[policy("cap", "^jobs$", max_length=1000)],
    bindings=[binding("shop", "jobs", "jobs"), binding("shop", "jobs", "former"),
              binding("shop", "old", "old")])
AFTER = definitions(queue("jobs", queue_type="quorum"), queue("new"),
                    policies=[policy("cap", "^jobs$", max_length=2000)])
AGAINST = ("--against", "before.json")


def save(test, name, text):
    test.file.with_name(name).write_text(text if isinstance(text, str) else json.dumps(text))


def deploy(test, document=BEFORE):
    save(test, "before.json", document)
    run(test, document, "apply")
    return test.vhost.topology()


def review(test, document, *arguments):
    """Save the steps of a dry run, and return them."""
    text = run(test, document, "sync", "-n", "-o", "json", *arguments, status=3).stdout
    jsonschema.validate(json.loads(text), SCHEMA)
    save(test, "steps.json", text)
    return json.loads(text)["steps"]


def request(method, *names):
    return method + b"".join(bytes([len(name)]) + name.encode() for name in names)


def lists_every_change_and_takes_the_reviewed_steps(test):
    before = deploy(test)
    test.fill(range(30))
    listed = run(test, AFTER, "sync", "-n", *AGAINST, status=3).stdout
    assert [line for line in listed.splitlines() if line[:2] in ("+ ", "~ ", "- ")] == [
        "~ set policy 'cap'",
        "+ declare queue 'new'",
        "+ bind queue 'new' to exchange 'shop' with key 'new'",
        "~ replace queue 'jobs'",
        "- unbind queue 'jobs' from exchange 'shop' with key 'former'",
        "- unbind queue 'old' from exchange 'shop' with key 'old'",
        "- delete queue 'old'"], listed
    assert "max-length: 1000 -> 2000" in listed, listed
    assert "This moves 30 messages, and takes about" in listed, listed
    review(test, AFTER, *AGAINST)
    assert "'--yes'" in run(test, AFTER, "sync", *AGAINST, status=2).stderr
    assert test.vhost.topology() == before
    result = run(test, AFTER, "sync", "--steps", "steps.json", "-o", "json", *AGAINST)
    report = json.loads(result.stdout)
    jsonschema.validate(report, SCHEMA)
    assert (report["done"], report["moved"], report["drift"]) == (len(report["steps"]), 30, 0)
    assert "deleted queue 'old'" in result.stderr and result.last_line == "in sync", result
    run(test, AFTER, "diff", "--owns-vhost")
    assert (type_of(test), test.take()) == ("quorum", list(range(30)))
    assert "nothing to do" in run(test, AFTER, "sync", "--steps", "steps.json", *AGAINST).stderr


def gives_the_reasons_of_all_parts_and_writes_nothing(test):
    before = deploy(test)
    test.fill([0], key="old")
    test.vhost.channel.basic_consume("jobs", lambda *_: None)
    document = {**AFTER, "exchanges": [*AFTER["exchanges"], {"name": "odd", "type": "x-none"}]}
    result = run(test, document, "sync", "--yes", *AGAINST, status=4)
    for reason in "queue 'jobs' has 1 consumer", "queue 'old' has 1 message", "x-none":
        assert result.stderr.count(reason) == 1, (reason, result)
    assert "not as planned yet" not in result.stderr, result
    assert test.vhost.topology() == before


def refuses_what_was_not_reviewed(test, change):
    def document(kind="topic", limit=2000, length=5):
        return {**definitions(queue("jobs"), queue("new", max_length=length),
                              policies=[policy("cap", "^jobs$", max_length=limit)]),
                "exchanges": [*BEFORE["exchanges"], {"name": "more", "type": kind}]}

    deploy(test)
    review(test, document())
    if not change:
        test.vhost.channel.queue_bind("jobs", "shop", "stray")
    before = test.vhost.topology()
    result = run(test, document(**change), "sync", "--steps", "steps.json", status=4)
    assert "has changed since 'steps.json'" in result.stderr, result
    assert test.vhost.topology() == before


def takes_no_reviewed_replacement_as_a_deletion(test):
    before = deploy(test, definitions(queue("jobs")))
    review(test, definitions(queue("jobs", max_length=5)), "--owns-vhost")
    run(test, definitions(), "sync", "--steps", "steps.json", "--owns-vhost", status=4)
    assert test.vhost.topology() == before


def deletes_nothing_that_appears_after_the_review(test):
    document = definitions(queue("jobs"), queue("new"))
    deploy(test)
    actions = [lambda: test.vhost.channel.queue_bind("jobs", "shop", "late")]
    with relay.Relay(broker.setting("PORT"), Before, request(DECLARE, "new") + b"\x02",
                     actions) as proxy:
        result = run(test, document, "sync", "--yes", port=proxy.port, status=3)
    assert "key 'late'" in result.stderr, result
    assert {("shop", "late", "jobs"), ("shop", "new", "new")} <= test.vhost.topology().bindings


def deletes_only_what_prune_would(test):
    document = definitions(queue("jobs"), policies=BEFORE["policies"])
    deploy(test)
    for how in "--dry-run", "--yes":
        result = run(test, document, "sync", how, "--owns-vhost", "--max-deletions", "2", status=4)
        assert "found 2 bindings, 1 queue to delete" in result.stderr, result
    run(test, document, "sync", "--dry-run", "--owns-vhost", "--max-deletions", "3", status=3)
    run(test, document, "sync", "--yes", "--max-deletions", "1")
    assert "old" in test.vhost.topology().queues
    run(test, document, "sync", "--yes", "--owns-vhost")
    assert "old" not in test.vhost.topology().queues


def takes_only_what_is_named(test):
    deploy(test)
    run(test, AFTER, "sync", "--yes", "--only", "typo", *AGAINST, status=2)
    run(test, AFTER, "sync", "--yes", "--only", "new", "--only", "old", *AGAINST)
    assert (set(test.vhost.topology().queues), type_of(test)) == ({"jobs", "new"}, "classic")


def guards_messages_against_a_changed_policy(test):
    document = {**BEFORE, "policies": [policy("cap", "^jobs$", max_length=4)]}
    before = deploy(test)
    test.fill(range(10))
    refusal = run(test, document, "sync", "--yes", *AGAINST, status=4).stderr
    assert "--expect 6" in refusal, refusal
    assert test.vhost.topology() == before
    run(test, document, "sync", "--yes", "--expect", "6")


def says_what_it_cannot_end(test):
    document = definitions(queue("jobs"), policies=BEFORE["policies"])
    test.vhost.channel.queue_declare("jobs", durable=True)
    broker.api("PUT", f"policies/{test.vhost.name}/theirs",
               {"pattern": "jobs", "priority": 9, "definition": {"max-length": 7}})
    for _ in range(2):
        result = run(test, document, "sync", "--yes", status=3)
        assert "theirs" in result.stderr and "not in sync" in result.last_line, result
    assert ("shop", "jobs", "jobs") in test.vhost.topology().bindings


def syncs_entries_and_their_policies(test):
    before = entry(retry_attempts=2) + entry("mail")
    after = entry(retry_attempts=1, queue_type="quorum") + entry("audit")
    test.run(before, "sync", "--yes")
    save(test, "before.ini", before)
    test.fill(range(10))
    test.run(after, "sync", "--yes", "--policies", "--against", "before.ini")
    test.run(after, "diff", "--policies", "--owns-vhost")
    assert not any(name.startswith("mail") for name in test.vhost.topology().queues)
    assert (type_of(test), test.take()) == ("quorum", list(range(10)))


def changes_a_policy_of_definitions_beside_entries(test, policies):
    """With `policies = no`, the entries get no policies of their own."""
    head = "" if policies == "by default" else "[broker]\npolicies = no\n"
    for limit in 10, 20:
        save(test, "d.json", {"policies": [policy("cap", "^other$", max_length=limit)]})
        test.run(head + entry(queue_type="quorum"), "sync", "--yes", "lilyq.ini", "d.json")
        found = test.vhost.topology().policies
        assert found.pop("cap") == ("^other$", {"max-length": limit}), found
        assert not found if head else "lilyq-at-least-once:jobs" in found, found


def resumes_after_a_kill(test):
    deploy(test)
    test.fill(range(20))
    pending = [request(DELETE, "jobs"), signal.SIGKILL]
    with relay.Relay(broker.setting("PORT"), Signal, test, pending) as proxy:
        run(test, AFTER, "sync", "--yes", *AGAINST, port=proxy.port, status=-signal.SIGKILL)
    assert TEMPORARY in test.vhost.topology().queues
    run(test, AFTER, "sync", "--yes", *AGAINST)
    assert (set(test.vhost.topology().queues), test.take()) == ({"jobs", "new"}, list(range(20)))


def follows_the_default_queue_type(test):
    broker.api("PUT", f"vhosts/{test.vhost.name}", {"default_queue_type": "quorum"})
    deploy(test, definitions(queue("old")))
    run(test, definitions(queue("new")), "sync", "--yes", *AGAINST)
    assert set(test.vhost.topology().queues) == {"new"}


def syncs_a_whole_file(test):
    def document(kind, read, password, *more):
        def place(items, vhost):
            return [{**item, "vhost": vhost} for item in items]

        first, second = definitions(queue("jobs", queue_type=kind)), definitions(*more)
        return {"vhosts": [{"name": other}],
                "users": [{"name": other, "password": password, "tags": []}],
                "permissions": [{"user": other, "vhost": other, "configure": "", "write": "",
                                 "read": read}],
                **{key: place(first[key], test.vhost.name) + place(second[key], other)
                   for key in first}}

    other = test.vhost.name + "-2"
    before = document("classic", "^a", "first-secret", queue("a"), queue("b"))
    after = document("quorum", "^c", "second-secret", queue("a", max_length=9), queue("c"))
    try:
        run(test, before, "sync", "--whole-file", "--yes")
        save(test, "before.json", before)
        test.fill(range(10))
        steps = review(test, after, "--whole-file", *AGAINST)
        assert [step["members"]["read"] for step in steps if step["kind"] == "set-record"] == ["^c"]
        arguments = ("sync", "--whole-file", "--steps", "steps.json", *AGAINST)
        run(test, after, *arguments, "--update-passwords", status=4)
        assert "password" in run(test, after, *arguments, status=3).stderr
        result = run(test, after, "sync", "--whole-file", "--yes", "--update-passwords", "-ojson")
        assert "-secret" not in result.stdout + result.stderr, result
        run(test, after, "diff", "--whole-file")
        assert [item["name"] for item in broker.api("GET", f"queues/{other}")] == ["a", "c"]
        assert (type_of(test), test.take()) == ("quorum", list(range(10)))
    finally:
        broker.api("DELETE", f"vhosts/{other}")
        broker.api("DELETE", f"users/{other}")


def counts_the_dropped_messages_of_all_vhosts(test):
    def document(limit, **arguments):
        one = definitions(queue("jobs"), queue("other", **arguments),
                          policies=[policy("cap", "^jobs$", max_length=limit)])
        return {key: [{**item, "vhost": name} for item in one[key]
                      for name in (test.vhost.name, second.name)] for key in one}

    with broker.Vhost("sync") as second:
        run(test, document(99), "sync", "--whole-file", "--yes")
        test.fill(range(10))
        for number in range(7):
            publish(second.channel, number)
        arguments = (document(4, max_length=5), "sync", "--whole-file", "--yes")
        assert "'--expect 9'" in run(test, *arguments, status=4).stderr
        run(test, *arguments, "--expect", "6", status=4)
        run(test, *arguments, "--expect", "9")


def renames_beside_a_new_vhost(test):
    other = test.vhost.name + "-2"
    deploy(test, definitions(queue("jobs")))
    test.fill(range(5))
    one = definitions(queue("tasks"), bindings=[binding("shop", "tasks", "jobs")])
    document = {key: [{**item, "vhost": name} for item in one[key]
                      for name in (test.vhost.name, other)] for key in one}
    run(test, {**document, "vhosts": [{"name": other}]}, "sync", "--whole-file", "--yes",
        "--rename", "jobs=tasks")
    broker.api("DELETE", f"vhosts/{other}")
    assert test.take("tasks") == list(range(5))


def replaces_a_user_of_a_whole_file(test):
    def document(user):
        return {"users": [{"name": user, "password": "secret", "tags": []}],
                "permissions": [{"user": user, "vhost": test.vhost.name, "configure": "",
                                 "write": "", "read": ".*"}]}

    old, new = (f"{test.vhost.name}-{word}" for word in ("old", "new"))
    run(test, document(old), "sync", "--whole-file", "--yes")
    save(test, "before.json", document(old))
    run(test, document(new), "sync", "--whole-file", "--yes", *AGAINST)
    users = {user["name"] for user in broker.api("GET", "users")}
    broker.api("DELETE", f"users/{new}")
    assert old not in users, users


def renames_a_queue_and_drops_a_binding(test):
    document = definitions(queue("tasks"), bindings=[binding("shop", "tasks", "jobs")])
    deploy(test)
    test.fill(range(10))
    assert "--rename" in run(test, document, "sync", "--yes", *AGAINST, status=4).stderr
    review(test, document, "--rename", "jobs=tasks", *AGAINST)
    run(test, document, "sync", "--steps", "steps.json", "--rename", "jobs=tasks", *AGAINST)
    run(test, document, "diff", "--owns-vhost")
    assert test.take("tasks") == list(range(10))


def renames_a_queue_and_its_key(test):
    deploy(test, definitions(queue("jobs")))
    run(test, definitions(queue("tasks")), "sync", "--yes", "--rename", "jobs=tasks")


def replaces_an_exchange_and_its_queue(test):
    document = {**AFTER, "exchanges": [{"name": "shop", "type": "direct", "durable": True}]}
    before = deploy(test)
    test.fill(range(10))
    result = run(test, document, "sync", "--yes", *AGAINST, status=4)
    assert "--publishers-stopped" in result.stderr and "not as planned" not in result.stderr, result
    assert test.vhost.topology() == before
    run(test, document, "sync", "--yes", "--publishers-stopped", *AGAINST)
    run(test, document, "diff", "--owns-vhost")
    assert test.take() == list(range(10))


def asks_once_at_a_terminal(test, answer, status):
    document = definitions(queue("jobs"), queue("new"))
    before = deploy(test)
    save(test, "d.json", document)
    terminal, device = pty.openpty()
    environment = {
        **os.environ, "LILYQ_PASSWORD": broker.setting("PASSWORD"),
        "LILYQ_URL": f"amqp://{broker.setting('USER')}@{broker.HOST}:{broker.setting('PORT')}/"
                     + test.vhost.name,
        "LILYQ_MANAGEMENT_URL": f"http://{broker.HOST}:{broker.setting('API_PORT')}"}
    with broker.Process([test.lilyq.program, "sync", *AGAINST, "d.json"], env=environment,
                        cwd=test.lilyq.directory, stdin=device, stderr=device,
                        stdout=subprocess.DEVNULL) as process:
        seen = b""
        while b"type yes" not in seen:
            assert select.select([terminal], [], [], broker.PATIENCE)[0], seen
            seen += os.read(terminal, 4096)
        assert b"+ declare queue 'new'" in seen and b"- delete queue 'old'" in seen, seen
        assert test.vhost.topology() == before
        os.write(terminal, answer.encode() + b"\n")
        assert process.wait() == status
    assert (test.vhost.topology() == before) == (status != 0)


CASES = [
    (lists_every_change_and_takes_the_reviewed_steps,),
    (gives_the_reasons_of_all_parts_and_writes_nothing,),
    *((refuses_what_was_not_reviewed, change)
      for change in ({}, {"kind": "fanout"}, {"limit": 3000}, {"length": 6})),
    (takes_no_reviewed_replacement_as_a_deletion,),
    (deletes_nothing_that_appears_after_the_review,),
    (deletes_only_what_prune_would,),
    (takes_only_what_is_named,),
    (guards_messages_against_a_changed_policy,),
    (says_what_it_cannot_end,),
    (syncs_entries_and_their_policies,),
    *((changes_a_policy_of_definitions_beside_entries, each) for each in ("by default", "none")),
    (resumes_after_a_kill,),
    (follows_the_default_queue_type,),
    (syncs_a_whole_file,),
    (counts_the_dropped_messages_of_all_vhosts,),
    (renames_beside_a_new_vhost,),
    (replaces_a_user_of_a_whole_file,),
    (renames_a_queue_and_drops_a_binding,),
    (renames_a_queue_and_its_key,),
    (replaces_an_exchange_and_its_queue,),
    (asks_once_at_a_terminal, "yes", 0),
    (asks_once_at_a_terminal, "no", 4),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
