"""Compares apply and diff of drawn definitions with the broker's import. Prints TAP."""

import json
import os
import random
import subprocess
import sys
from pathlib import Path
from urllib.parse import quote

import pika

from harness import records, tap, topologies
from harness.broker import HOST, PATIENCE, Vhost, api, setting
from harness.program import advised_ignores

TYPES = ["direct", "fanout", "topic", "headers", "x-consistent-hash"]
CHANGES_ON_BROKER = 12  # of a seed; all of them are compared with files


def run(*words, document=None):
    """Run lilyq, with a document as its standard input."""
    return subprocess.run(
        [os.environ["LILYQ"], *words], input=json.dumps(document), text=True, capture_output=True,
        check=False, env={**os.environ, "LILYQ_PASSWORD": setting("PASSWORD")})


def lilyq(document, *words):
    """Run lilyq on a document; return the exit status and its JSON, or else its errors."""
    done = run(*words, "-o", "json", "-", document=document)
    return done.returncode, json.loads(done.stdout) if done.stdout else {"errors": done.stderr}


def target(vhost=None):
    """Return the options that reach a virtual host, or for None the whole broker."""
    url = f"amqp://{setting('USER')}@{HOST}:{setting('PORT')}"
    return [*(["--url", f"{url}/{vhost.name}"] if vhost else ["--url", url, "--whole-file"]),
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


def deploy(document, *words):
    """Return the status of an apply that accepts the errors of lint in a drawn document."""
    done = run("apply", *words, "-", document=document)
    if accepted := advised_ignores(done.stderr):
        done = run("apply", *words, *accepted, "-", document=document)
    return done.returncode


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
    yield "apply succeeds", deploy(document, *target(ours)), 0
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


def vhost_checks(rng, types):
    """Yield the checks of one drawn topology."""
    document = topologies.draw(rng, types)
    with Vhost("applied") as ours, Vhost("imported") as theirs:
        yield from checks(rng, document, ours, theirs)


def export_whole(document):
    """Return the broker's own export in a fixed order, without the hashes that it salts."""
    found = api("GET", "definitions")
    salted = {user["name"] for user in document["users"] if "password" in user}
    for user in found["users"]:
        user["password_hash"] = user["name"] in salted or user["password_hash"]
    return {part: sorted(json.dumps(item, sort_keys=True) for item in items)
            for part, items in found.items() if isinstance(items, list)}


def empty_broker(document):
    """Delete all that a document has made."""
    for part in "vhosts", "users", "global_parameters":
        for item in document[part]:
            api("DELETE", f"{part.replace('_', '-')}/{quote(item['name'], safe='')}")


def log_in(document):
    """Connect as each user, or raise an exception; return how many there are."""
    for user, permission in zip(document["users"], document["permissions"]):
        login = pika.PlainCredentials(user["name"], records.password(user))
        pika.BlockingConnection(pika.ConnectionParameters(
            HOST, int(setting("PORT")), permission["vhost"], login,
            socket_timeout=PATIENCE, stack_timeout=PATIENCE)).close()
    return len(document["users"])


def diff_whole(document):
    """Return the exit status, and the codes of all findings but notes."""
    status, report = lilyq(document, "diff", *target())
    findings = report.get("findings", []) + report.get("records", [])
    return status, report.get("errors") or [
        found["code"] for found in findings if found["kind"] != "note"]


def whole_checks(rng, types):
    """Yield the checks of a drawn file with several virtual hosts, on an empty broker."""
    document = records.draw(rng, f"amqp://nobody:s3cret@{HOST}:{setting('PORT')}")
    for vhost in document["vhosts"]:
        for part, items in topologies.draw(rng, types).items():
            document.setdefault(part, []).extend({**item, "vhost": vhost["name"]} for item in items)
    api("POST", "definitions", document)
    imported = export_whole(document)
    yield "diff is in sync after the import", diff_whole(document), (0, [])
    empty_broker(document)
    yield "apply succeeds", deploy(document, *target()), 0
    yield "apply gives the export of the import", export_whole(document), imported
    yield "the users log in", log_in(document), 3

    changes = list(records.changes(document))
    results = ((diff_whole(changed), code) for changed, code in changes)
    yield (f"diff names each of {len(changes)} changes",
           [(got, code) for got, code in results if got != (3, [code])], [])
    conflicts = [changed for changed, code in changes
                 if code.endswith("-different") and "password" not in code]
    for changed in rng.sample(conflicts, 3):
        changed["users"].append({"name": "new", "password": "new", "tags": []})
        yield "a change is a conflict", lilyq(changed, "apply", *target())[0], 4
    yield "which writes nothing", export_whole(document), imported

    text = run("export", *target()).stdout
    yield "an export has no secret", [word for word in ("s3cret", "password") if word in text], []
    yield "and is in sync", diff_whole(json.loads(text)), (0, [])
    empty_broker(document)
    yield "apply takes it", deploy(json.loads(text), *target()), 0
    yield "and then it has the same bytes", run("export", *target()).stdout, text
    empty_broker(document)


def main():
    """Run the seeds of the command line, which may begin with --whole-file."""
    offered = {kind["name"] for kind in api("GET", "overview")["exchange_types"]}
    whole = sys.argv[1:2] == ["--whole-file"]
    for seed in sys.argv[1 + whole:] or (["1"] if whole else ["1", "2"]):
        for name, got, expected in (whole_checks if whole else vhost_checks)(
                random.Random(int(seed)), [kind for kind in TYPES if kind in offered]):
            tap.equal(got, expected, f"seed {seed}: {name}")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
