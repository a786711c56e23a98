"""Tries the right topologies and their slips concurrently, and prints verdicts and counts."""

import argparse
import contextlib
import queue
import re
import sys
import tempfile
import zlib
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

import slip_edits
import slip_files
import slip_trial
import slip_verdict
from harness import broker, tap
from slip_topologies import TOPOLOGIES

JOBS = 12  # a trial mostly waits

# What a sample would seldom draw: a loop, a stranded message, and a tie that always does harm.
RARE = {"neutral: rebind east to blue amber", "arguments: drop setting orders.wait x-message-ttl",
        "layered: add policy everything overflow at 5"}


def sample(slips):
    """Return always the same slips: two of each kind, two of each topology, and RARE."""
    groups = defaultdict(list)
    for slip in sorted(slips, key=lambda each: zlib.crc32(str(each).encode())):
        groups[slip.kind].append(str(slip))
        groups[slip.topology.name].append(str(slip))
    chosen = RARE.union(*(names[:2] for names in groups.values()))
    return [slip for slip in slips if str(slip) in chosen]


@contextlib.contextmanager
def observing(topologies):
    """Give an iterator of (the broker's trials, lilyq's report) for each topology."""
    with contextlib.ExitStack() as stack:
        clock = slip_trial.Clock(stack.enter_context(broker.Vhost("clock")))
        vhosts = stack.enter_context(contextlib.ExitStack())  # deleted after the threads have ended
        idle = queue.SimpleQueue()

        def try_out(definitions, messages):
            try:
                vhost = idle.get_nowait()
            except queue.Empty:
                vhost = vhosts.enter_context(broker.Vhost("slips"))
            trial = slip_trial.run(vhost, clock, definitions, messages)
            if trial.outcome != slip_trial.REFUSED:
                idle.put(vhost)
            return trial

        def observe(topology):
            with tempfile.TemporaryDirectory() as directory:
                slip_files.write(topology, directory)
                report = slip_files.report(directory)
                definitions = slip_files.to_import(topology, directory)
                tie_breaks = slip_trial.tie_breaks(definitions)
                report.faults += slip_files.tie_faults(topology, directory, tie_breaks)
            return [try_out({**definitions, "policies": policies}, topology.messages)
                    for policies in tie_breaks], report

        pool = ThreadPoolExecutor(JOBS)
        stack.callback(pool.shutdown, cancel_futures=True)
        yield pool.map(observe, topologies)


def print_result(name, faults, trials, report, verbose):
    tap.result(not faults, name, "\n".join(faults))
    if faults or verbose:
        tap.comment("\n".join(str(trace) for trial in trials for trace in trial.harmed))
        tap.comment(report.text)


def print_counts(verdicts):
    def counted(values, names):
        return ", ".join(f"{values.count(name)} {name}" for name in names)

    outcomes = [each.outcome for each in verdicts]
    harmful = [each.coverage for each in verdicts if each.coverage]
    coverages = slip_verdict.FOUND, slip_verdict.EXPLAINED, slip_verdict.MISSED
    tap.comment(f"{len(outcomes)} slips: {counted(outcomes, slip_trial.OUTCOMES)}")
    tap.comment(f"{len(harmful)} harmful slips: {counted(harmful, coverages)}")
    for threshold in ("warning", "error"):
        failed = [each.outcome for each in verdicts if each.report.fails_on(threshold)]
        tap.comment(f"--fail-on {threshold} fails {sum(map(failed.count, slip_trial.HARMS))} "
                    f"harmful slips ({counted(failed, slip_trial.HARMS)}), "
                    f"and {failed.count(slip_trial.HARMLESS)} harmless ones")
    tap.comment(f"{sum(each.false_error for each in verdicts)} slips with a false error")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("-v", dest="verbose", action="store_true")
    parser.add_argument("--sample", action="store_true")
    parser.add_argument("pattern", nargs="?", default="")
    options = parser.parse_args()
    every = [slip for right in TOPOLOGIES for slip in slip_edits.derive(right)
             if re.match(right.kinds, slip.kind)]
    slips = [slip for slip in every if re.search(options.pattern, str(slip))]
    if not slips:
        parser.error("no slip matches")
    if options.sample:
        slips = sample(slips)

    right_reports, verdicts = {}, []
    with observing([*TOPOLOGIES, *(slip.topology for slip in slips)]) as observations:
        for right, (trials, report) in zip(TOPOLOGIES, observations):
            right_reports[right.name] = report
            print_result(f"{right.name}: the right topology works, and has no error or warning",
                         slip_verdict.judge_right(trials, report), trials, report, options.verbose)
        for slip, (trials, report) in zip(slips, observations):
            verdict = slip_verdict.judge(slip, trials, report, right_reports[slip.topology.name])
            verdicts.append(verdict)
            outcomes = " or ".join(sorted({trial.outcome for trial in trials}))
            print_result("; ".join([f"{slip}: {outcomes}", *verdict.reasons]), verdict.faults,
                         trials, report, options.verbose)

    if len(slips) == len(every):
        needs = Counter(reason for each in verdicts for reason in each.reasons)
        for reason in slip_verdict.REASONS:
            tap.result(needs[reason], f"a slip needs the reason: {reason} ({needs[reason]})")
    print_counts(verdicts)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
