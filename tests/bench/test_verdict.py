"""The verdicts of `make bench`, on given figures: nothing is timed."""

import itertools
import os
import sys

from harness import tap

from verdict import EXTRA_ROUNDS, Bench, Job, Sample

USUAL, SLOW, LARGE = Sample(1, 1, 20), Sample(1.3, 1.3, 20), Sample(1, 1, 60)


def play(new, old=(USUAL,), goal=None, tenth=None, **options):
    """Return the exit status, the summary and the order of runs for one job.

    Each program gives its samples in a cycle; None stands for a wrong result.
    """
    samples = {"new": itertools.cycle(new), "old": itertools.cycle(old)}
    order, lines = [], []

    def run():
        order.append(os.environ["LILYQ"])
        sample = next(samples[order[-1]])
        assert sample, "a message is lost"
        return sample

    def part(bench):
        job = Job("job", run, **options)
        if tenth:
            bench.growth(1, job, lambda: Sample(tenth, tenth))
        else:
            bench.measure(1, job)
        bench.figure("time", job.seconds, goal)

    bench = Bench("new", "old" if old else None, lines.append)
    bench.run_part("part", part)
    lines.clear()
    return bench.finish(), "\n".join(lines), order


def check(name, played, status, text, order=None):
    """Print the TAP line for a result of `play`."""
    passed = played[0] == status and text in played[1] and order in (None, played[2])
    tap.result(passed, name, "" if passed else played)


TURNS = ["old", "new", "new", "old"] * EXTRA_ROUNDS
check("a small difference takes one round", play([Sample(1.2)]), 0, "Failed: none", TURNS[:2])
check("a slow build fails after more rounds, in turns", play([SLOW]), 1,
      "Failed:\n  part: job: 1300.0 ms, 20 MiB; last release 1000.0 ms",
      TURNS[:2 + 2 * EXTRA_ROUNDS])
check("one slow run does not decide", play([SLOW, USUAL]), 0, "Failed: none", TURNS[:4])
check("nor does a later fast one", play([SLOW, SLOW, USUAL]), 1, "part: job")
check("a difference within the slack passes", play([SLOW], slack_seconds=0.5), 0, "Failed: none")
check("much more memory fails", play([LARGE]), 1, "60 MiB; last release")
check("unless a limit allows it", play([LARGE], max_mib=100), 0, "Failed: none")
check("a limit holds where the release is no better", play([LARGE], [LARGE], max_mib=50), 1,
      "job, MiB: 60.00, limit 50")
check("growth over the limit fails", play([USUAL], tenth=0.05), 1, "20.00, limit 12")
check("but not that of one run", play([SLOW, USUAL], [SLOW], tenth=0.1), 0, "Failed: none")
check("a missed goal is only listed", play([USUAL], goal=0.9), 0,
      "Goals missed:\n  part: time: 1.00, goal 0.9")
check("a met goal is not", play([USUAL], goal=1), 0, "Goals missed: none")
check("a wrong result fails", play([None]), 1, "a message is lost")
check("a job that the release cannot do is listed", play([SLOW], [None]), 0,
      "Not compared:\n  part: job: the last release cannot do it", TURNS[:2])
check("so is a missing release", play([SLOW], []), 0, "release is not available", ["new"])
sys.exit(tap.done())
