"""Runs of sync that meet a broker in the middle of their work. Prints TAP."""

import json

from harness import broker, relay
from harness.fixture import entry, run_cases
from harness.migrations import (DECLARE, DELETE, TEMPORARY, Before, binding, definitions, policy,
                                queue, run)

from plan_cases import RENAME, STEPS, WHOLE, whole, writes_nothing
from sync_cases import AGAINST, deploy, request, review, save

CAP = policy("cap", "^capped", max_length=2)
STOPPED = "--publishers-stopped"


def both(first, one, second, other):
    """Return a whole file with the definitions of two vhosts."""
    one, other = whole(first.name, one), whole(second.name, other)
    return {key: one.get(key, []) + other.get(key, []) for key in {**one, **other}}


def fill(vhost, name):
    vhost.channel.queue_declare(name, durable=True)
    for number in range(5):
        vhost.channel.basic_publish("", name, str(number))
    broker.wait_until(lambda: depth(vhost, name) == 5, f"{name} is filled")


def depth(vhost, name):
    return vhost.channel.queue_declare(name, passive=True).method.message_count


def sync_with(test, document, trigger, action, status):
    with relay.Relay(broker.setting("PORT"), Before, trigger, [action]) as proxy:
        result = run(test, document, "sync", "--yes", WHOLE, port=proxy.port, status=status)
    assert "would drop messages" in result.stderr, result


def spares_a_queue_that_appears_while_another_vhost_migrates(test, arguments):
    with broker.Vhost("sync") as other:
        first, second = sorted((test.vhost, other), key=lambda vhost: vhost.name)
        run(test, both(first, definitions(queue("jobs")), second, definitions(queue("mail"))),
            "apply", WHOLE)
        after = both(first, definitions(queue("jobs", max_length=9)),
                     second, definitions(queue("mail", **arguments), policies=[CAP]))
        sync_with(test, after, request(DELETE, "jobs"), lambda: fill(second, "capped"), 5)
        assert depth(second, "capped") == 5


def spares_messages_that_come_while_another_vhost_is_planned(test):
    with broker.Vhost("sync") as other:
        first, second = sorted((test.vhost, other), key=lambda vhost: vhost.name)
        run(test, both(first, definitions(queue("jobs"), queue("capped")),
                       second, definitions(queue("mail"))), "apply", WHOLE)
        after = both(first,
                     definitions(queue("jobs", max_length=9), queue("capped"), policies=[CAP]),
                     second, definitions(queue("mail", max_length=9)))
        sync_with(test, after, request(DECLARE, "mail"), lambda: fill(first, "capped"), 4)
        assert depth(first, "capped") == 5 and TEMPORARY not in first.topology().queues


def take_by_hand(channel, step):
    name, kind = step["name"], step["kind"]
    if kind == "declare-queue":
        channel.queue_declare(name, durable=step["durable"], arguments=step["arguments"])
    elif kind == "declare-exchange":
        wanted = step["exchange"]
        channel.exchange_declare(name, wanted["type"], durable=wanted["durable"],
                                 internal=wanted["internal"], arguments=wanted["arguments"])
    elif kind in ("bind", "unbind"):
        getattr(channel, f"queue_{kind}")(name, step["source"], step["routing_key"])
    elif kind == "delete-queue":
        channel.queue_delete(name)
    elif kind == "delete-exchange":
        channel.exchange_delete(name)


def bound(*queues, keys, kind="topic"):
    return {**definitions(*queues, bindings=[binding("shop", queues[0]["name"], key)
                                             for key in keys]),
            "exchanges": [{"name": "shop", "type": kind, "durable": True}]}


EDITS = {
    "a replacement": (bound(queue("jobs", max_length=9), keys=["kept", "new"]), ()),
    "a rename": (bound(queue("tasks"), keys=["kept", "new"]), RENAME),
    "an exchange": (bound(queue("jobs"), keys=["kept"], kind="direct"), (STOPPED,))}


def accepts_the_saved_steps_after_each_step_of(test, edit):
    after, arguments = EDITS[edit]
    before = bound(queue("jobs"), queue("old"), keys=["kept", "former"])
    before["bindings"].append(binding("shop", "old", "old"))
    deploy(test, before)
    again = [word for word in arguments if word == STOPPED]
    for step in review(test, after, *arguments, *AGAINST):
        if step["kind"] != "move":
            take_by_hand(test.vhost.channel, step)
            result = test.lilyq.run(*STEPS, "-n", *again, "d.json")
            assert result.status in (0, 3), (step["text"], result)
    run(test, after, *STEPS, *again)


def deletes_a_policy_copy_that_a_kill_has_left(test):
    deploy(test, definitions(queue("jobs")))
    after = definitions(queue("jobs"), policies=[CAP])
    review(test, after, "--owns-vhost")
    broker.api("PUT", f"policies/{test.vhost.name}/lilyq-former-cap",
               {"pattern": "^none$", "definition": {"max-length": 1}})
    run(test, after, *STEPS)
    assert set(test.vhost.topology().policies) == {"cap"}


def lists_the_policies_that_it_deletes(test):
    other = entry("mail", queue_type="quorum")
    test.run(entry(queue_type="quorum") + other, "sync", "--yes", "--policies")
    before = test.vhost.topology().policies
    result = test.run(entry() + other, "sync", "--yes", "--policies", "-o", "json")
    after = test.vhost.topology().policies
    changed = {name for name in {*before, *after} if before.get(name) != after.get(name)}
    assert changed and changed == {item["name"] for item in json.loads(result.stdout)["changes"]
                                   if item["kind"] == "policy" and item["action"] != "keep"}


def misses_no_change_beside_a_saved_choice(test):
    deploy(test, bound(queue("jobs"), keys=["kept", "former"]))
    review(test, bound(queue("jobs"), keys=["kept", "new"]), "--only", "jobs")
    assert "would not bind" in writes_nothing(test, bound(queue("jobs"), keys=["kept"]), *STEPS)


def refuses_a_change_of_an_unknown_kind(test):
    deploy(test, definitions(queue("jobs")))
    after = definitions(queue("jobs"), queue("new"))
    review(test, after)
    saved = json.loads(test.file.with_name("steps.json").read_text())
    saved["changes"][0]["kind"] = "\0"
    save(test, "steps.json", saved)
    assert "not listed" in writes_nothing(test, after, *STEPS)


CASES = [
    (spares_a_queue_that_appears_while_another_vhost_migrates, {}),
    (spares_a_queue_that_appears_while_another_vhost_migrates, {"max_length": 9}),
    (spares_messages_that_come_while_another_vhost_is_planned,),
    *((accepts_the_saved_steps_after_each_step_of, edit) for edit in EDITS),
    (deletes_a_policy_copy_that_a_kill_has_left,),
    (lists_the_policies_that_it_deletes,),
    (misses_no_change_beside_a_saved_choice,),
    (refuses_a_change_of_an_unknown_kind,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
