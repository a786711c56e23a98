"""When a run reads messages, which marks them as redelivered. Prints TAP."""

import json
import signal

import jsonschema
import pika

from harness import broker, relay
from harness.fixture import entry, publish, run_cases
from harness.migrations import BIND, TEMPORARY, Signal, binding, definitions, policy, queue, run

from owner_cases import words
from sync_cases import SCHEMA, request, review, save

OLD = definitions(queue("jobs"))
NEW = definitions(queue("jobs", max_length=1000))
READ = "--read-messages"
NO_ROUTE = "--ignore=LQ047:jobs"  # for later messages with the key 'b'
UNREAD = "only the run can check the sizes, headers and keys"
MARKED = "requeued 20 messages of queue 'jobs', now marked as redelivered"


def marked(vhost, name="jobs", count=20):
    """Take all messages of a queue, and count the redelivered ones."""
    vhost.reconnect()
    broker.wait_until(lambda: vhost.ready(name) == count, f"{name} has {count} messages")
    return sum(vhost.channel.basic_get(name, True)[0].redelivered for _ in range(count))


def deploy(test, document=OLD, key="jobs"):
    run(test, document, "apply")
    test.fill(range(20), key=key)
    return test.vhost.topology()


def routed(*keys, **arguments):
    """Return a file in which dead letters of 'jobs' keep their key, and these have a route."""
    return definitions(
        queue("jobs", dead_letter_exchange="amq.topic", **arguments), queue("dead"),
        bindings=[binding("shop", "jobs", "a"), binding("shop", "jobs", "b"),
                  *(binding("amq.topic", "dead", key) for key in keys),
                  binding("amq.direct", "dead", "a")])


def rerouted():
    """Return a successor of routed() that has no route for the key 'b'."""
    document = routed("#", message_ttl=600000)
    document["queues"][0]["arguments"]["x-dead-letter-exchange"] = "amq.direct"
    return document


def a_dry_run_marks_nothing(test, command):
    deploy(test)
    for form in "text", "markdown", "json":
        result = run(test, NEW, command, "-n", "-o", form, status=3)
        assert words(result.stdout).count(UNREAD) == 1, result.stdout
        assert "redelivered" not in result.stderr, result
    jsonschema.validate(json.loads(result.stdout), SCHEMA)
    assert marked(test.vhost) == 0


def the_run_does_not_defer_to_itself(test):
    deploy(test)
    said = words(run(test, NEW, "sync", "--yes").stderr)
    assert "What to know" in said and UNREAD not in said, said


def a_dry_run_spares_dead_letters(test):
    test.run(entry(), "apply")
    name = next(name for name in test.vhost.topology().queues if "dlq" in name)
    test.fill(range(20), "", name)
    test.run(entry(dlq_limit=2000), "sync", "-n", status=3)
    assert marked(test.vhost, name) == 0


def a_name_makes_no_delay_queue(test):
    def document(**arguments):
        file = definitions(queue("archive"), queue("audit"), queue(
            "scheduled", message_ttl=86400000, dead_letter_exchange="shop",
            dead_letter_routing_key="archive", **arguments))
        file["bindings"] += [binding(source, "audit", "#") for source in ("shop", "amq.topic")]
        return file

    deploy(test, document(), "scheduled")
    run(test, document(max_length=99), "sync", "-n", status=3)
    assert marked(test.vhost, "scheduled") == 0


def delayed_messages_arrive_unmarked(test, kind):
    """They would expire into the replaced queue, so the dry run wants their sizes."""
    def document(**arguments):
        unlimited = {"delivery_limit": -1} if kind == "quorum" and broker.version() >= (4,) else {}
        return definitions(queue("jobs", queue_type="quorum", **arguments), queue(
            "jobs.retry", queue_type=kind, message_ttl=10000, dead_letter_exchange="shop",
            dead_letter_routing_key="jobs", **unlimited, **arguments))

    deploy(test, document(), "jobs.retry")
    result = run(test, document(max_length=99), "sync", "-n", status=3)
    assert kind == "quorum" or UNREAD not in result.stdout, result.stdout
    assert marked(test.vhost) == 0


def a_thorough_dry_run_says_what_it_costs(test):
    deploy(test)
    result = run(test, NEW, "sync", "-n", READ, status=3)
    assert MARKED in result.stderr and UNREAD not in result.stdout, result
    assert marked(test.vhost) == 20


def saved_steps_run_and_leave_no_mark(test, command, *options):
    deploy(test)
    save(test, "steps.json", run(test, NEW, command, "-n", "-ojson", *options, status=3).stdout)
    assert "redelivered" not in run(test, NEW, command, "--steps", "steps.json").stderr
    assert marked(test.vhost) == 0


def other_saved_steps_refuse_first(test):
    deploy(test)
    review(test, NEW)
    run(test, definitions(queue("jobs", max_length=99)), "sync", "--steps", "steps.json", status=4)
    assert marked(test.vhost) == 0


def a_denied_agreement_refuses_first(test):
    deploy(test, definitions(queue("jobs"), queue("old")))
    run(test, NEW, "sync", "--yes", "--owns-vhost", "--max-deletions", "0", status=4)
    assert marked(test.vhost) == 0


def a_loss_elsewhere_refuses_first(test):
    deploy(test, definitions(queue("jobs"), queue("mail")))
    test.fill(range(20), key="mail")
    document = definitions(*NEW["queues"], queue("mail"),
                           policies=[policy("cap", "^mail$", max_length=5)])
    run(test, document, "sync", "--yes", status=4)
    assert marked(test.vhost) + marked(test.vhost, "mail") == 0


def sizes_another_queue_while_it_holds_its_locks(test):
    deploy(test, definitions(queue("jobs"), queue("mail")))
    test.fill(range(20), key="mail")
    run(test, definitions(*NEW["queues"], queue("mail"),
                          policies=[policy("cap", "^mail$", max_length_bytes=10**6)]),
        "sync", "--yes")
    assert marked(test.vhost) + marked(test.vhost, "mail") == 0


def in_vhosts(document, *vhosts):
    return {key: [{**item, "vhost": vhost.name} for vhost in vhosts for item in items]
            for key, items in document.items()}


def a_lock_in_any_vhost_refuses_first(test):
    with broker.Vhost("reading") as second:
        both = test.vhost, second
        run(test, in_vhosts(OLD, *both), "apply", "--whole-file")
        for vhost in both:
            for number in range(20):
                publish(vhost.channel, number)
        for vhost in both:
            vhost.channel.queue_declare("lilyq.lock.jobs", exclusive=True)
            result = run(test, in_vhosts(NEW, *both), "sync", "--whole-file", "--yes", status=4)
            assert "hold the lock" in result.stderr, result
            vhost.channel.queue_delete("lilyq.lock.jobs")
        assert marked(test.vhost) + marked(second) == 0


def keys_in_any_vhost_refuse_before_a_write(test):
    with broker.Vhost("reading") as second:
        both = test.vhost, second
        run(test, in_vhosts(routed("#", message_ttl=600000), *both), "apply", "--whole-file")
        test.fill(range(20), key="a")
        publish(second.channel, 0, key="b")
        before = test.vhost.topology()
        arguments = in_vhosts(rerouted(), *both), "sync", "--whole-file", "--yes", NO_ROUTE
        result = run(test, *arguments, status=4)
        assert MARKED in result.stderr and "requeued 1 message " in result.stderr, result
        assert test.vhost.topology() == before
        assert "redelivered" not in run(test, *arguments, "--expect", "1").stderr
        assert marked(test.vhost) + marked(second, count=1) == 0


def only_the_run_judges_the_keys(test, key, status):
    before = deploy(test, routed("#", message_ttl=600000), key)
    run(test, rerouted(), "sync", "--preview", NO_ROUTE, status=3)
    review(test, rerouted(), "--owner", "shop", NO_ROUTE)
    result = run(test, rerouted(), "sync", "--steps", "steps.json", "-ojson", status=status)
    risks = [risk["text"] for risk in json.loads(result.stdout)["risks"]]
    assert len(risks) == len(set(risks)), risks
    if status:
        assert MARKED in result.stderr and test.vhost.topology() == before, result
        run(test, rerouted(), "sync", "-n", READ, NO_ROUTE, status=4)
    assert marked(test.vhost) == (20 if status else 0)


def expect_covers_what_the_reading_finds(test):
    deploy(test, routed("#", message_ttl=600000), "b")
    document = {**rerouted(), "policies": [policy("cap", "^other$", max_length=4)]}
    test.vhost.channel.queue_declare("other", durable=True)
    test.fill(range(10), "", "other")
    document["queues"] += (queue("other"),)
    assert "may raise that number" in run(test, document, "sync", "-n", NO_ROUTE, status=4).stderr
    run(test, document, "sync", "-n", NO_ROUTE, "--expect", "26", status=3)
    for count, status in ("6", 4), ("27", 4), ("26", 0):
        run(test, document, "sync", "--yes", NO_ROUTE, "--expect", count, status=status)


def a_queue_that_stays_is_read_only_on_request(test, *command):
    def document(exchange):
        return {**routed("#"), "queues": [queue("jobs", message_ttl=600000), queue("dead")],
                "policies": [policy("route", "^jobs$", dead_letter_exchange=exchange)]}

    deploy(test, document("amq.topic"), "a")
    run(test, document("amq.direct"), *command, NO_ROUTE, status=4)
    assert marked(test.vhost) == 0
    test.fill(range(20), key="a")
    assert MARKED in run(test, document("amq.direct"), *command, NO_ROUTE, READ).stderr


def an_interrupted_run_counts_the_marks(test):
    deploy(test)
    pending = [request(BIND, TEMPORARY), signal.SIGINT]
    with relay.Relay(broker.setting("PORT"), Signal, test, pending) as proxy:
        result = run(test, NEW, "migrate", port=proxy.port, status=5)
    assert (MARKED in result.stderr, marked(test.vhost)) in ((True, 20), (False, 0)), result


def a_reviewed_run_warns_of_amqp_1_0(test):
    deploy(test)
    test.vhost.channel.basic_publish("shop", "jobs", "", pika.BasicProperties(type="amqp-1.0"))
    review(test, NEW)
    assert "AMQP 1.0" in run(test, NEW, "sync", "--steps", "steps.json").stderr


def dlq_show_warns_of_a_work_queue(test):
    deploy(test, routed("#"), "a")
    result = test.lilyq.run("dlq", "show", "--dlq", "jobs")
    assert "reading marks its messages as redelivered" in result.stderr, result


CASES = [
    (sizes_another_queue_while_it_holds_its_locks,),
    *((a_dry_run_marks_nothing, command) for command in ("sync", "migrate")),
    (the_run_does_not_defer_to_itself,),
    (a_dry_run_spares_dead_letters,),
    (a_name_makes_no_delay_queue,),
    *((delayed_messages_arrive_unmarked, kind) for kind in ("classic", "quorum")),
    (a_thorough_dry_run_says_what_it_costs,),
    *((saved_steps_run_and_leave_no_mark, command, *options)
      for command in ("sync", "migrate") for options in ((), (READ,))),
    (other_saved_steps_refuse_first,),
    (a_denied_agreement_refuses_first,),
    (a_loss_elsewhere_refuses_first,),
    (a_lock_in_any_vhost_refuses_first,),
    (keys_in_any_vhost_refuse_before_a_write,),
    (only_the_run_judges_the_keys, "a", 0),
    (only_the_run_judges_the_keys, "b", 4),
    (expect_covers_what_the_reading_finds,),
    (a_queue_that_stays_is_read_only_on_request, "sync", "--yes"),
    (a_queue_that_stays_is_read_only_on_request, "apply", "--policies"),
    (an_interrupted_run_counts_the_marks,),
    (a_reviewed_run_warns_of_amqp_1_0,),
    (dlq_show_warns_of_a_work_queue,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
