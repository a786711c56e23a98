"""Runs seeded scenarios side by side, each in its own virtual host, and prints TAP.

scenario.py draws a scenario, state.py builds it, trial.py runs a command of
commands.py on it, and checks.py judges the result. A seed fixes the scenario, but
not the broker's timing. Start this program through conservation.t or cluster.t.

On a single broker, each seed also draws a scenario of room.py.
"""

import collections
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed

from harness import broker, tap
from harness.fixture import watched_threads
from harness.seeded import Verdict, counts, parse_arguments, report, summarize

import checks
import cluster
import room
from cluster_trial import ClusterTrial
from commands import COMMANDS
from scenario import draw
from state import new_site
from trial import Trial


def judge(scenario, its_round=None):
    """Play a scenario and return its verdict."""
    start = time.monotonic()
    results = []
    try:
        with new_site(scenario) as site, watched_threads():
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


def play_all(scenarios, pool):
    """Yield the future verdicts as they are reached."""
    if not broker.nodes():
        yield from as_completed([
            pool.submit(room.judge if each.command == room.COMMAND else judge, each)
            for each in scenarios])
        return
    for its_round in cluster.rounds(scenarios):
        futures = [pool.submit(judge, each, its_round) for each in its_round.scenarios]
        its_round.run()
        yield from as_completed(futures)


def main():
    commands = [*COMMANDS, room.COMMAND]
    options = parse_arguments(commands=commands)
    draws = [cluster.draw_on_cluster] if broker.nodes() else [draw, room.draw]
    scenarios = [draw_one(seed) for draw_one in draws for seeds in options.seeds for seed in seeds]
    scenarios = [each for each in scenarios if each.command in (options.command or commands)]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    tap.plan(len(scenarios))
    verdicts = []
    pool = ThreadPoolExecutor(cluster.ROUND_SIZE if broker.nodes() else options.jobs)
    try:
        for future in play_all(scenarios, pool):
            verdicts.append(future.result())
            report(verdicts[-1], options.verbose)
    finally:
        pool.shutdown(cancel_futures=True)
    summarize(verdicts)
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
