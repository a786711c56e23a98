"""Deploys the commits of a history, and checks the broker after each finished sync.

- The broker has the objects of both files, the retired queues that hold messages, what these
  queues need, and no other object of either owner.
- `diff` exits with 0, the other owner's diff is unchanged, and a second sync sends no write.
- Each queue has at least its confirmed messages. Their ids are compared when the queue is
  consumed, at the latest after the last commit.
- A provider's policy is unchanged and on no list. A stranger's queue keeps its binding and its
  messages.

A refusal must change nothing, and have a cause that the test finds on the broker.
"""

import collections
import contextlib
import itertools
import json
import random
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from harness import broker, live_apps
from harness.program import DONE, PARTLY, REFUSED

from advice import DRIFT
from owners_files import (LONG_DELAY, Binding, Exchange, File, Policy, Queue, exported_objects,
                          frozen, objects_in, queues_of, renames_of)
from owners_history import SHARED, UNFINISHED
from owners_model import Deployed, Messages
from owners_runs import Run
from owners_scope_site import lines_of, parts_of

SYNC = ("sync", "--yes")
BACKLOG = 3  # messages for each queue
INTERVAL = 0.05  # seconds between published messages
TEMPORARY = ".lilyq-migrate"
CLASSIC = frozen({"x-queue-type": "classic"})
CATCH_ALL = {"pattern": ".*", "apply-to": "queues", "priority": -1}  # of a provider's policies
# The kinds of refusal, and a pattern for the message of each.
REFUSALS = {"consumers": r"consumer", "unrelated file": r"--force-owner",
            "unfinished migration": r"unfinished|not finished|lilyq-migrate",
            "dead-letter route": r"dead-letter", "apply cannot replace": r"conflict",
            "migrate changes no policy": r"change it with '--policies'",
            "binding outside --only": r"is missing, and may replace",
            "retired queue returns changed": r"has no binding",
            "half a rename or move": r"would get each message|would keep its messages",
            "unnamed rename": r"would stay behind"}


class Failure(Exception):
    """A check has failed, and the later commits cannot be judged."""


class Trial:
    """One history in one virtual host."""

    def __init__(self, history, vhost, ports):
        self.history, self.vhost, self.ports = history, vhost, ports
        self.deployed = {owner: Deployed(owner) for owner in history.owners}
        self.messages = Messages(vhost)
        self.foreign = set()  # the objects that no owner has made
        self.foreign_routes = {}
        self.held = set()  # the long delay queues that hold messages
        self.applications = contextlib.ExitStack()  # closing it stops the publisher
        self.commit = None
        self.log, self.problems = [], []
        self.totals, self.refusals, self.draws = (collections.Counter() for _ in range(3))

    def complain(self, check, text):
        self.problems.append((check, f"commit {self.commit.number}: {text}"))

    def fail(self, check, text):
        self.complain(check, text)
        raise Failure

    def tallies(self):
        return {"teams": {**self.totals, **self.messages.totals()}, "refusals": self.refusals,
                "draws of teams": self.draws}

    def export(self):
        return broker.api("GET", f"definitions/{self.vhost.name}")

    def snapshot(self):
        """Return all that is declared, with the owners' lists."""
        found = self.export()
        return {json.dumps(each, sort_keys=True)
                for part in ("exchanges", "queues", "bindings", "policies") for each in found[part]}

    def ready(self):
        """Return the number of messages in each queue."""
        self.vhost.reconnect()
        return {queue: self.vhost.ready(queue) for queue in self.vhost.topology().queues}

    def run(self, *runs):
        """Play these runs at the same time, and return the first."""
        with ThreadPoolExecutor() as pool:
            self.log += pool.map(lambda each: each.play(self.vhost, self.ports), runs)
        for run in runs:
            for problem in run.lilyq.problems:
                self.complain(*problem)
        return runs[0]

    def play(self):
        for policy in self.history.provided:
            broker.api("PUT", self.path_of(policy), CATCH_ALL | {"definition": policy.definition})
            self.draws[f"provider's {policy.kind} with {min(policy.definition)}"] += 1
        commits = iter(self.history.commits)
        for commit in commits:
            group = [commit, *itertools.islice(commits, commit.way == "beside the next")]
            self.commit = group[-1]
            self.log += group
            self.totals["commits"] += len(group)
            if commit.way == "skip":
                self.totals["skipped"] += 1
                continue
            for each in group:
                self.prepare(each)
            self.deploy(group)
            if not self.foreign:
                self.add_foreign_objects()
        self.clean_up()

    def add_foreign_objects(self):
        channel, bound = self.vhost.channel, self.history.owners[0].bound_queue
        channel.queue_declare("by-hand", durable=True)
        channel.exchange_declare("tenants", "direct", durable=True)
        self.foreign = {Queue("by-hand", CLASSIC), Exchange("tenants", "direct")}
        for exchange, key, queue in (SHARED, "by-hand", "by-hand"), ("tenants", "tenant7", bound):
            channel.queue_bind(queue, exchange, key)
            self.foreign.add(Binding(exchange, key, queue))
            self.foreign_routes[exchange, key] = {queue}
        # The diff of entries notes the application's binding from now on.
        for deployed in self.deployed.values():
            if deployed.diff is not None:
                self.check_diff(deployed, has_synced=True)

    def path_of(self, policy):
        resource = "policies" if policy.kind == "policy" else "operator-policies"
        return f"{resource}/{self.vhost.name}/{policy.name}"

    def reuse_spent_names(self, stranger, deployed):
        """Declare a queue with messages under each retired name whose queue is deleted."""
        spent = sorted(set(deployed.file.retired) - self.ready().keys())
        channel, exchange = self.vhost.channel, stranger.exchange
        if not spent:
            return
        if stranger.apply == "before":
            self.apply_without_names(deployed, "before")
        if not exchange.startswith("amq."):
            channel.exchange_declare(exchange, "direct", durable=True)
            self.foreign.add(Exchange(exchange, "direct"))
        for queue in spent:
            self.log.append(f"a stranger declares '{queue}', and binds it to '{exchange}'")
            channel.queue_declare(queue, durable=True)
            channel.queue_bind(queue, exchange, queue)
            self.foreign |= {Queue(queue, CLASSIC), Binding(exchange, queue, queue)}
            self.foreign_routes[exchange, queue] = {queue}
            self.messages.fill(f"the stranger's '{queue}'", (exchange, queue), queue, BACKLOG)
            self.draws[f"spent name reused at {exchange}"] += 1
        if stranger.apply == "after":
            self.apply_without_names(deployed, "after")

    def apply_without_names(self, deployed, when):
        self.draws[f"apply without a spent name {when} its reuse"] += 1
        run = self.run(Run(deployed.owner, File(deployed.file), "apply"))
        if run.status != DONE:
            self.fail("status", f"exit {run.status}: {run.result.last_line}")

    def clean_up(self):
        """Deploy the last files. Once all queues are empty, nothing else may remain."""
        last = {each.owner: each.file for each in self.history.commits}
        self.log.append("the last files")
        self.draws["retired names"] += sum(len(file.retired) for file in last.values())
        for owner, file in last.items():
            if self.deployed[owner].begun or self.deployed[owner].file != file:
                self.verify([self.sync(owner, file)])
        self.log.append("all queues are emptied")
        for owner, file in last.items():
            self.consume(self.deployed[owner].versions)
            self.verify([self.sync(owner, file)])
        self.consume(self.ready())

    def consume(self, queues):
        for queue in sorted(self.ready().keys() & queues):
            if lack := self.messages.consume(queue):
                self.fail("lost", lack)

    def prepare(self, commit):
        """Consume and publish before a deployment, unless an earlier one is unfinished."""
        deployed, planned = self.deployed[commit.owner], queues_of(commit.file)
        if not deployed.is_settled:
            return

        def is_drawn(queue, purpose, share):
            seed = f"{self.history.seed} {commit.number} {queue} {purpose}"
            return random.Random(seed).random() < share

        self.consume({queue for queue in deployed.versions
                      if is_drawn(queue, "consume", commit.emptied)})
        if commit.stranger:
            self.reuse_spent_names(commit.stranger, deployed)
        if commit.has_wrong_file:
            stranger = replace(commit.file[0], name="stranger", keys=("other",), renamed_from="")
            self.expect_refusal(Run(commit.owner, File([stranger]), *SYNC), "unrelated file")
        leaving = {each.name for each in deployed.file} - planned.keys() - {
            *deployed.renames(commit.file), *self.other(deployed).versions}
        if commit.has_consumer and leaving:
            channel = self.vhost.connect()
            self.consume({queue := min(leaving)})
            channel.basic_consume(queue, lambda *_: None)
            self.expect_refusal(Run(commit.owner, commit.file, *SYNC), "consumers")
            broker.disconnect(channel)
            broker.wait_until(lambda: not self.vhost.channel.queue_declare(
                queue, passive=True).method.consumer_count, "the consumer has left")
        filled = {queue: each for queue, each in queues_of(deployed.file).items()
                  if is_drawn(queue, "fill", commit.backlog)}
        delays = [queue for queue, each in filled.items() if queue in each.delays]
        for queue, each in filled.items():
            if queue not in delays:
                self.fill(commit, each, queue, each.name in leaving)
        if filled and is_drawn("", "look", 0.5):
            self.look(commit)
        for queue in delays:  # last, so that their messages still wait when the run begins
            self.fill(commit, filled[queue], queue, filled[queue].name in leaving)

    def look(self, commit):
        for option in "--preview", "--dry-run":
            run = self.run(Run(commit.owner, commit.file, "sync", option))
            if run.status not in (DONE, DRIFT, REFUSED):
                self.complain("dry run", f"exit {run.status}: {run.result.last_line}")

    def fill(self, commit, subscriber, queue, is_leaving):
        route, home = (subscriber.exchange, subscriber.keys[0]), subscriber.name
        if queue == subscriber.dlq:
            route, home = subscriber.dlq_route, queue
        elif queue in subscriber.delays:
            route = subscriber.delays[queue][1]
            if subscriber.delay == LONG_DELAY:
                if not is_leaving or commit.way in UNFINISHED:
                    return  # a replacement would wait for the delay
                self.held.add(queue)
        if not self.messages.fill(f"the backlog of '{queue}' at commit {commit.number}",
                                  route, home, BACKLOG):
            self.fail("route", f"{route} leads to no queue")

    def other(self, deployed):
        return self.deployed[self.history.other(deployed.owner)]

    @contextlib.contextmanager
    def publishing(self, commits):
        """Publish to each route that is open before, during and after these commits."""
        routes, files = dict(self.foreign_routes), {each.owner: each.file for each in commits}
        for owner, deployed in self.deployed.items():
            routes |= deployed.lasting_routes(files.get(owner, deployed.file),
                                              commits[0].way == "only")
        if not (routes and commits[0].has_publisher):
            yield
            return
        groups = {f"those for {route} during commit {commits[0].number}": route for route in routes}
        self.messages.homes |= {group: set(routes[route]) for group, route in groups.items()}
        ledger = self.messages.ledger
        enough = len(ledger.messages) + len(groups)
        with self.applications:
            self.applications.enter_context(
                live_apps.Publisher(self.vhost, ledger, groups, INTERVAL))
            broker.wait_until(lambda: len(ledger.messages) > enough, "the publisher runs")
            yield

    def begin(self, owner, file, *command, **options):
        """Return a run that may change the broker."""
        self.deployed[owner].begin(file)
        self.messages.follow(self.deployed[owner].renames(file))
        return Run(owner, file, *command, **options)

    def deploy(self, commits):
        commit = commits[0]
        owner, file, way = commit.owner, commit.file, commit.way
        finished = []
        with self.publishing(commits):
            if len(commits) == 2:
                finished = self.sync_side_by_side(commits)
            elif way == "beside the next":
                finished = [self.sync(owner, file)]
            elif way == "two at once":
                self.sync_twice(owner, file)
            elif way.startswith("kill"):
                run = self.attempt(owner, file, *SYNC, kill=commit.kill)
                finished = [run] * (run.status == DONE)
            elif way == "only":
                self.deployed[owner].was_partial = True
                self.attempt(owner, file, *SYNC, "--only", commit.only)
            elif way != "sync":
                self.attempt(owner, file, way.partition(",")[0])
            if not finished and way.endswith(("sync", "at once")):
                finished = [self.sync(owner, file)]
        if finished:
            self.verify(finished)

    def sync_side_by_side(self, commits):
        """Both owners deploy at once. A refusal is judged when its run is repeated alone."""
        ours, theirs = (self.deployed[each.owner].leaving(each.file) for each in commits)
        coming = set().union(*(objects_in(each.file) - objects_in(self.deployed[each.owner].file)
                               for each in commits))
        runs = [self.begin(each.owner, each.file, *SYNC) for each in commits]
        self.run(*runs)
        self.totals["runs at once"] += len(runs)
        if (ours | theirs) & coming and any(run.status in (DRIFT, PARTLY) for run in runs):
            # One of them may delete an exchange just as the other begins to use it.
            self.totals["races for an exchange"] += 1
            return [self.sync(run.owner, run.file) for run in runs]
        # If both drop an exchange, each sees that the other lists it, and neither review has its
        # deletion. It must be the only drift, and the next syncs must delete it.
        unreviewed = {f"exchange '{each.name}'"
                      for each in ours & theirs & exported_objects(self.export())}
        for run in runs:
            drift = set(re.findall(r"^  [-+~] (\D.*?)(?:: |$)",
                                   run.result.stderr.rpartition("lilyq: synced")[2], re.MULTILINE))
            if run.status not in (DONE, REFUSED) and not (
                    run.status == DRIFT and drift and drift <= unreviewed):
                self.fail("status", f"exit {run.status} beside the other owner's run")
        if unreviewed:
            self.totals["exchanges dropped by both"] += len(unreviewed)
            return [self.sync(run.owner, run.file, run if run.status == REFUSED else None)
                    for run in runs]
        return [run if run.status == DONE else self.sync(run.owner, run.file, run) for run in runs]

    def sync_twice(self, owner, file):
        """One of two equal runs may find the other's lock or changes; a third must succeed."""
        runs = [self.begin(owner, file, *SYNC) for _ in range(2)]
        self.run(*runs)
        self.totals["runs at once"] += 2
        for run in runs:
            if run.status == REFUSED:
                self.refusals["beside an equal run"] += 1
            elif run.status != DONE:
                self.complain("two at once", f"exit {run.status}")

    def causes(self, run):
        """Return the kinds of refusal that the state of the broker justifies, with the queues."""
        deployed, planned, ready = self.deployed[run.owner], queues_of(run.file), self.ready()
        former = {new: old for old, new in deployed.renames(run.file).items() if old in ready}
        known = deployed.versions.keys() & ready.keys()
        present = exported_objects(self.export())
        bound = {each.destination for each in present if isinstance(each, Binding)}
        found = {
            "retired queue returns changed": known & {*planned, *former.values()} - bound,
            "unrelated file": known if known and not known & {*planned, *renames_of(run.file)}
            else (),
            "unfinished migration": {queue for queue in deployed.versions
                                     if queue + TEMPORARY in ready and queue not in planned},
            "dead-letter route": {
                queue for each in run.file if not each.dead_letters
                for queue in (each.name, former.get(each.name))
                if any(old.dead_letters for old in deployed.versions.get(queue, ()))
                and (ready.get(queue) or ready.get(f"{queue}{TEMPORARY}"))}}
        routes = {each[:2] for each in objects_in(run.file) - present if isinstance(each, Binding)}
        givers = known & {each.destination for each in present - objects_in(run.file)
                          if isinstance(each, Binding) and each[:2] in routes}
        if run.command[0] == "sync":
            found["unnamed rename"] = givers - {*planned, *former.values()}
        if run.command[0] != "sync" or "--only" in run.command:
            found["half a rename or move"] = givers | {
                old for new, old in former.items()
                if run.command[0] == "apply" and new not in ready}
        if run.command[0] == "migrate" and "--policies" not in run.command:
            found["migrate changes no policy"] = {
                each.name for each in objects_in(run.file) - present if isinstance(each, Policy)
            } & {each.name for each in present if isinstance(each, Policy)}
        if run.command[0] == "apply":
            wanted = objects_in(run.file)
            names = {each.name for each in wanted if isinstance(each, (Queue, Policy))}
            found["apply cannot replace"] = names & {
                each[0] for each in present - wanted}
        if "--only" in run.command:
            found["binding outside --only"] = {
                each.destination for each in objects_in(run.file) - present
                if isinstance(each, Binding) and each.destination not in run.command}
        return {kind: queues for kind, queues in found.items() if queues}

    def refused(self, run, before, kinds):
        """Check and count a refusal; return its kind."""
        if changed := before ^ self.snapshot():
            self.complain("refusal", f"it changed {sorted(changed)}")
        text = " ".join(run.result.stderr.split())
        for kind in kinds:
            if re.search(REFUSALS[kind], text):
                self.refusals[kind] += 1
                return kind
        return self.fail("refusal", f"no cause: {run.result}")

    def expect_refusal(self, run, kind):
        before = self.snapshot()
        if self.run(run).status != REFUSED:
            self.fail("guard", f"exit {run.status} in spite of the {kind}")
        self.refused(run, before, [kind, *self.causes(run)])

    def attempt(self, owner, file, *command, **options):
        """Run a command until it is done or killed, with the remedy for each refusal."""
        deployed, remedied = self.deployed[owner], set()
        while True:
            before, earlier = self.snapshot(), list(deployed.begun)
            run = self.run(self.begin(owner, file, *command, **options))
            if run.status == -signal.SIGKILL and run.kill_at:
                self.totals["kills"] += 1
                self.vhost.await_no_locks()
                return run
            # With --only, a queue outside the run may need what the run would delete.
            if run.status == DONE or run.status == DRIFT and "--only" in command:
                return run
            if run.status != REFUSED:
                self.fail("status", f"exit {run.status}: {run.result.last_line}")
            causes = self.causes(run)
            kind = self.refused(run, before, [each for each in causes if each not in remedied])
            remedied.add(kind)
            if kind == "unrelated file":
                command += ("--force-owner",)
            elif kind == "unnamed rename":
                command += tuple(word for queue in causes[kind] for word in ("--retire", queue))
            elif kind == "retired queue returns changed":
                self.applications.close()
                command += ("--publishers-stopped",)
            elif kind == "unfinished migration":
                self.attempt(owner, next(each for each in reversed(earlier)
                                         if causes[kind] <= queues_of(each).keys()), *SYNC)
            elif kind == "dead-letter route":
                self.applications.close()
                self.consume(causes[kind])
            else:
                return run

    def sync(self, owner, file, refused=None):
        """Return a finished sync. A run that was refused must be refused alone, too."""
        count = self.refusals.total()
        run = self.attempt(owner, file, *SYNC)
        if refused and self.refusals.total() == count:
            self.complain("refusal", f"only beside the other owner: {refused.result}")
        return run

    def verify(self, runs):
        """Check the broker after the finished syncs of one owner or of both."""
        self.totals["syncs"] += len(runs)
        ready, found = self.ready(), exported_objects(self.export())
        for run in runs:
            deployed = self.deployed[run.owner]
            if self.other(deployed).is_settled:
                deployed.forget(self.other(deployed).file)
            deployed.finish(run.file, ready)
            deployed.spare(found, self.other(deployed))
            self.totals["syncs with retired queues"] += any(
                ready[queue] for queue in deployed.versions.keys() - queues_of(run.file).keys())
        self.check_objects(found)
        self.check_provided()
        for deployed in self.deployed.values():
            has_synced = any(run.owner == deployed.owner for run in runs)
            if has_synced or deployed.is_settled and not deployed.spared:
                self.check_diff(deployed, has_synced)
        for run in runs:
            again = self.run(Run(run.owner, run.file, *SYNC))
            if again.status != DONE or again.writes:
                self.complain("repeat", f"exit {again.status} after {again.writes}")
        self.end_long_delays(runs)

    def check_objects(self, found):
        required, allowed = set(self.foreign), set(self.foreign)
        for deployed in self.deployed.values():
            allowed |= deployed.allowed
            if not deployed.begun:
                required |= deployed.required
                continue
            required -= {each for each in self.foreign  # it may be on a temporary queue
                         if isinstance(each, Binding) and each.destination in deployed.versions}
            begun = set().union(*map(objects_in, deployed.begun))
            allowed |= deployed.owner.with_policies(begun, broker.version())
            # What an unfinished run makes for itself has the name of one of its queues.
            allowed |= {each for each in found
                        if any(re.search(rf"\b{queue}\b", str(each).replace("\\", ""))
                               for queue in deployed.versions)
                        or str(each[0]).startswith("lilyq.migrate.")}
        existing = {each.name for each in found if isinstance(each, Queue)}
        allowed |= self.policies_of_provider(found, existing)
        missing, left_over = required - found, found - allowed
        for check, objects in ("missing", missing), ("left over", left_over):
            if objects:
                self.complain(check, "\n".join(sorted(map(str, objects))))
        if missing or left_over:
            raise Failure

    def policies_of_provider(self, found, existing):
        """Return them, and the copies by which a retired queue escapes their expiry."""
        retired = {queue for deployed in self.deployed.values() for queue in deployed.versions
                   if deployed.begun or queue in existing - queues_of(deployed.file).keys()}
        names = {each.name for each in self.history.provided}
        return {each for each in found if isinstance(each, Policy) and (
            each.name in names or names and each.name.startswith("lilyq.retired.")
            and any(re.search(each.pattern.replace(r"\z", r"\Z"), queue) for queue in retired))}

    def check_provided(self):
        """A provider's policy stays as it was set, and is on no list."""
        for policy in self.history.provided:
            expected = CATCH_ALL | {"name": policy.name, "definition": policy.definition}
            found = broker.api("GET", self.path_of(policy).rpartition("/")[0])
            if not any(expected.items() <= each.items() for each in found):
                self.fail("provider", f"'{policy.name}' is changed or gone: {found}")
            for owner in self.deployed:
                if any(policy.name in line.split() for part in parts_of(self.vhost.name, owner.name)
                       for line in lines_of(part)):
                    self.fail("provider", f"'{owner.name}' lists '{policy.name}'")

    def check_diff(self, deployed, has_synced):
        run = self.run(Run(deployed.owner, deployed.file, "diff"))
        # The figures of a queue appear once the broker has statistics for it.
        text = re.sub(r"[;,]? \d+ (message|consumer)s?", "", run.result.stdout)
        if run.status != DONE:
            self.complain("diff" if has_synced else "other diff", f"exit {run.status}")
        elif not has_synced and text != deployed.diff:
            self.complain("other diff", f"it was:\n{deployed.diff}")
        deployed.diff = text

    def end_long_delays(self, runs):
        """Reject the messages, which sends them where their expiry would, and sync again."""
        held, self.held = self.held & self.ready().keys(), set()
        channel = self.vhost.channel
        for queue in held:
            while method := channel.basic_get(queue)[0]:
                channel.basic_reject(method.delivery_tag, requeue=False)
        self.check_messages(runs)
        if again := [self.sync(run.owner, run.file) for run in runs
                     if held & self.deployed[run.owner].versions.keys()]:
            self.verify(again)

    def check_messages(self, runs):
        """Count them, except where an unfinished run may have them in a temporary queue."""
        unsure = {queue for owner, deployed in self.deployed.items() for queue in deployed.versions
                  if deployed.begun and all(run.owner != owner for run in runs)}
        for lack in self.messages.shortfalls(set(self.ready()), unsure):
            self.fail("lost", lack)
