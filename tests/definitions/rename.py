"""Renames of queues and entries, side by side. Prints TAP."""

import json
import signal

import pika

from harness import broker
from harness.fixture import Relay, entry, run_cases
from harness.migrations import (BIND, DELETE, UNBIND, binding, bindings_of, definitions, interrupt,
                                migrate_with, policy, queue, run, send, steps_of, type_of)

from migrate import bind_as_a_neighbour
from migrate_counts import own_policies, restore, without_refusals

RENAME = ("--rename", "jobs=work")
MOMENTS = {"bind": (BIND, "work", "shop"),
           "unbind": (UNBIND, "jobs", "shop", "jobs"),
           "deletion": (DELETE, "jobs")}


def renamed(*others, policies=(), **arguments):
    """Return a file in which queue work has the binding that queue jobs had."""
    return definitions(queue("work", **arguments), *others, policies=policies, bindings=[
        binding("shop", "work", "jobs"),
        *(binding("shop", item["name"], item["name"]) for item in others)])


def begin(test, count, **arguments):
    run(test, definitions(queue("jobs", **arguments)), "apply")
    test.fill(range(count))


def assert_renamed(test):
    topology = test.vhost.topology()
    assert "jobs" not in topology.queues and ("shop", "jobs", "work") in topology.bindings, topology


def refused(test, document, *arguments):
    """Check that migrate refuses and writes nothing, and return what it says."""
    before = test.vhost.topology()
    result = run(test, document, "migrate", *(arguments or RENAME), status=4)
    assert test.vhost.topology() == before, result
    return result.stderr


def keeps_the_order_under_a_publisher(test, before, after):
    begin(test, 300, queue_type=before)
    new = renamed(queue_type=after)
    with test.publishing(300, pause=0.02) as confirmed:
        run(test, new, "migrate", *RENAME)
    assert_renamed(test)
    numbers = test.take("work")
    assert numbers[:300] == list(range(300)) and set(numbers[300:]) == set(confirmed), numbers
    assert type_of(test, "work") == after
    run(test, new, "diff")
    assert "'jobs' is not renamed" in run(test, new, "migrate", *RENAME).stderr


def takes_reviewed_steps_and_keeps_every_binding(test):
    begin(test, 3)
    bind_as_a_neighbour(test)
    test.vhost.channel.queue_bind("jobs", "shop", "dropped")
    expected = sorted([*bindings_of(test), ("shop", "added", "{}")])
    new = renamed()
    new["bindings"].append(binding("shop", "work", "added"))
    summary = run(test, new, "migrate", "-n", *RENAME, status=3).stdout
    assert "~ rename queue 'jobs' to 'work'\n    move 3 messages" in summary, summary
    saved = run(test, new, "migrate", "-n", "-o", "json", *RENAME, status=3).stdout
    assert "renamed" in [risk["code"] for risk in json.loads(saved)["risks"]], saved
    test.file.with_name("steps.json").write_text(saved)
    run(test, new, "migrate", "--steps", "steps.json", *RENAME)
    assert bindings_of(test, "work") == expected
    test.vhost.reconnect()
    send(test, 3, "theirs", level=3)
    assert test.take("work") == [0, 1, 2, 3]


def leaves_a_dropped_binding_to_prune(test):
    old = definitions(queue("jobs"))
    old["bindings"].append(binding("shop", "jobs", "dropped"))
    run(test, old, "apply")
    test.file.with_name("old.json").write_text(json.dumps(old))
    test.vhost.channel.queue_bind("jobs", "shop", "theirs")
    run(test, renamed(), "migrate", *RENAME)
    run(test, renamed(), "prune", "--against", "old.json", "--expect", "0")
    assert [key for _, key, _ in bindings_of(test, "work")] == ["jobs", "theirs"]


def ends_the_double_routing_after_apply(test, consumed):
    begin(test, 20)
    run(test, renamed(), "apply")
    test.fill(range(20, 25))
    got, channel = [], test.vhost.connect()
    if consumed:
        channel.basic_consume("work", lambda *delivery: got.append(int(delivery[3])), auto_ack=True)
    result = run(test, renamed(), "migrate", "-o", "json", *RENAME)
    assert "bound already" in result.stderr and "another order" in result.stderr, result
    assert json.loads(result.stdout)["doubled"] >= 5, result
    assert_renamed(test)
    if consumed:
        broker.wait_until(lambda: channel.connection.process_data_events() or len(got) == 30,
                          "the consumer has all messages")
    assert (got or test.take("work")) == [*range(20, 25), *range(25)]


def survives(test, name, moment):
    begin(test, 20)
    bind_as_a_neighbour(test)
    expected = bindings_of(test)
    interrupt(test, renamed(), signal.Signals[name], MOMENTS[moment], *RENAME)
    test.fill([20])
    if name != "SIGKILL":
        assert (bindings_of(test, "work"), test.vhost.ready("work")) == (expected, 21)
    run(test, renamed(), "migrate", *RENAME)
    assert_renamed(test)
    numbers = test.take("work")
    assert bindings_of(test, "work") == expected
    assert numbers in (list(range(21)), [*range(21), 20]), numbers


def resumes_in_the_middle_of_the_backlog(test):
    """The run is killed when it publishes the body of message 700."""
    begin(test, 0)
    channel = test.vhost.channel.connection.channel()
    for number in range(1500):
        channel.basic_publish("shop", "jobs", str(number))
    broker.wait_until(lambda: test.vhost.ready("jobs") == 1500, "all have arrived")
    interrupt(test, renamed(), signal.SIGKILL, (b"\0\0\0", "700"), *RENAME)
    result = run(test, renamed(), "migrate", "-o", "json", *RENAME)
    assert_renamed(test)
    numbers = test.take("work")
    assert list(dict.fromkeys(numbers)) == list(range(1500)), numbers
    assert len(numbers) - 1500 <= json.loads(result.stdout)["doubled"], result


def refuses_a_limit_that_is_too_low(test, arguments):
    begin(test, 30)
    assert "queue 'work' would hold" in refused(test, renamed(**arguments))
    assert test.take() == list(range(30))


def counts_what_the_new_queue_holds(test):
    begin(test, 10)
    run(test, renamed(max_length=25), "apply")
    test.fill(range(10, 20))
    assert "would hold 30 messages" in refused(test, renamed(max_length=25))


def finds_what_a_limit_drops(test):
    begin(test, 30)
    without_refusals(test)
    result = run(test, renamed(max_length=20), "migrate", *RENAME, status=5)
    assert "queue 'work' lacks 10 of 30 messages" in result.stderr, result
    assert test.take("work") == list(range(10, 30))
    test.vhost.reconnect()
    run(test, renamed(), "migrate")
    restore(test, result)
    assert test.take("work") == list(range(30))


def refuses_consumers_that_hide_a_loss(test):
    begin(test, 30)
    run(test, renamed(max_length=40), "apply")
    test.vhost.channel.basic_consume("work", print)
    assert "stop its consumers" in refused(test, renamed(max_length=40))


def refuses_consumers_of_the_old_queue(test):
    begin(test, 0)
    test.vhost.channel.basic_consume("jobs", print)
    assert "queue 'jobs' has 1 consumer" in refused(test, renamed())


def refuses_a_queue_that_cannot_be_read(test, reason, flags):
    run(test, definitions(), "apply")
    test.vhost.channel.queue_declare("jobs", **flags)
    assert f"queue 'jobs' is {reason}" in refused(test, renamed())


def needs_the_word_for_a_queue_without_a_binding(test):
    run(test, definitions(queue("jobs"), bindings=[]), "apply")
    run(test, renamed(), "apply")
    test.fill(range(5), "")
    assert "--publishers-stopped" in refused(test, renamed())
    run(test, renamed(), "migrate", "--publishers-stopped", *RENAME)
    assert test.take("work") == list(range(5))


def keeps_the_old_queue_for_a_publisher_by_name(test):
    begin(test, 0)
    test.fill(range(5), "")
    with test.publishing(5, pause=0.5, exchange="") as confirmed:
        result = run(test, renamed(), "migrate", *RENAME, status=5)
    assert "through the default exchange" in result.stderr, result
    assert sorted(test.take("work") + test.take()) == [*range(5), *confirmed]


def follows_dead_letters_by_name(test, by_policy):
    def with_source(document, key):
        route = {"dead_letter_exchange": "", "dead_letter_routing_key": key}
        document["queues"] += (queue("in", **({} if by_policy else route)),)
        document["bindings"].append(binding("shop", "in", "in"))
        return {**document, "policies": [policy("in", "^in$", **route)] if by_policy else []}

    run(test, with_source(definitions(queue("jobs")), "jobs"), "apply")
    test.fill(range(3))
    options = ("--policies", "--publishers-stopped", *RENAME)
    assert "route for key 'jobs'" in refused(test, with_source(renamed(), "jobs"), *options)
    run(test, with_source(renamed(), "work"), "migrate", *options)
    test.vhost.reconnect()
    test.vhost.channel.basic_publish("shop", "in", "3", pika.BasicProperties(expiration="0"))
    broker.wait_until(lambda: test.vhost.ready("work") == 4, "the dead letter has arrived")


def refuses_to_lose_a_policy_with_a_route(test):
    def route(pattern):
        return [policy("route", pattern, dead_letter_exchange="shop",
                       dead_letter_routing_key="dead", message_ttl=20000)]

    run(test, definitions(queue("jobs"), queue("dead"), policies=route("^jobs$")), "apply")
    test.vhost.channel.basic_publish("shop", "jobs", "0", pika.BasicProperties(expiration="600000"))
    said = refused(test, renamed(queue("dead"), policies=route("^jobs$")))
    assert "make its pattern match the new name" in said, said


def considers_each_winner_of_a_tie(test, route_name, rival_name, rival_pattern):
    route = policy(route_name, "^(jobs|work)$", dead_letter_exchange="shop",
                   dead_letter_routing_key="dead")
    tied = sorted([route, policy(rival_name, rival_pattern, queue_version=2)],
                  key=lambda item: item["name"])
    accepted = ("--ignore", "LQ059")  # the rival may win
    run(test, definitions(queue("jobs"), queue("dead"), policies=tied), "apply", *accepted)
    test.fill(range(3))
    if rival_pattern == "^work$":
        said = refused(test, renamed(queue("dead"), policies=tied))
        assert "the new name with the highest priority" in said, said
        route["priority"] += 1
    run(test, renamed(queue("dead"), policies=tied), "migrate", "--policies", *RENAME, *accepted)
    assert test.take("work") == [0, 1, 2]


def moves_a_policy_to_the_new_name(test):
    def route(pattern):
        return [policy("route", pattern, dead_letter_exchange="shop",
                       dead_letter_routing_key="dead")]

    run(test, definitions(queue("jobs"), queue("dead"), policies=route("^jobs$")), "apply")
    test.fill(range(5))
    new = renamed(queue("dead"), policies=route("^work$"))
    run(test, new, "migrate", "--policies", *RENAME)
    run(test, new, "diff")
    assert (test.take("work"), own_policies(test)) == (list(range(5)), [])


def replaces_a_new_queue_that_differs_first(test):
    begin(test, 3)
    run(test, renamed(), "apply")
    assert "deploy without '--rename' first" in refused(test, renamed(max_length=9))
    run(test, renamed(max_length=9), "migrate")
    run(test, renamed(max_length=9), "migrate", *RENAME)
    assert test.take("work") == [0, 1, 2]


def begins_no_rename_in_a_rollback(test):
    run(test, definitions(queue("jobs"), queue("mail")), "apply")
    test.fill(range(5))
    interrupt(test, renamed(queue("mail", max_length=9)), signal.SIGTERM,
              (UNBIND, "mail", "shop", "mail"), *RENAME)
    test.assert_in_service()
    assert (test.vhost.ready("work"), test.vhost.ready("jobs")) == (0, 5)
    run(test, renamed(queue("mail", max_length=9)), "migrate", *RENAME)
    assert test.take("work") == list(range(5))


def keeps_a_binding_that_appears_meanwhile(test):
    begin(test, 3)
    migrate_with(test, renamed(), MOMENTS["unbind"],
                 lambda: test.vhost.channel.queue_bind("jobs", "amq.topic", "#"), *RENAME, status=5)
    assert ("amq.topic", "#", "work") in test.vhost.topology().bindings
    assert test.take("work") == [0, 1, 2]


def goes_on_without_the_management_api(test):
    begin(test, 5)
    with Relay("API_PORT") as link:
        migrate_with(test, renamed(), MOMENTS["bind"], link.cut.set, *RENAME,
                     "--management-url", f"http://{broker.HOST}:{link.port}", status=5)
    test.fill([5])
    assert (test.take("work"), test.take()) == (list(range(6)), [])


def keeps_the_old_queue_for_a_consumer_that_returns(test):
    begin(test, 5)
    channel = test.vhost.connect()
    result = migrate_with(test, renamed(), MOMENTS["unbind"],
                          lambda: channel.basic_consume("jobs", print), *RENAME, status=5)
    assert "repeat the command" in result.stderr, result
    broker.disconnect(channel)
    run(test, renamed(), "migrate", *RENAME)
    assert_renamed(test)
    assert test.take("work") == list(range(5))


def lets_a_delay_queue_drain(test):
    def document(name):
        return definitions(
            queue("jobs", dead_letter_exchange="shop", dead_letter_routing_key="wait"),
            queue(name, dead_letter_exchange="shop", dead_letter_routing_key="jobs",
                  message_ttl=8000),
            bindings=[binding("shop", "jobs", "jobs"), binding("shop", name, "wait")])

    run(test, document("wait"), "apply")
    test.fill(range(3), key="wait")
    kinds = [step["kind"] for step in steps_of(test, document("later"), "--rename", "wait=later")]
    assert "drain" in kinds and "move" not in kinds, kinds
    run(test, document("later"), "migrate", "--rename", "wait=later")
    assert test.take() == [0, 1, 2] and "wait" not in test.vhost.topology().queues


def renames_an_entry(test, key):
    retry = {"retry_attempts": 1, "retry_backoff_millis": 15000, "max_retry_backoff_millis": 15000}
    test.run(entry(**retry), "apply")
    test.file.with_name("before.ini").write_text(entry(**retry))
    test.fill(range(5))
    test.fill([7, 8], "shop.dlx.v2")
    test.fill([5], "shop.retry.v2", "jobs.retry.15000ms")
    new = entry("work", routing_key=key, **retry)
    test.run(new, "migrate", *RENAME)
    assert_renamed(test)
    test.vhost.reconnect()
    # A retry that returns while both queues are bound is duplicated.
    broker.wait_until(lambda: test.vhost.ready("work") >= 6, "the retry has returned")
    test.run(new, "prune", "--against", "before.ini", "--expect", "1")
    test.run(new, "diff")
    assert sorted(test.take("work")) in (list(range(6)), [*range(6), 5])
    assert test.take("work.dlq.v2") == [7, 8]


def turns_a_queue_into_an_entry(test):
    test.vhost.channel.exchange_declare("shop", durable=True)
    test.vhost.channel.queue_declare("a=b", durable=True)
    test.vhost.channel.queue_bind("a=b", "shop", "jobs")
    test.fill(range(5))
    test.run(entry(), "migrate", "--rename", "a=b=jobs")
    test.run(entry(), "diff")
    assert test.take() == list(range(5)) and "a=b" not in test.vhost.topology().queues


def turns_an_entry_into_a_queue(test):
    test.run(entry(), "apply")
    test.fill(range(5))
    plain = {**renamed(), "exchanges": [{"name": "shop", "type": "direct"}]}
    assert "would lose its dead-letter exchange" in refused(test, plain, *RENAME)
    run(test, plain, "migrate", "--expect", "5", *RENAME)
    assert_renamed(test)
    assert test.take("work") == list(range(5))


def syncs_a_renamed_entry_with_another_key(test):
    test.run(entry(retry_attempts=1), "apply")
    test.file.with_name("before.ini").write_text(entry(retry_attempts=1))
    test.fill(range(5))
    test.run(entry("work", retry_attempts=1), "sync", "--yes", "--against", "before.ini", *RENAME)
    topology = test.vhost.topology()
    assert "jobs" not in str((topology.queues, topology.bindings)), topology
    assert test.take("work") == list(range(5))


def reports_all_bad_pairs(test):
    pairs = {"jobs": "OLD=NEW", "=work": "OLD=NEW", "jobs=none": "OLD=NEW",
             "mail=work": "still has", "a=work": None, "b=work": "another", "a=mail": "another",
             "c=x=mail": "more than one"}
    result = run(test, renamed(queue("mail"), queue("x=mail")), "migrate",
                 *(word for pair in pairs for word in ("--rename", pair)), status=2)
    for pair, fault in pairs.items():
        lines = [line for line in result.stderr.splitlines() if f"'--rename {pair}'" in line]
        assert [fault in line for line in lines] == ([True] if fault else []), (pair, result)


def refuses_a_limit_that_the_headers_exceed(test, tied=False):
    """With a tie, the backlog is too long to be read as a matter of course."""
    count, size = (100_100, 250) if tied else (5100, 5000)
    run(test, definitions(queue("jobs")), "apply")
    channel = test.vhost.channel.connection.channel()
    for _ in range(count):
        channel.basic_publish("shop", "jobs", "x", pika.BasicProperties(headers={"a": "b" * size}))
    broker.wait_until(lambda: test.vhost.ready("jobs") == count, "the backlog has arrived")
    new = renamed(queue_type="quorum", max_length_bytes=22_000_000)
    if tied:
        new = renamed(queue_type="quorum", policies=[
            policy("length", "^work$", max_length=900_000),
            policy("size", "^work$", max_length_bytes=22_000_000)])
    if broker.version() >= (4, 3):  # where headers count
        said = refused(test, new, "--policies", *RENAME)
        assert ("max-length-bytes deletes" if tied else "with headers") in said, said
    else:
        run(test, new, "migrate", "--policies", *RENAME)
        assert test.vhost.ready("work") == count


def keeps_both_names_while_dead_letters_may_need_them(test):
    """With room for one temporary queue, each queue is a batch by itself."""
    def source(name, target):
        return queue(name, dead_letter_exchange="", dead_letter_routing_key=target)

    run(test, definitions(queue("jobs"), source("first", "jobs")), "apply")
    broker.api("PUT", f"vhost-limits/{test.vhost.name}/max-queues", {"value": 8})
    steps = [(step["kind"], step["name"]) for step in steps_of(
        test, renamed(source("first", "work"), source("second", "work")), *RENAME,
        "--publishers-stopped")]
    assert steps.index(("declare-queue", "work")) < steps.index(("bind", "second")), steps
    assert steps[-1] == ("delete-queue", "jobs"), steps


def warns_that_messages_sent_by_name_are_ahead(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(3))
    test.vhost.channel.queue_declare("work", durable=True)
    test.fill([3], "", "work")
    result = run(test, renamed(), "migrate", *RENAME)
    assert "queue 'work' may be in another order" in result.stderr, result
    assert test.take("work") == [3, 0, 1, 2]


CASES = [
    (warns_that_messages_sent_by_name_are_ahead,),
    (refuses_a_limit_that_the_headers_exceed,),
    (refuses_a_limit_that_the_headers_exceed, True),
    (keeps_both_names_while_dead_letters_may_need_them,),
    (keeps_the_order_under_a_publisher, "classic", "quorum"),
    (keeps_the_order_under_a_publisher, "quorum", "classic"),
    (takes_reviewed_steps_and_keeps_every_binding,),
    *((ends_the_double_routing_after_apply, consumed) for consumed in (False, True)),
    *((survives, "SIGKILL", moment) for moment in MOMENTS),
    (survives, "SIGTERM", "bind"),
    *((refuses_a_limit_that_is_too_low, arguments) for arguments in (
        {"max_length": 20}, {"max_length": 20, "overflow": "reject-publish"},
        {"max_length_bytes": 20})),
    (counts_what_the_new_queue_holds,),
    (finds_what_a_limit_drops,),
    (refuses_consumers_that_hide_a_loss,),
    (refuses_consumers_of_the_old_queue,),
    (refuses_a_queue_that_cannot_be_read, "exclusive", {"exclusive": True}),
    (refuses_a_queue_that_cannot_be_read, "auto-delete", {"durable": True, "auto_delete": True}),
    (refuses_a_queue_that_cannot_be_read, "of type 'stream'",
     {"durable": True, "arguments": {"x-queue-type": "stream"}}),
    (needs_the_word_for_a_queue_without_a_binding,),
    (keeps_the_old_queue_for_a_publisher_by_name,),
    *((follows_dead_letters_by_name, by_policy) for by_policy in (False, True)),
    (refuses_to_lose_a_policy_with_a_route,),
    *((considers_each_winner_of_a_tie, *names, pattern)
      for names in (("one", "two"), ("two", "one")) for pattern in ("^work$", "^(jobs|work)$")),
    (moves_a_policy_to_the_new_name,),
    (replaces_a_new_queue_that_differs_first,),
    (begins_no_rename_in_a_rollback,),
    (keeps_a_binding_that_appears_meanwhile,),
    (goes_on_without_the_management_api,),
    (keeps_the_old_queue_for_a_consumer_that_returns,),
    (lets_a_delay_queue_drain,),
    *((renames_an_entry, key) for key in ("jobs", "work")),
    (leaves_a_dropped_binding_to_prune,),
    (resumes_in_the_middle_of_the_backlog,),
    (turns_a_queue_into_an_entry,),
    (turns_an_entry_into_a_queue,),
    (syncs_a_renamed_entry_with_another_key,),
    (reports_all_bad_pairs,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
