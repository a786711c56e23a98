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


def lilyq(*words, code=0):
    """Run lilyq, which must exit with that code; return its seconds, CPU seconds and peak MiB."""
    start = time.monotonic()
    with subprocess.Popen([LILYQ, *words, "-q"], stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(status) != code:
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


def write_whole(count):
    """Write whole-COUNT.json, with so many vhosts of 200 bound queues and a user each."""
    names = [f"whole{i}" for i in range(count)]
    queues = [(vhost, f"q{i}") for vhost in names for i in range(200)]
    plain = {"durable": True, "auto_delete": False, "arguments": {}}
    document = {
        "vhosts": [{"name": name} for name in names],
        "users": [{"name": name, "password": "bench", "tags": []} for name in names],
        "permissions": [{"user": name, "vhost": name, "configure": "", "write": ".*", "read": ".*"}
                        for name in names],
        "exchanges": [{"name": "in", "vhost": name, "type": "direct", **plain} for name in names],
        "queues": [{"name": queue, "vhost": vhost, **plain} for vhost, queue in queues],
        "bindings": [{"source": "in", "vhost": vhost, "destination": queue, "routing_key": queue,
                      "destination_type": "queue", "arguments": {}} for vhost, queue in queues]}
    Path(f"whole-{count}.json").write_text(json.dumps(document))
    return document


def delete_whole(document):
    """Delete the vhosts and users of such a file."""
    for part in "vhosts", "users":
        for item in document[part]:
            api("DELETE", f"{part}/{item['name']}")


def whole_figures(runs):
    """Yield the figures of --whole-file. Only a dry run takes 200 vhosts, to spare the broker."""
    documents = {count: write_whole(count) for count in (2, 20, 200)}
    words = ["apply", "--whole-file", "--url", f"amqp://{setting('USER')}@{HOST}:{setting('PORT')}",
             "--management-url", f"http://{HOST}:{setting('API_PORT')}"]
    results = defaultdict(list)
    for count in [20, 200] * runs:
        results["dry run", count].append(lilyq(*words, "-n", f"whole-{count}.json", code=3))
    for count in 2, 20:  # once: the broker takes long to make and delete 4000 queues
        results["first apply", count].append(lilyq(*words, f"whole-{count}.json"))
        delete_whole(documents[count])
    start = time.monotonic()
    api("POST", "definitions", documents[20])
    imported = time.monotonic() - start
    delete_whole(documents[20])
    medians = {key: [statistics.median(column) for column in zip(*rows)]
               for key, rows in results.items()}
    seconds = medians["first apply", 20][0]
    yield f"whole file: {seconds:.2f} s, to the import", seconds / imported, 0.7
    for job, count in ("first apply", 20), ("dry run", 200):
        _, cpu, memory = medians[job, count]
        ratio = cpu / medians[job, count // 10][1]
        yield f"{job}: CPU for {count} vhosts, to {count // 10}", ratio, 12
        yield f"{job}: MiB for {count} vhosts", memory, 180


def figures(runs):
    """Yield (name, value, the most that is allowed)."""
    for name, command in ("plan", "plan {0}"), ("diff", "diff --definitions {0} {0}"):
        small, large = ([lilyq(*command.format(file).split()) for _ in range(runs)]
                        for file in ("1.json", "10.json"))
        cpu = [statistics.median(run[1] for run in results) for results in (small, large)]
        yield f"{name}: CPU for ten times the objects", cpu[1] / cpu[0], 12
        yield f"{name}: MiB for ten times the objects", max(run[2] for run in large), 230
    seconds = measure_broker(runs)
    for job in "first apply", "apply again", "apply again over AMQP", "diff":
        entries, definitions = (seconds[job, file] for file in FILES)
        # One request is all of that job, and parsing the file takes about 15 % as long.
        most = 1.25 if job == "apply again" else 1.15
        yield f"{job}: {definitions:.2f} s, to entries", definitions / entries, most
    yield "first apply, to the import", seconds["first apply", "1.json"] / seconds["import"], 1
    yield from whole_figures(runs)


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
