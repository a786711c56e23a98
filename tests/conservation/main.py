"""Runs seeded scenarios side by side, each in its own virtual host, and prints TAP.

scenario.py draws a scenario, state.py builds it, trial.py runs a command of
commands.py on it, and checks.py judges the result. A seed fixes the scenario, but
not the broker's timing. Start this program through conservation.t or cluster.t.
"""

import argparse
import collections
import os
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed

import broker
import checks
import cluster
import marks
from cluster_trial import ClusterTrial
from commands import COMMANDS
from scenario import draw
from state import new_site
from trial import Trial

OUTCOMES = ("completed", "refused", "rolled back", "stopped", "killed")

Verdict = collections.namedtuple("Verdict", "scenario outcome problems details")


def seed_range(text):
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def parse_arguments(jobs=30):
    parser = argparse.ArgumentParser(prog="conservation.t", description=__doc__)
    parser.add_argument("seeds", nargs="*", type=seed_range, metavar="SEED|FIRST-LAST",
                        default=list(map(seed_range, os.environ.get("SEEDS", "").split())))
    parser.add_argument("-c", "--command", action="append", choices=COMMANDS,
                        help="only the seeds that draw this command; may be repeated")
    parser.add_argument("-j", "--jobs", type=int, default=jobs, help="scenarios at a time")
    parser.add_argument("-l", "--list", action="store_true", help="only print the scenarios")
    parser.add_argument("-v", "--verbose", action="store_true",
                        help="show details of scenarios that pass, too")
    return parser.parse_args()


def judge(scenario, its_round=None):
    """Play a scenario and return its verdict."""
    start = time.monotonic()
    results = []
    try:
        with new_site(scenario) as site:
            trial = ClusterTrial(site, its_round) if its_round else Trial(site)
            results = trial.results
            trial.play()
            problems = checks.problems(trial)
    except Exception:  # fails this scenario, and lets the others finish
        return Verdict(scenario, "not judged", [("harness", traceback.format_exc())], results[-3:])
    finally:
        if its_round:
            its_round.release(scenario)
    sent = collections.Counter(message.group for message in site.ledger.confirmed())
    found = collections.Counter(delivery.queue for delivery in trial.census.deliveries)
    in_service = all(check != "service" for check, _ in problems)
    return Verdict(scenario, trial.outcome if in_service else "out of service", problems, [
        *results[-3:], f"confirmed: {counts(sent)}", f"found: {counts(found)}",
        f"fault met: {trial.fault or 'none'}; took {time.monotonic() - start:.0f} s"])


def counts(counter):
    return ", ".join(f"{count} {name}" for name, count in counter.items()) or "none"


def comment(text):
    for line in str(text).splitlines():
        print(f"# {line}")


def report(number, verdict, verbose):
    status = "not ok" if verdict.problems else "ok"
    print(f"{status} {number} - {verdict.scenario}: {verdict.outcome}")
    for check, text in verdict.problems:
        comment(f"FAILED {check}: {text}")
    if verdict.problems or verbose:
        for detail in verdict.details:
            comment(detail)
    sys.stdout.flush()


def summarize(verdicts, outcomes=OUTCOMES):
    tally = collections.Counter(dict.fromkeys(outcomes, 0))
    tally.update(verdict.outcome for verdict in verdicts)
    comment(f"{len(verdicts)} scenarios: {counts(tally)}")
    comment(marks.summary())
    failed = collections.defaultdict(set)
    for verdict in verdicts:
        for check, _ in verdict.problems:
            failed[check].add(verdict.scenario.seed)
    for check, seeds in sorted(failed.items()):
        comment(f"seeds that fail {check}: {' '.join(map(str, sorted(seeds)))}")


def play_all(scenarios, pool):
    """Yield the future verdicts as they are reached."""
    if not broker.nodes():
        yield from as_completed([pool.submit(judge, each) for each in scenarios])
        return
    for its_round in cluster.rounds(scenarios):
        futures = [pool.submit(judge, each, its_round) for each in its_round.scenarios]
        its_round.run()
        yield from as_completed(futures)


def main():
    options = parse_arguments()
    draw_one = cluster.draw_on_cluster if broker.nodes() else draw
    scenarios = [draw_one(seed) for seeds in options.seeds for seed in seeds]
    scenarios = [each for each in scenarios if each.command in (options.command or COMMANDS)]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    print(f"1..{len(scenarios)}", flush=True)
    verdicts = []
    pool = ThreadPoolExecutor(cluster.ROUND_SIZE if broker.nodes() else options.jobs)
    try:
        for future in play_all(scenarios, pool):
            verdicts.append(future.result())
            report(len(verdicts), verdicts[-1], options.verbose)
    finally:
        pool.shutdown(cancel_futures=True)
    summarize(verdicts)
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
