"""Cases of incident.t. Arguments select cases by name."""

import os
import pty
import re
import shlex
import sys
import uuid

import pika

import broker
from mcp_client import environment_of
from shop import ROOT, run_cases

COUNT = 12  # more than the guide's canary


def steps(path, start, end):
    """Return the commands that a part of a document shows."""
    text = (ROOT / path).read_text().split(start)[1].split(end)[0]
    return [shlex.split(line, comments=True)
            for line in re.findall(r"^(?:\$ )?lilyq ((?:dlq|lint).*)", text, re.M)]


def type_at_terminal(shop, words):
    """Run a command, answer its question with COUNT, and return its status and screen."""
    terminal, device = pty.openpty()
    process = broker.Process([os.environ["LILYQ"], *words], cwd=shop.directory,
                             env=environment_of(shop), stdin=device, stdout=device, stderr=device)
    os.close(device)
    screen = b""
    try:
        while chunk := os.read(terminal, 65536):
            screen += chunk
            if screen.endswith(b"press Enter: "):
                os.write(terminal, b"%d\n" % COUNT)
    except OSError:  # the command has closed the terminal
        pass
    os.close(terminal)
    return process.wait(), screen.decode()


def follow(shop, commands, *expected):
    """Check each command for its exit status and a part of its screen."""
    for words, (status, part) in zip(commands, expected, strict=True):
        code, screen = type_at_terminal(shop, words)
        assert code in status and part in screen, (words, code, screen)


def fail_orders(shop, exchange, queue, dead):
    for _ in range(COUNT):
        shop.channel.basic_publish(exchange, queue, "{}", pika.BasicProperties(headers={
            "x-lily-event-id": str(uuid.uuid4()), "x-lily-schema-version": "1",
            "x-lily-content-kind": "json"} if exchange else None))
        shop.reject(queue)
    shop.wait_for(COUNT, dead)
    # RabbitMQ 3.10 gives totals only in the list of queues.
    totals = f"queues/{shop.vhost.name}?disable_stats=true&enable_queue_totals=true"
    broker.wait_until(
        lambda: any(row["name"] == dead and "messages" in row for row in broker.api("GET", totals)),
        "the new queue has statistics")


def without_a_file(shop, kind):
    shop.declare("orders.dead", queue_type=kind)
    shop.declare("orders", queue_type=kind, dead_letter_exchange="",
                 dead_letter_routing_key="orders.dead")
    fail_orders(shop, "", "orders", "orders.dead")
    lint, listing = ({0}, "0 errors"), ({0}, "orders.dead")
    follow(shop, steps("man/lilyq-guide.7", ".Sh AN INCIDENT WITHOUT", ".Sh "),
           lint, listing, ({0}, "rejected"), ({3}, f"would replay {COUNT}"))
    follow(shop, steps("README.md", "An incident needs", "\n## "),
           listing, ({0}, "rejected"), ({0}, f"replayed {COUNT}"), lint)
    assert [len(shop.take(queue)) for queue in ("orders.dead", "orders")] == [0, COUNT]


def with_an_entry(shop, kind):
    entry = (ROOT / "README.md").read_text().split("```ini\n")[1].split("```")[0]
    (shop.directory / "lilyq.ini").write_text(f"{entry}queue_type = {kind}\n")
    shop.run("apply")
    commands = steps("man/lilyq-guide.7", ".Sh AN INCIDENT\n", ".Sh ")
    queues, replayed = ("orders.created", "orders.created.dlq.v2"), ({0}, f"replayed {COUNT}")
    for part, expected in (
            (commands[:3], [({0}, "orders.created"), ({0}, "rejected"), replayed]),
            (commands[3:], [({3}, f"would replay {COUNT}"), replayed])):
        fail_orders(shop, "orders", *queues)
        follow(shop, part, *expected)
        assert [len(shop.take(queue)) for queue in queues] == [COUNT, 0]


def classic_queues_without_a_file(shop):
    without_a_file(shop, "classic")


def quorum_queues_without_a_file(shop):
    without_a_file(shop, "quorum")


def a_classic_entry(shop):
    with_an_entry(shop, "classic")


def a_quorum_entry(shop):
    with_an_entry(shop, "quorum")


CASES = [classic_queues_without_a_file, quorum_queues_without_a_file, a_classic_entry,
         a_quorum_entry]

if __name__ == "__main__":
    raise SystemExit(run_cases(dict.fromkeys(CASES, [True]), sys.argv[1:]))
