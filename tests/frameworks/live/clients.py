"""Changes a classic queue to a quorum queue with `sync --live` under each real client.

A worker consumes the queue "orders" at $WORKER_URL, and prints the id of each message.
With $WORKER_DECLARES, it declares the queue as classic. Only the client's own recovery
brings it back, except that Celery and Symfony workers, which exit, are started again.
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
from live_scenario import as_definitions
from main import comment
from messages import Ledger, Shape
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
    "celery": [*CELERY, "0"],
    "celery-global-prefetch": [*CELERY, "4"],
    "symfony": ["php", HERE / "symfony_worker.php"],
}
SUPERVISED = ("celery", "celery-global-prefetch", "symfony")
RECOVERY_PATIENCE = 90  # seconds

# `statuses` are the allowed ones. Unless it `recovers`, the worker needs a restart afterwards.
Case = collections.namedtuple("Case", "client declares statuses recovers", defaults=[True])
CASES = [
    *(Case(client, False, {DONE}) for client in COMMANDS if client != "celery-global-prefetch"),
    # Only older brokers show a global prefetch.
    Case("celery-global-prefetch", False, {REFUSED, PARTLY}),
    Case("java", True, {PARTLY}, recovers=False),
    Case("bunny", True, {PARTLY}, recovers=False),
    Case("aio-pika", True, {PARTLY}),
    Case("amqp-connection-manager", True, {PARTLY}),
    Case("rascal", True, {PARTLY}),
    Case("celery", True, {PARTLY}),
    # It polls, so it is no consumer to the broker. Its messages wait for a corrected release.
    Case("symfony", True, {DONE}, recovers=False),
]


class TaskLedger(Ledger):
    """Its messages are also tasks for Celery. Only one thread may publish."""

    def publish(self, channel, route, group, mandatory):
        headers = {"task": "work", "id": f"msg-{len(self.messages):05}"}
        return super().publish(channel, route, group, Shape(headers, body=b"[[], {}, {}]"),
                               mandatory)


class Worker:
    """A client's process, and the ids that it has printed."""

    def __init__(self, case, vhost, log):
        login = f"{broker.setting('USER')}:{broker.setting('PASSWORD')}"
        url = f"amqp://{login}@{broker.HOST}:{broker.setting('PORT')}/{vhost.name}"
        self.case = case
        self.environment = {**os.environ, "WORKER_URL": url,
                            **({"WORKER_DECLARES": "yes"} if case.declares else {})}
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
        if self.case.client in SUPERVISED and self.process is process:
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
    file, ledger = test.file.with_name("definitions.json"), TaskLedger()
    file.write_text(as_definitions({"orders": {"x-queue-type": "classic"}}))
    test.lilyq.require("apply", file.name)
    file.write_text(as_definitions({"orders": {"x-queue-type": "quorum"}}))
    with contextlib.closing(Worker(case, test.vhost, log)) as worker:
        with live_apps.Publisher(test.vhost, ledger, {"orders": ("shop", "orders")}, 0.05):
            broker.wait_until(lambda: worker.handled, "the worker has handled a message")
            live_apps.await_consumers(test.vhost, case.client != "symfony")
            timeout = "2m" if DONE in case.statuses else "20s"
            result = test.lilyq.run("sync", "--live", "--attach-timeout", timeout, "--yes",
                                    file.name)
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
    types = {name: arguments["x-queue-type"]
             for name, arguments in test.vhost.topology().queues.items()}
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
                  f"{', declaring its queue,' * case.declares} handles every message from "
                  f"{'the new' if DONE in case.statuses else 'its former'} queue")
            for note in notes:
                comment(note)
            sys.stdout.flush()
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main())
