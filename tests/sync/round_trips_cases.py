"""Counts the serial round trips of runs with few and with many queues. Prints TAP."""

import concurrent.futures
from functools import partial

from harness import lockstep, tap, workloads
from harness.fixture import fixture, run_cases

import gates
import groups_live


def count(test, *arguments):
    """Run lilyq, which must exit with 0, and return its round trips."""
    return len(lockstep.record(test, *arguments))


def side_by_side(test, workload, *sizes):
    """Return the round trips of a workload for two numbers of queues."""
    with fixture() as other, concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(lambda each, queues: workload(each, partial(count, each), queues),
                             (test, other), sizes))


def check_growth(name, sizes, counts, limit):
    each = (counts[1] - counts[0]) / (sizes[1] - sizes[0])
    text = (f"{name}: {counts[0]} round trips for {sizes[0]} queues, {counts[1]} for {sizes[1]}, "
            f"{each:.2f} for each further one")
    tap.comment(text)
    assert counts[0] > 0 and each <= limit, text


def a_replaced_queue_costs_round_trips_up_to(test, limit):
    # The broker may deliver a longer backlog in any number of parts.
    workload, sizes = partial(workloads.replace, messages=1), (4, 20)
    check_growth("sync", sizes, side_by_side(test, workload, *sizes), limit)


def paused_rounds(test, _count, queues):
    """Return the round trips from the first unbind until each new queue has got a message."""
    names = workloads.names_of(queues)
    with groups_live.Application(test, names, 1) as application:
        rounds = lockstep.record(test, *groups_live.SYNC)
        application.await_all()

    def first_with(request):
        # `rounds` has the numbers of a method as two bytes, and not as four
        wanted = request[1:4:2] + request[4:]
        return next(at for at, sent in enumerate(rounds)
                    if any(each.startswith(wanted) for each in sent))

    return (max(first_with(groups_live.refill_of(name)) for name in names)
            - first_with(gates.unbind(names[0], "shop", names[0])))


def a_queue_of_a_switch_adds_to_its_pause_round_trips_up_to(test, limit):
    sizes = 4, 16
    check_growth("--live", sizes, side_by_side(test, paused_rounds, *sizes), limit)


def a_deleted_queue_costs_round_trips_up_to(test, limit):
    sizes = 10, 50
    check_growth("prune", sizes, side_by_side(test, workloads.prune, *sizes), limit)


def an_applied_or_compared_queue_costs_round_trips_up_to(test, limit):
    sizes = 10, 110
    few, many = side_by_side(test, workloads.declare, *sizes)
    for name in few:
        check_growth(name, sizes, (few[name], many[name]), limit)


CASES = [
    (a_replaced_queue_costs_round_trips_up_to, 30),
    (a_queue_of_a_switch_adds_to_its_pause_round_trips_up_to, 9),
    (a_deleted_queue_costs_round_trips_up_to, 2),
    (an_applied_or_compared_queue_costs_round_trips_up_to, 0.25),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
