"""Draws a replay or restore into a nearly full queue, while retries wait to return to it.

The queue has room for its backlog and the retries, so the broker alone loses nothing, however
early they return. It has no room for the dead letters as well. The ways to send those are:

plain     a replay of as many as would fit without the retries, to a queue without a consumer
consumed  the same with a consumer, which takes nothing until lilyq has judged the room
wait      --wait-for-room with more than the queue holds, and a slow consumer
restore   a restore of an export of the queue itself, which has no consumer

A refusal must move nothing, and the option that it advises must work. Afterwards every confirmed
message is handled or in a queue. Only the messages of an unfinished restore may be in a file alone.
On a busy machine, the retries may return before a run ends. Without --wait-for-room, that run may
then stop at the full queue, or be refused again.
"""

import collections
import contextlib
import pathlib
import re
import tempfile
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from harness import broker, plans
from harness.fixture import watched_threads
from harness.messages import Ledger, Shape
from harness.program import DONE, PARTLY, REFUSED, Lilyq
from harness.seeded import Verdict, counts

from census import Census
from scenario import Dice
from state import STATISTICS_LAG, declaring

COMMAND = "room"  # selects these scenarios with --command
WAYS = {"plain": 3, "consumed": 2, "wait": 3, "restore": 1}
DELAY = STATISTICS_LAG + 4  # seconds
PAUSE = 0.3  # seconds that the consumer takes for a message while retries wait
SIZE = 1000  # bytes in each body
SHAPE = Shape(body=b'"' + b"x" * (SIZE - 2) + b'"')
WORK = "orders"


@dataclass
class Scenario:
    """Everything that a seed decides."""

    seed: int
    way: str
    has_entry: bool  # otherwise the test declares the queues, and lilyq gets --dlq
    queue_type: str
    unit: str  # of the bound, which holds plans.BOUND messages either way
    backlog: int
    retries: int
    stale: bool  # the command starts before the statistics show the messages
    command = COMMAND

    @property
    def dead_letters(self):
        return 2 * plans.BOUND if self.way == "wait" else plans.BOUND - self.backlog - 1

    def __str__(self):
        return (f"seed {self.seed}: {COMMAND} {self.way} {'entry' if self.has_entry else '--dlq'} "
                f"{self.queue_type} bound={self.unit} backlog={self.backlog} "
                f"retries={self.retries}{' stale' * self.stale}")


def draw(seed):
    """Return the scenario of a seed."""
    dice = Dice(f"{seed} {COMMAND}")
    way = dice.weighted("way", WAYS)
    return Scenario(
        seed, way,
        has_entry=way != "restore" and dice.chance("entry", 0.5),
        queue_type=dice.weighted("type", {"classic": 2, "quorum": 1}),
        unit=dice.choice("unit", ("messages", "bytes")),
        backlog=dice.choice("backlog", range(18, 25)),
        retries=dice.choice("retries", range(8, 13)),
        stale=dice.chance("stale", 0.5))


class Trial:
    """One scenario's queues, messages and runs. It serves as the site of a Census."""

    def __init__(self, scenario, vhost, directory):
        self.scenario = scenario
        self.vhost = vhost
        self.directory = directory
        self.lilyq = Lilyq(vhost, directory)
        self.ledger = Ledger()
        self.dlq, self.delay_queue = "failed", "orders.delay"
        self.results = []
        self.problems = []
        self.handled = set()
        self.found = collections.Counter()  # by queue
        self._may_stop = False  # the last run, because retries have returned
        self._may_consume = threading.Event()
        self._has_ended = threading.Event()

    def play(self):
        with declaring:
            if self.scenario.has_entry:
                self._apply_entry()
            else:
                self._declare_queues()
        self._fill()
        if self.scenario.way == "restore":
            self._run("restore", "export.jsonl")
        elif self.scenario.way == "plain":
            self._replay()
        else:
            with self._consumer():
                self._replay()
        self._count()

    def await_retries(self, _queues):
        broker.wait_until(lambda: not self.vhost.ready(self.delay_queue), "the retries expire")

    def _apply_entry(self):
        by_bytes = self.scenario.unit == "bytes"
        bounds = {"main_bound": plans.AMPLE, "main_bytes": plans.BOUND * SIZE} if by_bytes else {}
        entry = plans.Entry(WORK, queue_type=self.scenario.queue_type, dlq_bound=plans.AMPLE,
                            retries=1, backoff_ms=DELAY * 1000, **bounds)
        (self.directory / "lilyq.ini").write_text(entry.ini())
        if self.lilyq.run("apply").status != DONE:  # as in Site.apply_old()
            self.lilyq.require("apply")
        self.dlq = entry.dlq
        self.delay_queue = next(filter(plans.is_bucket, entry.queues))

    def _declare_queues(self):
        def leads_to(queue):
            return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}

        bound = {"x-max-length": plans.BOUND}
        if self.scenario.unit == "bytes":
            bound = {"x-max-length-bytes": plans.BOUND * SIZE}
        queues = {self.dlq: {},
                  WORK: {**leads_to(self.dlq), **bound, "x-overflow": "reject-publish",
                         "x-queue-type": self.scenario.queue_type},
                  self.delay_queue: {**leads_to(WORK), "x-message-ttl": DELAY * 1000}}
        for queue, arguments in queues.items():
            self.vhost.channel.queue_declare(queue, durable=True, arguments=arguments)
        self.ledger.origin = WORK

    def _publish(self, queue, group, count):
        self.ledger.fill(self.vhost.channel, ("", queue), group, count, SHAPE)
        if len(self.ledger.ids(group)) != count:
            raise broker.SetupError(f"queue {queue} has no room for {count} messages")

    def _fill(self):
        scenario, vhost = self.scenario, self.vhost
        if scenario.way == "restore":
            self._publish(WORK, "exported", scenario.dead_letters)
            export = self.lilyq.require("dlq", "export", "--spend-delivery", "--dlq", WORK)
            (self.directory / "export.jsonl").write_text(export.stdout)
            broker.wait_until(lambda: vhost.ready(WORK) == scenario.dead_letters,
                              "the exported messages are requeued")
            vhost.channel.queue_purge(WORK)
        else:
            self._publish(self.dlq, "dlq", scenario.dead_letters)
        self._publish(WORK, "main", scenario.backlog)
        self._publish(self.delay_queue, "retry", scenario.retries)
        if not scenario.stale:
            broker.wait_until(lambda: all(each.get("messages") == vhost.ready(each["name"])
                                          for each in vhost.statistics()
                                          if each["name"] in (WORK, self.delay_queue)),
                              "the statistics show the messages")

    @contextlib.contextmanager
    def _consumer(self):
        def handle(_channel, method, properties, _body):
            self._may_consume.wait(DELAY)  # a replay that is not refused may need the room
            if channel.queue_declare(self.delay_queue, passive=True).method.message_count:
                time.sleep(PAUSE)
            self.handled.add(properties.message_id)
            channel.basic_ack(method.delivery_tag)

        def consume():
            while not self._has_ended.is_set():
                channel.connection.process_data_events(0.1)
            broker.disconnect(channel)

        channel = self.vhost.connect()
        channel.basic_qos(prefetch_count=1)
        channel.basic_consume(WORK, handle)
        with ThreadPoolExecutor(1) as pool:
            future = pool.submit(consume)
            try:
                yield
            finally:
                self._has_ended.set()
                self._may_consume.set()
            future.result()

    def _run(self, *arguments):
        waits = "--wait-for-room" in arguments
        if waits:
            self._may_consume.set()
        self.vhost.await_no_locks()
        self.results.append(self.lilyq.run("dlq", *arguments, "--yes"))
        self._may_stop = (not waits and self.results[-1].status in (PARTLY, REFUSED)
                          and self.vhost.ready(self.delay_queue) < self.scenario.retries)
        return self.results[-1]

    def _replay(self):
        scenario = self.scenario
        target = [WORK] if scenario.has_entry else ["--dlq", self.dlq]
        options = ["--wait-for-room"] if scenario.way == "wait" else []
        result = self._run("replay", *target, *options)
        if result.status == REFUSED and not options:
            options = advice_of(result)
            taken = scenario.backlog + scenario.retries
            if not options and scenario.unit == "messages" and taken >= plans.BOUND * 3 // 4:
                return  # lilyq leaves the last quarter to publishers
            if not options and scenario.way == "plain" and scenario.unit == "bytes":
                return  # lilyq names no number of messages that fit a bound in bytes
            broker.wait_until(lambda: self.vhost.ready(self.dlq) == scenario.dead_letters,
                              "the refused replay has requeued the dead letters")
            result = self._run("replay", *target, *options)
        if result.status != DONE and not self._may_stop:
            self.problems.append(("progress", f"the replay ends with status {result.status}"))

    def _count(self):
        result, total = self.results[-1], self.scenario.dead_letters
        groups = ["main", "retry", "dlq"] + ["exported"] * (result.status == DONE)
        expected = [each for each in self.ledger.confirmed(*groups) if each.id not in self.handled]
        census = Census(self, self.vhost.topology())
        census.collect(expected)
        self.found.update(delivery.queue for delivery in census.deliveries)
        if lost := collections.Counter(each.group for each in census.missing(expected)):
            self.problems.append(("conservation", f"lost: {counts(lost)}"))
        moved = (self.handled | census.ids_in(WORK)) & self.ledger.ids("dlq", "exported")
        if limit := re.search(r"--limit (\d+)", " ".join(result.arguments)):
            total = int(limit[1])
        allowed = {DONE: [total], REFUSED: [0], PARTLY: range(total) if self._may_stop else []}
        if len(moved) not in allowed.get(result.status, []):
            self.problems.append(
                ("status", f"status {result.status}, with {len(moved)} of {total} messages moved"))


def advice_of(result):
    """Return the options on room in the command that a refusal prints."""
    command = result.stderr.partition("lilyq dlq replay")[2]
    return " ".join(re.findall(r"--limit \d+|--wait-for-room", command)).split()


def judge(scenario):
    """Play a scenario and return its verdict."""
    start = time.monotonic()
    results = []
    try:
        with broker.Vhost(f"room-{scenario.seed}") as vhost, \
                tempfile.TemporaryDirectory(dir=".") as directory, watched_threads():
            trial = Trial(scenario, vhost, pathlib.Path(directory))
            results = trial.results
            trial.play()
    except Exception:  # fails this scenario, and lets the others finish
        return Verdict(scenario, "not judged", [("harness", traceback.format_exc())], results)
    outcome = {DONE: "completed", REFUSED: "refused"}.get(results[-1].status, "stopped")
    return Verdict(scenario, outcome, trial.problems, [
        *results, f"handled: {len(trial.handled)}; found: {counts(trial.found)}",
        f"took {time.monotonic() - start:.0f} s"])
