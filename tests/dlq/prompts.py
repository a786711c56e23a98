"""Cases of prompts.t. Arguments select cases by name."""

import json
import os
import pty
import re
import sys

from harness import broker
from harness.shop import API, BOTH, run_cases

ENTRY = """[queue:orders] ; lilyq:ignore LQ001 a test
exchange_name = shop
routing_key = order
retry_attempts = {attempts}
retention.main_max_messages = {most}
retention.main_max_bytes = 1000000
retention.retry_bucket_max_messages = 100
retention.retry_bucket_max_bytes = 1000000
retention.dead_letter_max_messages = 100
retention.dead_letter_max_bytes = 1000000
"""
EVENT = {"x-lily-event-id": "01900000-0000-7000-8000-000000000001",
         "x-lily-schema-version": "1", "x-lily-content-kind": "json"}


def question(shop, command):
    """Return what a command asks, on one line, and decline."""
    ours, theirs = pty.openpty()
    address = f"{broker.HOST}:{broker.setting('PORT')}"
    environment = {**os.environ, "LILYQ_PASSWORD": broker.setting("PASSWORD"),
                   "LILYQ_URL": f"amqp://{shop.user}@{address}/{shop.vhost.name}"}
    if shop.managed:
        environment["LILYQ_MANAGEMENT_URL"] = f"http://{broker.HOST}:{broker.setting('API_PORT')}"
    with broker.Process(
            [os.environ["LILYQ"], *command.split(), "--no-color", "--connect-timeout=300"],
            cwd=shop.directory, env=environment,
            stdin=theirs, stdout=theirs, stderr=theirs) as process, \
            open(ours, "r+b", 0) as terminal:
        os.close(theirs)
        shown = b""
        try:
            while b"press Enter" not in shown:
                shown += terminal.read(4096)
        except OSError:
            raise AssertionError(shown) from None
        terminal.write(b"\n")
        assert process.wait() == 4, shown
    return " ".join(shown.decode().split())


def check(shop, command, *sentences):
    """The question has these sentences, and says of no other messages that they stay."""
    shown = question(shop, command)
    assert all(sentence in shown for sentence in sentences), shown
    assert shown.count("will stay") == " ".join(sentences).count("will stay"), shown


def counts_for_a_discard_and_a_restore(shop):
    shop.put(3, headers={"old": "yes"})
    shop.put(397)
    discard = "dlq discard --dlq dead"
    check(shop, discard, "This deletes 400 messages from dead.")
    check(shop, f"{discard} --header old", "deletes 3 messages", " 397 other messages will stay.")
    check(shop, f"{discard} --limit 1", "deletes 1 message from", " 399 other messages will stay.")
    shop.run(f"{discard} --header old --expect 3 --journal j")
    check(shop, "dlq restore j", "3 messages from j to dead.", "up to 3 of them")


def counts_for_a_replay(shop):
    shop.put(2)
    shop.put(30, headers={"NServiceBus.FailedQ": "billing"})
    shop.put(10, headers={"NServiceBus.FailedQ": "mail"})
    replay = "dlq replay --dlq dead"
    check(shop, replay, "This moves 40 messages from dead to 2 queues.", "up to 40 of them",
          " 30 messages to queue 'billing'", " 10 messages to queue 'mail'",
          "fails, 40 messages will have been replayed", " 2 other messages will stay.")
    check(shop, f"{replay} --limit 20 --rate 2/s --window 5",
          "This moves 20 messages from dead to billing in about 10 s.", "up to 5 of them",
          "fails, 11 messages will have been replayed", " 22 other messages will stay.")
    check(shop, f"{replay} --rate 4/s --canary 4 --canary-wait 20s", "in about 30 s.",
          " 2 other messages will stay.")


def counts_refused_messages_once(shop):
    (shop.directory / "lilyq.ini").write_text(ENTRY.format(attempts=1, most=100))
    shop.run("apply")
    shop.put(2, "orders.dlq.v2")
    shop.put(4, "orders.dlq.v2", EVENT)
    refused = "2 messages would be refused again by a Lily consumer and will stay."
    check(shop, "dlq replay orders --skip-refused", refused, "This moves 4 messages")
    check(shop, "dlq replay orders --skip-refused --limit 1", refused, "This moves 1 message ",
          " 3 other messages will stay.")


def counts_for_apply_migrate_and_prune(shop):
    def declared():
        topology = shop.vhost.topology()
        return len(topology.exchanges), len(topology.queues), len(topology.bindings)

    entries = shop.directory / "lilyq.ini"
    entries.write_text(ENTRY.format(attempts=3, most=100))
    before, shown = declared(), question(shop, "apply --confirm")
    shop.run("apply")
    for noun, old, new in zip(("exchange", "queue", "binding"), before, declared()):
        assert re.search(rf"\b{new - old} {noun}", shown), (noun, new - old, shown)

    entries.write_text(ENTRY.format(attempts=1, most=100))
    before, shown = declared(), question(shop, "prune")
    count = int(re.search(r"This deletes .*?(\d+) queue", shown)[1])
    shop.run(f"prune --expect {count}")
    assert before[1] - declared()[1] == count > 0

    entries.write_text(ENTRY.format(attempts=1, most=77))
    steps = json.loads(shop.run("migrate --dry-run -o json", 3))["steps"]
    assert f"This takes {len(steps)} steps" in question(shop, "migrate --confirm")


CASES = {counts_for_a_discard_and_a_restore: BOTH, counts_for_a_replay: BOTH,
         counts_refused_messages_once: API, counts_for_apply_migrate_and_prune: API}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
