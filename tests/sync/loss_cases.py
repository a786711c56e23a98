"""Edits that send waiting retries to a queue that may not keep them. routes_cases.py runs them."""

import json
import re

from harness import broker
from harness.migrations import binding, bindings_of, definitions, policy, queue, run, type_of

from owner_cases import lilyq, words
from plan_cases import writes_nothing
from sync_cases import AGAINST, deploy, save

APPLY, SYNC = ("apply", "--policies"), ("sync", "--yes")
DELAY = 1800000  # milliseconds; no retry expires during a test
WAITING, LIMIT = 12, 5
# The arguments of the queue 'next' if the file has it, and how many retries would be lost.
DESTINATIONS = {
    "a plain queue": ({}, 0),
    "nothing": (None, WAITING),
    "a tap": (None, WAITING),
    "a low limit": ({"max_length": LIMIT}, WAITING - LIMIT),
    "a short TTL": ({"message_ttl": 1000}, WAITING),
    "an expiry cycle": ({"message_ttl": 1000, "dead_letter_exchange": "later"}, WAITING)}


def with_exchanges(document, **types):
    document["exchanges"] += [{"name": name, "type": kind, "durable": True}
                              for name, kind in types.items()]
    return document


def retries(arguments, way=None, kind="fanout"):
    """Return a file whose retries go to 'jobs', or by a policy, binding or argument to 'next'."""
    own = {"dead_letter_exchange": "other"} if way == "argument" else {}
    queues = [queue("jobs"), queue("delay", message_ttl=DELAY, **own)]
    pairs = [("shop", "jobs"), ("later", "delay")]
    if way != "binding":
        pairs.append(("due", "jobs"))
    if arguments is not None:
        queues.append(queue("next", **arguments))
        pairs += [("other", "next"), *[("due", "next")] * (way == "binding")]
    bindings = [binding(source, name, "jobs" if source == "shop" or kind == "direct" else "")
                for source, name in pairs]
    route = policy("route", "^delay$", dead_letter_exchange="other" if way == "policy" else "due")
    return with_exchanges(definitions(*queues, bindings=bindings, policies=[route]),
                          later=kind, due=kind, other=kind)


def attempt(test, document, *arguments):
    save(test, "d.json", document)
    return test.lilyq.run(*arguments, "d.json")


def assert_advice(said, lost, *queues):
    """Check that a refusal names one of the queues, and the number to agree to."""
    assert any(f"'{name}'" in said for name in queues), said
    assert re.findall(r"--expect\s+(\d+)", said)[-1:] == [str(lost)], f"{lost} are at risk\n{said}"


def ignores(result):
    """Return the options that a refusal names for the errors of lint."""
    return re.findall(r"--ignore|(?<=--ignore )\S+", result.stderr)


def reject_all(test, name, count):
    test.vhost.reconnect()
    for _ in range(count):
        test.vhost.channel.basic_reject(test.vhost.channel.basic_get(name)[0].delivery_tag, False)


def verdict_of(result, way):
    """Return what a dry run would do about the retries."""
    if result.status == 4:
        return "refuses"
    assert result.status == 3, result
    if result.arguments[0] == "sync":
        steps = {(step["kind"], step["name"]) for step in json.loads(result.stdout)["steps"]}
        if way == "argument" and ("drain", "delay") in steps:
            return "waits"
        if way == "binding" and ("unbind", "jobs") not in steps:
            return "keeps the binding"
    return "passes"


def judges_every_way_to_send_retries_to(test, destination, kind="fanout"):
    arguments, lost = DESTINATIONS[destination]
    deploy(test, retries(arguments, kind=kind))
    test.fill(range(WAITING), "later")
    if destination == "a tap":
        test.vhost.channel.queue_declare("tap", exclusive=True)
        for exchange in "due", "other":
            test.vhost.channel.queue_bind("tap", exchange, "jobs")
    sync, wrong = ("sync", "-n", "-o", "json", *AGAINST), []
    for way, command in (("policy", ("apply", "-n", "--policies")), ("policy", sync),
                         ("binding", sync), ("argument", sync)):
        after = retries(arguments, way, kind)
        verdict = verdict_of(result := attempt(test, after, *command), way)
        if (verdict == "passes") == bool(lost):
            wrong.append(f"by {way}, {command[0]} {verdict}: {result}")
        elif verdict == "refuses":
            assert_advice(result.stderr, lost, "delay", "next")
            run(test, after, *command, "--expect", str(lost), *ignores(result), status=3)
    assert not wrong, "\n".join(wrong)


def loses_no_retry_to_a_moved_binding(test):
    deploy(test, retries({"max_length": LIMIT}))
    test.fill(range(WAITING), "later")
    result = attempt(test, retries({"max_length": LIMIT}, "binding"), *SYNC, *AGAINST)
    assert result.status in (3, 4), result
    reject_all(test, "delay", WAITING)
    broker.wait_until(lambda: test.vhost.ready("jobs") == WAITING, "the retries have arrived")
    run(test, retries({"max_length": LIMIT}, "binding"), *SYNC, *AGAINST)
    assert ("due", "", "{}") not in bindings_of(test)


def counts_the_backlog_of_the_queue_that_gets_the_retries(test, way):
    """To keep the old binding is no remedy: the new one would push out that backlog."""
    arguments = {"max_length": WAITING + 2}
    deploy(test, retries(arguments))
    test.fill(range(WAITING), "later")
    test.fill(range(2), "other")
    after = retries(arguments, way)
    result = attempt(test, after, "sync", "-n", "-o", "json", *AGAINST)
    assert verdict_of(result, way) == "passes", result
    test.fill(range(3), "other")
    assert_advice(writes_nothing(test, after, *SYNC, *AGAINST), 3, "next")
    writes_nothing(test, after, *SYNC, *AGAINST, "--expect", "2")
    refused = run(test, after, "sync", "-n", *AGAINST, "--expect", "4", status=4)
    assert "agrees" not in refused.stdout + refused.stderr, refused
    run(test, after, *SYNC, *AGAINST, "--expect", "3")


def warnings_about(test, document, name, *options):
    """Return the risks and warnings of a dry run that name a queue."""
    result = run(test, document, "sync", "-n", "-o", "json", *AGAINST, *options, status=3)
    saved = json.loads(result.stdout)
    texts = [*(risk["text"] for risk in saved["risks"]), *saved.get("warnings", ())]
    return "\n".join(text for text in texts if f"'{name}'" in text)


def only_warns_if_no_retry_waits(test):
    deploy(test, retries({"message_ttl": 1000}))
    after = retries({"message_ttl": 1000}, "binding")
    said = warnings_about(test, after, "next")
    assert re.search("drop|los[est]|expire", said), f"no loss in 'next' is named: {said}"
    run(test, after, *SYNC, *AGAINST)


def refuses_to_rename_a_queue_to_which_retries_return_by_name(test):
    """No binding shows the name: only the keys of the waiting messages do."""
    def document(name):
        return with_exchanges(definitions(
            queue(name), queue("delay", message_ttl=DELAY, dead_letter_exchange=""),
            bindings=[binding("shop", name, "work"), binding("later", "delay")]), later="fanout")

    deploy(test, document("jobs"))
    test.fill(range(3), "later", "jobs")
    command = (*SYNC, "--rename", "jobs=tasks")
    run(test, document("tasks"), "sync", "-n", "--rename", "jobs=tasks", status=4)
    assert_advice(writes_nothing(test, document("tasks"), *command), 3, "delay")
    run(test, document("tasks"), *command, "--expect", "3")
    assert test.vhost.topology().queues.keys() == {"tasks", "delay"}


def says_that_a_quorum_queue_will_drop_what_it_rejected(test, overflow):
    """A classic queue takes the overflow mode of its argument, a quorum queue that of a policy."""
    before = definitions(queue("jobs", overflow="reject-publish"),
                         policies=[policy("cap", "^jobs$", max_length=LIMIT, overflow=overflow)])
    deploy(test, before)
    after = {**before, "queues": [queue("jobs", overflow="reject-publish", queue_type="quorum")]}
    options = ignores(attempt(test, after, "sync", "-n"))
    assert options == ["--ignore", "LQ034:jobs"] * (overflow != "reject-publish"), options
    said = warnings_about(test, after, "jobs", *options)
    assert bool(re.search("overflow|drop-head|oldest", said)) == bool(options), said


def exports_no_quorum_queue_that_drops_without_saying_so(test):
    deploy(test, definitions(queue("jobs", overflow="reject-publish"), policies=[
        policy("cap", "^jobs$", max_length=LIMIT, overflow="drop-head")]))
    exported = test.lilyq.require("export", "--to-quorum")
    result = run(test, json.loads(exported.stdout), *SYNC, "--ignore", "LQ034:jobs")
    notes = re.split(r"\n(?=\S| *!)", exported.stderr + result.stderr)
    assert type_of(test) == "classic" or any(
        "'jobs'" in note and re.search("drop-head|oldest", note) for note in notes), notes


def refuses_an_overflow_that_a_quorum_queue_ignores(test, source, way):
    def document(kind, overflow):
        keys = {"max_length": LIMIT, "overflow": overflow}
        if source == "policy":
            return definitions(queue("jobs", queue_type=kind),
                               policies=[policy("cap", "^jobs$", **keys)])
        return definitions(queue("jobs", queue_type=kind, **keys))

    deploy(test, document("classic", "reject-publish-dlx"))
    test.fill(range(2))
    before = test.vhost.topology()
    for command in ("sync", "-n"), SYNC, ("migrate",):
        said = run(test, document("quorum", "reject-publish-dlx"), *command, status=4).stderr
        assert f"use {way}" in said, said
    assert test.vhost.topology() == before
    run(test, document("quorum", way), *SYNC)
    assert (type_of(test), test.take()) == ("quorum", [0, 1])


def refuses_such_a_policy_unless_the_broker_has_it(test, former):
    def document(keys):
        return definitions(queue("jobs", queue_type="quorum"),
                           policies=[policy("cap", "^jobs$", **keys)] if keys else [])

    ignored = {"max_length": LIMIT, "overflow": "reject-publish-dlx"}
    run(test, document(former), "apply")
    for command in APPLY, SYNC:
        said = run(test, document(ignored), *command, status=4).stderr
        assert "of policy 'cap': quorum queues ignore" in said, said
    broker.api("PUT", f"policies/{test.vhost.name}/cap", document(ignored)["policies"][0])
    run(test, document(ignored | {"max_length": 9}), *APPLY)
    run(test, document(ignored | {"max_length": 10}), *SYNC)


ROUTE = {"dead_letter_exchange": "", "dead_letter_routing_key": "ledger.dead"}


def accounts(*policies):
    return {"queues": [queue("ledger"), queue("ledger.dead")], "policies": list(policies)}


def shop(*policies):
    return definitions(queue("jobs"), policies=list(policies))


def assert_route_is_kept(test, document, commands, advice):
    before = test.vhost.topology()
    for command in commands:
        said = words(lilyq(test, document, *command, status=4).stderr)
        assert f"owner 'accounts' lists that queue, so {advice}" in said, said
    assert test.vhost.topology() == before


def assert_ledger_dead_letters(test):
    test.fill([0], "", "ledger")
    test.vhost.channel.basic_reject(test.vhost.channel.basic_get("ledger")[0].delivery_tag, False)
    broker.wait_until(lambda: test.vhost.ready("ledger.dead") == 1, "the dead letter has arrived")


def displaces_no_route_of_another_owner(test, priority):
    def document(pattern):
        return shop(policy("ttl", pattern, message_ttl=DELAY) | {"priority": priority})

    lilyq(test, accounts(policy("route", "^ledger$", **ROUTE) | {"priority": 1}), "apply",
          owner="accounts")
    assert_route_is_kept(test, document(".*"), [("apply", "-n"), ("apply",), SYNC],
                         "narrow the policy's pattern")
    lilyq(test, document("^jobs$"), *SYNC)
    assert_ledger_dead_letters(test)


def withdraws_no_route_that_another_owner_relies_on(test, edit):
    route = policy("route", "^ledger$", **ROUTE)
    after = {"deleted": shop(), "narrowed": shop(route | {"pattern": "^none$"}),
             "changed": shop(policy("route", "^ledger$", max_length=99))}[edit]
    lilyq(test, accounts(), "apply", owner="accounts")
    lilyq(test, shop(route), "apply")
    command = ("prune", "--yes") if edit == "deleted" else APPLY
    assert_route_is_kept(test, after, [command, SYNC], "keep the route until")
    lilyq(test, accounts(route | {"name": "own", "priority": 5}), "apply", owner="accounts")
    lilyq(test, after, *SYNC)
    assert_ledger_dead_letters(test)


def lets_owners_change_a_policy_that_they_share(test):
    lilyq(test, accounts(), "apply", owner="accounts")
    for keys in ROUTE, {"max_length": 99}:
        shared = policy("route", "^(jobs|ledger)$", **keys)
        lilyq(test, shop(shared), *APPLY)
        lilyq(test, accounts(shared), *APPLY, owner="accounts")


CASES = [
    *((refuses_an_overflow_that_a_quorum_queue_ignores, source, way)
      for source in ("argument", "policy") for way in ("reject-publish", "drop-head")),
    *((refuses_such_a_policy_unless_the_broker_has_it, former)
      for former in (None, {"max_length": LIMIT, "overflow": "reject-publish"})),
    *((displaces_no_route_of_another_owner, priority) for priority in (1, 2)),
    *((withdraws_no_route_that_another_owner_relies_on, edit)
      for edit in ("deleted", "narrowed", "changed")),
    (lets_owners_change_a_policy_that_they_share,),
    *((judges_every_way_to_send_retries_to, destination) for destination in DESTINATIONS),
    (judges_every_way_to_send_retries_to, "a plain queue", "direct"),
    (loses_no_retry_to_a_moved_binding,),
    (counts_the_backlog_of_the_queue_that_gets_the_retries, "policy"),
    (counts_the_backlog_of_the_queue_that_gets_the_retries, "binding"),
    (only_warns_if_no_retry_waits,),
    (refuses_to_rename_a_queue_to_which_retries_return_by_name,),
    (says_that_a_quorum_queue_will_drop_what_it_rejected, "drop-head"),
    (says_that_a_quorum_queue_will_drop_what_it_rejected, "reject-publish"),
    (says_that_a_quorum_queue_will_drop_what_it_rejected, "reject-publish-dlx"),
    (exports_no_quorum_queue_that_drops_without_saying_so,),
]
