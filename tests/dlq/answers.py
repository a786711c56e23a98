"""Cases of answers.t. Arguments select cases by name."""

import json
import os
import subprocess
import sys
import time

from harness import broker
from harness.shop import API, BOTH, run_cases, validate

WORK = "is a work queue, not a dead-letter queue"


def refuses_a_work_queue_as_an_operand(shop):
    shop.declare("orders", dead_letter_exchange="", dead_letter_routing_key="triage")
    shop.declare("triage")
    shop.declare("invoices")
    shop.declare("invoices_error")
    shop.channel.exchange_declare("invoices_error", "fanout")
    expected = {"orders": "queue 'triage'", "invoices": "queue 'invoices_error'",
                "billing": "queue 'dead'" if shop.managed else "exchange 'dlx'"}
    for queue, dlq in expected.items():
        shop.put(2, queue)
        for command, status in ("show", 4), ("export", 4), ("discard --expect 2", 2):
            process = shop.start(f"dlq {command} {queue}")
            output, messages = process.communicate()
            assert (process.returncode, output) == (status, ""), messages
            assert WORK in messages and dlq in messages and f"--dlq {queue}" not in messages
        assert [method.redelivered for method, _, _ in shop.take(queue)] == [False, False]
    shop.run("dlq discard dead --expect 0", 2, "--dlq dead")


def takes_any_queue_with_the_option(shop):
    shop.put(2, "billing")
    assert len(json.loads(shop.run("dlq show --dlq billing -o json"))["letters"]) == 2
    shop.run("dlq discard --dlq billing --expect 2", says=WORK if shop.managed else "")
    assert shop.counts("billing") == [0]


def reads_what_may_be_a_dead_letter_queue(shop):
    back = {"dead_letter_exchange": "", "dead_letter_routing_key": "billing"}
    shop.declare("billing.dlq", message_ttl=3600000, **back)
    shop.declare("billing.retry", message_ttl=3600000, **back)
    shop.declare("failed", dead_letter_exchange="dlx")
    shop.declare("triage")
    for queue in "dead", "billing.dlq", "billing.retry", "failed", "triage":
        shop.put(1, queue)
        warning = "not a dead-letter queue" if queue in ("triage", "billing.retry") else ""
        assert len(json.loads(shop.run(f"dlq show {queue} -o json", says=warning))["letters"]) == 1


def knows_a_work_queue_by_its_consumers(shop):
    shop.declare("reports")
    shop.channel.basic_consume("reports", lambda *_: None)
    shop.run("dlq show reports", 4, "it has consumers")


def marks_an_inferred_origin(shop):
    shop.declare("orders", dead_letter_exchange="dlx", dead_letter_routing_key="shop")
    shop.channel.queue_bind("dead", "dlx", "shop")
    shop.put(1, "orders")
    shop.reject("orders")
    shop.wait_for(1)
    for _ in range(2):
        shop.channel.basic_publish("dlx", "shop", "an invoice")
    show = "dlq show --dlq dead"
    letters = validate(json.loads(shop.run(f"{show} -o json")), "show")["letters"]
    assert [(each["origin"]["queue"], each["origin"]["inferred"]) for each in letters] == [
        ("orders", False), ("orders", True), ("orders", True)]
    assert shop.run(show).count("orders (inferred)") == 2
    assert "orders (2 inferred)" in shop.run(f"{show} --group-by origin")
    assert shop.run(f"{show} --group-by reason").count("orders (inferred)") == 1
    document = validate(json.loads(shop.run(f"{show} --group-by origin -o json")), "groups")
    (group,) = document["groups"]
    assert (group["key"], group["origin_inferred"]) == ("orders", 2)
    for options, status, says, count in (
            ("-n --to-queue orders", 3, "", 0),
            ("-n --save-selection s", 3, "to queue 'orders' (2 by an inferred origin)", 2),
            ("--selection s", 0, "origin of 2 of 3 messages for queue 'orders' is inferred", 2)):
        assert shop.replay(options, status, says)["destinations"][0]["origin_inferred"] == count


def replay_to_broken_consumer(shop):
    """Run the selection while `billing` rejects all; return the report."""
    def handle(channel, method, *_):
        channel.basic_reject(method.delivery_tag, requeue=False)
    channel = shop.vhost.connect()
    channel.basic_consume("billing", handle)
    process = shop.start("dlq replay --dlq dead --selection s -o json")
    deadline = time.monotonic() + broker.PATIENCE
    while process.poll() is None or shop.counts("billing") != [0]:
        assert time.monotonic() < deadline, "the replay does not end, or its messages stay"
        channel.connection.sleep(0.05)
    channel.connection.close()
    return json.loads(process.communicate()[0])


def continues_a_selection_after_a_bounce(shop):
    for number in range(6):
        shop.channel.basic_publish("events", "order.created", str(number))
        shop.reject("billing")
    shop.wait_for(6)
    shop.replay("-n --save-selection s --canary 1 --canary-wait 2m", 3)
    for left in 5, 4:  # a new bounce stops it again, and is counted alone
        report = replay_to_broken_consumer(shop)
        assert (report["stop"], report["left"]) == ("bounced", left)
        assert report["letters"]["bounces"] == 1
    report = shop.replay("--selection s --canary 1 --canary-wait 1s")
    assert (report["letters"]["done"], report["letters"]["bounces"]) == (4, 0)
    assert shop.counts("dead", "billing") == [2, 4]


def points_past_the_entries(shop):
    (shop.directory / "lilyq.ini").write_bytes(
        subprocess.check_output([os.environ["LILYQ"], "init", "-q"]))
    shop.put(1)
    assert "dead" not in shop.run("dlq list", says="covers entries only; '--all-queues'").split()
    assert "dead" in shop.run("dlq list --all-queues").split()
    for command in "show", "export", "replay -n", "discard -n":
        shop.run(f"dlq {command} dead", 2, "use '--dlq NAME'")


CASES = {points_past_the_entries: API,
         continues_a_selection_after_a_bounce: API, marks_an_inferred_origin: API,
         refuses_a_work_queue_as_an_operand: BOTH, takes_any_queue_with_the_option: BOTH,
         reads_what_may_be_a_dead_letter_queue: BOTH, knows_a_work_queue_by_its_consumers: API}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
