"""Migrations of the queues of definitions files, side by side. Prints TAP."""

import signal

import pika

from harness import broker, relay
from harness.fixture import entry, run_cases
from harness.migrations import (DELETE, MOMENTS, TEMPORARY, await_policy, binding, bindings_of,
                                definitions, interrupt, policy, queue, run, send, steps_of, type_of)


def bind_as_a_neighbour(test):
    """pika sends an integer of 32 bits, where lilyq sends one of 64."""
    test.vhost.channel.exchange_declare("theirs", "headers", durable=True)
    test.vhost.channel.queue_bind("jobs", "theirs", "", {"x-match": "all", "level": 3})
    test.vhost.channel.queue_bind("jobs", "amq.topic", "their.#")


def keeps_every_kind_of_binding(test, before, after):
    kept = [binding("shop", "jobs", "jobs"), binding("shop", "jobs", "order.*"),
            binding("amq.direct", "jobs", "key", note="text"), binding("amq.fanout", "jobs"),
            binding("amq.headers", "jobs", size=1, **{"x-match": "any"}),
            binding("amq.headers", "jobs", size=2.5, **{"x-match": "any"})]
    run(test, definitions(queue("jobs", queue_type=before),
                          bindings=[*kept, binding("shop", "jobs", "former")]), "apply")
    bind_as_a_neighbour(test)
    test.vhost.channel.queue_bind("jobs", "theirs", "", {"tags": ['a"1', "b:c:"]})
    expected = sorted([*bindings_of(test), ("shop", "added", "{}")])
    test.fill(range(30))
    new = definitions(queue("jobs", queue_type=after),
                      bindings=[*kept, binding("shop", "jobs", "added")])
    test.file.with_name("steps.json").write_text(
        run(test, new, "migrate", "-n", "-o", "json", status=3).stdout)
    run(test, new, "migrate", "--steps", "steps.json")
    assert (type_of(test), bindings_of(test)) == (after, expected)
    test.assert_in_service()
    test.vhost.reconnect()
    send(test, 30, "theirs", level=3)
    send(test, 31, "amq.headers", size=1)
    send(test, 32, "theirs", tags=['a"1', "b:c:"])
    assert test.take() == list(range(33))


def keeps_what_is_published_meanwhile(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(50))
    with test.publishing(50, pause=0.02) as confirmed:
        run(test, definitions(queue("jobs", queue_type="quorum")), "migrate")
    assert set(test.take()) >= {*range(50), *confirmed}


def refuses_a_binding_that_the_api_misreports(test, value):
    run(test, definitions(queue("jobs")), "apply")
    test.vhost.channel.queue_bind("jobs", "amq.headers", "", {"present": value})
    before = test.vhost.topology()
    result = run(test, definitions(queue("jobs", max_length=9)), "migrate", status=4)
    assert "'amq.headers'" in result.stderr and test.vhost.topology() == before, result


def takes_the_export_of_a_migrated_queue(test):
    run(test, definitions(queue("jobs")), "apply")
    for number in range(5):
        send(test, number, "shop", "jobs")
    run(test, definitions(queue("jobs", max_length=90)), "migrate")
    export = broker.api("GET", f"definitions/{test.vhost.name}")
    export["queues"][0]["arguments"]["x-max-length"] = 99
    run(test, export, "migrate")
    run(test, export, "diff")
    assert test.take() == list(range(5))


def binds_the_whole_route_of_a_temporary_queue_first(test):
    def document(exchange, limit):
        return definitions(queue("jobs", dead_letter_exchange=exchange),
                           policies=[policy("jobs", "^jobs$", max_length=limit)])

    run(test, document("shop", 90), "apply", "--ignore", "LQ048:jobs")
    new = document("dlx", 99)
    new["queues"] += (queue("dead"),)
    new["exchanges"] += [
        {"name": "dlx", "type": "fanout"}, {"name": "rest", "type": "fanout"},
        {"name": "hop", "type": "direct", "arguments": {"alternate-exchange": "rest"}}]
    new["bindings"] += [binding("dlx", "hop", kind="exchange"), binding("rest", "dead")]
    order = [(step["kind"], step["name"]) for step in steps_of(test, new, "--policies")]
    assert order.index(("bind", "dead")) < order.index(("declare-queue", TEMPORARY)), order


def refuses_to_expire_delayed_messages_without_a_route(test, queue_ttl):
    ttl = {"message_ttl": 600000} if queue_ttl else {}
    run(test, definitions(queue("jobs"), queue(
        "jobs.delay", dead_letter_exchange="shop", dead_letter_routing_key="jobs", **ttl)), "apply")
    test.vhost.channel.basic_publish("shop", "jobs.delay", "0", pika.BasicProperties(
        expiration=None if queue_ttl else "600000"))
    result = run(test, definitions(queue("jobs"), queue("jobs.delay", **ttl)), "migrate", status=4)
    assert "would lose its dead-letter exchange" in result.stderr, result


def warns_of_a_single_delivery_but_not_of_a_changed_value(test):
    def document(limit):
        return definitions(queue("jobs", queue_type="quorum", delivery_limit=limit),
                           policies=[policy("jobs", "^jobs$", max_length=90 + limit)])

    run(test, document(0), "apply")
    warnings = run(test, document(9), "migrate", "-n", "--policies", status=3).stderr
    assert "only once" in warnings and "loses max-length" not in warnings, warnings


def survives(test, name, moment):
    new = definitions(queue("jobs", queue_type="quorum"))
    run(test, definitions(queue("jobs")), "apply")
    bind_as_a_neighbour(test)
    expected = bindings_of(test)
    test.fill(range(20))
    interrupt(test, new, signal.Signals[name], MOMENTS[moment])
    if name == "SIGKILL":
        run(test, new, "migrate")
        assert type_of(test) == "quorum"
    test.assert_in_service()
    assert (bindings_of(test), test.take()) == (expected, list(range(20)))


def keeps_an_event_for_each_routing_key(test):
    routes = [binding("shop", "jobs", "#")]
    new = definitions(queue("jobs", max_length=9), bindings=routes)
    run(test, definitions(queue("jobs"), bindings=routes), "apply")
    for key in "eu", "us":
        test.fill([0], key=key)
    interrupt(test, new, signal.SIGKILL, MOMENTS["first deletion"])
    run(test, new, "migrate")
    assert test.take() == [0, 0]


def drains_a_delay_queue(test, delay):
    def document(**ttl):
        return definitions(
            queue("jobs", dead_letter_exchange="shop", dead_letter_routing_key="later"),
            queue("later", dead_letter_exchange="shop", dead_letter_routing_key="jobs", **ttl))

    new = document(message_ttl=delay) if delay else document()
    run(test, document(message_ttl=4000), "apply")
    kinds = {step["kind"] for step in steps_of(test, new)}
    assert "drain" in kinds and "move" not in kinds, kinds
    test.fill(range(5), key="later")
    run(test, new, "migrate")
    run(test, new, "diff")
    assert test.take() == list(range(5))


def refuses_to_keep_delayed_messages_for_ever(test):
    def document(**ttl):
        return definitions(queue("jobs"), queue(
            "jobs.delay", dead_letter_exchange="shop", dead_letter_routing_key="jobs", **ttl))

    run(test, document(message_ttl=600000), "apply")
    test.fill([0], key="jobs.delay")
    assert "would never leave" in run(test, document(), "migrate", status=4).stderr


def declares_what_is_missing(test):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(3))
    new = definitions(queue("jobs", max_length=9), queue("dead"), policies=[
        policy("jobs", "^jobs$", dead_letter_exchange="dlx"),
        policy("dead", "^dead$", max_length=99)])
    new["exchanges"].append({"name": "dlx", "type": "fanout", "durable": True})
    new["bindings"] += [binding("dlx", "dead"), binding("amq.direct", "shop", "in", "exchange")]
    run(test, new, "migrate")
    run(test, new, "diff")
    assert test.take() == [0, 1, 2]


def with_policy(kind):
    """Return a file whose policy suits only that type of queue."""
    keys = {"ha_mode": "all"} if broker.version() < (4, 0) else {"queue_version": 2}
    return definitions(queue("jobs", queue_type=kind), queue("dead"), policies=[policy(
        "jobs", "^jobs$", dead_letter_exchange="shop", dead_letter_routing_key="dead",
        **(keys if kind == "classic" else {"delivery_limit": 30}))])


def keeps_the_former_policy_until_the_old_queue_is_gone(test, moment):
    new = with_policy("quorum")
    run(test, with_policy("classic"), "apply")
    test.fill(range(10))
    assert "--policies" in run(test, new, "migrate", status=4).stderr
    order = [(step["kind"], step["name"]) for step in steps_of(test, new, "--policies")]
    own = order[0][1]
    assert order[:2] == [("set-policy", own), ("set-policy", "jobs")], order
    assert order[order.index(("delete-policy", own)) - 1] == ("delete-queue", "jobs"), order
    if moment:
        interrupt(test, new, signal.SIGTERM, MOMENTS[moment], "--policies")
        assert (own in test.vhost.topology().policies) == (moment == "first unbind")
        test.assert_in_service()
        assert test.vhost.ready("jobs") == 10
    run(test, new, "migrate", "--policies")
    run(test, new, "diff")
    assert list(test.vhost.topology().policies) == ["jobs"]
    assert test.take() == list(range(10))


class ReturningConsumer(relay.Link):
    """Consumes from a queue just before the broker gets the deletion of "jobs"."""

    def __init__(self, channel, name):
        self.channel, self.name = channel, name

    def forward(self, side, data):
        if side == relay.CLIENT and DELETE + b"\x04jobs" in data and not self.channel.consumer_tags:
            self.channel.basic_consume(self.name, lambda *_: None)
        super().forward(side, data)


ROUTE = {"dead_letter_exchange": "amq.fanout"}
POLICY_CHANGES = {  # the keys of the old and of the new policy, besides one for classic queues
    "that no queue needs": ({"max_length": 99}, {"max_length": 99}),
    "that suits both types": (ROUTE, ROUTE),
    "that the old queue would ignore": (ROUTE, {**ROUTE, "delivery_limit": 30})}


def restores_the_other_queues_when_a_consumer_returns(test, change):
    names = "jobs", "mail", "late"

    def document(kind, **keys):
        return definitions(*(queue(name, queue_type=kind) for name in names),
                           policies=[policy("all", "^[a-z]+$", **keys)])

    old, new = POLICY_CHANGES[change]
    run(test, document("classic", queue_mode="lazy", **old), "apply", "--ignore", "LQ047")
    for name in names:
        test.fill(range(5), key=name)
    channel = test.vhost.connect()
    with relay.Relay(broker.setting("PORT"), ReturningConsumer, channel, "late") as proxy:
        run(test, document("quorum", **new), "migrate", "--policies", status=5, port=proxy.port)
    broker.disconnect(channel)
    topology = test.vhost.topology()
    assert all(("shop", name, name) in topology.bindings for name in names), topology
    await_policy(test, "late", {key.replace("_", "-"): value
                                for key, value in {"queue_mode": "lazy", **old}.items()})
    run(test, document("quorum", **new), "migrate", "--policies")
    assert [test.take(name) for name in names] == [list(range(5))] * len(names)


def refuses_a_queue_that_would_ignore_its_dead_letter_policy(test, key, value):
    def document(kind, **keys):
        return definitions(queue("jobs", queue_type=kind), queue("dead"), policies=[policy(
            "jobs", "^jobs$", dead_letter_exchange="shop", dead_letter_routing_key="dead", **keys)])

    old, new = ("quorum", "classic") if key == "delivery-limit" else ("classic", "quorum")
    run(test, document(old, **{key: value}), "apply")
    before = test.vhost.topology()
    result = run(test, document(new, **{key: value}), "migrate", status=4)
    assert f"take {key} out of" in result.stderr and test.vhost.topology() == before, result
    run(test, document(new), "migrate", "--policies")
    test.vhost.reconnect()
    test.fill([7])
    test.vhost.channel.basic_reject(test.vhost.channel.basic_get("jobs")[0].delivery_tag, False)
    broker.wait_until(lambda: test.vhost.ready("dead"), "the message is dead-lettered")


def guards_the_other_queues_of_a_policy(test):
    run(test, definitions(queue("jobs"), queue("mail")), "apply")
    test.fill(range(5), key="mail")
    before = test.vhost.topology()
    result = run(test, definitions(queue("jobs", max_length=9), queue("mail"), policies=[
        policy("short", "^(jobs|mail)$", max_length=2)]), "migrate", status=4)
    assert "would drop messages from queue 'mail'" in result.stderr, result
    assert test.vhost.topology() == before


def takes_only_the_named_queue(test):
    run(test, definitions(queue("jobs"), queue("mail")), "apply")
    new = definitions(queue("jobs", max_length=9), queue("mail", max_length=9))
    assert "did you mean 'jobs'" in run(test, new, "migrate", "--only", "job", status=2).stderr
    test.vhost.channel.queue_declare("lilyq.lock.mail", exclusive=True)
    assert "somebody else is working on queue 'mail'" in run(test, new, "migrate", status=4).stderr
    run(test, new, "migrate", "--only", "jobs")
    queues = test.vhost.topology().queues
    assert ["x-max-length" in queues[name] for name in ("jobs", "mail")] == [True, False]


def keeps_a_binding_to_the_queue_of_an_entry(test):
    document = definitions(bindings=[binding("shop", "jobs", "a.#")])
    test.file.write_text(entry(exchange_name="in"))
    run(test, document, "apply", "lilyq.ini")
    test.fill(range(3), key="a.b")
    test.file.write_text(entry(exchange_name="in", limit=500))
    run(test, document, "migrate", "lilyq.ini")
    run(test, document, "diff", "lilyq.ini")
    assert test.take() == [0, 1, 2]


def follows_the_default_queue_type(test):
    broker.api("PUT", f"vhosts/{test.vhost.name}", {"default_queue_type": "quorum"})
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(3))
    run(test, definitions(queue("jobs", max_length=9)), "migrate")
    run(test, definitions(queue("jobs", max_length=9)), "diff")
    assert (type_of(test), test.take()) == ("quorum", [0, 1, 2])


CASES = [
    (keeps_every_kind_of_binding, "classic", "quorum"),
    (keeps_every_kind_of_binding, "quorum", "classic"),
    (keeps_what_is_published_meanwhile,),
    *((refuses_a_binding_that_the_api_misreports, value)
      for value in (None, ["a", 1], {"z": "", "a": ""})),
    (warns_of_a_single_delivery_but_not_of_a_changed_value,),
    (takes_the_export_of_a_migrated_queue,),
    (binds_the_whole_route_of_a_temporary_queue_first,),
    *((refuses_to_expire_delayed_messages_without_a_route, ttl) for ttl in (True, False)),
    *((survives, "SIGKILL", moment) for moment in MOMENTS),
    (survives, "SIGTERM", "first unbind"),
    (survives, "SIGTERM", "first deletion"),
    (keeps_an_event_for_each_routing_key,),
    *((drains_a_delay_queue, delay) for delay in (3000, None)),
    (refuses_to_keep_delayed_messages_for_ever,),
    (declares_what_is_missing,),
    *((keeps_the_former_policy_until_the_old_queue_is_gone, moment)
      for moment in ("", "first unbind", "first deletion")),
    *((restores_the_other_queues_when_a_consumer_returns, change) for change in POLICY_CHANGES),
    (refuses_a_queue_that_would_ignore_its_dead_letter_policy, "queue-mode", "lazy"),
    (refuses_a_queue_that_would_ignore_its_dead_letter_policy, "delivery-limit", 30),
    (guards_the_other_queues_of_a_policy,),
    (takes_only_the_named_queue,),
    (keeps_a_binding_to_the_queue_of_an_entry,),
]
if broker.version() >= (3, 13):
    CASES.append((follows_the_default_queue_type,))

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
