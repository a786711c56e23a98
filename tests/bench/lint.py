#!/usr/bin/python3
"""Checks that lint --all-queues scales linearly.

    lint.py BUILD [RUNS]

Compares CPU time, the median over pairs of runs, so that load matters little.
"""

import json
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

SIZES = (10_000, 100_000)
MAX_RATIO = 12
MAX_MIB = 200


def queue(name, **arguments):
    return {"name": name, "vhost": "/", "durable": True, "auto_delete": False,
            "arguments": {"x-" + key.replace("_", "-"): value for key, value in arguments.items()}}


def binding(source, key, destination):
    return {"source": source, "vhost": "/", "destination": destination,
            "destination_type": "queue", "routing_key": key, "arguments": {}}


def definitions(size):
    """Services of four queues on shared topic exchanges; each has one warning."""
    queues, bindings = [], []
    for number in range(size // 4):
        name = f"service{number}"
        queues += [
            queue(name, dead_letter_exchange="retry"),
            queue(f"{name}.retry", message_ttl=5000, dead_letter_exchange="events"),
            queue(f"{name}.jobs", queue_type="quorum"),
            queue(f"{name}.dlq", queue_type="quorum"),
        ]
        bindings += [
            binding("events", f"{name}.*", name),
            binding("retry", f"{name}.#", f"{name}.retry"),
            binding("events", f"jobs.{name}", f"{name}.jobs"),
            binding("dlx", f"#.{name}", f"{name}.dlq"),
        ]
    exchanges = [{"name": name, "vhost": "/", "type": "topic"}
                 for name in ("events", "retry", "dlx")]
    policy = {"name": "jobs", "vhost": "/", "pattern": r"\.jobs$",
              "definition": {"dead-letter-exchange": "dlx"}}
    return {"rabbit_version": "4.3.0", "exchanges": exchanges, "queues": queues,
            "bindings": bindings, "policies": [policy]}


def prepare(build, folder, size):
    """Write the input, check the findings, and return the command."""
    path = folder / f"{size}.json"
    path.write_text(json.dumps(definitions(size)))
    command = [build / "lilyq", "lint", "--all-queues", "--definitions", path]
    summary = subprocess.run(command, capture_output=True, text=True).stderr
    if f"0 errors, {size // 4} warnings, 0 notes" not in summary:
        sys.exit(f"unexpected findings: {summary}")
    return command + ["--quiet"]


def cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(build, command):
    """Return CPU seconds and peak MiB."""
    start = cpu_seconds()
    output = subprocess.check_output([build / "bench/time_process", "1", *command])
    return cpu_seconds() - start, int(output.split()[3]) / 1024


def main(build, runs=11):
    build = Path(build)
    with tempfile.TemporaryDirectory() as folder:
        commands = [prepare(build, Path(folder), size) for size in SIZES]
        pairs = [[measure(build, command) for command in commands] for _ in range(int(runs))]
    for size, results in zip(SIZES, zip(*pairs)):
        seconds, memory = zip(*results)
        print(f"lint of {size} queues: {statistics.median(seconds):.3f} s, {max(memory):.0f} MiB")
    ratio = statistics.median(large[0] / small[0] for small, large in pairs)
    peak = max(large[1] for _, large in pairs)
    missed = ratio > MAX_RATIO or peak >= MAX_MIB
    print(f"ratio {ratio:.1f} and {peak:.0f} MiB  {'MISSED' if missed else 'met'}:",
          f"at most {MAX_RATIO}, and under {MAX_MIB} MiB")
    return int(missed)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
