"""Measures commands through relays that add 50 ms to each round trip of AMQP and HTTP."""

from collections.abc import Callable
from functools import partial

from harness import workloads
from harness.fixture import Fixture, fixture

import migrate
import node
from timing import lilyq, size
from verdict import Bench, Job, Sample, baseline

MILLIS = 50
AWAY = f"{MILLIS} ms away"
MESSAGES = size(20, 2)  # in each replaced queue


def run(test: Fixture, millis: int, *arguments: str) -> Sample:
    """Measure lilyq at that distance from the broker."""
    with node.distant(test.vhost.name, millis) as options:
        return lilyq(f"{' '.join(arguments)} -q {options}")


def measure(workload: Callable[..., Sample], queues: int, millis: int) -> Sample:
    """Measure one of workloads.py in a new vhost."""
    with fixture() as test:
        return workload(test, partial(run, test, millis), queues)


def round_trips(far: Job, near: Job) -> float:
    """Estimate the serial round trips from what the delay costs."""
    return (far.seconds - near.seconds) * 1000 / MILLIS


def growth(bench: Bench, verb: str, workload: Callable[..., Sample], few: int, many: int,
           goal: float) -> Job:
    """Print the round trips for each further queue, and return the distant job with many."""
    trips = []
    for queues in few, many:
        far, near = bench.measure(
            1, Job(f"{queues} {verb} queues, {AWAY}", partial(measure, workload, queues, MILLIS)),
            baseline("without the delay", partial(measure, workload, queues, 0)))
        trips.append(round_trips(far, near))
    bench.ratio(far, near)
    bench.figure(f"round trips for each further {verb} queue",
                 (trips[1] - trips[0]) / (many - few), goal)
    return far


def replace(bench: Bench) -> None:
    """Measure a sync of short queues, from classic to quorum."""
    workload = partial(workloads.replace, messages=MESSAGES)
    job = growth(bench, "replaced", workload, size(4, 1), size(20, 2), 15)
    bench.figure(f"{job.name}, s", job.seconds, 25)


def prune(bench: Bench) -> None:
    """Measure the removal of entries of five queues."""
    growth(bench, "deleted", workloads.prune, size(20, 5), size(100, 10), 1)


def declare(bench: Bench) -> None:
    """Measure apply in a new vhost, and then apply and diff where nothing differs."""
    def first(millis: int) -> Sample:
        test = filled[millis] = stack.enter_context(fixture())
        sample = again("apply", millis)
        workloads.assert_declared(test, names, "classic")
        return sample

    def again(command: str, millis: int) -> Sample:
        test = filled[millis]
        return run(test, millis, command, workloads.save(test, "new.json", text))

    names = workloads.names_of(size(1000, 10))
    text = workloads.definitions(names, "classic")
    filled: dict[int, Fixture] = {}
    with node.discarding() as stack:
        measure(workloads.declare, 1, 0)  # a new broker first loads its code
        for name, rounds, job in (("apply, new", 1, first),
                                  ("apply, again", size(3), partial(again, "apply")),
                                  ("diff", size(3), partial(again, "diff"))):
            far, near = bench.measure(
                rounds, Job(f"{name}, {len(names)} queues, {AWAY}", partial(job, MILLIS)),
                baseline("without the delay", partial(job, 0)))
            bench.ratio(far, near)
            bench.figure(f"{name}, round trips", round_trips(far, near))


def live(bench: Bench) -> None:
    """Time the longest pause of an application with one connection. Only lilyq is distant."""
    for queues, name in (1, "one queue"), (size(10, 2), f"{size(10, 2)} queues of one application"):
        pause = partial(migrate.longest_pause, queues, 0, one_connection=True)
        far, near = bench.measure(
            1, Job(f"--live, pause with {name}, {AWAY}", partial(pause, millis=MILLIS),
                   slack_seconds=migrate.PAUSE_SLACK),
            baseline("without the delay", partial(pause, millis=0)))
        bench.figure(f"{far.name}, s", far.seconds, 6)
        bench.figure("round trips in that pause", round_trips(far, near))


PARTS = (replace, prune, live, declare)
