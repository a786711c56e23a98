"""Cases of origins.t. Arguments select cases by name."""

import datetime
import json
import sys

import pika

from harness import broker
from harness.shop import AMQP, API, BOTH, ROOT, run_cases


def death(queue, reason, exchange="events", key="order.1"):
    """Return an x-death entry. RabbitMQ 3.13 drops one that lacks its count or time."""
    return {"queue": queue, "reason": reason, "exchange": exchange, "routing-keys": [key],
            "count": 1, "time": datetime.datetime(2024, 1, 1, tzinfo=datetime.timezone.utc)}


def spring(exchange, key):
    return {"x-original-exchange": exchange, "x-original-routingKey": key}


def send(shop, exchange, key, headers=None):
    shop.channel.basic_publish(exchange, key, "body", pika.BasicProperties(headers=headers))


def add_shipping(shop):
    """Declare a service behind `billing`; return the headers that it inherits after a retry."""
    shop.declare("ship", dead_letter_exchange="dlx", dead_letter_routing_key="ship")
    shop.channel.queue_bind("ship", "events", "paid")
    shop.declare("ship.dlq")
    shop.channel.queue_bind("ship.dlq", "dlx", "ship")
    return {"x-death": [death("dead", "expired"), death("billing", "rejected")]}


def origins(shop, dlq, options=""):
    """Return the origins that `show` reports, if a dry run agrees."""
    shown = json.loads(shop.run(f"dlq show --dlq {dlq} -o json {options}"))["letters"]
    queues = [each["origin"]["queue"] for each in shown]
    report = shop.replay(f"--dlq {dlq} -n {options}", 3 if any(queues) else 4)
    assert {each["queue"]: each["messages"] for each in report["destinations"]} == {
        queue: queues.count(queue) for queue in queues if queue}
    return queues


def lets_the_latest_failure_decide(shop):
    inherited = add_shipping(shop)
    send(shop, "dlx", "ship", {**inherited, **spring("events", "paid")})
    send(shop, "dlx", "ship", {**inherited, **spring("", "ship")})
    send(shop, "events", "paid", spring("", "billing"))
    shop.reject("ship")
    shop.wait_for(3, "ship.dlq")
    assert origins(shop, "ship.dlq") == (["ship"] * 3 if shop.managed else [None, "ship", None])


def weighs_a_framework_without_a_time(shop):
    add_shipping(shop)
    send(shop, "dlx", "ship", {"rascal": {"originalQueue": "ship"},
                               "x-death": [death("billing", "rejected")]})
    send(shop, "events", "paid", {"rascal": {"originalQueue": "billing"}})
    shop.reject("ship")
    shop.wait_for(2, "ship.dlq")
    assert origins(shop, "ship.dlq") == ["ship" if shop.managed else None] * 2


def selects_among_identical_messages_by_origin(shop):
    for queue in "a", "b":
        shop.declare(queue, dead_letter_exchange="dlx", dead_letter_routing_key=queue)
        shop.channel.queue_bind("dead", "dlx", queue)
        send(shop, "dlx", queue)
    shop.run("dlq discard --dlq dead --from-queue b -n --save-selection saved", 3)
    shop.run("dlq discard --dlq dead --selection saved")
    assert [method.routing_key for method, _, _ in shop.take("dead")] == ["a"]


def compares_the_times_of_failures(shop):
    for year in 2023, 2025:
        time = datetime.datetime(year, 1, 1, tzinfo=datetime.timezone.utc)
        shop.put(headers={
            "NServiceBus.FailedQ": "mail",
            "NServiceBus.TimeOfFailure": "2024-03-02 10:00:00:406166 Z",
            "x-death": [{**death("billing", "rejected"), "time": time}]})
    assert origins(shop, "dead") == ["mail", "billing"]


def prefers_an_expiry_to_an_inherited_rejection(shop):
    deaths = [death("ship", "expired", key="paid"), *add_shipping(shop)["x-death"]]
    send(shop, "dlx", "ship", {"x-death": deaths})
    assert origins(shop, "ship.dlq") == ["ship"]


def names_both_candidates_of_a_conflict(shop):
    send(shop, "", "ship.dlq", add_shipping(shop))
    report = shop.replay("--dlq ship.dlq --expect 0", 4,
                         "either queue 'billing', by x-death, or queue 'ship'")
    assert [each["candidates"] for each in report["not_returned_messages"]] == [["billing", "ship"]]
    shop.replay("--dlq ship.dlq --expect 1 --to-queue ship")
    assert [method.routing_key for method, _, _ in shop.take("ship")] == ["ship"]


def fail_into_a_quorum_queue(shop):
    """Before RabbitMQ 4.3, the second read of `worn` replaces its messages by copies."""
    add_shipping(shop)
    shop.declare("worn", queue_type="quorum", delivery_limit=2)
    shop.channel.queue_unbind("ship.dlq", "dlx", "ship")
    for key in "ship", "other":
        shop.channel.queue_bind("worn", "dlx", key)
    send(shop, "events", "paid", spring("", "billing"))
    shop.reject("ship")
    shop.wait_for(1, "worn")
    send(shop, "dlx", "ship")


def copies_keep_their_origin(shop):
    fail_into_a_quorum_queue(shop)
    send(shop, "", "worn", {"NServiceBus.FailedQ": "mail"})
    shop.wait_for(3, "worn")
    for _ in range(2):
        shop.run("dlq show --dlq worn")
    report = shop.replay("--dlq worn -n", 3)
    assert {each["queue"]: each["messages"] for each in report["destinations"]} == {
        "ship": 2, "mail": 1}


def copies_take_another_route_where_theirs_is_denied(shop):
    shop.declare("worn", queue_type="quorum", delivery_limit=1)
    for key in "a", "b":
        shop.channel.queue_bind("worn", "dlx", key)
    routes = [("", "worn"), ("dlx", "a")] * 20
    for exchange, key in routes:
        send(shop, exchange, key)
    shop.restrict(write="^amq.default$")
    for _ in range(2):
        shop.run("dlq show --dlq worn --limit 0")
    assert len(shop.take("worn")) == len(routes)


def a_copy_without_its_route_goes_to_no_other_service(shop):
    fail_into_a_quorum_queue(shop)
    shop.channel.queue_bind("ship.dlq", "dlx", "ship")
    for _ in range(2):
        shop.run("dlq show --dlq worn")
    first = json.loads(shop.run("dlq show --dlq worn -o json"))["letters"][0]
    assert first["origin"]["queue"] == ("ship" if first["message"]["exchange"] else None)
    assert shop.counts("worn", "ship.dlq") == [2, 0]


def copies_reach_no_exclusive_queue(shop):
    """Up to RabbitMQ 4.0, definitions leave out the bindings of such a queue."""
    shop.declare("worn", queue_type="quorum", delivery_limit=1)
    for key in "a", "b":
        shop.channel.queue_bind("worn", "dlx", key)
    send(shop, "dlx", "a")
    shop.channel.queue_declare("tap", exclusive=True)
    shop.channel.queue_bind("tap", "dlx", "a")
    for command, status in ("show", 0), ("discard -n", 3):
        shop.run(f"dlq {command} --dlq worn", status)
        assert shop.counts("worn", "tap") == [1, 0], command


def deny_the_last_topic(shop, keys):
    shop.declare("worn", queue_type="quorum", delivery_limit=1)
    shop.channel.exchange_declare("failed", "topic")
    for key in "a.#", "b":
        shop.channel.queue_bind("worn", "failed", key)
    for key in *keys, "b":
        send(shop, "failed", key)
    shop.restrict()
    broker.api("PUT", f"topic-permissions/{shop.vhost.name}/{shop.user}",
               {"exchange": "failed", "write": "^a", "read": ".*"})


def copies_take_another_route_where_their_topic_is_denied(shop):
    deny_the_last_topic(shop, ["a"] * 20)
    messages = shop.start("dlq show --dlq worn --limit 0").communicate()[1]
    assert "duplicated" not in messages, messages
    assert len(shop.take("worn")) == 21


def warns_of_duplicates_when_one_of_many_topics_is_denied(shop):
    deny_the_last_topic(shop, [f"a.{number}" for number in range(40)])
    messages = shop.start("dlq show --dlq worn --limit 0").communicate()[1]
    count = len(shop.take("worn"))
    assert count == 41 or (count > 41 and "duplicated" in messages), (count, messages)


def uses_the_topology(shop):
    add_shipping(shop)
    shop.declare("track")
    shop.channel.queue_bind("track", "events", "paid")
    shop.channel.queue_bind("track", "events", "moved")
    send(shop, "dlx", "ship", spring("events", "paid"))
    send(shop, "", "ship.dlq", spring("events", "moved"))
    send(shop, "dlx", "ship")
    assert origins(shop, "ship.dlq") == ["ship", "track", "ship"]
    for waiting in "track.retry", "track.5s":
        shop.declare(waiting, message_ttl=5000, dead_letter_exchange="",
                     dead_letter_routing_key="track")
        shop.put(headers={"x-death": [death(waiting, "expired", "", waiting)]})
    send(shop, "dlx", "order.1")
    assert origins(shop, "dead") == ["track", "track", None]


def takes_the_origin_from_any_header(shop):
    shop.put(headers={"rbs2-source-queue": b"mail"})
    shop.put(headers={"rbs2-source-queue": "mail", "x-death": [death("billing", "rejected")]})
    shop.put(headers={"rbs2-source-queue": 7})
    assert origins(shop, "dead", "--origin-header rbs2-source-queue") == ["mail", "mail", None]


def keeps_the_key_for_a_second_failure(shop):
    send(shop, "dlx", "order.7")
    shop.replay("--expect 1 --to-queue mail")
    shop.reject("mail")
    shop.wait_for(1)
    assert [method.routing_key for method, _, _ in shop.take("dead")] == ["order.7"]


def follow_advice(shop, command, *obstacles):
    """Check that a refusal lists the obstacles, and run the command that it ends with."""
    process = shop.start(command)
    messages = process.communicate(timeout=broker.PATIENCE)[1]
    unlisted = [each for each in obstacles if each not in messages]
    assert (process.returncode, unlisted) == (4, []), messages
    script = 'lilyq() { "$LILYQ" "$@"; }; ' + messages.splitlines()[-1]
    shop.run("", wrapper=["sh", "-c", script])


def ends_a_refusal_with_a_command_that_works(shop):
    shop.put(2, headers={"x-death": [death("mail", "rejected", key="news")],
                         "x-lilyq-replay-count": 5})
    follow_advice(shop, "dlq replay --dlq dead --expect 1 --set-header it=isn't$HOME",
                  "found 2 messages", "failed again", "no consumer", "would drop those")
    assert [each.headers["it"] for _, each, _ in shop.take("mail")] == ["isn't$HOME"] * 2


def suggests_a_queue_for_messages_without_an_origin(shop):
    shop.declare("jobs")
    shop.declare("jobs.failed")
    shop.put(2, "jobs.failed")
    follow_advice(shop, "dlq replay --dlq jobs.failed --expect 2", "belong in queue 'jobs'")
    assert shop.counts("jobs.failed", "jobs") == [0, 2]


def refuses_before_it_reads(shop):
    shop.declare("small", max_length=2)
    shop.put(102)
    command = "dlq replay --dlq dead --to-queue small --expect 102"
    shop.run(command, 4)
    assert not shop.channel.basic_get("dead", auto_ack=True)[0].redelivered
    follow_advice(shop, command, "found 101", "no consumer", "room for 2 messages", "set a pace")
    # Without the API, retries may be on their way, so the advised limit leaves room.
    assert shop.counts("dead", "small") == ([99, 2] if shop.managed else [100, 1])


def asks_about_a_queue_without_consumers(shop):
    shop.fail("mail")
    screen = shop.run("dlq replay --dlq dead",
                      wrapper=[ROOT / "tests/lib/typist", "press Enter: ", "1\\n"])
    assert " ".join(screen.partition("press Enter")[0].split()).count("no consumer") == 1, screen
    assert shop.counts() == [0, 0, 1]


def reports_what_the_canary_saw(shop):
    shop.put(3)
    shop.replay("--expect 3 --to-queue mail --canary 2 --canary-wait 1s",
                says="0 of 2 canary messages came back")


def apply_entry(shop):
    limits = "".join(f"retention.{role}_max_{unit} = 10000000\n" for unit in ("messages", "bytes")
                     for role in ("main", "retry_bucket", "dead_letter"))
    (shop.directory / "lilyq.ini").write_text(
        "[queue:jobs]\nexchange_name = work\nrouting_key = jobs\nqueue_type = classic\n" + limits)
    shop.run("apply")


def sees_an_exclusive_queue_on_the_route_of_an_entry(shop):
    apply_entry(shop)
    shop.put(1, "jobs.dlq.v2")
    shop.channel.queue_declare("tap", exclusive=True)
    shop.channel.queue_bind("tap", "work", "jobs")
    shop.run("dlq replay jobs --yes --allow-refused")
    assert shop.counts("jobs") == [1] and not shop.take("tap")
    shop.put(1, "jobs.dlq.v2")
    shop.channel.queue_unbind("jobs", "work", "jobs")
    shop.run("dlq replay jobs -n --allow-fan-out", 4, "it is not bound")


def checks_the_bytes_of_a_restore_for_an_entry(shop):
    apply_entry(shop)
    shop.channel.queue_delete("jobs.dlq.v2")
    shop.declare("jobs.dlq.v2", max_length_bytes=12)
    shop.channel.queue_bind("jobs.dlq.v2", "work.dlx.v2", "jobs")
    shop.put(2, "jobs.dlq.v2")
    shop.run("dlq export jobs --output-file export")
    shop.run("dlq restore --expect 2 export", 4, "drops its oldest")
    shop.take("jobs.dlq.v2")
    shop.run("dlq restore --expect 2 export")
    assert shop.counts("jobs.dlq.v2") == [2]


CASES = {
    lets_the_latest_failure_decide: BOTH,
    weighs_a_framework_without_a_time: BOTH,
    selects_among_identical_messages_by_origin: API,
    sees_an_exclusive_queue_on_the_route_of_an_entry: API,
    compares_the_times_of_failures: AMQP,
    prefers_an_expiry_to_an_inherited_rejection: API,
    names_both_candidates_of_a_conflict: API,
    copies_keep_their_origin: API,
    copies_take_another_route_where_theirs_is_denied: API,
    a_copy_without_its_route_goes_to_no_other_service: API,
    copies_reach_no_exclusive_queue: API,
    copies_take_another_route_where_their_topic_is_denied: API,
    warns_of_duplicates_when_one_of_many_topics_is_denied: API,
    uses_the_topology: API,
    takes_the_origin_from_any_header: AMQP,
    keeps_the_key_for_a_second_failure: BOTH,
    ends_a_refusal_with_a_command_that_works: API,
    suggests_a_queue_for_messages_without_an_origin: API,
    refuses_before_it_reads: AMQP,
    asks_about_a_queue_without_consumers: AMQP,
    reports_what_the_canary_saw: AMQP,
    checks_the_bytes_of_a_restore_for_an_entry: BOTH,
}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
