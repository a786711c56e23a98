"""Deploys an edit of services.py with `sync --yes`, beside backlogs and publishers.

Afterwards every message is rejected or expires, until it comes to a dead-letter queue or has
gone round. None that had a way out may get lost. The run may refuse, with nothing changed,
unless the edit is safe. If the file drops a publisher's key or a queue's dead-letter exchange,
a warning of the dry run excuses the losses that follow from it.

The queues of retries.py get no consumer until the retries have expired, so that limits and TTLs
take effect. An edit that puts only later retries at risk must pass, with a warning.

An edit is safe if the new file routes every waiting and every published key, and keeps every
retry. For an unsafe edit, sync may also wait, or keep bindings and exit with 3. A key that moves
may lead to both queues for three seconds, or for as many duplicates as the run reports.
"""

import collections
import contextlib
import functools
import json
import re
import tempfile
import time
import traceback
from pathlib import Path

from harness import broker, seeded, tap
from harness.balancer import balanced
from harness.fixture import watched_threads
from harness.marks import Lilyq
from harness.program import DONE, DRIFT, REFUSED
from harness.seeded import counts

import advice
import retries
from routing import Routing
from services import DELAY

BACKLOG = 2  # messages for each key
INTERVAL = 0.1  # seconds between published messages
MOMENT = 3  # seconds for which a key may lead to two queues, on a busy machine
QUIET = 15  # seconds with empty queues, after which a missing message is lost
LOSS = r"\b(drop|los[est]|discard|no route|no queue|unroutable|dead-letter.exchange)"

Verdict = collections.namedtuple("Verdict", (*seeded.Verdict._fields, "lost"))


class Traffic(advice.Traffic):
    """Follows each message from the queue in which it waits to the queue in which it ends."""

    def __init__(self, scenario, vhost):
        super().__init__(scenario, vhost, None)
        self.backlog = set()  # the numbers of the messages that waited before the run
        self.times = {}  # of the confirms, by number
        self.seen = collections.defaultdict(list)  # the queues, by number
        self.arrived = set()

    def publish(self, route, mandatory=False):
        if is_confirmed := super().publish(route, mandatory):
            self.times[next(reversed(self.confirmed))] = time.monotonic()
        return is_confirmed

    def fill(self, routes):
        """Publish a backlog, that of the delay queues last."""
        for route in sorted(routes, key=lambda each: "delay" in each.queue):
            broker.wait_until(functools.partial(self.publish, route, True), f"{route} is open")
        self.backlog = set(self.confirmed)

    def lost(self):
        return self.confirmed.keys() - self.arrived

    def reject_all(self, is_excused):
        """Empty the queues, and wait for the messages whose loss is not excused."""
        self.vhost.reconnect()
        deployed = Routing(broker.api("GET", f"definitions/{self.vhost.name}"))
        channel, queues, postponed = self.vhost.channel, deployed.queues, []
        for queue in queues:
            if queue.startswith(retries.WORK):
                if not deployed.expires_soon(queue):
                    postponed.append(queue)
            elif not (self.scenario.awaits_expiry and deployed.expires_soon(queue)):
                channel.basic_consume(queue, functools.partial(self._receive, queue))
        start = last_busy = time.monotonic()
        while time.monotonic() - last_busy < QUIET:
            count = sum(map(len, self.seen.values()))
            while postponed and not self.vhost.ready(retries.DELAY_QUEUE):
                queue = postponed.pop()
                channel.basic_consume(queue, functools.partial(self._receive, queue))
            channel.connection.sleep(0.5)
            if any(map(self.vhost.ready, queues)) or count != sum(map(len, self.seen.values())):
                last_busy = time.monotonic()
            elif all(map(is_excused, self.lost())):
                break
            if last_busy - start > DELAY / 1000 + broker.PATIENCE:
                raise broker.SetupError("timed out waiting until the queues are empty")

    def _receive(self, queue, channel, method, properties, body):
        number = int(body)
        self.seen[number].append(queue)
        has_gone_round = any((death["queue"], death["reason"]) == (queue, "rejected")
                             for death in (properties.headers or {}).get("x-death", ()))
        route = self.confirmed.get(number)
        is_end = ".dlq" in queue or queue.startswith(retries.WORK)
        if is_end or has_gone_round or not route or not self.scenario.had_way_out(route):
            self.arrived.add(number)
            channel.basic_ack(method.delivery_tag)
        else:
            channel.basic_reject(method.delivery_tag, requeue=False)


class Deployment:
    """One scenario in one virtual host."""

    def __init__(self, scenario, lilyq):
        self.scenario = scenario
        self.lilyq = lilyq
        self.traffic = Traffic(scenario, lilyq.vhost)
        self.options = [
            *scenario.scope, *["--publishers-stopped"] * bool(scenario.stopped),
            *(f"--rename={old}={new}" for old, new in scenario.names.items() if old != new),
            "new.json"]
        self.warnings = []  # of the dry run
        self.results = []
        self.problems = []
        self.lost = 0  # messages, without an excuse

    def play(self):
        """Return the status of the run."""
        scenario, traffic, lilyq = self.scenario, self.traffic, self.lilyq
        for name, document in ("old", scenario.old), ("new", scenario.new):
            Path(lilyq.directory, f"{name}.json").write_text(json.dumps(document, indent=1))
        lilyq.require("apply", *lilyq.acceptance("old.json"), "old.json")
        self.options += lilyq.acceptance("new.json")  # so that the messages decide
        before = advice.export(lilyq.vhost)
        with balanced(lilyq) if broker.nodes() else contextlib.nullcontext():
            backlog = scenario.backlog * BACKLOG
            delayed = [route for route in backlog if "delay" in route.queue]
            traffic.fill(route for route in backlog if route not in delayed)
            lilyq.look("sync", *self.options, options=["--preview"])
            if scenario.unbound or scenario.without_exchange or scenario.risks_later_retries:
                traffic.fill(delayed)  # its warnings count, so it must see what the run will
            self.review()
            traffic.fill(delayed + scenario.retries.messages())
            with traffic.flowing(self.published_routes(), INTERVAL):
                self.results.append(result := lilyq.run("sync", "--yes", *self.options))
                time.sleep(1)  # publishers also try the routes that the run left
        self.problems += self.judge_end(result, before)
        traffic.reject_all(self.is_excused)
        self.problems += self.judge_losses()
        self.problems += self.judge_duplicates(result)
        return result.status

    def published_routes(self):
        """Return the publishers' routes in turn. Every other message has the key that moves."""
        moved = [route for route in self.scenario.routes if route.key == self.scenario.moved_key]
        return [each for route in self.scenario.routes for each in (route, *moved)]

    def review(self):
        self.results.append(result := self.lilyq.run("sync", "-n", "-o", "json", *self.options))
        if result.status == DRIFT:
            self.warnings = [*map(json.dumps, json.loads(result.stdout)["risks"]),
                             *re.findall(r"warning: .*(?:\n .*)*", result.stderr)]
        elif result.status != REFUSED:
            self.problems.append(("dry run", f"status {result.status}"))

    def warned_of(self, *names):
        """Whether the dry run spoke of a loss, and named one of these queues or keys."""
        return any(re.search(LOSS, text) and re.search(f"['\"]{re.escape(name)}['\"]", text)
                   for text in self.warnings for name in names)

    def is_excused(self, number):
        scenario, route = self.scenario, self.traffic.confirmed[number]
        if last := self.traffic.seen.get(number):
            if last[-1] in scenario.without_exchange:
                return self.warned_of(last[-1])
        return (route in scenario.unbound and number not in self.traffic.backlog and self.warned_of(
            route.key, route.key.replace(".eu", ".*"), route.exchange, route.queue))

    def judge_end(self, result, before):
        scenario = self.scenario
        if scenario.risks_later_retries:
            if result.status != DONE:
                yield "later retries", "no retry waits, so the edit must pass"
            elif not any(f"'{name}'" in text for text in self.warnings
                         for name in (retries.DELAY_QUEUE, retries.TARGET)
                         if re.search(f"{LOSS}|expire|reject", text)):
                yield "later retries", "the dry run names no queue that will lose them"
        if result.status == REFUSED:
            if changed := before ^ advice.export(self.lilyq.vhost):
                yield "refusal", f"it changed {sorted(changed)}"
            if scenario.safety == "safe":
                yield "safe edit", "every waiting message and every publisher keeps a route"
        elif result.status == DONE:
            if (found := self.lilyq.run("diff", "new.json")).status != DONE:
                yield "drift", f"after status 0: {found}\n{found.stdout}"
        elif result.status != DRIFT:
            yield "status", f"the run ended with {result.status}"
        elif scenario.safety == "safe" and scenario.scope:
            yield "safe edit", f"drift remains: {result.stdout}"

    def judge_losses(self):
        traffic, lost = self.traffic, collections.defaultdict(collections.Counter)
        for number in sorted(traffic.lost()):
            if not self.is_excused(number):
                route, seen = traffic.confirmed[number], traffic.seen.get(number)
                self.lost += 1
                check = "backlog" if number in traffic.backlog else "published"
                lost[check][f"with key '{route.key}' to '{route.queue}' "
                            f"({f'rejected in {seen[-1]!r}' if seen else 'never seen'})"] += 1
        for check, counter in lost.items():
            yield check, f"lost {counts(counter)}"

    def judge_duplicates(self, result):
        """Yield a problem if the key that moves led to both queues for long, and unreported."""
        scenario, traffic = self.scenario, self.traffic
        both = {scenario.service.work.name, scenario.other.work.name}
        times = [traffic.times[number] for number, route in traffic.confirmed.items()
                 if route.key == scenario.moved_key and both <= set(traffic.seen.get(number, ()))]
        reported = sum(map(int, re.findall(r"up to (\d+) messages? may be dup",
                                           " ".join((result.stdout + result.stderr).split()))))
        if len(times) > reported and max(times) - min(times) > MOMENT:
            yield "duplicates", (f"{len(times)} in {max(times) - min(times):.0f} s, "
                                 f"and the run reports {reported}")


def judge(scenario, deployment_class=Deployment):
    """Play a scenario and return its verdict."""
    start, outcome = time.monotonic(), "not judged"
    with broker.Vhost("routes") as vhost, tempfile.TemporaryDirectory() as directory:
        deployment = deployment_class(scenario, Lilyq(vhost, directory))
        try:
            with watched_threads():
                outcome = {DONE: "in sync", DRIFT: "drift remains",
                           REFUSED: "refused"}.get(deployment.play(), "stopped")
        except Exception:  # fails this scenario, and lets the others finish
            deployment.problems.append(("harness", traceback.format_exc()))
    return Verdict(scenario, outcome, deployment.problems + deployment.lilyq.problems, [
        *(f"the file cuts off key '{each.key}' in '{each.queue}'" for each in scenario.cut_off),
        *deployment.warnings, *deployment.results,
        f"{len(deployment.traffic.confirmed)} confirmed; took {time.monotonic() - start:.0f} s"],
        deployment.lost)


def _seeds(verdicts):
    seeds = sorted(each.scenario.seed for each in verdicts)
    return f" (seeds {' '.join(map(str, seeds))})" if seeds else ""


def _figures(verdicts, name_seeds):
    losing = [each for each in verdicts if each.lost]
    yield f"lost {sum(each.lost for each in losing)} messages in {len(losing)}{name_seeds(losing)}"
    for safety in sorted({each.scenario.safety for each in verdicts}):
        drawn = [each for each in verdicts if each.scenario.safety == safety]
        refused = [each for each in drawn if each.outcome == "refused"]
        text = f"of {len(drawn)} {safety}, refused {len(refused)}"
        if safety == "safe":
            undone = [each for each in drawn if each not in refused
                      and dict(each.problems).keys() & {"safe edit", "drift", "status"}]
            text += f"{name_seeds(refused)} and left undone {len(undone)}{name_seeds(undone)}"
        yield text


def summarize(verdicts):
    """Print the losses, the refusals and the safe edits left undone, by kind and in all."""
    for risk in sorted({each.scenario.risk for each in verdicts}):
        drawn = [each for each in verdicts if each.scenario.risk == risk]
        tap.comment(f"{risk}, {len(drawn)} scenarios: {'; '.join(_figures(drawn, _seeds))}")
    if verdicts:
        tap.comment(f"all routes: {sum(not each.problems for each in verdicts)} of {len(verdicts)} "
                    f"passed; {'; '.join(_figures(verdicts, lambda _: ''))}")
