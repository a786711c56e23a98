"""Cases of migrate_counts.py: messages that a quorum queue holds until a time.

RabbitMQ 4.4 holds them for their header, and 4.3 by delayed retry.
"""

import datetime
import json
import re
import time

from harness import broker, worker
from harness.fixture import entry
from harness.migrations import (BIND, MOMENTS, TEMPORARY, await_policy, definitions, migrate_with,
                                queue, run, send, type_of)

HOUR = 3600
HAS_TIMES = broker.version() >= (4, 4)
CLASSIC = definitions(queue("jobs", queue_type="classic"))
QUORUM = definitions(queue("jobs", queue_type="quorum"))
LIMITED = definitions(queue("jobs", queue_type="quorum", max_length=99))


def send_timed(test, numbers, seconds, exchange="shop", key="jobs"):
    for number in numbers:
        send(test, number, exchange, key,
             **{"x-opt-delivery-time": int(time.time() + seconds) * 1000})


def prepare_delay(test, seconds):
    if not HAS_TIMES:
        keys = {"delayed-retry-type": "all", "delayed-retry-min": seconds * 1000}
        test.set_policy("^jobs$", keys)
        await_policy(test, "jobs", keys)


def delay(test, numbers, seconds):
    """Have the queue, which has no ready message, hold these; prepare_delay() comes first."""
    send_timed(test, numbers, seconds)
    if not HAS_TIMES:
        channel = test.vhost.connect()
        for _ in numbers:
            channel.basic_reject(channel.basic_get("jobs")[0].delivery_tag)
        broker.disconnect(channel)


def await_total(test, name, total):
    test.vhost.await_totals(
        lambda found: any((each["name"], each.get("messages")) == (name, total) for each in found),
        f"queue {name} has {total} messages")


def assert_no_loss_is_claimed(test, result):
    assert not re.search("lacks|dropped|restore", result.stderr), result
    assert not list(test.file.parent.glob("lilyq-rescue-*"))


def moves_messages_that_no_queue_holds(test, kind):
    run(test, definitions(queue("jobs", queue_type=kind)), "apply")
    send_timed(test, range(3), -HOUR)
    send(test, 3, "shop", "jobs", **{"x-opt-delivery-time": "9999999999999"})
    send_timed(test, [4], -HOUR if HAS_TIMES else HOUR)
    assert_no_loss_is_claimed(test, run(test, LIMITED, "migrate"))
    assert test.take() == list(range(5))


def refuses_a_queue_with_delayed_messages(test, *command):
    run(test, QUORUM, "apply")
    prepare_delay(test, HOUR)
    delay(test, range(3), HOUR)
    test.fill([3, 4])
    if not HAS_TIMES:  # the run waits for new totals only where a publisher can delay
        await_total(test, "jobs", 5)
    before = test.vhost.topology()
    result = run(test, LIMITED, *command, status=4)
    assert "queue 'jobs' holds 3 delayed messages" in result.stderr, result
    assert test.vhost.topology() == before
    await_total(test, "jobs", 5)


def waits_for_delayed_messages_as_advised(test, kind):
    run(test, definitions(queue("jobs", queue_type=kind)), "apply")
    prepare_delay(test, 60)
    delay(test, range(3), 60)
    test.fill([3, 4])
    await_total(test, "jobs", 5)
    said = run(test, LIMITED, "migrate", "--drain-timeout", "1s", status=4).stderr
    result = run(test, LIMITED, "migrate", *re.search(r"'(--drain-timeout) (\w+)'", said).groups())
    assert_no_loss_is_claimed(test, result)
    test.assert_in_service()
    assert sorted(test.take()) == list(range(5))


def rolls_back_for_messages_that_are_delayed_during_the_run(test):
    run(test, QUORUM, "apply")
    prepare_delay(test, HOUR)
    test.fill(range(2))
    result = migrate_with(test, LIMITED, (BIND, TEMPORARY, "shop"),
                          lambda: delay(test, [2, 3, 4], HOUR), status=5)
    assert "queue 'jobs' holds 3 delayed messages" in result.stderr, result
    assert_no_loss_is_claimed(test, result)
    test.assert_in_service()
    await_total(test, "jobs", 5)


def switches_no_queue_with_delayed_messages(test, arrive, *options):
    run(test, QUORUM, "apply")
    with worker.working(test.vhost, "jobs"):
        if arrive == "before":
            send_timed(test, range(3), HOUR)
            result = run(test, LIMITED, "migrate", "--live", *options, status=4)
        else:
            result = migrate_with(test, LIMITED, (BIND, TEMPORARY, "shop"),
                                  lambda: send_timed(test, range(3), HOUR), "--live", *options,
                                  status=5)
    assert "queue 'jobs' holds 3 delayed messages" in result.stderr, result
    assert_no_loss_is_claimed(test, result)
    test.assert_in_service()
    await_total(test, "jobs", 3)


def keeps_a_temporary_queue_that_holds_messages(test):
    run(test, CLASSIC, "apply")
    test.fill(range(2))
    result = migrate_with(test, QUORUM, MOMENTS["first deletion"],
                          lambda: send_timed(test, [2, 3, 4], 90), status=5)
    assert f"queue '{TEMPORARY}' holds 3 delayed messages" in result.stderr, result
    assert_no_loss_is_claimed(test, result)
    assert test.take() == [0, 1]
    test.vhost.reconnect()
    run(test, QUORUM, "migrate", *re.search(r"'(--drain-timeout) (\w+)'", result.stderr).groups())
    test.assert_in_service()
    assert sorted(test.take()) == [2, 3, 4]


def refuses_to_move_messages_to_a_queue_that_would_hold_them(test):
    run(test, CLASSIC, "apply")
    test.fill(range(2))
    send_timed(test, [2, 3], HOUR)
    send(test, 4, "shop", "jobs",
         **{"x-opt-delivery-time": datetime.datetime.utcnow() + datetime.timedelta(hours=1)})
    before = test.vhost.topology()
    result = run(test, QUORUM, "sync", "--yes", status=4)
    assert "queue 'jobs' has 3 messages with a future" in result.stderr, result
    assert test.vhost.topology() == before
    run(test, definitions(queue("jobs", queue_type="classic", max_length=99)), "migrate")
    assert test.take() == list(range(5))
    test.vhost.reconnect()
    run(test, QUORUM, "sync", "--yes")


def leaves_a_late_message_in_its_classic_queue(test):
    run(test, CLASSIC, "apply")
    test.fill(range(2))
    result = migrate_with(test, QUORUM, (BIND, TEMPORARY, "shop"),
                          lambda: send_timed(test, [2], HOUR), status=5)
    assert "queue 'jobs' has at least 1 message with a future" in result.stderr, result
    assert_no_loss_is_claimed(test, result)
    test.assert_in_service()
    assert (type_of(test), sorted(test.take())) == ("classic", [0, 1, 2])


def counts_what_the_new_queue_of_a_rename_holds(test):
    run(test, CLASSIC, "apply")
    test.fill(range(2))
    send_timed(test, [2, 3, 4], HOUR)
    result = run(test, definitions(queue("work", queue_type="quorum")), "migrate",
                 "--rename", "jobs=work")
    assert_no_loss_is_claimed(test, result)
    await_total(test, "work", 5)
    assert test.take("work") == [0, 1]


def renames_only_into_room_that_delayed_messages_leave(test):
    work = queue("work", queue_type="quorum", max_length=5)
    run(test, definitions(queue("jobs", queue_type="classic"), work,
                          bindings=CLASSIC["bindings"]), "apply")
    test.fill(range(3))
    send_timed(test, range(3, 7), HOUR, "", "work")
    result = run(test, definitions(work), "migrate", "--rename", "jobs=work", status=4)
    assert "would hold 7 messages" in result.stderr, result
    assert test.take() == [0, 1, 2]


def takes_no_delayed_message_for_a_dead_letter(test):
    work = queue("work", queue_type="quorum", dead_letter_exchange="shop",
                 dead_letter_routing_key="jobs")
    run(test, definitions(queue("jobs", queue_type="classic"), work), "apply")
    send_timed(test, range(3), HOUR, key="work")
    await_total(test, "work", 3)
    run(test, definitions(queue("jobs", queue_type="classic", max_length=2), work), "migrate",
        "--expect", "1")  # any of them may have an expiration of its own
    await_total(test, "work", 3)


def refuses_an_entry_with_delayed_messages(test):
    test.run(entry(queue_type="quorum"), "apply")
    send_timed(test, range(3), HOUR)
    result = test.run(entry(queue_type="quorum", limit=2000), "sync", "--yes", status=4)
    assert "queue 'jobs' holds 3 delayed messages" in result.stderr, result


def deletes_no_queue_that_has_just_got_delayed_messages(test):
    run(test, QUORUM, "apply")
    test.file.with_name("former.json").write_text(json.dumps(QUORUM))
    test.file.with_name("d.json").write_text(json.dumps(definitions(queue("other"))))
    send_timed(test, range(3), HOUR)
    result = test.lilyq.run("sync", "--yes", "--against", "former.json", "d.json")
    assert result.status == 4 and "queue 'jobs' has 3 messages" in result.stderr, result
    test.assert_in_service()
    await_total(test, "jobs", 3)


def tells_of_dead_letters_that_cannot_be_read(test):
    test.run(entry(queue_type="quorum"), "apply")
    send_timed(test, range(3), HOUR, "", "jobs.dlq.v2")
    send(test, 3, "", "jobs.dlq.v2")
    await_total(test, "jobs.dlq.v2", 4)
    result = test.lilyq.run("dlq", "list", "--fail-above", "3")
    assert result.status == 3 and "also holds 3 messages" in result.stderr, result
    result = test.lilyq.run("dlq", "export", "jobs")
    assert result.status == 1 and "lacks 3 delayed messages" in result.stderr, result
    result = test.lilyq.run("dlq", "replay", "jobs", "--dry-run")
    assert "holds 3 messages that no client can get" in result.stderr, result


def restores_only_into_room_that_delayed_messages_leave(test):
    run(test, CLASSIC, "apply")
    send_timed(test, range(3), HOUR)
    test.lilyq.require("dlq", "export", "--dlq", "jobs", "--output-file", "saved")
    test.vhost.channel.queue_delete("jobs")
    run(test, definitions(queue("jobs", queue_type="quorum", max_length=5)), "apply")
    restore = ("dlq", "restore", "saved", "--dlq", "jobs", "--expect", "3", "--journal")
    test.lilyq.require(*restore, "first")
    result = test.lilyq.run(*restore, "second")
    assert result.status == 4 and "has room for 2 messages" in result.stderr, result
    await_total(test, "jobs", 3)


CASES = [(moves_messages_that_no_queue_holds, kind) for kind in ("classic", "quorum")]
if broker.version() >= (4, 3):
    CASES += [
        (waits_for_delayed_messages_as_advised, "quorum"),
        *((refuses_a_queue_with_delayed_messages, *command)
          for command in (["migrate"], ["sync", "--yes", "--live"], ["sync", "--dry-run"],
                          ["sync", "--preview"])),
        (rolls_back_for_messages_that_are_delayed_during_the_run,),
    ]
if HAS_TIMES:
    CASES += [
        (waits_for_delayed_messages_as_advised, "classic"),
        *((switches_no_queue_with_delayed_messages, *each)
          for each in (["before"], ["during"], ["during", "--close-busy"])),
        (keeps_a_temporary_queue_that_holds_messages,),
        (refuses_to_move_messages_to_a_queue_that_would_hold_them,),
        (leaves_a_late_message_in_its_classic_queue,),
        (counts_what_the_new_queue_of_a_rename_holds,),
        (renames_only_into_room_that_delayed_messages_leave,),
        (takes_no_delayed_message_for_a_dead_letter,),
        (refuses_an_entry_with_delayed_messages,),
        (deletes_no_queue_that_has_just_got_delayed_messages,),
        (tells_of_dead_letters_that_cannot_be_read,),
        (restores_only_into_room_that_delayed_messages_leave,),
    ]
