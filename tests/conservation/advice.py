"""Changes drawn definitions, and runs only the commands that lilyq prints. Prints TAP.

A scenario ends in sync, with the export that the broker's import of the new file gives,
or in the refusal that edits.py lists, with nothing changed. Every confirmed message must
be in its queue, and the backlog in order. Start this program through definitions.t.
"""

import collections
import contextlib
import itertools
import json
import re
import shlex
import sys
import tempfile
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pika

import broker
import edits
import faults
from balancer import balanced
from main import Verdict, comment, counts, parse_arguments, report
from program import DONE, REFUSED, Lilyq

DRIFT, KILLED = 3, -9
MAX_COMMANDS = 12
TRANSFER_EXCHANGE = "lilyq.migrate."  # it stays, for consumers that publish to it again
INTERVAL = 0.2  # seconds between the messages that are published during a change
HELD_PATIENCE = 60  # seconds without a delivery, after which a missing message is lost


def export(vhost):
    """Return the objects of a virtual host in a fixed order."""
    found = broker.api("GET", f"definitions/{vhost.name}")
    for queue in found["queues"]:  # some versions store the default type, or add a member
        queue["arguments"].setdefault("x-queue-type", "classic")
        queue.pop("type", None)
    return {json.dumps({**item, "vhost": None}, sort_keys=True)
            for part in ("exchanges", "queues", "bindings", "policies") for item in found[part]
            if not item.get("source", item.get("name")).startswith(TRANSFER_EXCHANGE)}


def advised(result):
    """Return the commands that a run suggests, as lists of arguments."""
    return [shlex.split(line)
            for line in re.findall(r"^lilyq: to [^:]*: lilyq (.*)$", result.stderr, re.M)]


class Traffic:
    """Numbered messages, published with confirms and without the mandatory flag."""

    def __init__(self, vhost):
        self.vhost = vhost
        self.confirmed = {}  # the route, by the number of the message
        self._numbers = itertools.count()
        self._channel = vhost.connect()

    def publish(self, route):
        number = next(self._numbers)
        if not self._channel.is_open:
            self._channel = self.vhost.connect()
        self._channel.basic_publish(route.exchange, route.key, str(number), pika.BasicProperties(
            headers=route.headers, delivery_mode=2))
        self.confirmed[number] = route

    @contextlib.contextmanager
    def flowing(self, routes):
        """Keep publishing during a `with` block."""
        stopping = threading.Event()

        def run():
            for route in itertools.cycle(routes):
                with contextlib.suppress(pika.exceptions.AMQPError):
                    self.publish(route)
                if stopping.wait(INTERVAL):
                    return broker.disconnect(self._channel)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        try:
            yield
        finally:
            stopping.set()
            thread.join(30)  # a queue that was deleted may never confirm

    def consume(self):
        """Return the numbers in each queue, once all have come or nothing comes."""
        found = collections.defaultdict(list)
        missing = {(route.queue, number) for number, route in self.confirmed.items()}
        self.vhost.reconnect()
        channel = self.vhost.channel

        def receive(method, body):
            found[method.consumer_tag].append(int(body))
            missing.discard((method.consumer_tag, int(body)))

        for queue in {queue for queue, _ in missing}:
            channel.basic_consume(queue, lambda _, method, __, body: receive(method, body),
                                  auto_ack=True, consumer_tag=queue)
        left, since = None, 0
        while missing and (len(missing) != left or time.monotonic() - since < HELD_PATIENCE):
            if len(missing) != left:
                left, since = len(missing), time.monotonic()
            channel.connection.sleep(0.2)
        return found

    def problems(self, keeps_place):
        """Yield losses, and disorder among the messages for which keeps_place(queue, number)."""
        found = self.consume()
        lost = collections.Counter(route.queue for number, route in self.confirmed.items()
                                   if number not in found[route.queue])
        if lost:
            yield "lost", counts(lost)
        for queue, numbers in found.items():
            first_copies = [number for number in dict.fromkeys(numbers) if number in self.confirmed
                            and self.confirmed[number].ordered and keeps_place(queue, number)]
            if first_copies != sorted(first_copies):
                yield "order", f"{queue}: {first_copies}"


class Operator:
    """Follows lilyq's advice from the old file to the new one."""

    def __init__(self, scenario, lilyq):
        self.scenario = scenario
        self.lilyq = lilyq
        self.kills = list(scenario.kills)
        self.results = []

    def run(self, *arguments):
        if len(self.results) > 3 * MAX_COMMANDS:
            raise broker.SetupError("the advice goes round in a circle")
        if self.kills and arguments[0] in ("migrate", "prune") and not self.scenario.refusal:
            with faults.Relay(lambda _: self.lilyq.process.kill(), self.kills.pop()) as relay:
                self.results.append(self.lilyq.run(*arguments, port=relay.port))
        else:
            self.results.append(self.lilyq.run(*arguments))
        return self.results[-1]

    def agree_and_run(self, command):
        """Run a command, and again with the count that prune wants without a terminal."""
        result = self.run(*command)
        count = re.search(r"use '(--expect) (\d+)'", result.stderr)
        return self.run(*command, *count.groups()) if count and result.status > 0 else result

    def end_drift(self):
        """Return the last result: that of a diff, or of a command that did not succeed."""
        options = [] if self.scenario.has_neighbour else ["--owns-vhost"]
        while (result := self.run("diff", *options, "new.json")).status == DRIFT:
            if not advised(result):
                return result
            if advised(result)[0][0] == "prune" and self.adopt_bindings(result):
                continue
            result = self.agree_and_run(advised(result)[0])
            if result.status == REFUSED and "once it has statistics" in result.stderr:
                broker.wait_until(self.has_statistics, "the queues have statistics")
            elif result.status not in (DONE, KILLED):
                return result
        if result.status == DONE and self.scenario.has_neighbour:
            return self.prune_former()
        return result

    def adopt_bindings(self, result):
        """Add another team's bindings to the file, once, if prune's advice warns of them."""
        path = Path(self.lilyq.directory, "new.json")
        wanted = {**self.scenario.new, "bindings": [
            *self.scenario.new["bindings"], *self.scenario.foreign["bindings"]]}
        if "another team" not in result.stderr or json.loads(path.read_text()) == wanted:
            return False
        path.write_text(json.dumps(wanted, indent=1))
        return True

    def prune_former(self):
        """On a shared virtual host, only the former file shows what is left over."""
        for command in advised(self.run("diff", "--against", "old.json", "new.json")):
            result = None
            while command[0] == "prune" and (not result or result.status == KILLED):
                result = self.agree_and_run(command)
            if result and result.status != DONE:
                return result
        return self.run("diff", "new.json")

    def has_statistics(self):
        queues = broker.api("GET", f"queues/{self.lilyq.vhost.name}")
        return all(queue.get("message_bytes") for queue in queues
                   if queue["name"] in (*self.scenario.work, "delay"))

    def was_killed(self):
        return any(result.status == KILLED for result in self.results)

    def may_reorder(self, queue):
        """Whether a run was killed, or warned that messages have overtaken each other."""
        warning = f"queue '{queue}' may be in another order"
        return self.was_killed() or any(warning in result.stderr for result in self.results)


def imported(scenario):
    """Return the export that the broker's own import of the new file gives."""
    with broker.Vhost("imported") as vhost:
        for document in scenario.new, scenario.foreign:
            broker.api("POST", f"definitions/{vhost.name}", document)
        return export(vhost)


def judge_end(scenario, last, before, after):
    """Yield what is wrong with the last result and with the topology."""
    if not scenario.refusal:
        if last.status != DONE:
            yield "sync", "the advice did not end the drift"
    elif last.status not in (DRIFT, REFUSED) or not re.search(
            scenario.refusal, last.stdout + last.stderr):
        yield "refusal", f"none that names {scenario.refusal!r}: {last.stdout}"
    wanted = before if scenario.refusal else imported(scenario)
    if after != wanted:
        yield "export", f"lacks {sorted(wanted - after)}; has too {sorted(after - wanted)}"


def play(scenario, operator, vhost):
    """Return the problems of a scenario, and how many messages were confirmed."""
    for name, document in ("old", scenario.old), ("new", scenario.new):
        Path(operator.lilyq.directory, f"{name}.json").write_text(json.dumps(document, indent=1))
    operator.lilyq.require("apply", "old.json")
    broker.api("POST", f"definitions/{vhost.name}", scenario.foreign)
    traffic = Traffic(vhost)
    for route in (scenario.routes + scenario.idle_routes) * edits.BACKLOG:
        traffic.publish(route)
    before, backlog = export(vhost), set(traffic.confirmed)
    through = balanced(operator.lilyq) if broker.nodes() else contextlib.nullcontext()
    with traffic.flowing(scenario.routes), through:
        last = operator.end_drift()
    problems = [*judge_end(scenario, last, before, export(vhost)), *traffic.problems(
        lambda queue, number: number in backlog or not operator.may_reorder(queue))]
    return problems, len(traffic.confirmed)


def judge(scenario):
    """Play a scenario and return its verdict."""
    with broker.Vhost("changed") as vhost, tempfile.TemporaryDirectory() as directory:
        operator = Operator(scenario, Lilyq(vhost, directory))
        try:
            problems, confirmed = play(scenario, operator, vhost)
        except Exception:  # fails this scenario, and lets the others finish
            problems, confirmed = [("harness", traceback.format_exc())], 0
    outcome = ("failed" if problems else "refused" if scenario.refusal
               else "in sync after a kill" if operator.was_killed() else "in sync")
    return Verdict(scenario, outcome, problems, [*operator.results, f"{confirmed} confirmed"])


def main():
    options = parse_arguments()
    scenarios = [edits.Scenario(seed, broker.version() < (4, 0))
                 for seeds in options.seeds for seed in seeds]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    print(f"1..{len(scenarios)}", flush=True)
    outcomes = collections.Counter()
    with ThreadPoolExecutor(min(options.jobs, 10)) as pool:
        for number, verdict in enumerate(pool.map(judge, scenarios), 1):
            outcomes[verdict.outcome] += 1
            report(number, verdict, options.verbose)
    comment(f"{len(scenarios)} scenarios: {counts(outcomes)}")
    return int(outcomes["failed"] > 0)


if __name__ == "__main__":
    sys.exit(main())
