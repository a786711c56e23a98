"""Losses that a migration must find or avoid, side by side. Prints TAP."""

import contextlib
import json
import os
import re
import shlex
import signal
import struct

import pika

import migrate_delayed
from harness import broker, relay
from harness.fixture import run_cases
from harness.migrations import (BIND, DECLARE, DELETE, MOMENTS, TEMPORARY, await_policy, binding,
                                definitions, interrupt, migrate_with, policy, queue, run, steps_of,
                                transfer_exchange, type_of)

PUBLISH = struct.pack(">HHH", 60, 40, 0)


def without_refusals(test):
    test.lilyq.program = os.environ["UNGUARDED"]


def restore(test, result):
    """Run the command that a migration has printed to get its messages back."""
    words = shlex.split(re.search(r"run: lilyq (dlq restore .*)", result.stderr)[1])
    assert words[words.index("--vhost") + 1] == test.vhost.name, words
    test.lilyq.require(*words)


def own_policies(test):
    return [name for name in test.vhost.topology().policies if name.startswith("lilyq.migrate.")]


def finds_what_a_byte_limit_drops(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(10, 40))
    without_refusals(test)
    result = run(test, definitions(queue("jobs", max_length_bytes=40)), "migrate", status=5)
    assert "queue 'jobs' lacks 10 of 30 messages" in result.stderr, result
    test.assert_in_service()
    assert test.take() == list(range(20, 40))
    test.vhost.reconnect()
    run(test, definitions(queue("jobs")), "migrate")
    run(test, definitions(queue("jobs")), "sync", "--yes", status=3)
    restore(test, result)
    run(test, definitions(queue("jobs")), "sync", "--yes")
    assert test.take() == list(range(10, 40))


def finds_what_a_policy_takes_from_the_temporary_queue(test):
    run(test, definitions(queue("jobs")), "apply")
    test.set_policy("migrate$", {"message-ttl": 0})
    test.fill(range(30))
    without_refusals(test)
    result = run(test, definitions(queue("jobs", max_length=99)), "migrate", status=5)
    assert f"queue '{TEMPORARY}' lacks 30 of 30 messages" in result.stderr, result
    test.assert_in_service()
    restore(test, result)
    assert test.take() == list(range(30))


def dead_letter(test, numbers):
    for number in numbers:
        test.vhost.channel.basic_publish("shop", "in", str(number),
                                         pika.BasicProperties(expiration="0"))


def keeps_a_catch_all_limit_from_the_temporary_queue(test, guarded):
    def document(**arguments):
        return definitions(
            queue("in", dead_letter_exchange="shop", dead_letter_routing_key="jobs"),
            queue("jobs", **arguments),
            policies=[policy("all", ".*", max_length=20),
                      {**policy("long", "^jobs$", max_length=99), "priority": 2}])

    run(test, document(), "apply")
    test.fill(range(15))
    if not guarded:
        without_refusals(test)
    result = migrate_with(test, document(max_length_bytes=9999), MOMENTS["first deletion"],
                          lambda: dead_letter(test, range(15, 30)), status=0 if guarded else 5)
    if guarded:
        assert (test.take(), own_policies(test)) == (list(range(30)), []), result
    else:
        assert "was full with 20 messages" in result.stderr, result


def finds_a_purge_of_the_temporary_queue(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(30))
    result = migrate_with(test, definitions(queue("jobs", queue_type="quorum")),
                          MOMENTS["first deletion"],
                          lambda: test.vhost.channel.queue_purge(TEMPORARY), status=5)
    assert "lacks 30 of 30 messages" in result.stderr, result
    assert not re.search("roll(ed|ing) back", result.stderr), result
    assert result.last_line.endswith("; every queue is in service"), result
    restore(test, result)
    assert test.take() == list(range(30))


def names_and_marks_a_rescue_file_before_its_next_step(test, emptied, mishap=None):
    """A queue is purged, and lilyq is killed at its first deletion after it has noticed."""
    def disturb(data):
        has_file = any(test.file.parent.glob("lilyq-rescue-*"))
        # After a stop, the kill comes as soon as the rollback connects.
        if has_file and (b"AMQP" if mishap == "stop" else DELETE) in data:
            test.lilyq.process.kill()
            raise ConnectionAbortedError
        if mishap == "cut" and b"lilyq-rescue-" in data and not cuts:
            cuts.append(data)
            raise ConnectionAbortedError
        if emptied == TEMPORARY:
            is_due = DELETE + b"\x04jobs" in data
        else:
            is_due = deletions and DECLARE + b"\x04jobs" in data and not test.vhost.ready(TEMPORARY)
        if is_due and not purges:
            purges.append(test.vhost.channel.queue_purge(emptied))
            if mishap == "stop":
                test.lilyq.process.terminate()
        if DELETE + b"\x04jobs" in data:
            deletions.append(data)

    purges, deletions, cuts, new = [], [], [], definitions(queue("jobs", max_length=99))
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(30))
    with relay.Relay(broker.setting("PORT"), relay.Watch, disturb) as proxy:
        killed = run(test, new, "sync", "--yes", port=proxy.port, status=-signal.SIGKILL)
    [file] = test.file.parent.glob("lilyq-rescue-*")
    assert file.name in killed.stderr, killed
    test.vhost.await_no_locks()
    said = run(test, new, "sync", "--yes", status=3).stderr
    assert file.name in run(test, new, "diff", status=3).stdout
    test.lilyq.require(*shlex.split(re.search(r"run: lilyq (dlq restore .*)", said)[1]), "--yes")
    run(test, new, "diff")
    assert test.take() == list(range(30))


def says_that_it_may_not_mark_a_rescue_file(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(30))
    broker.api("PUT", f"permissions/{test.vhost.name}/{broker.setting('USER')}",
               {"configure": "^(?!.*lilyq-rescue-)", "write": ".*", "read": ".*"})
    if broker.version() >= (4, 4):  # it closes the user's connections, some time later
        with contextlib.suppress(pika.exceptions.ConnectionClosedByBroker):
            test.vhost.channel.connection.sleep(broker.PATIENCE)
        test.vhost.reconnect()
    result = migrate_with(test, definitions(queue("jobs", max_length=99)),
                          MOMENTS["first deletion"],
                          lambda: test.vhost.channel.queue_purge(TEMPORARY), status=5)
    assert "could not be marked" in result.stderr and "are left" not in result.stderr, result
    test.assert_in_service()
    restore(test, result)
    assert test.take() == list(range(30))


def finds_a_binding_that_is_gone_at_the_end(test):
    run(test, definitions(queue("jobs")), "apply")
    result = migrate_with(test, definitions(queue("jobs", max_length=9)), (DELETE, TEMPORARY),
                          lambda: test.vhost.channel.queue_unbind("jobs", "shop", "jobs"), status=5)
    assert "still to do: bind queue 'jobs'" in result.stderr, result


def explains_messages_that_expire(test):
    run(test, definitions(queue("jobs")), "apply")
    test.vhost.channel.basic_publish("shop", "jobs", "0", pika.BasicProperties(expiration="600000"))
    test.fill([1])

    def expire_early():
        test.vhost.channel.basic_publish("shop", "jobs", "2", pika.BasicProperties(expiration="1"))

    migrate_with(test, definitions(queue("jobs", max_length=9)), (BIND, TEMPORARY, "shop"),
                 expire_early, status=0)
    assert test.take()[:2] == [0, 1]
    assert not list(test.file.parent.glob("lilyq-rescue-*"))


def rolls_back_a_long_backlog_that_does_not_fit(test):
    """The statistics, if there are any, know only the first message, which is short."""
    # Before 4.3, the delivery limit leaves the measuring to the first move.
    run(test, definitions(queue("jobs", queue_type="quorum", delivery_limit=20)), "apply")
    channel = test.vhost.channel.connection.channel()
    for number in range(5001):
        channel.basic_publish("shop", "jobs", f"{number:010}")
    broker.wait_until(lambda: test.vhost.ready("jobs") == 5001, "all have arrived")
    test.file.with_name("d.json").write_text(
        json.dumps(definitions(queue("jobs", queue_type="classic", max_length_bytes=50000))))
    result = test.lilyq.run("migrate", "d.json")
    assert result.status in (4, 5) and "its limit would be 50000" in result.stderr, result
    test.assert_in_service()
    assert test.take() == list(range(5001))


def puts_a_capped_queue_back_in_service(test, moment, kind, way="expect"):
    def document(kind, limit=20):
        if way == "policy":
            return definitions(queue("jobs", queue_type=kind),
                               policies=[policy("cap", "^jobs$", max_length=limit)])
        return definitions(queue("jobs", queue_type=kind, max_length=limit))

    run(test, document("classic"), "apply")
    test.fill(range(10))
    interrupt(test, document("quorum"), signal.SIGKILL, MOMENTS[moment])
    # A busy broker may end the killed run's channel before its last request.
    test.vhost.channel.queue_unbind("jobs", "shop", "jobs")
    test.fill(range(10, 30))
    before = test.vhost.topology()
    for command in ("migrate", "-n"), ("migrate", "--expect", "9"), ("sync", "--yes"):
        said = run(test, document(kind), *command, status=4).stderr
    assert "raise the limit" in said and "consumed first" not in said, said
    assert test.vhost.topology() == before
    if way != "expect":
        run(test, document(kind, 30), "sync", "--yes")
        test.assert_in_service()
        assert test.take() == list(range(30))
        return
    assert "'--expect 10'" in said, said
    result = run(test, document(kind), "migrate", "--expect", "10")
    test.assert_in_service()
    assert "has dropped the oldest 10 of 30" in result.stderr, result
    assert "the missing messages, get them back" in result.stderr, result
    assert test.take() == list(range(10, 30))


def blames_no_traffic_for_a_limit_that_is_lowered_after_a_kill(test, limit):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(10, 40))
    interrupt(test, definitions(queue("jobs", max_length=99)), signal.SIGKILL,
              MOMENTS["first deletion"])
    broker.wait_until(lambda: "jobs" not in test.vhost.topology().queues, "the queue is deleted")
    without_refusals(test)
    result = run(test, definitions(queue("jobs", **limit)), "migrate", status=5)
    assert "lacks 10 of 30 messages" in result.stderr and "dlq restore" in result.stderr, result


def blames_traffic_for_no_more_than_a_full_queue_drops(test):
    """Five messages arrive at a full queue, and somebody purges it as they move."""
    def document(**arguments):
        return definitions(queue("jobs", max_length_bytes=2000, **arguments))

    def fill(numbers):
        for number in numbers:
            test.vhost.channel.basic_publish("shop", "jobs", f"{number:0100}")

    def purge_before_the_count(data):
        """lilyq doubts a slow count and asks again, so only one is held up."""
        if not purges and DECLARE + b"\x04jobs" in data and not test.vhost.ready(TEMPORARY):
            purges.append(test.vhost.channel.queue_purge("jobs"))

    purges = []
    run(test, document(), "apply")
    fill(range(20))
    interrupt(test, document(max_length=99), signal.SIGKILL, MOMENTS["first deletion"])
    broker.wait_until(lambda: "jobs" not in test.vhost.topology().queues, "the queue is deleted")
    fill(range(20, 25))
    with relay.Relay(broker.setting("PORT"), relay.Watch, purge_before_the_count) as proxy:
        result = run(test, document(max_length=99), "migrate", "--expect", "0-25",
                     port=proxy.port, status=5)
    assert "lacks 25 of 25 messages" in result.stderr, result


def says_that_rejected_messages_were_copied(test):
    def document(**arguments):
        return definitions(queue("dead"), queue(
            "jobs", max_length_bytes=20, overflow="reject-publish-dlx", dead_letter_exchange="shop",
            dead_letter_routing_key="dead", **arguments))

    run(test, document(), "apply")
    test.fill(range(10, 20))
    result = migrate_with(test, document(max_length=99), MOMENTS["first deletion"],
                          lambda: test.fill(range(20, 25)), status=0)
    assert f"has rejected {test.vhost.ready('dead')} message" in result.stderr, result
    assert sorted(test.take()) == list(range(10, 25))


def asks_the_broker_before_it_deletes(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(3))
    before = test.vhost.topology()
    without_refusals(test)
    result = run(test, definitions(queue("jobs", max_length=-1)), "migrate", status=4)
    assert "the broker does not accept queue 'jobs'" in result.stderr, result
    assert test.vhost.topology() == before and test.take() == [0, 1, 2], result


def reads_no_message_with_a_delivery_limit_in_a_dry_run(test):
    def document(**arguments):
        return definitions(queue("jobs", queue_type="quorum", delivery_limit=5, **arguments))

    run(test, document(), "apply")
    test.fill([0])
    run(test, document(max_length=9), "migrate", "-n", status=3)
    assert not test.vhost.channel.basic_get("jobs")[0].redelivered


def warns_before_the_first_step(test):
    def document(**arguments):
        return definitions(queue("jobs", queue_type="quorum", delivery_limit=0, **arguments))

    run(test, document(), "apply")
    result = migrate_with(test, document(max_length=9), MOMENTS["first bind"],
                          lambda: test.lilyq.process.kill(), status=-signal.SIGKILL)
    assert "only once" in result.stderr, result


def keeps_the_former_policy_for_queues_that_wait(test, ending):
    names = "jobs", "mail"

    def document(kind, **keys):
        return definitions(*(queue(name, queue_type=kind) for name in names),
                           policies=[policy("all", "^[a-z]+$", max_length=99, **keys)])

    old, new = document("classic", queue_mode="lazy"), document("quorum", delivery_limit=50)
    run(test, old, "apply")
    partly = run(test, new, "migrate", "--policies", "--only", "jobs")
    assert "still to be migrated" in partly.stderr
    await_policy(test, "mail", {"max-length": 99, "queue-mode": "lazy"})
    await_policy(test, "jobs", {"max-length": 99, "delivery-limit": 50})
    run(test, new, "diff", status=3)
    last = new if ending == "finished" else old
    run(test, last, "migrate", "--policies")
    run(test, last, "diff")
    assert own_policies(test) == []


def outranks_a_policy_whose_priority_has_risen(test):
    def document(kind, priority, limit):
        return definitions(
            queue("jobs", queue_type=kind), queue("mail", queue_type=kind),
            policies=[{**policy("all", "^[a-z]+$", max_length=limit), "priority": priority}])

    run(test, document("classic", 1, 90), "apply")
    test.fill(range(5), key="mail")
    for priority, limit in (1, 99), (5, 2):
        run(test, document("quorum", priority, limit), "migrate", "--policies", "--only", "jobs")
    assert test.take("mail") == list(range(5))


def keeps_the_route_of_a_queue_that_a_rollback_leaves_old(test):
    route = {"dead_letter_exchange": "amq.fanout"}

    def document(arguments, keys):
        return definitions(queue("jobs", **arguments), queue("mail", **arguments),
                           policies=[policy("all", "^[a-z]+$", max_length=99, **keys)])

    run(test, document({}, route), "apply", "--ignore", "LQ047")
    broker.api("PUT", f"vhost-limits/{test.vhost.name}/max-queues", {"value": 5})
    interrupt(test, document(route, {}), signal.SIGTERM, MOMENTS["first deletion"], "--policies")
    await_policy(test, "mail", {"max-length": 99, "dead-letter-exchange": "amq.fanout"})


def resumes_with_no_room_for_another_queue(test):
    def document(**arguments):
        return definitions(queue("jobs", **arguments), queue("mail", **arguments))

    run(test, document(), "apply")
    test.fill(range(3))
    broker.api("PUT", f"vhost-limits/{test.vhost.name}/max-queues", {"value": 5})
    interrupt(test, document(max_length=9), signal.SIGKILL, MOMENTS["first unbind"])
    broker.wait_until(lambda: len(broker.api("GET", f"queues/{test.vhost.name}")) == 3,
                      "the locks are gone")
    run(test, document(max_length=9), "migrate")
    assert test.take() == [0, 1, 2]


def counts_what_a_killed_run_left(test):
    new = definitions(queue("jobs", max_length=99))
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(30))
    interrupt(test, new, signal.SIGKILL, (BIND, TEMPORARY, "shop"))
    test.fill([30], "", "jobs")
    result = migrate_with(test, new, MOMENTS["first deletion"],
                          lambda: test.vhost.channel.queue_purge(TEMPORARY), status=5)
    assert "lacks 31 of 31" in result.stderr and "no copy has the 30" in result.stderr, result


def migrates_a_queue_that_drops_its_head_under_a_publisher(test):
    def document(**arguments):
        return definitions(queue("jobs", max_length_bytes=100, **arguments))

    run(test, document(), "apply")
    test.fill(range(50))
    with test.publishing(10 ** 6, pause=0.005):
        run(test, document(max_length=999), "migrate")


def gives_a_temporary_queue_the_room_of_the_new_queue(test):
    everyone = policy("all", ".*", max_length=10)
    run(test, definitions(queue("jobs"), policies=[everyone]), "apply")
    test.fill(range(8))
    run(test, definitions(queue("jobs", max_length_bytes=999), policies=[
        everyone, {**policy("long", "^jobs$", max_length=99), "priority": 2}]), "migrate")
    assert test.take() == list(range(8))


def leaves_a_policy_that_the_user_may_not_delete(test):
    user = "monitor-" + test.vhost.name
    run(test, definitions(queue("jobs")), "apply")
    broker.api("PUT", f"policies/{test.vhost.name}/lilyq.migrate.0",
               {"pattern": "^gone$", "definition": {"max-length": 1}})
    broker.api("PUT", f"users/{user}",
               {"password": broker.setting("PASSWORD"), "tags": "monitoring"})
    broker.api("PUT", f"permissions/{test.vhost.name}/{user}",
               dict.fromkeys(("configure", "write", "read"), ".*"))
    run(test, definitions(queue("jobs", max_length=9)), "migrate", "--url",
        f"amqp://{user}@{broker.HOST}:{broker.setting('PORT')}/{test.vhost.name}",
        "--management-url", f"http://{broker.HOST}:{broker.setting('API_PORT')}")
    broker.api("DELETE", f"users/{user}")
    run(test, definitions(queue("jobs", max_length=9)), "migrate")
    assert own_policies(test) == []


def leaves_the_policy_of_another_run(test):
    run(test, definitions(queue("jobs"), queue("mail")), "apply")
    broker.api("PUT", f"policies/{test.vhost.name}/lilyq.migrate.0",
               {"pattern": f"^{TEMPORARY}$", "definition": {"overflow": "reject-publish"}})
    run(test, definitions(queue("mail")), "migrate")
    assert own_policies(test) == ["lilyq.migrate.0"]
    run(test, definitions(queue("jobs")), "migrate")
    assert own_policies(test) == []


def reads_a_long_queue_that_expires_into_a_lower_limit(test):
    def document(limit):
        return definitions(queue("dead", max_length=limit), queue(
            "jobs", dead_letter_exchange="shop", dead_letter_routing_key="dead", revision=limit))

    run(test, document(9999), "apply")
    channel = test.vhost.channel.connection.channel()
    for _ in range(5001):
        channel.basic_publish("shop", "jobs", "0", pika.BasicProperties(expiration="600000"))
    broker.wait_until(lambda: test.vhost.ready("jobs") == 5001, "all have arrived")
    assert "gets 5001 more" in run(test, document(10), "migrate", status=4).stderr


def lets_no_long_ttl_explain_a_loss(test):
    run(test, definitions(queue("jobs", message_ttl=600000)), "apply")
    test.fill(range(30))
    without_refusals(test)
    run(test, definitions(queue("jobs", message_ttl=600000, max_length=20)), "migrate", status=5)


def guards_the_route_of_a_replaced_queue(test, keys):
    def document(kind, key, **more):
        return definitions(queue("jobs", queue_type=kind), queue("dead"), policies=[policy(
            "jobs", "^jobs$", dead_letter_exchange="shop", dead_letter_routing_key=key, **more)])

    run(test, document("classic", "dead"), "apply")
    test.fill(range(3))
    before = test.vhost.topology()
    run(test, document("quorum", "nowhere", **keys), "migrate", "--policies", status=4)
    assert test.vhost.topology() == before


def replaces_a_long_queue_by_itself(test):
    def document(**arguments):
        return definitions(queue("first", **arguments), queue("jobs", **arguments))

    run(test, document(), "apply")
    saved = run(test, document(max_length=99999), "migrate", "-n", "-o", "json", status=3).stdout
    test.file.with_name("steps.json").write_text(saved)
    test.fill([0], key="first")
    channel = test.vhost.channel.connection.channel()
    for _ in range(25000):
        channel.basic_publish("shop", "jobs", "0")
    broker.wait_until(lambda: test.vhost.ready("jobs") == 25000, "all have arrived")
    order = [(step["kind"], step["name"]) for step in
             steps_of(test, document(max_length=99999), "--steps", "steps.json")]
    assert order.index(("bind", "first")) < order.index(("move", "jobs")), order


def moves_a_queue_whatever_its_name(test):
    def document(kind):
        return definitions(queue("expired"), queue(
            "scheduled-jobs", queue_type=kind, message_ttl=600000, dead_letter_exchange="shop",
            dead_letter_routing_key="expired"))

    run(test, document("classic"), "apply")
    test.fill(range(3), key="scheduled-jobs")
    run(test, document("quorum"), "migrate")
    assert test.take("scheduled-jobs") == [0, 1, 2]


def sends_moved_messages_to_no_other_queue(test):
    """Federation binds a queue of its own to each exchange that a policy matches."""
    run(test, definitions(queue("jobs"), queue("link")), "apply")
    test.fill(range(3))
    exchange = transfer_exchange("jobs")
    test.vhost.channel.exchange_declare(exchange, "fanout", durable=True)
    test.vhost.channel.queue_bind("link", exchange)
    run(test, definitions(queue("jobs", max_length=9), queue("link")), "migrate")
    assert (test.take(), test.take("link")) == ([0, 1, 2], [])


def migrates_under_topic_permissions(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(3))
    broker.api("PUT", f"topic-permissions/{test.vhost.name}/{broker.setting('USER')}",
               {"exchange": "shop", "write": "^jobs$", "read": "^jobs$"})
    run(test, definitions(queue("jobs", queue_type="quorum")), "migrate")
    assert (type_of(test), test.take()) == ("quorum", [0, 1, 2])


def replaces_a_queue_whose_binding_has_no_key(test):
    keyless = {"source": "amq.fanout", "destination": "jobs", "destination_type": "queue"}
    run(test, definitions(queue("jobs")), "apply")
    broker.api("POST", f"definitions/{test.vhost.name}", {"bindings": [keyless]})
    test.fill(range(3))
    run(test, definitions(queue("jobs", max_length=9),
                          bindings=[binding("shop", "jobs", "jobs")]), "migrate")
    test.fill([3], "amq.fanout")
    assert test.take() == [0, 1, 2, 3]


def counts_again_at_the_end(test):
    """An expiration that has not ended explains nothing."""
    run(test, definitions(queue("jobs")), "apply")
    for _ in range(9):
        test.vhost.channel.basic_publish("shop", "jobs", "0",
                                         pika.BasicProperties(expiration="600000"))
    test.fill([1])

    def cap():
        test.set_policy("^jobs$", {"max-length": 1})
        broker.wait_until(lambda: test.vhost.ready("jobs") == 1, "the policy has dropped some")

    result = migrate_with(test, definitions(queue("jobs", max_length=99)), (DELETE, TEMPORARY),
                          cap, status=5)
    assert "queue 'jobs' lacks 9 of 10 messages" in result.stderr, result
    assert "dlq restore" in result.stderr, result


def takes_a_client_that_has_left_for_no_loss(test):
    def drain():
        taken.extend(int(test.vhost.channel.basic_get("jobs", True)[2]) for _ in range(10))

    taken = []
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(10))
    result = migrate_with(test, definitions(queue("jobs", max_length=99)), (DELETE, TEMPORARY),
                          drain, status=0)
    assert "10 of 10 messages have left queue 'jobs'" in result.stderr, result
    restore(test, result)
    assert test.take() == taken == list(range(10))


def keeps_its_copy_beside_a_consumer_that_binds(test):
    def return_early():
        test.vhost.channel.queue_bind("jobs", "shop", "jobs")
        test.fill(range(10, 15))
        test.vhost.channel.basic_consume("jobs", lambda *_: None)

    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(10))
    result = migrate_with(test, definitions(queue("jobs", max_length=99)),
                          (BIND, "jobs", transfer_exchange("jobs")), return_early, status=0)
    assert "cannot be counted" in result.stderr and "dlq restore" in result.stderr, result
    assert "only if messages turn out to be missing" in result.stderr, result
    assert "up to 5 messages may be duplicated" in result.stderr, result


def with_a_delay_queue(delay, ttl, **arguments):
    return definitions(
        queue("jobs", message_ttl=ttl, **arguments),
        queue("pay", dead_letter_exchange="shop", dead_letter_routing_key="later"),
        queue("later", message_ttl=delay, dead_letter_exchange="shop",
              dead_letter_routing_key="pay", **arguments))


def refuses_to_let_a_backlog_expire_behind_a_delay(test):
    new = with_a_delay_queue(900000, 600000, max_length=99)
    run(test, with_a_delay_queue(900000, 600000), "apply")
    test.fill([0], key="later")
    assert "has a TTL of 600000 ms" in run(test, new, "migrate", "-n", status=3).stderr
    test.fill(range(3))
    assert "'--only jobs'" in run(test, new, "migrate", status=4).stderr
    run(test, new, "migrate", "--only", "jobs")
    run(test, new, "migrate", "-n", status=3)
    assert test.take() == [0, 1, 2]


def fails_if_a_backlog_expires_behind_a_late_retry(test):
    """The backlog comes while the temporary queue, which has no TTL, is bound."""
    arrivals = {DELETE + b"\x04jobs": "jobs", BIND + b"\x13later.lilyq-migrate": "later"}

    def publish(data):
        for request in [each for each in arrivals if each in data]:
            test.fill(range(3), key=arrivals.pop(request))

    run(test, with_a_delay_queue(32000, 25000), "apply")
    with relay.Relay(broker.setting("PORT"), relay.Watch, publish) as proxy:
        result = run(test, with_a_delay_queue(32000, 25000, max_length=99), "migrate",
                     port=proxy.port, status=5)
    assert "lacks 3 of 3 messages: its TTL has ended" in result.stderr, result


def puts_no_probe_into_a_queue(test):
    """Another run declares the transfer exchange just before a dry run tries it."""
    exchange = transfer_exchange(TEMPORARY)

    def declare():
        test.vhost.channel.exchange_declare(exchange, "fanout")
        test.vhost.channel.queue_bind("jobs", exchange)

    run(test, definitions(queue("jobs")), "apply")
    migrate_with(test, definitions(queue("jobs", max_length=99)), (PUBLISH, exchange), declare,
                 "-n", status=3)
    assert test.vhost.ready("jobs") == 0


CASES = [
    *migrate_delayed.CASES,
    (puts_no_probe_into_a_queue,),
    (fails_if_a_backlog_expires_behind_a_late_retry,),
    (refuses_to_let_a_backlog_expire_behind_a_delay,),
    (counts_again_at_the_end,),
    (takes_a_client_that_has_left_for_no_loss,),
    (keeps_its_copy_beside_a_consumer_that_binds,),
    (finds_what_a_byte_limit_drops,),
    (finds_what_a_policy_takes_from_the_temporary_queue,),
    *((keeps_a_catch_all_limit_from_the_temporary_queue, guarded) for guarded in (True, False)),
    (finds_a_purge_of_the_temporary_queue,),
    *((names_and_marks_a_rescue_file_before_its_next_step, *each)
      for each in ([TEMPORARY], ["jobs"], [TEMPORARY, "cut"], ["jobs", "stop"])),
    (says_that_it_may_not_mark_a_rescue_file,),
    (finds_a_binding_that_is_gone_at_the_end,),
    (explains_messages_that_expire,),
    (rolls_back_a_long_backlog_that_does_not_fit,),
    *((puts_a_capped_queue_back_in_service, *state, way)
      for state in (("first unbind", "classic"), ("first deletion", "quorum"))
      for way in ("expect", "argument", "policy")),
    *((blames_no_traffic_for_a_limit_that_is_lowered_after_a_kill, limit)
      for limit in ({"max_length": 20}, {"max_length_bytes": 40})),
    (blames_traffic_for_no_more_than_a_full_queue_drops,),
    (says_that_rejected_messages_were_copied,),
    (asks_the_broker_before_it_deletes,),
    (reads_no_message_with_a_delivery_limit_in_a_dry_run,),
    (warns_before_the_first_step,),
    *((keeps_the_former_policy_for_queues_that_wait, ending)
      for ending in ("finished", "reverted")),
    *((guards_the_route_of_a_replaced_queue, keys) for keys in ({}, {"delivery_limit": 50})),
    (outranks_a_policy_whose_priority_has_risen,),
    (keeps_the_route_of_a_queue_that_a_rollback_leaves_old,),
    (resumes_with_no_room_for_another_queue,),
    (counts_what_a_killed_run_left,),
    (migrates_a_queue_that_drops_its_head_under_a_publisher,),
    (gives_a_temporary_queue_the_room_of_the_new_queue,),
    (leaves_a_policy_that_the_user_may_not_delete,),
    (leaves_the_policy_of_another_run,),
    (reads_a_long_queue_that_expires_into_a_lower_limit,),
    (lets_no_long_ttl_explain_a_loss,),
    (replaces_a_long_queue_by_itself,),
    (moves_a_queue_whatever_its_name,),
    (sends_moved_messages_to_no_other_queue,),
    (migrates_under_topic_permissions,),
    (replaces_a_queue_whose_binding_has_no_key,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
