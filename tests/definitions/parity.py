"""Gives a drawn v2 topology to diff and apply as entries and as definitions. Prints TAP."""

import copy
import json
import os
import random
import subprocess
import sys
from pathlib import Path
from urllib.parse import quote

from harness import tap
from harness.broker import Vhost, api, setting
from harness.plans import Entry

from oracle import export, target
from parity_changes import CHANGES, MEANT, Broker

PARTS = ("bindings", "queues", "exchanges", "policies", "operator-policies")


def lilyq(*words):
    """Run lilyq; return its exit status and output."""
    done = subprocess.run(
        [os.environ["LILYQ"], *words], stdin=subprocess.DEVNULL, text=True, capture_output=True,
        check=False, env={**os.environ, "LILYQ_PASSWORD": setting("PASSWORD")})
    return done.returncode, done.stdout or done.stderr


def draw(rng):
    """Return the entries of a topology. The first has retries, and the last is quorum."""
    types = [rng.choice(["classic", "quorum"]), "quorum"]
    return [Entry(name=f"work{index}", exchange=rng.choice(["shop", "post"]), key=f"key{index}",
                  dlq_key=rng.choice([f"work{index}", f"dead{index}"]), queue_type=queue_type,
                  main_bound=rng.randint(10, 99), retries=rng.randint(1 - index, 2 - index),
                  backoff_ms=rng.choice([500, 60000]), ttl_ms=rng.choice([0, 90000]))
            for index, queue_type in enumerate(types)]


def path_of(part, vhost, item):
    """Return the path of an object in the management API."""
    if part != "bindings":
        return f"{part}/{vhost.name}/{quote(item['name'], safe='')}"
    ends = [quote(item[end], safe="") for end in ("source", "destination")]
    return f"bindings/{vhost.name}/e/{ends[0]}/{item['destination_type'][0]}/{ends[1]}"


def describes(wanted, found):
    """Return whether an object of the broker is the wanted one."""
    return all(found.get(member) == value for member, value in wanted.items() if member != "vhost")


def restore(vhost, document):
    """Make a virtual host hold a document, and nothing else."""
    for part in PARTS:
        for item in api("GET", f"{part}/{vhost.name}?disable_stats=true"):
            name = item.get("name", item.get("source"))
            if name and not item.get("name", "").startswith("amq.") and not any(
                    describes(wanted, item) for wanted in document[part]):
                key = f"/{quote(item['properties_key'], safe='')}" if part == "bindings" else ""
                api("DELETE", path_of(part, vhost, item) + key)
    api("POST", f"definitions/{vhost.name}", {part: document[part] for part in PARTS[:-1]})
    for policy in document["operator-policies"]:
        api("PUT", path_of("operator-policies", vhost, policy), policy)


def diff(vhost, *words):
    """Return the exit status, and the kind and name of each finding; what is shadowed has none."""
    status, text = lilyq("diff", "-o", "json", *target(vhost), *words)
    return status, sorted({
        (found["kind"], "" if found["kind"] == "shadowed" else
         found.get("name", found.get("destination")))
        for found in json.loads(text)["findings"]})


def verdicts(vhost, document, forms):
    """Yield, for each form: the three exit statuses, the findings, and what apply wrote."""
    before = after = None
    for words in forms:
        if not before or after != before:
            restore(vhost, document)
            before = export(vhost)
        status, findings = diff(vhost, *words)
        owned = diff(vhost, "--owns-vhost", *words)[0]
        applied = lilyq("apply", *target(vhost), *words)[0]
        after = export(vhost)
        written = [item for part, items in after.items() for item in items
                   if item not in before[part]]
        yield (status, owned, applied), findings, written


def write_forms(entries, options):
    """Write both forms; return the definitions, and the arguments of each form."""
    # Only the changes with '--policies' are about lilyq's policies.
    Path("entries.ini").write_text("[broker]\npolicies = no\n"
                                   + "".join(entry.ini() for entry in entries))
    planned = json.loads(lilyq("plan", "--fail-on", "never", "-o", "definitions", *options,
                               "--broker-version", setting("VERSION"), "entries.ini")[1])
    document = {part: [{key: value for key, value in item.items() if key != "vhost"}
                       for item in planned.get(part, [])] for part in PARTS}
    Path("definitions.json").write_text(json.dumps(
        {"lilyq_ignore": {"LQ001": "a test"}, **{part: document[part] for part in PARTS[:-1]}}))
    return document, [[*options, file] for file in ("entries.ini", "definitions.json")]


def checks(rng, vhost):
    """Yield (name, result, expected result) for each change to a broker."""
    entries = draw(rng)
    for change, options, expected in CHANGES:
        planned, forms = write_forms(entries, options)
        document = copy.deepcopy(planned)
        change(Broker(document, entries, rng))
        as_entries, as_definitions = verdicts(vhost, document, forms)
        name = change.__name__.replace("_", " ")
        if change in MEANT:
            statuses, reason = MEANT[change]
            yield f"{name}: {reason}", (as_entries[0], as_definitions[0]), (expected, statuses)
        else:
            yield name, (as_entries[0], as_definitions), (expected, as_entries)


def main():
    """Run the seeds of the command line."""
    for seed in sys.argv[1:] or ["1"]:
        with Vhost("parity") as vhost:
            for name, got, expected in checks(random.Random(int(seed)), vhost):
                tap.equal(got, expected, f"seed {seed}: {name}")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
