"""Measures jobs in turns with the last release, and decides what fails.

Three things fail: a job that is clearly worse than the release's, a figure over its limit, such
as one of memory or growth, and an exception, by which a job reports a wrong result. A missed goal
is only listed.
"""

import os
import statistics
import traceback
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

# A run is worse if it takes over TOLERANCE times the release's figure, plus the slack.
TOLERANCE = 1.25
SLACK_SECONDS = 0.003
SLACK_MIB = 10
EXTRA_ROUNDS = 8  # for a suspect, which fails only if it is still one after each of them
MAX_GROWTH = 12  # of the CPU time, for ten times the input


class Sample(NamedTuple):
    """The figures of one run; None where they were not measured."""

    seconds: float
    cpu_seconds: float | None = None
    mib: float | None = None


@dataclass
class Job:
    """Something to measure. `run` does it once with the program $LILYQ, and checks the result."""

    name: str
    run: Callable[[], Sample]
    max_mib: float | None = None  # replaces the comparison of memory with the release's
    slack_seconds: float = SLACK_SECONDS
    compared: bool = True  # whether the release runs it too
    samples: list[Sample] = field(default_factory=list)
    released: list[Sample] = field(default_factory=list)

    @property
    def seconds(self) -> float:
        """The median time of this build."""
        return statistics.median(sample.seconds for sample in self.samples)

    def is_worse(self) -> bool:
        """Whether it was slower or larger than the release in most rounds."""
        def exceeds(new: Sample, old: Sample) -> bool:
            if new.mib and not self.max_mib and new.mib > TOLERANCE * old.mib + SLACK_MIB:
                return True
            return new.seconds > TOLERANCE * old.seconds + self.slack_seconds

        return 2 * sum(map(exceeds, self.samples, self.released)) > len(self.released)


def baseline(name: str, run: Callable[[], Sample]) -> Job:
    """Return a job that only serves as the divisor of a ratio."""
    return Job(name, run, compared=False)


def describe(samples: list[Sample]) -> str:
    """Return the median time and the peak memory, as text."""
    seconds = statistics.median(sample.seconds for sample in samples)
    text = f"{seconds:.2f} s" if seconds >= 10 else f"{1000 * seconds:.1f} ms"
    if samples[0].mib:
        text += f", {max(sample.mib for sample in samples):.0f} MiB"
    return text


class Bench:
    """One run of benchmarks. `release` is None if there is no program to compare with."""

    def __init__(self, program: str, release: str | None, say: Callable[[str], None]):
        self.program = program
        self.release = release
        self.say = say
        self.part = ""
        self.failures: list[str] = []
        self.missed_goals: list[str] = []
        self.not_compared = [] if release else ["all figures: the last release is not available"]
        os.environ["LILYQ"] = program

    def run_part(self, name: str, part: Callable[["Bench"], None]) -> None:
        """Run a part of a benchmark. An exception fails it, and later parts still run."""
        self.part = name
        try:
            part(self)
        except Exception as error:
            self.say(traceback.format_exc())
            self._report("FAILED", f"{error!r:.300}", self.failures)

    def measure(self, rounds: int, *jobs: Job) -> tuple[Job, ...]:
        """Run the jobs in turns, and each suspect some more; judge and return them."""
        for number in range(rounds):
            for job in reversed(jobs) if number % 2 else jobs:
                self._run_round(job)
        for job in jobs:
            self._repeat_while(job.is_worse, job)
            text = f"{job.name}: {describe(job.samples)}"
            if job.released:
                text += f"; last release {describe(job.released)}"
            text += f" (n={len(job.samples)})"
            if job.is_worse():
                self._report("WORSE", text, self.failures)
            else:
                self._report("ok" if job.released else "", text)
            if job.max_mib:
                self.limit(f"{job.name}, MiB", max(each.mib for each in job.samples), job.max_mib)
        return jobs

    def growth(self, rounds: int, job: Job, run_tenth: Callable[[], Sample]) -> None:
        """Measure a job, and limit its CPU time by that for a tenth of the input."""
        def ratio() -> float:
            paired = job.samples[:rounds] + job.samples[measured:]
            return statistics.median(large.cpu_seconds / small.cpu_seconds
                                     for large, small in zip(paired, tenth.samples))

        tenth = baseline("a tenth of that", run_tenth)
        self.measure(rounds, job, tenth)
        measured = len(job.samples)  # a suspect has had rounds without the tenth
        job.compared = False  # that verdict is given
        self._repeat_while(lambda: ratio() > MAX_GROWTH, job, tenth)
        self.limit(f"{job.name}, CPU time to a tenth's", ratio(), MAX_GROWTH)

    def limit(self, name: str, figure: float, limit: float) -> None:
        """Print a figure, which fails if it is over the limit."""
        text = f"{name}: {figure:.2f}, limit {limit}"
        if figure > limit:
            self._report("OVER", text, self.failures)
        else:
            self._report("ok", text)

    def figure(self, name: str, figure: float, goal: float | None = None,
               at_least: bool = False) -> None:
        """Print a figure beside its goal, if it has one."""
        text = f"{name}: {figure:.2f}"
        if goal is None:
            self._report("", text)
            return
        text += f", goal {'at least ' if at_least else ''}{goal}"
        if figure < goal if at_least else figure > goal:
            self._report("missed", text, self.missed_goals)
        else:
            self._report("met", text)

    def ratio(self, job: Job, other: Job, goal: float | None = None) -> None:
        """Print the ratio of two measured times beside its goal, if it has one."""
        self.figure(f"{job.name} / {other.name}", job.seconds / other.seconds, goal)

    def limit_ratio(self, job: Job, other: Job, limit: float, goal: float) -> None:
        """Limit the ratio of two measured times; a suspect gets further rounds."""
        job.compared = other.compared = False  # those verdicts are given
        self._repeat_while(lambda: job.seconds > limit * other.seconds, job, other)
        self.limit(f"{job.name} / {other.name}", job.seconds / other.seconds, limit)
        self.ratio(job, other, goal)

    def finish(self) -> int:
        """Print the summary, and return the exit status."""
        for title, lines in (("Not compared", self.not_compared),
                             ("Goals missed", self.missed_goals), ("Failed", self.failures)):
            self.say("\n  ".join([f"{title}:", *lines]) if lines else f"{title}: none")
        return 1 if self.failures else 0

    def _report(self, verdict: str, text: str, summary: list[str] | None = None) -> None:
        self.say(f"{verdict:7}{text}")
        if summary is not None:
            summary.append(f"{self.part}: {text}")

    def _repeat_while(self, is_suspect: Callable[[], bool], *jobs: Job) -> None:
        for _ in range(EXTRA_ROUNDS):
            if not is_suspect():
                return
            for job in jobs:
                self._run_round(job)

    def _run_round(self, job: Job) -> None:
        # Each goes first in turn, since a run may pay for the broker's work after the last.
        release_first = len(job.samples) % 2 == 0
        if release_first:
            self._run_release(job)
        job.samples.append(job.run())
        if not release_first:
            self._run_release(job)

    def _run_release(self, job: Job) -> None:
        if not (self.release and job.compared):
            return
        os.environ["LILYQ"] = self.release
        try:
            job.released.append(job.run())
        except Exception as error:
            job.compared = False
            job.released.clear()
            self._report("", f"{job.name}: the last release cannot do it: {error!r:.300}",
                         self.not_compared)
        finally:
            os.environ["LILYQ"] = self.program
