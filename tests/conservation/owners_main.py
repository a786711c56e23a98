"""Plays the histories of owners_history.py and owners_scope_history.py side by side. Prints TAP.

Start this program through owners.t.
"""

import collections
import contextlib
import os
import sys
import time
import traceback
import types
from concurrent.futures import ThreadPoolExecutor, as_completed

from harness import broker, tap
from harness.balancer import balanced
from harness.fixture import watched_threads
from harness.seeded import Verdict, counts, parse_arguments, report, seed_range, summarize

from owners_history import History
from owners_scope_history import ScopeHistory
from owners_scope_site import Site
from owners_scope_trial import ScopeTrial
from owners_trial import Failure, Trial

# A kind of history. `place` returns the part of the broker that a history is played in.
Kind = collections.namedtuple("Kind", "history trial place default_seeds")
KINDS = {"teams": Kind(History, Trial, lambda _: broker.Vhost("owners"), "1 13 28 43"),
         "environments": Kind(ScopeHistory, ScopeTrial, lambda each: Site(each.suffix), "64 120")}
DEFAULT_COMMITS = 8  # without seeds, the histories end early


def judge(kind, history):
    """Play a history; return its verdict, and its counts by heading."""
    start, outcome, entrance = time.monotonic(), "stopped", types.SimpleNamespace(ports={})
    with kind.place(history) as place, (
            balanced(entrance) if broker.nodes() else contextlib.nullcontext()):
        trial = kind.trial(history, place, entrance.ports)
        try:
            with watched_threads(), contextlib.suppress(Failure):
                trial.play()
                outcome = "completed"
        except Exception:  # fails this history, and lets the others finish
            trial.problems.append(("harness", traceback.format_exc()))
    tallies = trial.tallies()
    details = [*trial.log, describe(tallies), f"took {time.monotonic() - start:.0f} s"]
    return Verdict(history, outcome, trial.problems, details), tallies


def describe(tallies):
    return "\n".join(f"{heading}: {counts(dict(sorted(tally.items())))}"
                     for heading, tally in tallies.items())


def main():
    options = parse_arguments(jobs=6)
    kinds = [KINDS[name] for name in os.environ.get("KINDS", "").split() or KINDS]
    histories = [(kind, kind.history(seed)) for kind in kinds
                 for seeds in options.seeds or map(seed_range, kind.default_seeds.split())
                 for seed in seeds]
    for _, history in [] if options.seeds else histories:
        del history.commits[DEFAULT_COMMITS:]
    if options.list:
        for _, history in histories:
            print(history, *history.commits * options.verbose, sep="\n  ")
        return 0
    tap.plan(len(histories))
    verdicts, tallies = [], collections.defaultdict(collections.Counter)
    with ThreadPoolExecutor(options.jobs) as pool:
        for future in as_completed([pool.submit(judge, *each) for each in histories]):
            verdict, its_tallies = future.result()
            verdicts.append(verdict)
            for heading, tally in its_tallies.items():
                tallies[heading].update(tally)
            report(verdict, options.verbose)
    summarize(verdicts, outcomes=())
    tap.comment(describe(tallies))
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
