"""Runs a program, finds the differences between two runs, and reports them as TAP."""

import configparser
import difflib
import json
import os
import re
import shlex
import subprocess
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path

from harness import tap, threads
from harness.writes import in_fixed_order

RELEASED, NEW = os.environ["RELEASED"], os.environ["LILYQ"]
EXACT = os.environ.get("EXACT", "0") not in ("", "0")
PATIENCE = 300  # seconds
SHOWN_LINES = 40
FORMATS_FOR_PEOPLE = {"text", "tree", "svg"}
DOCUMENT_BY_DEFAULT = {"plan", "export", "import", "policies", "permissions", "alerts"}
VERSIONS = {program: subprocess.check_output([program, "--version"], text=True).split()[1]
            for program in (RELEASED, NEW)}
MEANT = configparser.ConfigParser(interpolation=None)
MEANT.read_string(Path(os.environ.get("MEANT", Path(__file__).with_name("meant.ini"))).read_text())


@dataclass
class Outcome:
    """What one run did."""

    status: int
    stdout: str
    stderr: str
    writes: list = field(default_factory=list)  # a line for each request, in order


def run(program, command, directory, environment):
    """Run a command with the options that meant.ini adds for this program."""
    own = "released" if program == RELEASED else "added"
    command = " ".join([command, *(entry[own] for entry in MEANT.values()
                                   if own in entry and re.search(entry["command"], command))])
    return run_as_written(program, command, directory, environment)


def run_as_written(program, command, directory, environment):
    """Run a command, which is quoted as for a shell."""
    done = subprocess.run(
        ["lilyq", *shlex.split(command)], executable=program, cwd=directory,
        env={**os.environ, **environment}, stdin=subprocess.DEVNULL, capture_output=True,
        encoding="utf-8", errors="backslashreplace", timeout=PATIENCE, check=False)
    # Either version, since it may also be that of a format, as 2.1.0 is of SARIF.
    version = rf"(?<![\d.])({'|'.join(map(re.escape, VERSIONS.values()))})(?!\.?\d)"
    return Outcome(done.returncode,
                   *(re.sub(version, "VERSION", text) for text in (done.stdout, done.stderr)))


def is_chosen(command):
    return re.search(os.environ.get("ONLY", ""), command) is not None


def prints_document(command):
    """Return whether programs read the command's standard output."""
    if output := re.search(r" -o (\w+)", command):
        return output[1] not in FORMATS_FOR_PEOPLE
    return command.split()[0] in DOCUMENT_BY_DEFAULT


def changed_lines(label, old, new):
    """Return the lines that only the release has, with "-", or only this build, with "+"."""
    lines = list(difflib.unified_diff(old, new, n=0))[2:]
    return [f"{label} {line[0]} {line[1:]}" for line in lines if not line.startswith("@@")]


def json_differences(old, new, path):
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in new:
                yield from json_differences(value, new[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is missing"
        if EXACT:
            yield from (f"{path}.{key} is new" for key in new if key not in old)
    elif isinstance(old, list) and isinstance(new, list):
        if len(old) != len(new):
            yield from changed_lines(path, *(list(map(json.dumps, side)) for side in (old, new)))
            return
        for index, pair in enumerate(zip(old, new)):
            yield from json_differences(*pair, f"{path}[{index}]")
    elif json.dumps(old) != json.dumps(new):  # 1, 1.0 and true are three values
        yield f"{path} was {json.dumps(old)} and is {json.dumps(new)}"


def stdout_differences(old, new):
    """Compare JSON by its values, and other text by line."""
    if old == new:
        return []
    by_line = changed_lines("stdout", old.split("\n"), new.split("\n"))
    try:
        found = list(json_differences(json.loads(old), json.loads(new), "json "))
    except ValueError:
        return by_line
    return by_line if EXACT and not found else found


def with_last(value, pattern):
    """Return a JSON value in whose lists the items that match come last, in their order."""
    if isinstance(value, dict):
        return {key: with_last(member, pattern) for key, member in value.items()}
    if isinstance(value, list):
        return sorted((with_last(item, pattern) for item in value),
                      key=lambda item: bool(re.search(pattern, json.dumps(item))))
    return value


def with_moved(outcome, pattern):
    """Return an outcome in which the place of the matching writes and items is not seen."""
    moved = [line for line in outcome.writes if re.search(pattern, line)]
    writes = in_fixed_order(line for line in outcome.writes if line not in moved) + moved
    try:
        stdout = json.dumps(with_last(json.loads(outcome.stdout), pattern))
    except ValueError:
        stdout = outcome.stdout
    return replace(outcome, writes=writes, stdout=stdout)


def differences(command, old, new):
    """Return a line for each difference between two outcomes that is not meant."""
    meant = [MEANT[reason] for reason in MEANT.sections()
             if re.search(MEANT[reason]["command"], command)
             and re.search(MEANT[reason].get("output", ""), new.stdout)]
    for text in filter(None, (entry.get("text") for entry in meant)):
        old, new = (replace(outcome, stdout=re.sub(text, "", outcome.stdout),
                            stderr=re.sub(text, "", outcome.stderr)) for outcome in (old, new))
    for pattern in filter(None, (entry.get("writes") for entry in meant)):
        old, new = (replace(outcome, writes=in_fixed_order(
            line for line in outcome.writes if not re.search(pattern, line)))
                    for outcome in (old, new))
    for pattern in filter(None, (entry.get("moved") for entry in meant)):
        old, new = (with_moved(outcome, pattern) for outcome in (old, new))
    found = []
    if old.status != new.status:
        found.append(f"status was {old.status} and is {new.status}")
    found += changed_lines("write", old.writes, new.writes)
    if EXACT or prints_document(command):
        found += stdout_differences(old.stdout, new.stdout)
    if EXACT:
        found += changed_lines("stderr", old.stderr.split("\n"), new.stderr.split("\n"))
    paired = {at + offset for at, (line, following) in enumerate(zip(found, found[1:]))
              for entry in meant if "replaced" in entry and re.search(entry["replaced"], line)
              and re.search(entry["by"], following) for offset in (0, 1)}
    return [line for at, line in enumerate(found)
            if at not in paired and not any(re.search(entry["lines"], line)
                                            for entry in meant if "lines" in entry)]


def play(scenario):
    """Return the (name of a test, its differences) of a numbered scenario."""
    seed, (title, function, *arguments) = scenario
    results = []
    try:
        with threads.watched():
            for command, status, found in function(seed, *arguments):
                results.append((f"seed {seed}, {title}: {command} -> {status}", found))
    except Exception:  # the other scenarios still count
        results.append((f"seed {seed}, {title}: it ends", traceback.format_exc().splitlines()))
    return results


def report(*stages, jobs):
    """Play lists of scenarios, each list after the former, and return the exit status.

    A scenario is (title, function, argument...). The function takes the seed and the
    arguments, and yields (command, the release's exit status, differences).
    """
    seeds = os.environ.get("SEEDS", "").split()
    count = failed = 0
    first_seed = 1
    with ThreadPoolExecutor(jobs) as pool:
        for stage in stages:
            chosen = [(seed, scenario) for seed, scenario in enumerate(stage, first_seed)
                      if not seeds or str(seed) in seeds]
            first_seed += len(stage)
            for results in pool.map(play, chosen):
                for name, found in results:
                    count += 1
                    failed += bool(found)
                    tap.result(not found, name)
                    for line in found[:SHOWN_LINES]:
                        tap.comment(f"  {line}")
                    if len(found) > SHOWN_LINES:
                        tap.comment(f"  and {len(found) - SHOWN_LINES} more lines")
    if count:
        tap.plan(count)
    else:
        tap.bail_out("SEEDS and ONLY leave no command")
    tap.comment(f"{count - failed} alike, {failed} different")
    return int(failed > 0 or count == 0)
