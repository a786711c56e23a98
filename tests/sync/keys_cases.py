"""Edits whose safety depends on the keys that can wait in a queue. Prints TAP."""

import pika

from harness import broker
from harness.fixture import run_cases
from harness.migrations import binding, bindings_of, definitions, policy, queue

import owner_cases
from loss_cases import DELAY, reject_all, with_exchanges
from owner_cases import lilyq, listed

BOTH = {"bill": "paid", "mail": "sent"}
BILL = {"bill": "paid"}
# Subscribers that share a delay queue get each other's retries, or lose some.
ACCEPTED = ("--ignore", "LQ003,LQ047,LQ048,LQ059")


def deploy(test, document, *arguments, **options):
    return owner_cases.deploy(test, document, *arguments, *ACCEPTED, **options)


def retrying(keys, failing=BOTH, kind="fanout", name="retry.wait", **more):
    """Return a file whose subscribers share a delay queue, to which the `failing` dead-letter."""
    admitted = {"fanout": [""], "topic": ["#"], "direct": set(keys.values())}[kind]
    return with_exchanges(definitions(
        *(queue(one, **{"dead_letter_exchange": "later"} if one in failing else {})
          for one in keys),
        queue(name, message_ttl=DELAY, dead_letter_exchange="shop"),
        bindings=[*(binding("shop", one, key) for one, key in keys.items()),
                  *(binding("later", name, key) for key in admitted)], **more), later=kind)


def parking(keys, dead):
    """Return a file whose subscribers dead-letter to the queues in `dead`, by key."""
    return with_exchanges(definitions(
        *(queue(one, dead_letter_exchange="dlx") for one in keys), *map(queue, {*dead.values()}),
        bindings=[*(binding("shop", one, key) for one, key in keys.items()),
                  *(binding("dlx", one, key) for key, one in dead.items())]), dlx="direct")


def passes_on(test, source, target, count):
    reject_all(test, source, count)
    broker.wait_until(lambda: test.vhost.ready(target) == count, f"{target} has the messages")


def assert_unmarked(test, name):
    assert not test.vhost.channel.basic_get(name, auto_ack=True)[0].redelivered


def review(test, document, *arguments):
    result = lilyq(test, document, "sync", "-n", *arguments, *ACCEPTED, status=3)
    return " ".join((result.stdout + result.stderr).replace("`", "'").split())


def keeps_the_route_of_a_key_that_a_wildcard_admits(test, kind):
    deploy(test, retrying(BOTH, BILL, kind))
    test.fill(range(6), "later", "sent")
    capped = retrying(BOTH, BILL, kind, policies=[policy("cap", "^mail$", max_length=2)])
    assert "'--expect 4'" in deploy(test, capped, status=4).stderr
    deploy(test, retrying(BILL, BILL, kind), status=3)
    passes_on(test, "retry.wait", "mail", 6)
    assert_unmarked(test, "mail")
    deploy(test, retrying(BILL, BILL, kind))
    assert not bindings_of(test, "mail")


def limits_a_queue_for_which_nothing_waits(test):
    deploy(test, retrying(BOTH))
    test.fill(range(6), "later", "paid")
    test.fill(range(6), key="paid")
    deploy(test, retrying(BOTH, policies=[policy("cap", "^mail$", max_length=2)]))


def removes_a_subscriber_beside_a_busy_sibling(test, kind, key, failing="bill mail"):
    deploy(test, retrying({**BILL, "mail": key}, failing, kind))
    test.fill(range(2), key="paid")
    test.fill(range(2), exchange="", key="mail")
    test.fill(range(3), "later", "paid")
    deploy(test, retrying(BILL, failing, kind))
    assert not bindings_of(test, "mail")
    test.vhost.channel.queue_purge("mail")
    deploy(test, retrying(BILL, failing, kind))
    assert test.vhost.topology().queues.keys() == {"bill", "retry.wait"}
    assert_unmarked(test, "bill")


def reads_a_quorum_delay_queue_without_a_delivery_limit(test):
    def document(keys):
        file = retrying(keys, policies=[policy("readable", "^retry", delivery_limit=-1)]
                        * (broker.version() >= (4,)))
        file["queues"][-1]["arguments"]["x-queue-type"] = "quorum"
        return file

    deploy(test, document(BOTH))
    test.fill(range(3), "later", "paid")
    deploy(test, document(BILL), "--read-messages")
    passes_on(test, "retry.wait", "bill", 3)
    assert_unmarked(test, "bill")


def removes_a_dead_letter_route_beside_a_busy_sibling(test, name):
    deploy(test, parking(BOTH, {"paid": "dead", "sent": name}))
    test.fill(range(2), key="paid")
    test.fill(range(2), key="sent")
    for _ in range(2):
        deploy(test, parking(BILL, {"paid": "dead"}))
    passes_on(test, "mail", name, 2)
    test.vhost.channel.queue_purge(name)
    deploy(test, parking(BILL, {"paid": "dead"}))
    assert test.vhost.topology().queues.keys() == {"bill", "dead"}
    assert bindings_of(test, "dead") == [("dlx", "paid", "{}")]


def keeps_the_route_of_a_former_key_in_later_runs(test, name):
    deploy(test, parking(BILL, {"paid": "dead"}))
    test.fill(range(2), key="paid")
    after = parking({"bill": "settled"}, {"settled": name})
    for _ in range(2):
        deploy(test, after, status=3)
    passes_on(test, "bill", "dead", 2)
    deploy(test, after)


def remembers_a_key_that_has_moved_until_its_queue_is_empty(test):
    dead = {"paid": "dead", "settled": "dead"}
    deploy(test, parking({"bill": "paid"}, dead))
    test.fill(range(2), key="paid")
    deploy(test, parking({"bill": "settled", "pay": "paid"}, dead))
    assert "key bill paid" in listed(test)
    after = parking({"bill": "settled"}, {"settled": "dead"})
    deploy(test, after, status=3)
    passes_on(test, "bill", "dead", 2)
    deploy(test, after)
    assert "key bill paid" not in listed(test)


def keeps_a_former_key_through_a_rename_until_any_sync_finds_no_message(test):
    dead = {"paid": "dead", "settled": "dead"}
    deploy(test, parking({"bill": "paid"}, dead))
    test.fill(range(2), key="paid")
    deploy(test, parking({"bill": "settled"}, dead))
    deploy(test, after := parking({"invoice": "settled"}, dead), "--rename", "bill=invoice")
    assert {line for line in listed(test) if line.startswith("key ")} == {"key invoice paid"}
    passes_on(test, "invoice", "dead", 2)
    deploy(test, after)
    assert "key invoice paid" not in listed(test)


def lets_a_busy_queue_give_up_a_key(test, key):
    """The key moves to 'mail', or 'mail' has it already."""
    deploy(test, retrying({**BILL, "mail": key}))
    test.fill(range(2), key="paid")
    said = deploy(test, retrying({"bill": "settled", "mail": "paid"})).stderr
    assert ("retry.wait" in said) == (key == "paid"), said
    assert bindings_of(test, "bill") == [("shop", "settled", "{}")]


def keeps_the_route_of_a_key_that_is_hard_to_see(test, way):
    deploy(test, retrying(BOTH))
    if way == "held":
        test.fill([1], "later", "sent")
        assert test.vhost.channel.basic_get("retry.wait")[0]
    test.vhost.channel.basic_publish("later", "paid", b"", pika.BasicProperties(
        headers={"CC": ["sent"]} if way == "CC" else None))
    deploy(test, retrying(BILL), status=3)
    assert bindings_of(test, "mail")


def keeps_the_way_from_a_retired_queue_to_another_queue(test):
    before = retrying(BOTH, (), "direct")
    before["queues"] += (queue("reminders", dead_letter_exchange="later"),)
    before["bindings"].append(binding("amq.direct", "reminders", "sent"))
    deploy(test, before)
    test.fill(range(2), "amq.direct", "sent")
    after = retrying(BOTH, (), "direct")
    after["bindings"].remove(binding("later", "retry.wait", "sent"))
    deploy(test, after)
    passes_on(test, "reminders", "retry.wait", 2)


def takes_no_other_copy_for_a_return(test, way):
    def document(key):
        file = retrying({"bill": key, "audit": "#" if way == "no TTL" else "x"}, (), name="shelf"
                        if way == "no TTL" else "retry.wait")
        if way == "no TTL":
            del file["queues"][-1]["arguments"]["x-message-ttl"]
        else:
            file["exchanges"][0]["arguments"] = {"alternate-exchange": "amq.fanout"}
            file["bindings"].append(binding("amq.fanout", "audit"))
        return file

    deploy(test, document("paid"))
    test.fill(range(3), "later", "paid")
    deploy(test, document("settled"), status=3)
    passes_on(test, document("paid")["queues"][-1]["name"], "bill", 3)


def refuses_a_policy_that_leaves_a_former_key_behind(test):
    def document(exchange):
        return with_exchanges(definitions(
            queue("bill"), queue("dead"),
            bindings=[binding("shop", "bill", "settled"), binding("old", "dead", "paid"),
                      binding("old", "dead", "settled"), binding("new", "dead", "settled")],
            policies=[policy("failures", "^bill$", dead_letter_exchange=exchange)]),
            old="direct", new="direct")

    deploy(test, document("old"))
    test.fill(range(2), key="settled")
    said = deploy(test, document("new"), status=4).stderr
    assert "key 'paid'" in said and "--read-messages" in said, said
    assert_unmarked(test, "bill")
    deploy(test, document("new"), "--read-messages")


def expects_an_expiration_in_any_queue(test, name, expiration):
    def document(*policies):
        return definitions(queue("bill"), queue(name, dead_letter_exchange="",
                                                dead_letter_routing_key="bill"), policies=policies)

    deploy(test, document())
    for _ in range(6):
        test.vhost.channel.basic_publish("", name, b"", pika.BasicProperties(expiration=expiration))
    capped = document(policy("cap", "^bill$", max_length=2))
    assert "'--expect 4'" in deploy(test, capped, status=4).stderr
    assert_unmarked(test, name)
    deploy(test, capped, "--read-messages", status=4 if expiration else 0)


def limits_the_dead_letters_of_a_queue_with_consumers(test):
    deploy(test, before := parking(BILL, {"paid": "dead"}))
    test.fill(range(6), key="paid")
    test.vhost.channel.basic_qos(prefetch_count=1)
    test.vhost.channel.basic_consume("bill", lambda *_: None)
    deploy(test, {**before, "policies": [policy("cap", "^dead$", max_length=2)]})


def returns_a_retry_to_its_own_queue(test, key, failing, name="retry.wait"):
    deploy(test, retrying({**BILL, "audit": key}, failing, name=name))
    test.fill(range(3), "later", "paid")
    after = retrying({"bill": "settled", "audit": key}, failing, name=name)
    deploy(test, after, status=3)
    passes_on(test, name, "bill", 3)
    test.vhost.channel.queue_purge("bill")
    deploy(test, after)


def refuses_a_key_that_only_an_audit_queue_takes(test):
    keys = {**BILL, "audit": "#"}
    deploy(test, retrying(keys))
    test.fill(range(3), "later", "paid")
    rekeyed = retrying(keys, policies=[policy("key", "^retry", dead_letter_routing_key="other")])
    assert "to queue 'bill'" in deploy(test, rekeyed, status=4).stderr


def names_the_policy_that_displaces_a_route(test, pattern, key):
    def document(*more):
        policies = [{**policy("route", pattern, **{key: "rest"}), "apply-to": "all"}, *more]
        return with_exchanges(definitions(
            queue("bill"), queue("dead"), policies=policies,
            bindings=[binding("shop", "bill", "paid"), binding("rest", "dead")]), rest="fanout")

    deploy(test, document())
    cap = {**policy("cap", ".*", max_length=99), "apply-to": "all", "priority": 2}
    for output in "text", "markdown", "json":
        said = review(test, document(cap), "-o", output)
        assert "policy 'cap' displaces policy 'route'" in said, said
        assert ("loses its alternate exchange 'rest'" in said) == (pattern == "^shop$"), said
    assert "lose" not in review(test, document({**cap, "priority": 0}))


def names_an_alternate_exchange_that_leaves_the_arguments(test):
    def document(arguments):
        file = with_exchanges(definitions(queue("dead"), bindings=[binding("rest", "dead")]),
                              rest="fanout")
        file["exchanges"][0]["arguments"] = arguments
        return file

    deploy(test, document({"alternate-exchange": "rest"}))
    assert "loses its alternate exchange" in review(test, document({}), "--publishers-stopped")


CASES = [
    (keeps_the_route_of_a_key_that_a_wildcard_admits, "topic"),
    (keeps_the_route_of_a_key_that_a_wildcard_admits, "fanout"),
    (limits_a_queue_for_which_nothing_waits,),
    (removes_a_subscriber_beside_a_busy_sibling, "fanout", "sent"),
    (removes_a_subscriber_beside_a_busy_sibling, "direct", "sent"),
    (removes_a_subscriber_beside_a_busy_sibling, "fanout", "paid"),
    (removes_a_subscriber_beside_a_busy_sibling, "fanout", "#", "bill"),
    (removes_a_subscriber_beside_a_busy_sibling, "topic", "sent", "none"),
    (reads_a_quorum_delay_queue_without_a_delivery_limit,),
    (removes_a_dead_letter_route_beside_a_busy_sibling, "dead"),
    (removes_a_dead_letter_route_beside_a_busy_sibling, "mail.dead"),
    (keeps_the_route_of_a_former_key_in_later_runs, "dead"),
    (keeps_the_route_of_a_former_key_in_later_runs, "parked"),
    (remembers_a_key_that_has_moved_until_its_queue_is_empty,),
    (keeps_a_former_key_through_a_rename_until_any_sync_finds_no_message,),
    *((lets_a_busy_queue_give_up_a_key, key) for key in ("sent", "paid")),
    *((keeps_the_route_of_a_key_that_is_hard_to_see, way) for way in ("held", "CC")),
    (keeps_the_way_from_a_retired_queue_to_another_queue,),
    *((takes_no_other_copy_for_a_return, way) for way in ("no TTL", "alternate exchange")),
    (refuses_a_policy_that_leaves_a_former_key_behind,),
    (expects_an_expiration_in_any_queue, "reminders", str(DELAY)),
    (expects_an_expiration_in_any_queue, "delay", None),
    (limits_the_dead_letters_of_a_queue_with_consumers,),
    (returns_a_retry_to_its_own_queue, "#", "bill"),
    (returns_a_retry_to_its_own_queue, "#", "none"),
    (returns_a_retry_to_its_own_queue, "paid", "bill", "shelf"),
    (returns_a_retry_to_its_own_queue, "paid", "bill audit"),
    (refuses_a_key_that_only_an_audit_queue_takes,),
    (names_the_policy_that_displaces_a_route, "^shop$", "alternate_exchange"),
    (names_the_policy_that_displaces_a_route, "^bill$", "dead_letter_exchange"),
    (names_an_alternate_exchange_that_leaves_the_arguments,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
