"""Counts instructions with callgrind, which a busy machine does not disturb.

Both programs must be built with the same compiler and flags.
"""

import json
import os
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from timing import ONLY_ERRORS, PLAN, WARNED, generate, save_plan, stop_accepting, write_large
from verdict import Bench

MAX_RATIO = 1.05  # to the last release


def millions(program: str, words: str) -> float:
    """Return the millions of instructions of a run, which must succeed, or warn if it is PLAN."""
    with tempfile.NamedTemporaryFile("r") as profile:
        run = subprocess.run(
            ["valgrind", "-q", "--tool=callgrind", f"--callgrind-out-file={profile.name}", program,
             *words.split(), "-q"], env={"PATH": os.environ["PATH"]}, capture_output=True)
        assert run.returncode == (WARNED if words.startswith(PLAN) else 0), run.stderr[-2000:]
        return int(re.search(r"^summary: (\d+)", profile.read(), re.MULTILINE)[1]) / 1e6


def count(bench: Bench) -> None:
    """Compare plan, lint and diff with the last release's."""
    if not bench.release:
        return
    queues = len(write_large()["queues"])
    generate("small.ini", "small")
    for file in "small.ini", "large.ini":
        stop_accepting(file)
    save_plan("large.json", "-o definitions --policies --broker-version 4.2 large.ini",
              bench.release)
    jobs = {"plan, one entry": f"{PLAN} small.ini"}
    for kind, file in ("entries", "large.ini"), ("definitions", "large.json"):
        for words in PLAN, f"lint {ONLY_ERRORS}", "diff --definitions large.json":
            jobs[f"{words.split()[0]}, {queues} queues as {kind}"] = f"{words} {file}"
    policy = {"name": "p", "pattern": ".*", "definition": {"consumer-timeout": 86400000}}
    Path("policy.json").write_text(json.dumps({"policies": [policy]}))
    for kind, files in (("entries", "large.ini"), ("definitions", "large.json"),
                        ("entries with a policy", "large.ini policy.json")):
        jobs[f"plan --fail-on error, {queues} queues as {kind}"] = f"plan {ONLY_ERRORS} {files}"
    with ThreadPoolExecutor() as pool:
        for name, words in jobs.items():
            new, old = pool.map(millions, (bench.program, bench.release), (words, words))
            bench.limit(f"{name}, {new:.1f} M / last release {old:.1f} M", new / old, MAX_RATIO)


PARTS = (count,)
