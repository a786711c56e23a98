"""Builds the state of a scenario in a virtual host."""

import contextlib
import pathlib
import tempfile
import threading
import time

from harness import broker, plans
from harness.marks import Lilyq
from harness.messages import ODD_KINDS, ORDINARY, Ledger, Shape
from harness.program import DONE

from publishers import EXTRA_KEY

# A quorum queue accepts a few messages more than its bound.
FILL_COUNTS = {"empty": 0, "some": 12, "near": plans.BOUND - 3, "full": plans.BOUND + 10}
STATISTICS_LAG = 11  # seconds
BATCH = 6  # messages of a special kind

# A busy broker gives up on new quorum queues when dozens start at once.
declaring = threading.Semaphore(3)


@contextlib.contextmanager
def new_site(scenario):
    """Provide an empty virtual host and working directory."""
    with broker.Vhost(f"seed-{scenario.seed}") as vhost, \
            tempfile.TemporaryDirectory(dir=".") as directory:
        site = Site(scenario, vhost, pathlib.Path(directory))
        try:
            yield site
        finally:
            site.disconnect_clients()


class Site:
    """A scenario's virtual host, files, messages and clients."""

    def __init__(self, scenario, vhost, directory):
        self.scenario = scenario
        self.old = scenario.old
        self.new = scenario.new
        self.deployed = self.old  # the entry whose routes publishers use
        self.neighbour = plans.neighbour(scenario.neighbour) if scenario.neighbour else None
        self.retired = [plans.RETIRED] if scenario.change == "retire-entry" else []
        self.vhost = vhost
        self.directory = directory
        self.lilyq = Lilyq(vhost, directory)
        self.ledger = Ledger()
        self._clients = []

    def read(self, name):
        """Return the text of a file in the working directory, or "" if it is absent."""
        path = self.directory / name
        return path.read_text("utf-8", "replace") if path.exists() else ""

    def write_plan(self, name, entries, policies):
        """Most seeds get their policies by default, and the others ask for them."""
        head = f"[broker]\npolicies = {'yes' if policies else 'no'}\n"
        if policies and self.scenario.seed % 4:
            head = ""
        (self.directory / name).write_text(head + "".join(entry.ini() for entry in entries))

    def connect(self, node=1):
        """Return a channel that stays open until disconnect_clients()."""
        self._clients.append(self.vhost.connect(node))
        return self._clients[-1]

    def disconnect_clients(self):
        while self._clients:
            broker.disconnect(self._clients.pop())

    def abandon_clients(self):
        """Forget connections that hang; deleting the virtual host closes them."""
        self._clients.clear()
        self.vhost.channel = None

    def hold_unacked(self, queue):
        """Start a consumer that takes a few messages and never acknowledges them."""
        channel = self.connect()
        channel.basic_qos(prefetch_count=3)
        channel.basic_consume(queue, lambda *_: None)

    def publish(self, route, group, count, shape=ORDINARY):
        self.ledger.fill(self.vhost.channel, route, group, count, shape)

    def publish_odd(self, route, group):
        for kind in self.scenario.odd:
            self.publish(route, group, 1, ODD_KINDS[kind])

    def apply_old(self, entry):
        """Declare the old plan, and wait until its policies are in force."""
        self.write_plan("old.ini", [entry, *self.retired], self.scenario.policies)
        with declaring:
            if self.lilyq.run("apply", "old.ini").status != DONE:
                self.lilyq.require("apply", "old.ini")
        if self.scenario.policies and entry.queue_type == "quorum":
            broker.wait_until(
                lambda: all(queue.get("policy") and "messages" in queue
                            for queue in self.vhost.statistics()
                            if queue["name"] in entry.queues - {entry.dlq}),
                "the policies are in force")

    def declare(self):
        """Declare the old plan and what others have, and write the new plan."""
        self.apply_old(self.old)
        self.write_plan("lilyq.ini", [self.new], self.scenario.policies)
        if self.neighbour:
            self.write_plan("neighbour.ini", [self.neighbour], policies=False)
            self.lilyq.require("apply", "neighbour.ini")
        if "extra-key" in self.scenario.publishers:
            self.vhost.channel.queue_bind(self.old.name, self.old.exchange, EXTRA_KEY)

    def fill(self, dry_run=()):
        """Publish the messages that are there when the command starts.

        The command `dry_run` looks at them while the statistics catch up, which delays nothing.
        """
        scenario = self.scenario
        self._fill_dlq()
        self._fill_main()
        self._fill_others()
        if not scenario.retries_pending:
            self._fill_bucket()
            self.await_retries(self.old.queues)
        if scenario.unacked:
            self.hold_unacked(self.old.name if scenario.unacked == "main" else self.old.dlq)
        if not scenario.stale:
            end = time.monotonic() + STATISTICS_LAG
            if dry_run:
                self.lilyq.look(*dry_run)
            time.sleep(max(0, end - time.monotonic()))
        if scenario.retries_pending:
            self._fill_bucket()

    def await_retries(self, queues):
        """Wait until every message in the buckets among these queues has expired."""
        broker.wait_until(lambda: not any(map(self.vhost.ready, filter(plans.is_bucket, queues))),
                          "the retries have expired")

    def reject_all(self):
        """Have the broker dead-letter what the main queue has ready."""
        channel = self.vhost.channel
        while delivery := channel.basic_get(self.old.name)[0]:
            channel.basic_reject(delivery.delivery_tag, requeue=False)

    def _fill_to(self, level, route, group, queue):
        self.publish(route, group, FILL_COUNTS[level] - self.vhost.ready(queue))

    def _fill_dlq(self):
        old, level = self.old, self.scenario.dlq
        if level == "empty":
            return
        self.publish(old.main_route, "dlq", 2)
        self.publish_odd(old.main_route, "dlq")
        self.reject_all()
        rejected = sum(message.confirmed for message in self.ledger.confirmed("dlq"))
        broker.wait_until(lambda: self.vhost.ready(old.dlq) >= rejected, "rejections arrive")
        self._fill_to(level, old.dlq_route, "dlq", old.dlq)
        if level == "full" and self.scenario.at_least_once:
            self.publish(old.main_route, "held", 2 * BATCH)
            self.reject_all()

    def _fill_main(self):
        old, scenario = self.old, self.scenario
        if scenario.expiry == "messages":
            millis = 3000 if scenario.stale else 3000 + 1000 * STATISTICS_LAG
            self.publish(old.main_route, "expiring", BATCH,
                         Shape(properties={"expiration": str(millis)}))
        if scenario.main != "empty":
            self.publish_odd(old.main_route, "main")
            self._fill_to(scenario.main, old.main_route, "main", old.name)

    def _fill_bucket(self):
        if self.old.retries:
            self.publish(self.old.retry_route, "retry", FILL_COUNTS[self.scenario.bucket])

    def _fill_others(self):
        if self.neighbour:
            for queue in self.neighbour.name, self.neighbour.dlq:
                self.vhost.channel.queue_purge(queue)  # the copies that CC headers made
                self.publish(("", queue), "neighbour", 2)
        if self.retired and self.scenario.dlq == "full":
            self.publish(plans.RETIRED.dlq_route, "retired", 2)
