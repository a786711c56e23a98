"""The command line, the verdicts and the summary of tests whose scenarios a seed draws."""

import argparse
import collections
import os
import sys

from harness import marks, tap

OUTCOMES = ("completed", "refused", "rolled back", "stopped", "killed")

Verdict = collections.namedtuple("Verdict", "scenario outcome problems details")


def seed_range(text):
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def parse_arguments(jobs=30, commands=()):
    """Return the options of the running program, whose scenarios may draw one of `commands`."""
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__)
    parser.add_argument("seeds", nargs="*", type=seed_range, metavar="SEED|FIRST-LAST",
                        default=list(map(seed_range, os.environ.get("SEEDS", "").split())))
    if commands:
        parser.add_argument("-c", "--command", action="append", choices=commands,
                            help="only the seeds that draw this command; may be repeated")
    parser.add_argument("-j", "--jobs", type=int, default=jobs, help="scenarios at a time")
    parser.add_argument("-l", "--list", action="store_true", help="only print the scenarios")
    parser.add_argument("-v", "--verbose", action="store_true",
                        help="show details of scenarios that pass, too")
    return parser.parse_args()


def counts(counter):
    return ", ".join(f"{count} {name}" for name, count in counter.items()) or "none"


def report(verdict, verbose):
    tap.result(not verdict.problems, f"{verdict.scenario}: {verdict.outcome}")
    for check, text in verdict.problems:
        tap.comment(f"FAILED {check}: {text}")
    if verdict.problems or verbose:
        for detail in verdict.details:
            tap.comment(detail)


def summarize(verdicts, outcomes=OUTCOMES):
    tally = collections.Counter(dict.fromkeys(outcomes, 0))
    tally.update(verdict.outcome for verdict in verdicts)
    tap.comment(f"{len(verdicts)} scenarios: {counts(tally)}")
    tap.comment(marks.summary())
    failed = collections.defaultdict(set)
    for verdict in verdicts:
        for check, _ in verdict.problems:
            failed[check].add(verdict.scenario.seed)
    for check, seeds in sorted(failed.items()):
        tap.comment(f"seeds that fail {check}: {' '.join(map(str, sorted(seeds)))}")
