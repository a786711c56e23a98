"""Moves real applications to quorum queues with `export --to-quorum` and `sync --live`.

Each application is written as its client's quick start is, but for a durable queue "orders".
It connects to $APP_URL. Its first argument is "work" or "publish", and the others are settings:

    passive    it declares nothing
    exchange   it publishes through the exchange "shop", although its default is by name

A worker prints the id of each message that it has handled. If a file has the id as its name, the
worker deletes the file and fails, and its client retries the message in its usual way.
A publisher sends a message for each id that it reads, prints the id, and ends at an error.
Symfony's publisher stands for a web server, so it prints the error instead, and goes on.
Start this program through live.t.
"""

import collections
import contextlib
import itertools
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from harness import broker, live_apps, live_hold, tap
from harness.fixture import fixture
from harness.program import DONE, PARTLY, REFUSED

HERE = pathlib.Path(__file__).parent
JARS = ":".join(f"/usr/share/java/{name}.jar" for name in ("amqp-client", "slf4j-api", "slf4j-nop"))
PYTHON = "/usr/bin/python3", "-B"
COMMANDS = {
    "aio-pika": [*PYTHON, HERE / "aio_pika_app.py"],
    "amqp-connection-manager": ["node", HERE / "manager_app.js"],
    "amqp091-go": [os.environ["GO_APP"]],
    "bunny": ["ruby", HERE / "bunny_app.rb"],
    "celery": [*PYTHON, HERE / "celery_app.py"],
    "golevelup": ["node", HERE / "golevelup_app.js"],
    "java": ["java", "-cp", JARS, HERE / "App.java"],
    "nestjs": ["node", HERE / "nest_app.js"],
    "oslo.messaging": [*PYTHON, HERE / "oslo_app.py"],
    "php-amqplib": ["php", HERE / "amqplib_app.php"],
    "rabbitmq-client": ["node", HERE / "rabbitmq_client_app.js"],
    "rascal": ["node", HERE / "rascal_app.js"],
    "symfony": ["php", HERE / "symfony_app.php"],
}
# Their workers exit, and are started again. Only their own recovery brings the others back.
SUPERVISED = "amqp091-go", "celery", "nestjs", "php-amqplib", "symfony"
WORKERS = 2
RECOVERY_PATIENCE = 90  # seconds
FAILING = 10  # every so many messages, one fails once
LATER = 60  # messages after the run; they take Symfony longer than its delay queue lasts unused
# What a publisher gets if it declares and binds its queue while that queue is replaced.
REFUSED_SETUP = re.compile("(inequivalent arg 'x-queue-type' for|NOT_FOUND - no) queue 'orders'")

# When messages fail.
ALWAYS, AFTERWARDS, NEVER = "with retries", "with retries after the run", "without retries"


class Case(collections.namedtuple("Case", "client settings statuses holds sets_default recovers "
                                  "fails options",
                                  defaults=["", {DONE}, False, True, True, ALWAYS, ()])):
    """`statuses` are the allowed ones. Unless it `recovers`, the workers need a restart."""

    def __str__(self):
        return ", ".join([" ".join([self.client, *self.settings.split()]), self.fails,
                          *["default type"] * self.sets_default, *["held"] * self.holds,
                          *self.options])


def passive(client, settings="", **others):
    return Case(client, f"passive {settings}", sets_default=False, **others)


def locked_out(client, settings="", **others):
    """It declares its queue without a type, and the default stays classic."""
    return Case(client, settings, {PARTLY}, sets_default=False, **others)


LIBRARIES = "aio-pika", "amqp-connection-manager", "bunny", "java"
# Only older brokers show a global prefetch, and 4.3 no longer takes a prefetch as global.
GLOBAL_PREFETCH = {REFUSED, PARTLY} if broker.version() < (4, 3) else {DONE}
CASES = [
    # With their own publishers and nothing stopped.
    *(Case(client) for client in ("golevelup", "rabbitmq-client", "rascal")),
    *(Case(client, holds=True) for client in (*LIBRARIES, "amqp091-go", "php-amqplib")),
    Case("celery", "no-prefetch", holds=True),
    Case("nestjs", "acknowledge", holds=True),
    Case("oslo.messaging", "durable"),
    Case("rascal", "republish timeout", holds=True),
    passive("symfony", fails=AFTERWARDS),
    # Other ways.
    Case("symfony", fails=NEVER),  # each request declares and binds
    *(Case(client, "exchange") for client in LIBRARIES),
    *(passive(client, "exchange") for client in LIBRARIES),
    Case("celery", "exchange no-prefetch"),
    Case("celery", "exchange no-prefetch late-retries", options=["--close-busy"]),
    passive("celery", "exchange no-prefetch"),
    passive("rascal"),
    # What does not work must lose nothing either.
    Case("celery", "exchange", GLOBAL_PREFETCH),
    Case("celery", "no-prefetch", {REFUSED, PARTLY}),
    Case("nestjs", "", {REFUSED}, holds=True, fails=NEVER),
    Case("php-amqplib", "", {REFUSED}),
    Case("symfony", "", {REFUSED}),
    passive("symfony", statuses={REFUSED}),
    *(locked_out(client) for client in ("golevelup", "rabbitmq-client", "rascal")),
    *(locked_out(client, "exchange", recovers=client != "bunny") for client in LIBRARIES),
    *(locked_out(client, holds=True) for client in ("amqp091-go", "php-amqplib")),
    locked_out("celery", "exchange no-prefetch"),
    locked_out("nestjs", "acknowledge", holds=True),
    locked_out("oslo.messaging", "durable"),
]


class Application:
    """The workers and the publisher of a case, and the ids that they have printed."""

    def __init__(self, case, test, log):
        login = f"{broker.setting('USER')}:{broker.setting('PASSWORD')}"
        self.url = f"amqp://{login}@{broker.HOST}:{broker.setting('PORT')}/{test.vhost.name}"
        self.case = case
        self.directory = test.file.parent
        self.log = log
        self.fails = case.fails == ALWAYS
        self.is_moving = False
        self.sent = []
        self.refused = []
        self.handled = collections.Counter()
        self.retried = 0
        self.longest_pause = 0
        self.restarts = 0
        self._latest = None
        self._processes = []
        self._lock = threading.Lock()

    def _start(self, role):
        process = broker.Process(
            [*COMMANDS[self.case.client], role, *self.case.settings.split()], cwd=self.directory,
            env={**os.environ, "APP_URL": self.url}, text=True, start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log)
        self._processes.append(process)
        return process

    def start_workers(self, count=WORKERS):
        for _ in range(count):
            threading.Thread(target=self._read, args=[self._start("work")], daemon=True).start()

    def close(self):
        with self._lock:
            processes, self._processes = self._processes, []
        for process in processes:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def _read(self, process):
        for line in process.stdout:
            with self._lock:
                if process not in self._processes:
                    return  # the case has ended, and closes the log
                if not re.fullmatch(r"msg-\d+\n", line):
                    print(line, end="", file=self.log, flush=True)
                    continue
                now = time.monotonic()
                self.longest_pause = max(self.longest_pause, now - (self._latest or now))
                self._latest = now
                self.handled[line.strip()] += 1
        time.sleep(1)
        with self._lock:
            if self.case.client in SUPERVISED and process in self._processes:
                self.restarts += 1
                self.start_workers(1)

    @contextlib.contextmanager
    def publishing(self):
        """Yield a function that waits until so many more messages are sent."""
        process, stopping = self._start("publish"), threading.Event()

        def publish():
            for number in itertools.count(1):
                order = f"msg-{number:05}"
                if self.fails and number % FAILING == 0:
                    self.retried += 1
                    (self.directory / order).touch()
                may_be_refused = self.is_moving
                print(order, file=process.stdin, flush=True)
                answer = process.stdout.readline().strip()
                if may_be_refused and REFUSED_SETUP.search(answer):
                    self.refused.append(order)
                else:
                    assert answer == order, f"the publisher has failed: {answer}"
                    self.sent.append(order)
                if stopping.wait(0.3 if self.case.client == "symfony" else 0.05):
                    return

        def send(count):
            enough = len(self.sent) + count
            broker.wait_until(lambda: len(self.sent) >= enough or future.done(), "more are sent")

        pool = ThreadPoolExecutor(1)
        future = pool.submit(publish)
        pool.shutdown(wait=False)
        try:
            yield send
        finally:
            stopping.set()
        future.result(RECOVERY_PATIENCE)

    def await_lost(self, patience):
        """Return the messages that are not handled after at most so many seconds."""
        deadline = time.monotonic() + patience
        while (lost := set(self.sent) - set(self.handled)) and time.monotonic() < deadline:
            time.sleep(0.2)
        return sorted(lost)


def prepare(case, channel):
    """Declare what the application expects to find."""
    channel.exchange_declare("shop", durable=True)
    if "passive" in case.settings:
        channel.exchange_declare("delays", durable=True)  # for Symfony
        channel.queue_declare("orders", durable=True)
        channel.queue_bind("orders", "shop", "orders")


def count_consumers(vhost):
    """Leave out those of Celery's own queues."""
    return sum(bool(each["channel_details"]) and each["queue"]["name"].startswith("orders")
               for each in broker.api("GET", f"consumers/{vhost.name}"))


def await_workers(case, vhost):
    """Symfony's workers poll, so only the queue's statistics show them."""
    if case.client == "symfony":
        live_apps.await_polling(vhost)
    else:
        broker.wait_until(lambda: count_consumers(vhost) == WORKERS,
                          "the management API shows the workers")


def move(case, test, hold, notes):
    """Run the commands that lilyq-live(7) gives, and return the last exit status."""
    exported = test.lilyq.run("export", "--to-quorum", *["--default-type"] * case.sets_default)
    notes.append(exported)
    if exported.status != DONE:
        return exported.status
    test.file.with_name("definitions.json").write_text(exported.stdout)
    result = test.lilyq.run(
        "sync", "-v", "--live", "--yes", *["--whole-file"] * case.sets_default,
        "--attach-timeout", "2m" if DONE in case.statuses else "20s",
        *["--hold-publishers", hold.command] * case.holds, *case.options, "definitions.json")
    notes.append(result.stderr)
    return result.status


def play(case, test, app, hold, notes):
    """Raise an AssertionError unless the case ends as it should."""
    prepare(case, test.vhost.channel)
    app.start_workers()
    await_workers(case, test.vhost)
    with app.publishing() as send:
        send(2 * FAILING)
        broker.wait_until(lambda: app.handled, "a worker has handled a message")
        app.longest_pause = 0
        app.is_moving = True
        status = move(case, test, hold, notes)
        app.is_moving = False
        app.fails = case.fails != NEVER
        send(LATER)
    recovered = not app.await_lost(RECOVERY_PATIENCE if case.recovers else 30)
    if not recovered:
        app.close()
        app.start_workers()
    lost = app.await_lost(RECOVERY_PATIENCE)
    holds = " and ".join(f"{each:.1f} s" for each in hold.lengths) or "none"
    notes.append(f"exit {status}, {len(app.sent)} sent, {len(app.refused)} refused, "
                 f"{app.retried} retried, {len(lost)} lost, "
                 f"{app.handled.total() - len(app.handled)} doubled, "
                 f"pause {app.longest_pause:.1f} s, hold {holds}, {app.restarts} restarts"
                 + ", and one by hand" * (not recovered))
    assert not lost, f"lost: {lost}"
    assert not set(app.refused) & set(app.handled), "a refused request has published"
    assert status in case.statuses, "wrong exit status"
    assert not list(app.directory.glob("msg-*")), "a message did not fail"
    types = [arguments.get("x-queue-type", "classic")
             for name, arguments in test.vhost.topology().queues.items()
             if name.startswith("orders")]
    assert types == ["quorum" if status == DONE else "classic"], types
    assert recovered or not case.recovers, "the workers needed a restart"
    assert not hold.is_on, "the hold has not ended"


def judge(case):
    """Return whether a case passes, and comments."""
    notes = []
    try:
        with (fixture() as test, test.file.with_name("log").open("a+") as log,
              contextlib.closing(Application(case, test, log)) as app,
              live_hold.Hold(live_hold.raise_alarm, live_hold.clear_alarm) as hold):
            try:
                play(case, test, app, hold, notes)
            except Exception:
                log.seek(0)
                notes.append(log.read()[-1500:])
                raise
            finally:
                live_hold.await_no_alarm()
    except Exception:  # fails this case, and lets the others finish
        return False, [traceback.format_exc(-1), *notes]
    return True, notes if "-v" in sys.argv else notes[-1:]


def judge_all(cases):
    """Yield each case with its result. An alarm blocks all publishers, so those run alone."""
    others = [case for case in cases if not case.holds]
    with ThreadPoolExecutor(3) as pool:
        yield from zip(others, pool.map(judge, others))
    yield from ((case, judge(case)) for case in cases if case.holds)


def main():
    patterns = [each for each in sys.argv[1:] if each != "-v"] or [""]
    cases = [case for case in CASES if any(re.search(each, str(case)) for each in patterns)
             and (broker.version() >= (3, 11) or not case.sets_default)]
    tap.plan(len(cases))
    for case, (passed, notes) in judge_all(cases):
        queue = "the new" if DONE in case.statuses else "the former"
        tap.result(passed, f"{case}: every message is handled, from {queue} queue")
        for note in notes:
            tap.comment(note)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
