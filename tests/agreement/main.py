"""Plays edits of the files and their reverts, and checks that the commands agree."""

import collections
import os
import random
import re
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor

from harness import tap
from harness.fixture import fixture
from harness.seeded import Verdict, counts, parse_arguments, report

import table
from rules import Deployment

BACKLOG = [1, 2, 3]


class Scenario(collections.namedtuple("Scenario", "edits form owner seed", defaults=[None])):
    """Edits that are made at once, in one kind of file."""

    def __str__(self):
        return (f"seed {self.seed}: " * (self.seed is not None)
                + " and ".join(edit.name for edit in self.edits)
                + f" ({self.form}, {'an' if self.owner else 'no'} owner)")


def fits(edit, form):
    return "policy" not in edit.change or form == "beside a policy"


def singles(is_sample):
    """Yield each edit in each kind of file; for a sample, the kinds take turns."""
    for turn, edit in enumerate(table.EDITS):
        kinds = [kind for kind in table.KINDS if fits(edit, kind[0])]
        for kind in [kinds[turn % len(kinds)]] if is_sample else kinds:
            yield Scenario([edit], *kind)


def pair(seed):
    draw = random.Random(seed)
    form, owner = draw.choice(table.KINDS)
    return Scenario(draw.sample([edit for edit in table.EDITS if fits(edit, form)], 2),
                    form, owner, seed)


def play(scenario, test, log):
    """Yield what breaks a rule, and add every run to `log`."""
    edits, form = scenario.edits, scenario.form
    old = table.changed(table.first_files(form, scenario.owner), *(edit.given for edit in edits))
    new = table.changed(old, *(edit.change for edit in edits))
    test.lilyq.require("apply", *table.write(old, form, test.file.parent))
    for queue in "mail", "bill":
        test.fill(BACKLOG, "", queue)
    # The printed command and the vectors take turns, so each meets every edit and every revert.
    turn = table.FORMS.index(form) + bool(scenario.owner)
    for step, files, edit in (("edit", (old, new), edits[0] if len(edits) == 1 else None),
                              ("revert", (new, old), None)):
        turn += 1
        deployment = Deployment(test, form, *files, by_vectors=turn % 2 == 0)
        yield from ((f"rule {rule}", f"{step}: {text}") for rule, text in deployment.play(edit))
        log += deployment.log
        if deployment.is_invalid:
            break
    queues = {each["name"] for each in test.vhost.statistics()}
    # Without an owner, nothing tells the revert of a rename from a new entry.
    for names in {"mail"}, {"bill", "invoice"}:
        numbers = [number for name in names & queues for number in test.take(name)]
        if numbers != BACKLOG:
            yield "messages", f"{sorted(names)} have {numbers}"


def judge(scenario, verbose, player=play):
    log = []
    try:
        with fixture() as test:
            problems = list(player(scenario, test, log))
    except Exception:  # fails this scenario, and lets the others finish
        problems = [("harness", traceback.format_exc())]
    return Verdict(scenario, "disagree" if problems else "agree", problems,
                   [f"{result}\n{result.stdout[:2000]}" for result in log if verbose])


def play_all(scenarios, verdict_of, options):
    """Play or list the scenarios that EDITS chooses. Print TAP, and return the exit status."""
    scenarios = [each for each in scenarios if re.search(os.environ.get("EDITS", ""), str(each))]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    tap.plan(len(scenarios))
    broken = collections.Counter()
    with ThreadPoolExecutor(options.jobs) as pool:
        for verdict in pool.map(lambda each: verdict_of(each, options.verbose), scenarios):
            report(verdict, options.verbose)
            broken.update({rule for rule, _ in verdict.problems})
    tap.comment(f"scenarios that break a rule: {counts(dict(sorted(broken.items())))}")
    return tap.done()


def main():
    options = parse_arguments(jobs=8)
    is_sample = "SAMPLE" in os.environ
    scenarios = [] if options.seeds else list(singles(is_sample))
    for seeds in options.seeds or [range(1, 5 if is_sample else 41)]:
        scenarios += map(pair, seeds)
    return play_all(scenarios, judge, options)


if __name__ == "__main__":
    sys.exit(main())
