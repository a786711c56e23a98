"""Changes a classic queue to a quorum queue with `sync --live` under each real client.

A worker consumes the queue "orders" at $WORKER_URL, and prints the id of each message.
It has its client's default settings, but for a durable queue and acknowledgements. With
$WORKER_DECLARES, it declares the queue without a type, and binds it. Only the client's own
recovery brings it back, except that Celery and Symfony workers, which exit, are started again.
Start this program through live.t; arguments choose the clients.
"""

import collections
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

import broker
import live_apps
from fixture import fixture
from live_scenario import as_definitions, with_quorum_default
from main import comment
from messages import ORDINARY, Ledger, Message, Shape
from program import DONE, PARTLY, REFUSED

HERE = pathlib.Path(__file__).parent
JARS = ":".join(f"/usr/share/java/{name}.jar" for name in ("amqp-client", "slf4j-api", "slf4j-nop"))
CELERY = ["/usr/bin/python3", HERE / "celery_worker.py"]
COMMANDS = {
    "java": ["java", "-cp", JARS, HERE / "Worker.java"],
    "bunny": ["ruby", HERE / "bunny_worker.rb"],
    "aio-pika": ["/usr/bin/python3", HERE / "aio_pika_worker.py"],
    "amqp-connection-manager": ["node", HERE / "manager_worker.js"],
    "rascal": ["node", HERE / "rascal_worker.js"],
    "celery": CELERY,
    "celery-by-name": [*CELERY, "no-prefetch"],
    "celery-global-prefetch": [*CELERY, "routes"],
    "celery-adjusted": [*CELERY, "no-prefetch", "routes"],
    "symfony": ["php", HERE / "symfony_worker.php"],
}
SUPERVISED = ("celery", "symfony")
# For --live. RabbitMQ 4.3 no longer takes a prefetch as global.
UNFIT = ["celery", "celery-by-name"] + ["celery-global-prefetch"] * (broker.version() < (4, 3))
RECOVERY_PATIENCE = 90  # seconds

PASSIVE = "declaring nothing"
DECLARING = "declaring its queue"
NEW_DEFAULT = "declaring its queue while the default type changes"

# `statuses` are the allowed ones. Unless it `recovers`, the worker needs a restart afterwards.
Case = collections.namedtuple("Case", "client way statuses recovers", defaults=[True])
WORKING_WAYS = [PASSIVE] + [NEW_DEFAULT] * (broker.version() >= (3, 11))
CASES = [
    *(Case(client, way, {DONE}) for way in WORKING_WAYS for client in COMMANDS
      if client not in UNFIT),
    # Only older brokers show a global prefetch.
    *(Case(client, WORKING_WAYS[-1], {REFUSED, PARTLY}) for client in UNFIT),
    Case("java", DECLARING, {PARTLY}, recovers=False),
    Case("bunny", DECLARING, {PARTLY}, recovers=False),
    Case("aio-pika", DECLARING, {PARTLY}),
    Case("amqp-connection-manager", DECLARING, {PARTLY}),
    Case("rascal", DECLARING, {PARTLY}),
    Case("celery-adjusted", DECLARING, {PARTLY}),
    # It polls, so it is no consumer to the broker. Its messages wait for a corrected release.
    Case("symfony", DECLARING, {DONE}, recovers=False),
]


class HeaderLedger(Ledger):
    """Its messages also have their id in a header, for Symfony. Only one thread may publish."""

    def publish(self, channel, route, group, mandatory):
        headers = {"id": f"msg-{len(self.messages):05}"}
        return super().publish(channel, route, group, Shape(headers), mandatory)


class CeleryLedger(Ledger):
    """Publishes through Celery. It asks for no confirms, so every task that it sent counts."""

    def __init__(self, process):
        super().__init__()
        self.process = process

    def publish(self, _channel, _route, group, mandatory):
        order = f"msg-{len(self.messages):05}"
        print(order, file=self.process.stdin, flush=True)
        assert self.process.stdout.readline().strip() == order, "Celery's publisher has ended"
        self.messages[order] = Message(order, group, ORDINARY, b"", confirmed=1)


@contextlib.contextmanager
def ledger_for(worker):
    if not worker.case.client.startswith("celery"):
        yield HeaderLedger()
        return
    with broker.Process([*COMMANDS[worker.case.client], "publish"], env=worker.environment,
                        text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                        stderr=worker.log) as process:
        yield CeleryLedger(process)


class Worker:
    """A client's process, and the ids that it has printed."""

    def __init__(self, case, vhost, log):
        login = f"{broker.setting('USER')}:{broker.setting('PASSWORD')}"
        url = f"amqp://{login}@{broker.HOST}:{broker.setting('PORT')}/{vhost.name}"
        self.case = case
        self.environment = {**os.environ, "WORKER_URL": url,
                            **({"WORKER_DECLARES": "yes"} if case.way != PASSIVE else {})}
        self.log = log
        self.handled = collections.Counter()
        self.longest_pause = 0
        self.starts = 0
        self._latest = None
        self.start()

    def start(self):
        self.starts += 1
        self.process = broker.Process(COMMANDS[self.case.client], env=self.environment, text=True,
                                      stdout=subprocess.PIPE, stderr=self.log)
        threading.Thread(target=self._read, args=[self.process], daemon=True).start()

    def close(self):
        process, self.process = self.process, None
        process.kill()
        process.wait()

    def _read(self, process):
        for line in process.stdout:
            if re.fullmatch(r"msg-\d+\n", line):
                now = time.monotonic()
                self.longest_pause = max(self.longest_pause, now - (self._latest or now))
                self._latest = now
                self.handled[line.strip()] += 1
        time.sleep(1)
        if self.case.client.startswith(SUPERVISED) and self.process is process:
            self.start()

    def handles(self, ids, patience):
        """Return whether it has handled these messages after at most so many seconds."""
        deadline = time.monotonic() + patience
        while not all(self.handled[each] for each in ids):
            if time.monotonic() > deadline:
                return False
            time.sleep(0.2)
        return True


def play(case, test, log, notes):
    """Raise an AssertionError unless the case ends as it should."""
    file = test.file.with_name("definitions.json")
    file.write_text(as_definitions({"orders": {}}))
    test.lilyq.require("apply", file.name)
    text, options = as_definitions({"orders": {"x-queue-type": "quorum"}}), []
    if case.way == NEW_DEFAULT:
        text, options = with_quorum_default(text, test.vhost.name), ["--whole-file"]
    file.write_text(text)
    with contextlib.closing(Worker(case, test.vhost, log)) as worker, ledger_for(worker) as ledger:
        with live_apps.Publisher(test.vhost, ledger, {"orders": ("shop", "orders")}, 0.05):
            broker.wait_until(lambda: worker.handled, "the worker has handled a message")
            live_apps.await_consumers(test.vhost, case.client != "symfony")
            timeout = "2m" if DONE in case.statuses else "20s"
            result = test.lilyq.run("sync", "--live", "--attach-timeout", timeout, "--yes",
                                    *options, file.name)
            notes.append(result)
            enough = len(ledger.messages) + 10
            broker.wait_until(lambda: len(ledger.messages) > enough, "more messages are sent")
        recovered = worker.handles(ledger.ids(), RECOVERY_PATIENCE if case.recovers else 0)
        if not recovered:
            worker.close()
            if result.status == DONE:
                worker.environment.pop("WORKER_DECLARES", None)
            worker.start()
        assert worker.handles(ledger.ids(), RECOVERY_PATIENCE), "messages are lost"
    notes.append(f"{case.client}: exit {result.status}, {len(ledger.ids())} messages, "
                 f"{worker.handled.total() - len(worker.handled)} duplicates, "
                 f"longest pause {worker.longest_pause:.1f} s, {worker.starts - 1} restarts")
    assert result.status in case.statuses, "wrong exit status"
    types = {name: arguments.get("x-queue-type", "classic")
             for name, arguments in test.vhost.topology().queues.items()
             if "celery" not in name}  # those of its remote control and events
    assert types == {"orders": "quorum" if result.status == DONE else "classic"}, types
    assert recovered or not case.recovers, "the worker needed a restart"


def judge(case):
    """Return whether a case passes, and comments."""
    notes = []
    with fixture() as test, test.file.with_name("log").open("a+") as log:
        try:
            play(case, test, log, notes)
        except Exception:  # fails this case, and lets the others finish
            log.seek(0)
            return False, [traceback.format_exc(-1), *notes, log.read()[-1500:]]
    return True, notes[-1:]


def main():
    cases = [case for case in CASES if case.client in (sys.argv[1:] or COMMANDS)]
    print(f"1..{len(cases)}", flush=True)
    failures = 0
    with ThreadPoolExecutor(8) as pool:
        for number, (case, (passed, notes)) in enumerate(zip(cases, pool.map(judge, cases)), 1):
            failures += not passed
            print(f"{'ok' if passed else 'not ok'} {number} - {case.client}"
                  f", {case.way}, handles every message from "
                  f"{'the new' if DONE in case.statuses else 'its former'} queue")
            for note in notes:
                comment(note)
            sys.stdout.flush()
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
