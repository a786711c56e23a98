"""Draws series of reads on a dead-letter queue, and then replays it. See reads.t.

A series has up to 40 reads. Afterwards each message must still be there, once, and the replay
must send it where it would have gone before.
"""

import contextlib
import json
import os
import random
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pika

from harness import broker, tap
from harness.mcp_client import Server
from harness.seeded import seed_range
from harness.shop import ROOT, new_shop

COUNT = 24  # messages
BODY_BYTES = 200
LIMIT = 3  # deliveries, in both queues
TTL = 20  # seconds
KEYS = ("order.paid", "order.cancelled")
ROOM = COUNT * BODY_BYTES * 2  # for the originals, but not for copies with x-death
BOUNDS = (
    {},
    {"max_length_bytes": ROOM},
    {"max_length_bytes": ROOM, "overflow": "reject-publish"},
    {"max_length": COUNT},
    {"max_length": COUNT, "overflow": "reject-publish"},
    {"message_ttl": TTL * 1000},
)
OBSTACLES = ("alarm", "", "second reader", "", "read-only user", "", "no exchanges")
READS = {"show": "dlq show --dlq failed --limit 3", "group": "dlq show --dlq failed --limit 0",
         "export": "dlq export -q --dlq failed", "scan": "dlq list -q --scan 5", "mcp": None}


@dataclass
class Series:
    """A queue, how its messages failed, what is in the way, and the reads."""

    seed: int
    bounds: dict
    failure: str
    obstacle: str
    reads: list

    def __str__(self):
        return (f"seed {self.seed}: {len(self.reads)} reads of {self.failure} messages, "
                f"{self.bounds or 'no bounds'}, {self.obstacle or 'no obstacle'}")


def draw(seed):
    """Any 126 seeds in a row have every combination of bounds, failure and obstacle."""
    chance = random.Random(seed)
    return Series(
        seed, BOUNDS[seed % len(BOUNDS)], ("crashed", "published", "rejected")[seed // 6 % 3],
        OBSTACLES[seed % len(OBSTACLES)],
        chance.choices(list(READS), k=chance.randint(1, 40)))


def fill(shop, series):
    """Let all messages fail in `orders`. Another queue shares its dead-letter exchange."""
    channel = shop.channel
    channel.exchange_declare("failures", "topic", durable=True)
    shop.declare("orders", queue_type="quorum", delivery_limit=LIMIT,
                 dead_letter_exchange="failures")
    shop.declare("failed", queue_type="quorum", delivery_limit=LIMIT, **series.bounds)
    shop.declare("copies")
    channel.queue_bind("orders", "amq.topic", "order.*")
    channel.queue_bind("failed", "failures", "order.*")
    channel.queue_bind("copies", "failures", "#")
    sent = [(KEYS[number % 2], b"%0*d" % (BODY_BYTES, number)) for number in range(COUNT)]
    for key, body in sent:
        channel.basic_publish("failures" if series.failure == "published" else "amq.topic",
                              key, body, pika.BasicProperties(delivery_mode=2))
    deadline = time.monotonic() + broker.PATIENCE
    while shop.vhost.ready("failed") < COUNT:
        assert time.monotonic() < deadline, "the messages are not dead-lettered"
        method = channel.basic_get("orders")[0]
        if method:
            channel.basic_reject(method.delivery_tag, requeue=series.failure == "crashed")
    return sent


def read(shop, kind):
    """Read once; return whether that succeeded, and what it printed."""
    if kind == "mcp":
        with Server(shop) as server:
            server.begin("list", queue="failed", limit=3)
            return not json.loads(server.stdout.readline())["result"]["isError"], ""
    process = shop.start(READS[kind])
    output, messages = process.communicate(timeout=broker.PATIENCE)
    assert process.returncode in (0, 1, 4), messages
    return process.returncode == 0, output


@contextlib.contextmanager
def disk_alarm():
    """Block all publishers of the node."""
    def set_limit(limit, alarmed):
        subprocess.run(["bash", "-c", '. "$0" && node_ctl "$@"', ROOT / "tests/broker/node.sh",
                        "set_disk_free_limit", limit], check=True, stdout=subprocess.DEVNULL)
        broker.wait_until(lambda: broker.api("GET", "nodes")[0]["disk_free_alarm"] == alarmed,
                          "the alarm has changed")

    set_limit("1000000GB", True)
    try:
        yield
    finally:
        set_limit("50MB", False)


def play_reads(shop, series):
    """Play the series. A second reader takes one message, and keeps it to the end."""
    holder = shop.vhost.connect()
    held = holder.basic_get("failed")[2] if series.obstacle == "second reader" else None
    may_refuse = series.obstacle in ("alarm", "read-only user", "second reader") or (
        "max_length_bytes" in series.bounds and "overflow" not in series.bounds)
    if series.obstacle == "read-only user":
        shop.restrict(configure="", write="")
    elif series.obstacle == "no exchanges":
        shop.restrict(configure="^lilyq\\.lock")
    for kind in series.reads[:3] if held else series.reads:  # each waits for the totals
        succeeded, output = read(shop, kind)
        assert succeeded or may_refuse, f"{kind} was refused"
        if kind == "export" and succeeded and "message_ttl" not in series.bounds:
            assert len(output.splitlines()) == COUNT, "an incomplete export succeeded"
    if held:
        holder.basic_ack(multiple=True)
    broker.disconnect(holder)
    shop.user = broker.setting("USER")
    return held


def check_expiry(shop):
    """Keep reading: the messages must expire all the same."""
    deadline = time.monotonic() + broker.PATIENCE / 3
    while shop.vhost.ready("failed"):
        assert time.monotonic() < deadline, "reads keep the messages from expiring"
        read(shop, "group")
        time.sleep(1)


def check_replay(shop, expected):
    """The messages must be there once, and go back with their keys."""
    assert shop.vhost.ready("failed") == len(expected), f"{shop.vhost.ready('failed')} are left"
    shop.run(f"dlq replay --dlq failed --allow-no-consumer --expect {len(expected)}")
    found = [(method.routing_key, body) for method, _, body in shop.take("orders")]
    assert sorted(found) == sorted(expected), "the replay delivers other messages or keys"


def judge(series):
    """Play a series; return the traceback of its failure, or ""."""
    try:
        with new_shop(managed=True) as shop:
            sent = fill(shop, series)
            exchanges = shop.vhost.topology().exchanges
            broker.wait_until(lambda: "message_bytes" in broker.api(
                "GET", f"queues/{shop.vhost.name}/failed"), "the queue reports")
            with disk_alarm() if series.obstacle == "alarm" else contextlib.nullcontext():
                held = play_reads(shop, series)
            assert shop.vhost.topology().exchanges == exchanges, "an exchange is left"
            assert shop.vhost.ready("copies") == COUNT, "another queue got copies"
            if "message_ttl" in series.bounds:
                check_expiry(shop)
            else:
                check_replay(shop, [each for each in sent if each[1] != held])
    except Exception:  # fails this series, and lets the others finish
        return traceback.format_exc()
    return ""


def main():
    ranges = map(seed_range, sys.argv[1:] or os.environ["SEEDS"].split())
    drawn = [draw(seed) for seeds in ranges for seed in seeds]
    tap.plan(len(drawn))
    with ThreadPoolExecutor(12) as pool:  # an alarm would stop the others
        shared = [each for each in drawn if each.obstacle != "alarm"]
        failures = dict(zip((each.seed for each in shared), pool.map(judge, shared)))
    for series in drawn:
        if series.obstacle == "alarm":
            failures[series.seed] = judge(series)
        tap.result(not failures[series.seed], series, failures[series.seed])
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
