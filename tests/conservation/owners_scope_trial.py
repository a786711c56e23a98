"""Plays a history of owners_scope_history.py, and compares the broker with the model.

After each sync, the topology, message counts, limits, users and permissions of all environments
must match, and the other environments' lists must be unchanged. A run must say that it adopts
queues, and name the queues that another owner keeps. A dry run, a refused run and a second sync
must change nothing.
"""

import collections
import os
import time

from harness.program import DONE, REFUSED

from advice import DRIFT
from owners_runs import Run
from owners_scope_files import Pipeline
from owners_scope_history import Chore, Refusal
from owners_scope_model import RECORDS, Backlog, Limit
from owners_scope_site import has_record_copy, vhost_named
from owners_trial import SYNC, Failure

RELEASED = os.environ.get("RELEASED")  # the program of release 0.7.0
LAG = 3  # seconds for which a node may show an earlier state


def listing(facts, found):
    return "".join(sorted(f"\n  {'found' if each in found else 'lacks'} in {each.place}: "
                          f"{each.thing}" for each in facts))


def check_of(fact, sync):
    """Name the check that fails if the broker and the model disagree about a fact."""
    if isinstance(fact.thing, Backlog):
        return "messages"
    if isinstance(fact.thing, Limit):
        return "limits"
    if fact in sync.effect.own:
        return "missing" if fact in sync.after else "left over"
    if fact.place == RECORDS:
        return "others' records"
    return "unclaimed objects" if fact.place in sync.effect.reach else "other vhosts"


class ScopeTrial:
    """One history on one broker."""

    def __init__(self, history, site, ports):
        self.history, self.site, self.ports = history, site, ports
        self.commit = None
        self.deployed = {}  # the virtual hosts with each environment's topology, by its home
        self.log, self.problems = [], []
        self.totals, self.draws = collections.Counter(), collections.Counter()

    def complain(self, check, text):
        self.problems.append((check, f"{self.commit}: {text}"))

    def tallies(self):
        return {"environments": self.totals, "draws": self.draws}

    def play(self):
        for self.commit in self.history.commits:
            self.log.append(self.commit)
            self.totals["commits"] += 1
            self.draws.update(self.commit.draws)
            for step in self.commit.steps:
                if isinstance(step, Chore):
                    self.log.append(f"operator: {step.method}{step.arguments}")
                    getattr(self.site, step.method)(*step.arguments)
                elif isinstance(step, Refusal):
                    self.expect_refusal(step)
                else:
                    self.deploy(step)

    def run(self, sync, *command):
        run = Run(Pipeline(sync.environment, sync.owner), sync.environment, *command,
                  program=sync.is_old and RELEASED)
        self.log.append(run.play(vhost_named(sync.environment.home), self.ports))
        if not run.program:  # the dry runs of release 0.7.0 do mark messages
            for problem in run.lilyq.problems:
                self.complain(*problem)
        return run

    def deploy(self, sync):
        self.site.vhosts |= sync.environment.vhosts
        self.deployed[sync.environment.home] = set(sync.environment.topology)
        lists = self.other_lists(sync)
        options = ["--force-owner"] * sync.is_forced
        if sync.effect.kept:
            self.check_kept(sync, self.check_diff(sync, may_drift=(
                sync.before != sync.after or sync.effect.creates_vhost)))
        if sync.has_dry_run:
            self.check_dry_run(sync, options)
        run = self.run(sync, *SYNC, *options)
        self.check_result(sync, run)
        if (found := self.other_lists(sync)) != lists:
            self.complain("other lists", listing(found ^ lists, found))
        self.check_review(sync, run)
        self.check_diff(sync)
        again = self.run(sync, *SYNC)
        if again.status != DONE or again.writes:
            self.complain("repeat", f"exit {again.status} after {again.writes}")
            self.check_result(sync, again)
        if sync.is_old and not RELEASED:
            self.site.make_lists_old(sync.effect.reach, sync.owner)
        self.totals.update({"syncs": 1, "objects removed": len(sync.before - sync.after),
                            "objects outside compared": len(sync.after - sync.effect.own)})

    def expect_refusal(self, refusal):
        self.site.vhosts |= refusal.environment.vhosts
        vhosts = self.site.existing()
        before = refusal.facts | self.site.lists(vhosts)
        run = self.run(refusal, *SYNC)
        found = self.settled_facts(refusal.facts) | self.site.lists(vhosts)
        if run.status != REFUSED or found != before or self.site.existing() != vhosts:
            self.complain("guard", f"exit {run.status}{listing(found ^ before, found)}")
            raise Failure

    def other_lists(self, sync):
        """A run may keep a copy of its records where its owner's name has no other list."""
        others = set().union(*self.deployed.values()) - sync.effect.reach
        copies = {(vhost, sync.owner) for vhost in others - sync.effect.listed
                  if has_record_copy(vhost, sync.owner, sync.environment.home)}
        return {each for each in self.site.lists(others)
                if (each.place, each.thing.owner) not in copies}

    def settled_facts(self, expected):
        deadline = time.monotonic() + LAG
        while (found := self.site.facts()) != expected and time.monotonic() < deadline:
            time.sleep(0.5)
        return found

    def check_result(self, sync, run):
        """The broker has exactly what the model has. A run that failed may leave its own work."""
        found, wrong = self.settled_facts(sync.after), collections.defaultdict(set)
        for fact in found ^ sync.after:
            if run.status in (DONE, DRIFT) or fact not in sync.effect.own:
                wrong[check_of(fact, sync)].add(fact)
        for check, facts in sorted(wrong.items()):
            self.complain(check, listing(facts, found))
        if run.status != DONE:
            self.complain("status", f"exit {run.status}: {run.result.last_line}")
        if wrong or run.status != DONE:
            raise Failure

    def check_dry_run(self, sync, options):
        """It may probe permissions with writes, so the state is compared instead."""
        before = sync.before | self.site.lists(self.site.existing())
        run = self.run(sync, "sync", "--dry-run", *options)
        found = self.settled_facts(sync.before) | self.site.lists(self.site.existing())
        self.totals["dry runs"] += 1
        if found != before or run.status not in (DONE, DRIFT):
            self.complain("dry run", f"exit {run.status}{listing(found ^ before, found)}")
        else:
            self.check_review(sync, run)

    def check_diff(self, sync, may_drift=False):
        run = self.run(sync, "diff")
        if run.status != DONE and not (may_drift and run.status == DRIFT):
            self.complain("diff", f"exit {run.status}")
        return run

    def check_review(self, sync, run):
        self.check_kept(sync, run)
        text = run.result.stdout + run.result.stderr
        if sync.effect.adopted and not sync.is_old and "adopt" not in text.lower():
            self.complain("silent adoption", f"of {sorted(sync.effect.adopted)}")

    def check_kept(self, sync, run):
        """A queue that has left the file and stays is named, with the owner that keeps it."""
        text = run.result.stdout + run.result.stderr
        for queue, owner in () if sync.is_old else sorted(sync.effect.kept):
            if queue not in text or owner not in text or "nothing to do" in text:
                self.complain("silent keeping", f"{run.command[0]}: '{queue}' of '{owner}'")
