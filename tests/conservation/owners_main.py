"""Plays the histories of owners_history.py side by side. Prints TAP.

Start this program through owners.t.
"""

import collections
import contextlib
import sys
import time
import traceback
import types
from concurrent.futures import ThreadPoolExecutor, as_completed

import broker
from balancer import balanced
from main import Verdict, comment, counts, parse_arguments, report, seed_range, summarize
from owners_history import History
from owners_trial import Failure, Trial

DEFAULT_SEEDS = "13 28 43"
DEFAULT_COMMITS = 8  # without seeds, the histories end early


def judge(history):
    """Play a history; return its verdict, its counts and its refusals."""
    start, outcome, entrance = time.monotonic(), "stopped", types.SimpleNamespace(ports={})
    with broker.Vhost("owners") as vhost, (
            balanced(entrance) if broker.nodes() else contextlib.nullcontext()):
        trial = Trial(history, vhost, entrance.ports)
        try:
            with contextlib.suppress(Failure):
                trial.play()
                outcome = "completed"
        except Exception:  # fails this history, and lets the others finish
            trial.problems.append(("harness", traceback.format_exc()))
    totals = {**trial.totals, **trial.messages.totals()}
    details = [*trial.log, f"{counts(totals)}; took {time.monotonic() - start:.0f} s"]
    return Verdict(history, outcome, trial.problems, details), totals, trial.refusals


def main():
    options = parse_arguments(jobs=6)
    histories = [History(seed) for seeds in options.seeds or map(seed_range, DEFAULT_SEEDS.split())
                 for seed in seeds]
    for history in [] if options.seeds else histories:
        del history.commits[DEFAULT_COMMITS:]
    if options.list:
        for history in histories:
            print(history, *history.commits * options.verbose, sep="\n  ")
        return 0
    print(f"1..{len(histories)}", flush=True)
    verdicts, totals, refusals = [], collections.Counter(), collections.Counter()
    with ThreadPoolExecutor(options.jobs) as pool:
        for future in as_completed([pool.submit(judge, each) for each in histories]):
            verdict, its_totals, its_refusals = future.result()
            verdicts.append(verdict)
            totals.update(its_totals)
            refusals.update(its_refusals)
            report(len(verdicts), verdict, options.verbose)
    summarize(verdicts, outcomes=())
    comment(counts(totals))
    comment(f"refusals: {counts(refusals)}")
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
