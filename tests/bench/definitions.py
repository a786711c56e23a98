"""Times apply and diff of definitions against entries and the broker's import.

Runs alternate, and medians count. Exits with 1 if a target is missed.
"""

import json
import os
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

from broker import HOST, Vhost, api, setting

LILYQ = os.environ["LILYQ"]
FILES = ["entries.ini", "1.json"]


def lilyq(*words):
    """Run lilyq, which must succeed; return its seconds, CPU seconds and peak MiB."""
    start = time.monotonic()
    with subprocess.Popen([LILYQ, *words, "-q"], stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"lilyq {' '.join(words)} failed")
    return time.monotonic() - start, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def write_copies(document, copies):
    """Write COPIES.json, which has each object so many times and names no vhost."""
    def renamed(item, copy):
        return {key: f"{value}{copy or ''}" if key in ("name", "source", "destination") else value
                for key, value in item.items() if key != "vhost"}

    with open(f"{copies}.json", "w", encoding="utf-8") as file:
        json.dump({part: [renamed(item, copy) for copy in range(copies) for item in items]
                   for part, items in document.items()}, file)


def measure_broker(runs):
    """Return the median seconds by (job, file), and those of "import"."""
    seconds = defaultdict(list)
    managed = ["--management-url", f"http://{HOST}:{setting('API_PORT')}"]
    jobs = {"apply again": ["apply", *managed], "diff": ["diff", *managed],
            "apply again over AMQP": ["apply"]}
    for _ in range(runs):
        for first in FILES:
            with Vhost("bench") as vhost:
                url = ["--url", f"amqp://{setting('USER')}@{HOST}:{setting('PORT')}/{vhost.name}"]
                seconds["first apply", first].append(lilyq("apply", *managed, *url, first)[0])
                for job, words in jobs.items():
                    for file in FILES + FILES[::-1]:
                        seconds[job, file].append(lilyq(*words, *url, file)[0])
        document = json.loads(Path("1.json").read_text())
        with Vhost("bench") as vhost:
            start = time.monotonic()
            api("POST", f"definitions/{vhost.name}", document)
            seconds["import"].append(time.monotonic() - start)
    return {key: statistics.median(values) for key, values in seconds.items()}


def figures(runs):
    """Yield (name, value, the most that is allowed)."""
    for name, command in ("plan", "plan {0}"), ("diff", "diff --definitions {0} {0}"):
        small, large = ([lilyq(*command.format(file).split()) for _ in range(runs)]
                        for file in ("1.json", "10.json"))
        cpu = [statistics.median(run[1] for run in results) for results in (small, large)]
        yield f"{name}: CPU for ten times the objects", cpu[1] / cpu[0], 12
        yield f"{name}: MiB for ten times the objects", max(run[2] for run in large), 300
    seconds = measure_broker(runs)
    for job in "first apply", "apply again", "apply again over AMQP", "diff":
        entries, definitions = (seconds[job, file] for file in FILES)
        # One request is all of that job, and parsing the file takes about 15 % as long.
        most = 1.25 if job == "apply again" else 1.15
        yield f"{job}: {definitions:.2f} s, to entries", definitions / entries, most
    yield "first apply, to the import", seconds["first apply", "1.json"] / seconds["import"], 1


def main():
    """Print each figure beside its target."""
    document = json.loads(subprocess.check_output([LILYQ, "plan", "-o", "definitions", FILES[0]]))
    print(f"{len(document['queues'])} queues")
    write_copies(document, 1)
    write_copies(document, 10)
    missed = False
    for name, value, most in figures(int(sys.argv[1])):
        print(f"{name:46} {value:7.2f}  at most {most}{'  MISSED' if value > most else ''}")
        missed = missed or value > most
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
