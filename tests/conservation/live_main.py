"""Replaces queues with `--live` under running applications, side by side. Prints TAP.

live_scenario.py draws a scenario. Start this program through live.t.
"""

import collections
import contextlib
import json
import os
import socket
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed

import broker
import faults
import live_apps
from fixture import fixture
from live_scenario import MOMENTS, UNCHANGED, Scenario
from main import Verdict, comment, counts, parse_arguments, report, seed_range, summarize
from messages import Ledger, Shape
from program import DONE, PARTLY

# Their old queues are classic, or their consumers slow to reconnect: lilyq cannot guard the
# deletion of a quorum queue against a consumer that is back at that very moment.
DEFAULT_SEEDS = "5 13 14 18 23"
BACKLOG = 60  # messages in each queue
LONG_TASK = b"long task"  # the body of a message that takes
LONG_TASK_SECONDS = 12
IDLE_PATIENCE = 60  # seconds without a delivery after which no more are expected


class Consumer(live_apps.Consumer):
    """A consumer with one of the HABITS."""

    def __init__(self, trial, client):
        super().__init__(trial.vhost, client.name, client.queues, client.delay)
        self.trial = trial
        self.habit = client.habit
        self.work = {"slow": 0.05, "leaving": 0.2}.get(self.habit, 0)

    def declares(self):
        """Return the arguments by queue that it would declare now, if any."""
        if self.habit == "new release" and self.errors:
            return self.trial.new
        return self.trial.old if self.habit.endswith("release") else None

    def can_consume(self, queues):
        """Return whether it works while the broker has these queues."""
        declared = self.declares() or queues
        return (self.habit not in ("vanishing", "leaving", "stuck")
                and all(is_same(declared[name], queues.get(name)) for name in self.queues))

    def serve(self, channel):
        if self.habit == "vanishing" and self.errors:
            self.stopping.set()
            return
        for name in self.queues:
            if declared := self.declares():
                channel.queue_declare(name, durable=True, arguments=declared[name])
            if declared or self.habit == "binding":
                channel.queue_bind(name, "shop", name)
        super().serve(channel)

    def handle(self, queue, channel, method, properties, body):
        if self.habit == "leaving" and self.trial.has_begun and len(self.handled) > BACKLOG / 2:
            self.stopping.set()
        elif self.habit != "stuck":
            if body == LONG_TASK:
                time.sleep(LONG_TASK_SECONDS)
            super().handle(queue, channel, method, properties, body)


class FaultRelay(faults.Relay):
    """Leads to the port of the fault's moment, and signals lilyq at that moment."""

    def __init__(self, fault, lilyq):
        def send(_relay):
            process = lilyq.process
            if fault.delay:
                threading.Timer(fault.delay, process.send_signal, [fault.signal]).start()
            else:
                process.send_signal(fault.signal)

        self.setting, marker = MOMENTS[fault.moment]
        self._port = int(balanced_ports().get(self.setting) or broker.setting(self.setting))
        super().__init__(send, fault.count, marker=marker)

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

    def __init__(self, scenario, test):
        self.scenario = scenario
        self.vhost, self.lilyq = test.vhost, test.lilyq
        self.lilyq.ports = balanced_ports()
        self.file = test.file.with_name(scenario.file_name)
        self.ledger = Ledger()
        self.results = []
        self.has_begun = False
        self.was_signalled = False
        self.waiting = collections.Counter()  # the ids that were left in the queues
        self.old = self._write_file(is_new=False)
        self.lilyq.require("apply", self.file.name)
        self.before = self.after = self.vhost.topology()
        self.new = self._write_file(is_new=True)
        self.routes = {name: ("shop", name) for name in (*scenario.changes, *UNCHANGED)}
        self.consumers = [Consumer(self, client) for client in scenario.clients]
        self.publisher = live_apps.Publisher(self.vhost, self.ledger, self.routes, 0.1)

    def _write_file(self, is_new):
        """Write the file, and return the arguments of its queues."""
        text = self.scenario.text(is_new)
        self.file.write_text(text)
        if self.scenario.has_entries:
            text = self.lilyq.require("plan", "-o", "definitions").stdout
        return {each["name"]: each["arguments"] for each in json.loads(text)["queues"]}

    def play(self):
        with contextlib.ExitStack() as running:
            for consumer in self.consumers:
                running.enter_context(consumer)
            live_apps.await_consumers(self.vhost, sum(len(each.queues) for each in self.consumers))
            with self.publisher:
                self._fill()
                self._run_command()
                self.after = self.vhost.topology()
                self.files = os.listdir(self.file.parent)
                enough = len(self.ledger.messages) + 2 * len(self.routes)
                broker.wait_until(lambda: len(self.ledger.messages) > enough,
                                  "each queue has got another message")
            served = {name for each in self.consumers if each.can_consume(self.after.queues)
                      for name in each.queues if "stuck" not in self.scenario.habits(name)}
            self.unserved = self._await_messages(served) if served else set()
        with live_apps.Consumer(self.vhost, "census", self.after.queues.keys() & self.routes,
                                prefetch=100) as census:
            self.waiting = census.handled
            self.lost = self._await_messages(self.routes)

    def _fill(self):
        for name in self.scenario.changes:
            self.ledger.fill(self.vhost.channel, self.routes[name], name, BACKLOG)
        first = self.scenario.clients[0]
        if first.habit == "long task":
            name = first.queues[0]
            self.ledger.publish(self.vhost.channel, self.routes[name], name, Shape(body=LONG_TASK))

    def _run_command(self):
        """Run the command, and once more if a signal ended it. Only expected waits are short."""
        scenario = self.scenario
        stalls = scenario.habits(*scenario.changes) & {"stuck", "leaving"}
        command = (scenario.command, "--live", "--drain-timeout", "15s" if stalls else "5m",
                   "--attach-timeout", "8s" if scenario.deserted() else "1m",
                   *["--yes"] * (scenario.command == "sync"), self.file.name)
        self.has_begun = True
        if scenario.fault:
            with FaultRelay(scenario.fault, self.lilyq) as relay:
                self.lilyq.ports[relay.setting] = relay.port
                self.results.append(self.lilyq.run(*command))
            self.lilyq.ports = balanced_ports()
            self.was_signalled = relay.fired and self.results[0].status != DONE
        if self.was_signalled or not scenario.fault:
            self.results.append(self.lilyq.run(*command))

    def handled(self):
        return sum((collections.Counter(dict(each.handled)) for each in self.consumers),
                   collections.Counter())

    def _await_messages(self, queues):
        """Return the ids that were confirmed for these queues, and have not turned up."""
        missing, deadline = None, 0
        while True:
            former = missing
            missing = self.ledger.ids(*queues) - self.handled().keys() - set(self.waiting)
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


def connection_problems(trial):
    for application in trial.publisher, trial.consumers[-1]:
        if application.times_closed:
            yield "other connection", f"{application.name} was closed"


def status_problems(trial):
    """Exit status 5 needs a cause, and some causes must bring the former queue back."""
    scenario, result = trial.scenario, trial.results[-1]
    # An old release can be the first to declare the deleted queue, every time.
    has_cause = scenario.deserted() or (
        scenario.habits(*scenario.changes) & {"stuck", "leaving", "old release"})
    if result.status != DONE and not (result.status == PARTLY and has_cause):
        yield "status", f"exit {result.status}"
    for name in scenario.changes:
        habits = scenario.habits(name)
        is_locked_out = habits == {"old release"}
        has_vanished = habits == {"vanishing"} and not trial.was_signalled
        if is_locked_out or has_vanished or "stuck" in habits:
            if not is_same(trial.old[name], trial.after.queues.get(name)):
                yield "former queue", f"{name} is not as it was"
        if (is_locked_out or has_vanished) and not trial.was_signalled:
            if scenario.clients[0].name not in result.stderr:
                yield "names", "the closed connection is not named"


def judge(scenario):
    """Play a scenario; return its verdict and its counts."""
    start, results = time.monotonic(), []
    try:
        with fixture() as test:
            trial = Trial(scenario, test)
            results = trial.results
            trial.play()
    except Exception:  # fails this scenario, and lets the others finish
        return Verdict(scenario, "not judged", [("harness", traceback.format_exc())], results), {}
    checks = message_problems, topology_problems, connection_problems, status_problems
    copies = trial.handled() + trial.waiting
    totals = {"confirmed": len(trial.ledger.confirmed()), "lost": len(trial.lost),
              "duplicates": sum(copies.values()) - len(copies),
              "connections closed": sum(each.times_closed > 0 for each in trial.consumers),
              "of them more than once": sum(each.times_closed > 1 for each in trial.consumers)}
    outcome = {DONE: "completed", PARTLY: "rolled back"}.get(results[-1].status, "failed")
    errors = [f"{each.name} met: {dict(each.errors)}"
              for each in (trial.publisher, *trial.consumers) if each.errors]
    return Verdict(scenario, outcome + " after a signal" * trial.was_signalled,
                   [problem for check in checks for problem in check(trial)],
                   [*results, *errors,
                    f"{counts(totals)}; took {time.monotonic() - start:.0f} s"]), totals


def main():
    options = parse_arguments(jobs=6)
    scenarios = [Scenario(seed) for seeds in options.seeds or map(seed_range, DEFAULT_SEEDS.split())
                 for seed in seeds]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    print(f"1..{len(scenarios)}", flush=True)
    verdicts, totals = [], collections.Counter()
    with ThreadPoolExecutor(options.jobs) as pool:
        for future in as_completed([pool.submit(judge, each) for each in scenarios]):
            verdict, its_totals = future.result()
            verdicts.append(verdict)
            totals.update(its_totals)
            report(len(verdicts), verdict, options.verbose)
    summarize(verdicts, outcomes=())
    comment(counts(totals))
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
