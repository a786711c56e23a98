"""Times a migration from classic to quorum queues; fails if entries do not share waits."""

import time

from fixture import entry, fixture

MESSAGES = 100  # in each main queue
MAX_RATIO = {1: 1, 10: 1.5, 100: 5}  # to the time of one entry, by number of entries


def plan(names, queue_type):
    return "".join(entry(name, queue_type=queue_type, retry_attempts=3) for name in names)


def measure(entries):
    """Return the seconds that a migration takes, which must keep every message."""
    names = [f"jobs{number}" for number in range(entries)]
    with fixture() as test:
        test.run(plan(names, "classic"), "apply")
        for name in names:
            test.fill(range(MESSAGES), key=name)
        start = time.monotonic()
        test.run(plan(names, "quorum"), "migrate")
        seconds = time.monotonic() - start
        assert all(test.take(name) == list(range(MESSAGES)) for name in names)
    return seconds


def main():
    seconds, missed = {}, False
    print("entries  seconds  ratio  at most")
    for entries, most in MAX_RATIO.items():
        seconds[entries] = measure(entries)
        ratio = seconds[entries] / seconds[1]
        missed |= ratio > most
        print(f"{entries:7}  {seconds[entries]:7.1f}  {ratio:5.2f}  {most:7}", flush=True)
    return missed


if __name__ == "__main__":
    raise SystemExit(main())
