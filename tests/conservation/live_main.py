"""Replaces queues with `--live` under running applications, side by side. Prints TAP.

live_scenario.py draws a scenario. Start this program through live.t.

Most seeds signal lilyq at one of its requests, and run the command again. Some add a worker that
polls, or a publisher that binds at each request. Every confirmed message must be handled or still
wait, unless lilyq warned of its expiry. No idle consumer may wait over 10 s outside a trial.
Exit status 5 needs a cause.

Two seeds in five add publishers by name, with and without confirms, and `--hold-publishers`.
Most holds pause only the seed's own publishers. The others raise a disk alarm, so their seeds run
last and alone. No hold may last over 20 s, or start in a dry run. Only a kill may end a hold while
a queue is missing, and only what is then published by that queue's name may be lost.

Most seeds whose trial fails have a hold too. Some give a queue a limit that its publishers would
reach while its consumers are away. That hold may last through the trial, and 15 s more. The queue
may drop messages only after an alarm, and only if lilyq says that it was full.
"""

import collections
import contextlib
import itertools
import json
import os
import signal
import socket
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed

from harness import broker, live_apps, live_hold, marks, tap
from harness.fixture import fixture
from harness.live_scenario import ARCHIVE, HELD, MOMENTS, UNCHANGED, Scenario, without_type
from harness.messages import ORDINARY, Ledger, Shape
from harness.program import DONE, PARTLY
from harness.seeded import Verdict, counts, parse_arguments, report, seed_range, summarize

import faults
from live_waits import Waits

# Clients that return at once or poll, a rolling deployment, a default type, and holds of
# publishers with a passed trial and with a rollback.
# A long task makes consumers wait 8 s, which is too near the limit for a busy machine.
DEFAULT_SEEDS = "2 5 11 26 43"
BACKLOG = 60  # messages in each queue
ARCHIVE_BACKLOG = 2000
LONG_TASK = b"long task"  # the body of a message that takes seconds
COUNTDOWN = b"countdown"  # the body of a message that no consumer acknowledges
LONGEST_WAIT = 10  # seconds for an idle consumer outside a trial and a hold
LONGEST_HOLD = 20  # seconds
LONGEST_RETURN = 15  # seconds for which a hold waits for the consumers of a bounded queue
FAILING_TRIAL = 8  # seconds
UNSEEN_HABITS = "next release", "polling"  # the broker lists no such consumer before the run
EXPIRING = Shape(properties={"expiration": "20000"})
BY_NAME, CONFIRMED_BY_NAME = Shape(), Shape()
UNPROTECTED = Shape()  # reached the broker by name after a kill that left its queue missing
IDLE_PATIENCE = 60  # seconds without a delivery after which no more are expected


class Consumer(live_apps.Consumer):
    """A consumer with one of the HABITS."""

    def __init__(self, trial, client):
        super().__init__(trial.vhost, client.name, client.queues, client.delay)
        self.trial = trial
        self.habit = client.habit
        self.work = {"slow": 0.05, "leaving": 0.2}.get(self.habit, 0)
        self.is_idle = False  # attached, and ready for a message
        self.own_queues = [name for name in trial.new if any(each in name for each in self.queues)]

    def declares(self):
        """Return the arguments by queue that it would declare now, if any."""
        old, new = self.trial.old, self.trial.new
        if self.habit == "untyped":
            return {name: old[name] if name in UNCHANGED else without_type(old[name])
                    for name in old}
        return {"old release": old, "next release": new,
                "new release": new if self.errors else old}.get(self.habit)

    def can_consume(self, queues):
        """Return whether it must work while the broker has these queues."""
        if self.habit.endswith("release"):
            return all(is_same(self.declares()[name], queues.get(name)) for name in self.own_queues)
        return self.habit not in ("vanishing", "leaving", "stuck")

    def serve(self, channel):
        if self.habit == "vanishing" and self.errors:
            self.stopping.set()
            return
        if declared := self.declares():
            for name in self.own_queues:
                channel.queue_declare(name, durable=True, arguments=declared[name])
        for name in self.queues:
            if declared or self.habit == "binding":
                channel.queue_bind(name, "shop", name)
        super().serve(channel)

    def listen(self, channel):
        self.trial.waits.end(*self.queues)
        self.is_idle = self.habit != "stuck"
        try:
            super().listen(channel)
        finally:
            self.is_idle = False

    def handle(self, queue, channel, method, properties, body):
        self.trial.waits.end(queue)
        if self.habit == "leaving" and self.trial.has_begun and len(self.handled) > BACKLOG / 2:
            self.stopping.set()
        elif self.habit != "stuck" and body != COUNTDOWN:
            if body == LONG_TASK:
                self.is_idle = False
                time.sleep(self.trial.scenario.task_seconds)
                self.is_idle = True
            super().handle(queue, channel, method, properties, body)


class Poller(Consumer):
    """Asks for each message with basic.get, so the broker counts no consumer."""

    def serve(self, channel):
        queue, = self.queues
        self.trial.waits.end(queue)
        self.is_idle = True
        try:
            while not self.stopping.is_set():
                method, properties, body = channel.basic_get(queue)
                if method:
                    self.handle(queue, channel, method, properties, body)
                else:
                    self.stopping.wait(0.2)
        finally:
            self.is_idle = False


class Publisher(live_apps.Publisher):
    """Gives some messages an expiration, and drives the clock of the waits."""

    def __init__(self, trial):
        super().__init__(trial.vhost, trial.ledger, trial.routes, 0.1)
        self.trial = trial
        self.sent = collections.Counter()

    def publish(self, channel, queue, route):
        self.sent[queue] += 1
        expires = queue in self.trial.scenario.expiring and self.sent[queue] % 2
        if self.ledger.publish(channel, route, queue, EXPIRING if expires else ORDINARY,
                               mandatory=False):
            idle = {name for each in self.trial.consumers if each.is_idle for name in each.queues}
            self.trial.waits.confirm(queue, idle, bool(self.trial.hold and self.trial.hold.is_on))


class Requests(live_apps.Application):
    """A publisher under a web server: each request connects, binds its queue, and publishes."""

    def __init__(self, trial):
        super().__init__(trial.vhost, "requests", 0.4)
        self.ledger = trial.ledger
        self.turns = itertools.cycle(trial.scenario.rebound)

    def serve(self, channel):
        name = next(self.turns)
        channel.queue_bind(name, "shop", name)
        self.ledger.publish(channel, ("shop", name), name, mandatory=False)


class PublisherByName(live_apps.Publisher):
    """Publishes through the default exchange. Without confirms, every message counts as sent."""

    def __init__(self, trial, confirms):
        scenario = trial.scenario
        super().__init__(trial.vhost, trial.ledger, {name: ("", name) for name in scenario.by_name},
                         0.3 if "slow" in scenario.habits(*scenario.by_name) else 0.08)
        self.name = "by name" + " without confirms" * (not confirms)
        self.trial = trial
        self.confirms = confirms
        self.shape = CONFIRMED_BY_NAME if confirms else BY_NAME
        self.may_send = threading.Event()
        self.may_send.set()
        self.has_paused = threading.Event()

    def pause(self):
        """Return once the broker has routed all that was sent."""
        self.has_paused.clear()
        self.may_send.clear()
        self.has_paused.wait(LONGEST_HOLD)  # a queue that was deleted may never confirm

    def serve(self, channel):
        super().serve(channel if self.confirms else channel.connection.channel())

    def publish(self, channel, queue, route):
        if self.may_send.is_set():
            shape = UNPROTECTED if queue in self.trial.unprotected else self.shape
            scenario = self.trial.scenario
            # some 50 a second in all, which fill a bounded queue while its consumers are away
            for _ in range(2 * len(scenario.by_name) if queue in scenario.bounded else 1):
                self.ledger.publish(channel, route, queue, shape, mandatory=False)
        else:
            channel.basic_qos()  # a channel answers in order
            self.has_paused.set()


class FaultRelay(faults.Relay):
    """Leads to the port of the fault's moment, and signals lilyq at that moment."""

    def __init__(self, trial):
        fault = trial.scenario.fault
        self.setting, marker = MOMENTS[fault.moment]
        self._port = int(balanced_ports().get(self.setting) or broker.setting(self.setting))
        super().__init__(lambda _relay: trial.send_signal(), fault.count, marker=marker)

    def connect(self):
        return socket.create_connection((broker.HOST, self._port))


def balanced_ports():
    """Return HAProxy's ports, if there is a cluster."""
    return {name: os.environ[f"HAPROXY_{name}"] for name in ("PORT", "API_PORT") if broker.nodes()}


def is_same(arguments, others):
    """Compare the arguments of two queues; only some versions add the default type."""
    default = {"x-queue-type": "classic"}
    return others is not None and default | arguments == default | others


class Trial:
    """One scenario in one virtual host."""

    def __init__(self, scenario, test, options):
        self.scenario = scenario
        self.options = [*scenario.options, *options]
        self.vhost, self.lilyq = test.vhost, marks.Lilyq(test.vhost, test.lilyq.directory)
        self.lilyq.ports = balanced_ports()
        self.file = test.file.with_name(scenario.file_name)
        self.ledger = Ledger()
        self.waits = Waits()
        self.results = []
        self.has_begun = False
        self.was_signalled = False
        self.waiting = collections.Counter()  # the ids that were left in the queues
        self.old = self._write_file(is_new=False)
        self.lilyq.require("apply", self.file.name)
        self.before = self.after = self.vhost.topology()
        self.new = self._write_file(is_new=True)
        self.routes = {name: ("shop", name)
                       for name in (*scenario.changes, *scenario.side_queues, *UNCHANGED)}
        self.consumers = [(Poller if client.habit == "polling" else Consumer)(self, client)
                          for client in scenario.clients]
        self.publisher = Publisher(self)
        self.by_name = [PublisherByName(self, each) for each in (True, False) if scenario.hold]
        self.publishers = [self.publisher, *self.by_name] + [Requests(self)] * any(scenario.rebound)
        self.hold = None
        self.hold_problems = []
        self.unprotected = set()  # the queues that a kill has left missing
        self.has_fired = False  # the fault
        self.killed = None  # the process

    def _write_file(self, is_new):
        """Write the file, and return the arguments of its queues."""
        text = self.scenario.text(is_new, self.vhost.name)
        self.file.write_text(text)
        if self.scenario.has_entries:
            text = self.lilyq.require("plan", "-o", "definitions").stdout
        return {each["name"]: each["arguments"] for each in json.loads(text)["queues"]}

    def _look(self):
        """Look at a backlog of its own, since consumers would empty the real one meanwhile."""
        scenario, channel = self.scenario, self.vhost.channel
        for name in scenario.changes:
            Ledger().fill(channel, self.routes[name], name, 3)
        self.lilyq.look(scenario.command, "--live", *self.options, self.file.name)
        for name in scenario.changes:
            channel.queue_purge(name)

    def send_signal(self):
        fault, process = self.scenario.fault, self.lilyq.process

        def send():
            if fault.signal == signal.SIGKILL:
                self.killed = process
            process.send_signal(fault.signal)

        self.has_fired = True
        if fault.delay:
            threading.Timer(fault.delay, send).start()
        else:
            send()

    def _begin_hold(self):
        if not self.has_begun:
            self.hold_problems.append("a dry run started the command")
        if self.scenario.hold == "alarm":
            live_hold.raise_alarm()
        else:
            for each in self.by_name:
                each.pause()
        fault = self.scenario.fault
        if fault and (fault.moment, fault.count) == (HELD, len(self.hold.lengths) + 1):
            if not self.results:
                self.send_signal()

    def _end_hold(self):
        """Only a kill may end a hold while a queue is missing."""
        was_killed = self.killed is self.lilyq.process
        if was_killed:
            self.vhost.await_no_locks()  # the broker has then served lilyq's last request
        missing = set(self.scenario.by_name) - self.vhost.topology().queues.keys()
        # An earlier kill may have left a queue that this hold was not for.
        if not was_killed and missing - self.unprotected:
            self.hold_problems.append(f"it ended without {sorted(missing)}")
        self.unprotected = missing if was_killed else missing & self.unprotected
        if self.scenario.hold == "alarm":
            self._excuse_blocked()
            live_hold.clear_alarm()
        for each in self.by_name:
            each.may_send.set()

    def _excuse_blocked(self):
        """What an alarm has blocked reaches the broker only now.

        The last confirm shows when the alarm began. Another connection may have been blocked
        a moment earlier, so the confirm before it counts.
        """
        confirms = 0
        for message in reversed(list(self.ledger.messages.values())):
            confirms += message.shape is CONFIRMED_BY_NAME and message.confirmed
            if confirms == 2:
                break
            is_by_name = message.shape is BY_NAME or message.shape is CONFIRMED_BY_NAME
            if is_by_name and message.group in self.unprotected:
                message.shape = UNPROTECTED

    def play(self):
        with contextlib.ExitStack() as running:
            if self.scenario.hold:
                # An alarm stops the clock of the waits.
                clock = {"alarm": time.monotonic, "pause": lambda: self.waits.elapsed}
                self.hold = running.enter_context(
                    live_hold.Hold(self._begin_hold, self._end_hold, clock[self.scenario.hold]))
                self.options += ["--hold-publishers", self.hold.command]
            self._look()
            for consumer in self.consumers:
                running.enter_context(consumer)
            live_apps.await_consumers(self.vhost, sum(len(each.queues) for each in self.consumers
                                                      if each.habit not in UNSEEN_HABITS))
            for each in self.consumers:
                if each.habit == "polling":
                    live_apps.await_polling(self.vhost, *each.queues)
            with contextlib.ExitStack() as publishing:
                for publisher in self.publishers:
                    publishing.enter_context(publisher)
                self._fill()
                self._run_command()
                self.after = self.vhost.topology()
                self.settings = broker.api("GET", f"vhosts/{self.vhost.name}")
                self.files = os.listdir(self.file.parent)
                enough = len(self.ledger.messages) + 2 * len(self.routes)
                broker.wait_until(lambda: len(self.ledger.messages) > enough,
                                  "each queue has got another message")
            for name in self.scenario.expiring:  # the wait for these covers the expiring ones
                with contextlib.closing((channel := self.vhost.connect()).connection):
                    self.ledger.fill(channel, self.routes[name], name, 10)
            served = {name for each in self.consumers if each.can_consume(self.after.queues)
                      for name in each.queues if "stuck" not in self.scenario.habits(name)}
            self.unserved = self._await_messages(served) if served else set()
        with live_apps.Consumer(self.vhost, "census", self.after.queues.keys() & self.routes,
                                prefetch=100) as census:
            self.waiting = census.handled
            self.lost = self._await_messages([*self.routes, "held"])
        self.expired = self._ids(EXPIRING) - self.handled().keys()
        self.excused = self._ids(UNPROTECTED) - self.handled().keys() - set(self.waiting)
        self.dropped = self._overflowing() - self.handled().keys() - set(self.waiting)

    def _ids(self, shape):
        return {each.id for each in self.ledger.confirmed() if each.shape is shape}

    def _overflowing(self):
        """Return the ids that may be dropped: an alarm ends with a burst, and lilyq has said so."""
        said = "".join(each.stderr for each in self.results)
        return {each.id for name in self.scenario.bounded for each in self.ledger.confirmed(name)
                if self.scenario.hold == "alarm" and f"queue '{name}' was full" in said
                and (each.shape is BY_NAME or each.shape is CONFIRMED_BY_NAME)}

    def _fill(self):
        channel = self.vhost.channel
        for name in *self.scenario.changes, *(f"{each}.dead" for each in self.scenario.retrying):
            self.ledger.fill(channel, self.routes[name], name,
                             ARCHIVE_BACKLOG if name == ARCHIVE else BACKLOG)
        first = self.scenario.clients[0]
        name = first.queues[0]
        if first.habit == "long task":
            self.ledger.publish(channel, self.routes[name], name, Shape(body=LONG_TASK))
        elif first.habit == "countdown":
            self.ledger.publish(channel, self.routes[name], "held", Shape(body=COUNTDOWN))

    def _run_command(self):
        """Run the command, and once more if a signal ended it. Only expected waits are short."""
        scenario = self.scenario
        stalls = scenario.habits(*scenario.changes) & {"stuck", "leaving", "countdown"}
        command = (scenario.command, "--live", "--drain-timeout", "15s" if stalls else "5m",
                   "--attach-timeout", f"{FAILING_TRIAL}s" if scenario.deserted() else "1m",
                   *["--yes"] * (scenario.command == "sync"), *self.options, self.file.name)
        self.has_begun = True
        if scenario.fault:
            with contextlib.ExitStack() as stack:
                if scenario.fault.moment != HELD:
                    relay = stack.enter_context(FaultRelay(self))
                    self.lilyq.ports[relay.setting] = relay.port
                self.results.append(self.lilyq.run(*command))
            self.lilyq.ports = balanced_ports()
            self.was_signalled = self.has_fired and self.results[0].status != DONE
        if self.was_signalled or not scenario.fault:
            self._await_release()
            self.waits.end(*self.routes)
            self.results.append(self.lilyq.run(*command))
        self._await_release()
        self.unprotected = set()

    def _await_release(self):
        if self.hold:
            if self.hold.is_on and self.results and self.results[-1].status != -signal.SIGKILL:
                self.hold_problems.append("it outlasted the run")
            broker.wait_until(lambda: not self.hold.is_on, "the hold has ended")
        if self.scenario.hold == "alarm":
            live_hold.await_no_alarm()

    def handled(self):
        return sum((collections.Counter(dict(each.handled)) for each in self.consumers),
                   collections.Counter())

    def _await_messages(self, queues):
        """Return the ids that were confirmed for these queues, have no excuse, and are missing."""
        missing, deadline = None, 0
        while True:
            former = missing
            missing = (self.ledger.ids(*queues) - self._ids(EXPIRING) - self._ids(UNPROTECTED)
                       - self._overflowing() - self.handled().keys() - set(self.waiting))
            if missing != former:
                deadline = time.monotonic() + IDLE_PATIENCE
            if not missing or time.monotonic() > deadline:
                return missing
            time.sleep(0.5)


def message_problems(trial):
    for check, ids in ("lost", trial.lost), ("not consumed", trial.unserved - trial.lost):
        if ids:
            queues = collections.Counter(trial.ledger.messages[each].group for each in ids)
            yield check, f"{counts(queues)}, from {min(ids)} to {max(ids)}"
    if not trial.was_signalled:
        for message in trial.ledger.confirmed():
            if message.body == LONG_TASK and trial.handled()[message.id] > 1:
                yield "long task", "it was not allowed to finish"


def wait_problems(trial):
    """Nobody starves, and no message expires unless lilyq says that it can have."""
    scenario = trial.scenario
    limit = LONGEST_WAIT + FAILING_TRIAL * bool(scenario.deserted())
    for name, seconds in trial.waits.longest.items():
        if seconds > limit:
            yield "wait", f"an idle consumer of {name} waited {seconds:.1f} s"
    if trial.results[0].status != -signal.SIGKILL:
        said = [line for each in trial.results for line in each.stderr.splitlines()
                if line.startswith("lilyq: ") and "expire" in line]
        for name in {trial.ledger.messages[each].group for each in trial.expired}:
            if not any(f"'{name}'" in line for line in said):
                yield "expired", f"messages for {name}, and lilyq did not say so"


def topology_problems(trial):
    before, after = trial.before, trial.after
    # Moved messages name the exchange that they came through, so it is meant to stay.
    staying = {name for name in after.exchanges if name.startswith("lilyq.migrate.")}
    after.exchanges -= staying
    after.bindings = {each for each in after.bindings if each[0] not in staying}
    for part in "exchanges", "queues", "bindings", "policies":
        if difference := set(getattr(before, part)) ^ set(getattr(after, part)):
            yield "topology", f"{part} that are left over or missing: {sorted(difference)}"
    if not trial.was_signalled and trial.files != [trial.file.name]:
        yield "files", f"the directory has {trial.files}"
    allowed = [trial.new] + [trial.old] * (trial.results[-1].status != DONE)
    for name in trial.new:
        if not any(is_same(each[name], after.queues.get(name)) for each in allowed):
            yield "arguments", f"{name} has {after.queues.get(name)}"
    for each in trial.consumers:
        if not any(all(is_same(release[name], after.queues.get(name)) for name in each.own_queues)
                   for release in allowed) and each.habit.endswith("release"):
            yield "application", f"no release of {each.name} can declare all its queues"
    if trial.scenario.sets_default_type:
        default = trial.settings.get("default_queue_type")
        if (default == "quorum") != (trial.results[-1].status == DONE):
            yield "default type", f"it is {default}"


def connection_problems(trial):
    for application in *trial.publishers, trial.consumers[-1]:
        if application.times_closed:
            yield "other connection", f"{application.name} was closed"


def hold_problems(trial):
    if not trial.hold:
        return
    for text in trial.hold_problems:
        yield "hold", text
    limit = LONGEST_HOLD
    if trial.scenario.bounded:
        limit += LONGEST_RETURN + FAILING_TRIAL * bool(trial.scenario.deserted())
    if (longest := max(trial.hold.lengths, default=0)) > limit:
        yield "hold", f"it lasted {longest:.1f} s"
    if trial.results[-1].status == DONE and not trial.hold.lengths:
        yield "hold", "there was none"
    for each in trial.by_name:
        if each.errors and not trial.killed:
            yield "hold", f"the publisher {each.name} met errors"


def status_problems(trial):
    """Exit status 5 needs a cause, and some causes must bring the former queue back."""
    scenario, result = trial.scenario, trial.results[-1]
    # An old release that is back at once can be the first to declare the deleted queue, every time.
    has_cause = scenario.deserted() or scenario.blocked() or any(
        each.habit == "leaving" or each.habit == "old release" and each.delay < 1
        for each in scenario.clients)
    if result.status != DONE and not (result.status == PARTLY and has_cause):
        yield "status", f"exit {result.status}"
    for name in scenario.changes:
        habits = scenario.habits(name)
        is_locked_out = habits == {"old release"}
        has_vanished = habits == {"vanishing"} and not trial.was_signalled
        if is_locked_out or has_vanished or name in scenario.blocked():
            if not is_same(trial.old[name], trial.after.queues.get(name)):
                yield "former queue", f"{name} is not as it was"
        if (is_locked_out or has_vanished) and not trial.was_signalled:
            if not any(each.name in result.stderr for each in scenario.clients
                       if name in each.queues):
                yield "names", "the closed connection is not named"


def judge(scenario, verbose):
    """Play a scenario; return its verdict and its counts."""
    start, results = time.monotonic(), []
    try:
        with fixture() as test:
            trial = Trial(scenario, test, ["-v"] * verbose)
            results = trial.results
            trial.play()
    except Exception:  # fails this scenario, and lets the others finish
        return Verdict(scenario, "not judged", [("harness", traceback.format_exc())], results), {}
    checks = (message_problems, wait_problems, topology_problems, connection_problems,
              hold_problems, status_problems)
    copies = trial.handled() + trial.waiting
    totals = {"confirmed": len(trial.ledger.confirmed()), "lost": len(trial.lost),
              "expired": len(trial.expired), "duplicates": sum(copies.values()) - len(copies),
              "connections closed": sum(each.times_closed > 0 for each in trial.consumers),
              "of them more than once": sum(each.times_closed > 1 for each in trial.consumers)}
    if trial.hold:
        totals |= {"holds": len(trial.hold.lengths),
                   "lost by name after a kill": len(trial.excused),
                   "dropped after an alarm, with a warning": len(trial.dropped)}
    outcome = {DONE: "completed", PARTLY: "rolled back"}.get(results[-1].status, "failed")
    errors = [f"{each.name} met: {dict(each.errors)}"
              for each in (*trial.publishers, *trial.consumers) if each.errors]
    if verbose:
        results = [f"{each.stderr}exit {each.status}" for each in results]
    holds = [f"held for {each:.1f} s" for each in (trial.hold.lengths if trial.hold else ())]
    return Verdict(scenario, outcome + " after a signal" * trial.was_signalled,
                   [problem for check in checks for problem in check(trial)] + trial.lilyq.problems,
                   [*results, *errors, *holds,
                    f"longest wait {max(trial.waits.longest.values(), default=0):.1f} s",
                    f"{counts(totals)}; took {time.monotonic() - start:.0f} s"]), totals


def play_all(scenarios, options):
    """Yield the result of `judge` for each. An alarm blocks all publishers, so those run alone."""
    with ThreadPoolExecutor(options.jobs) as pool:
        for future in as_completed([pool.submit(judge, each, options.verbose)
                                    for each in scenarios if each.hold != "alarm"]):
            yield future.result()
    yield from (judge(each, options.verbose) for each in scenarios if each.hold == "alarm")


def main():
    options = parse_arguments(jobs=6)
    scenarios = [Scenario(seed, broker.version())
                 for seeds in options.seeds or map(seed_range, DEFAULT_SEEDS.split())
                 for seed in seeds]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    tap.plan(len(scenarios))
    verdicts, totals = [], collections.Counter()
    for verdict, its_totals in play_all(scenarios, options):
        verdicts.append(verdict)
        totals.update(its_totals)
        report(verdict, options.verbose)
    summarize(verdicts, outcomes=())
    tap.comment(counts(totals))
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
