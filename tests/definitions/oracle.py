"""Compares apply and diff of drawn definitions with the broker's import. Prints TAP."""

import json
import os
import random
import subprocess
import sys
from pathlib import Path

import topologies
from broker import HOST, Vhost, api, setting

TYPES = ["direct", "fanout", "topic", "headers", "x-consistent-hash"]
CHANGES_ON_BROKER = 12  # of a seed; all of them are compared with files


def lilyq(document, *words):
    """Run lilyq on a document; return the exit status and its JSON, or else its errors."""
    done = subprocess.run(
        [os.environ["LILYQ"], *words, "-o", "json", "-"], input=json.dumps(document), text=True,
        capture_output=True, check=False, env={**os.environ, "LILYQ_PASSWORD": setting("PASSWORD")})
    return done.returncode, json.loads(done.stdout) if done.stdout else {"errors": done.stderr}


def target(vhost):
    """Return the options that reach a virtual host."""
    return ["--url", f"amqp://{setting('USER')}@{HOST}:{setting('PORT')}/{vhost.name}",
            "--management-url", f"http://{HOST}:{setting('API_PORT')}"]


def diff(document, *words):
    """Return the exit status and the findings."""
    status, report = lilyq(document, "diff", "--owns-vhost", *words)
    return status, report.get("errors") or sorted(
        (found["kind"], found.get("name", found.get("destination")), found.get("field"))
        for found in report["findings"])


def export(vhost):
    """Return the objects of a virtual host in a fixed order, internal exchanges included."""
    found = api("GET", f"definitions/{vhost.name}")
    found["exchanges"] = api(
        "GET", f"exchanges/{vhost.name}?columns=name,type,durable,auto_delete,internal,arguments")
    return {part: sorted(({**item, "vhost": None} for item in found[part]),
                         key=lambda item: json.dumps(item, sort_keys=True))
            for part in ("exchanges", "queues", "bindings", "policies")}


def missed(changes, *words):
    """Return the changes that diff does not report exactly."""
    results = ((diff(changed, *words), expected) for changed, expected in changes)
    return [(got, expected) for got, expected in results if got != (3, expected)]


def count_arguments(document):
    """Return how many arguments the exchanges and queues have in all."""
    return sum(len(item["arguments"]) for item in document["exchanges"] + document["queues"])


def checks(rng, document, ours, theirs):
    """Yield (name, result, expected result)."""
    api("POST", f"definitions/{theirs.name}", document)
    yield "apply succeeds", lilyq(document, "apply", *target(ours))[0], 0
    imported = export(theirs)
    yield "apply gives the export of the import", export(ours), imported
    for name, vhost in ("apply", ours), ("the import", theirs):
        yield f"diff is in sync after {name}", diff(document, *target(vhost)), (0, [])
        yield f"nothing is left after {name}", lilyq(document, "apply", "-n", *target(vhost))[0], 0
    yield "an export is in sync", diff(imported, *target(ours)), (0, [])

    Path("export.json").write_text(json.dumps(imported))
    Path("former.json").write_text(json.dumps(document))
    changes = list(topologies.changes(document))
    sample = rng.sample(changes, CHANGES_ON_BROKER)
    yield "the broker shows changes", missed(sample, *target(theirs)), []
    for option, file in ("--definitions", "export.json"), ("--against", "former.json"):
        yield f"{option} names each of {len(changes)} changes", missed(changes, option, file), []
    # apply tolerates a further argument on the broker, unless the broker compares it
    conflicts = [changed for changed, found in changes if found[0][0] == "different"
                 and count_arguments(changed) >= count_arguments(document)]
    for changed in rng.sample(conflicts, 3):
        changed["queues"].append({"name": "new"})
        yield "a change is a conflict", lilyq(changed, "apply", *target(ours))[0], 4
    yield "which writes nothing", export(ours), imported


def main():
    """Run the seeds of the command line."""
    offered = {kind["name"] for kind in api("GET", "overview")["exchange_types"]}
    results = []
    for seed in sys.argv[1:] or ["1", "2"]:
        rng = random.Random(int(seed))
        document = topologies.draw(rng, [kind for kind in TYPES if kind in offered])
        with Vhost("applied") as ours, Vhost("imported") as theirs:
            for name, got, expected in checks(rng, document, ours, theirs):
                results.append(got == expected)
                print(f"{'ok' if results[-1] else 'not ok'} {len(results)} - seed {seed}: {name}")
                if not results[-1]:
                    print(f"# got      {got!a}\n# expected {expected!a}")
    print(f"1..{len(results)}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
