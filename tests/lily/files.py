"""Compares the two planners, and the keys that each program knows."""

import collections
import json
import os
import random
import re
import sys
import tempfile

import drawn
import lily
from harness import seeded, tap

INVALID = 2


def lilyqs_plan(project):
    """Return the plan in the form of `lily-client plan`, or None if the file is invalid."""
    result = project.lilyq("plan", "-o", "json", "--fail-on", "never", status=None)
    if result.status == INVALID:
        return None
    assert result.status == 0, str(result)
    plan = json.loads(result.stdout)
    entry_of = {queue["name"]: queue["logical_queue"] for queue in plan["queues"]}
    bindings = collections.defaultdict(list)
    for each in plan["bindings"]:
        bindings[entry_of[each["destination"]]].append(
            [each["source"], each["destination"], each["routing_key"]])
    return [{"name": each["name"], "delays_millis": each["delays_millis"],
             "bindings": bindings[each["name"]]} for each in plan["logical_queues"]]


def topologies(seeds):
    """Return lists of entries by name: one for each edge and ownership, and one for each seed."""
    found = {f"seed {seed}": drawn.any_entries(random.Random(seed)) for seed in seeds}
    managed = lily.entry(retry_attempts=2)
    for ownership, base in (("managed", managed), ("external", lily.external(managed))):
        for key, values in drawn.EDGES.items():
            for value in values:
                edited = {**base, key: value}
                if value is None:
                    del edited[key]
                found[f"{ownership}, {key} = {value!a}"] = [edited]
    found["an exchange with two ownerships"] = [managed, lily.external(lily.entry(lily.PAID))]
    return found


def compare_planners(project, files, condition):
    run = project.client("plan", lines=[{"queues": entries} for entries in files.values()])
    answers = [json.loads(line) for line in run.stdout.split("\n")[:-1]]
    assert len(answers) == len(files), run.stderr
    differences = []
    for (name, entries), answer in zip(files.items(), answers):
        project.toml.write_text(lily.toml_entries(entries), encoding="utf-8")
        plan = lilyqs_plan(project)
        if plan != answer.get("Ok"):
            differences.append(f"{name}: {entries!a}\n  Lily:  {answer!a}\n  lilyq: {plan!a}")
    tap.result(not differences, f"the planners agree on {len(files)} files {condition}",
               "\n".join(differences[:3]))
    tap.comment(seeded.counts(collections.Counter(
        re.match(r"\w+", answer.get("Err", "valid"))[0] for answer in answers)))


# A value for each key of a connection. compare_keys() asks Lily whether a key is missing here.
CONSUMER = {
    "username": "shop", "password": "secret", "hostname": "127.0.0.1", "port": 5671, "vhost": "/",
    "use_tls": True, "pool_size": 2, "connection_timeout_secs": 5, "confirm_timeout_secs": 5,
    "heartbeat_secs": 30, "max_reconnect_attempts": 3, "reconnect_backoff_millis": 100,
    "persistence_enabled": True}
BY_URL = {"connection_string": "amqps://shop:secret@127.0.0.1/%2F", "use_tls": True}
TLS_KEYS = ("additional_ca_bundle", "client_certificate_chain", "client_private_key")


def write_rabbitmq(project, keys, entry_keys):
    project.toml.write_text("[rabbitmq]\n" + lily.toml_keys(keys)
                            + lily.toml_entries([lily.entry(**entry_keys)]))


def compare_keys(project):
    tls = {key: str(project.directory / f"{key}.pem") for key in TLS_KEYS}
    for name, consumer in (("host", {**CONSUMER, "tls": tls}), ("URL", BY_URL)):
        write_rabbitmq(project, {"consumer": consumer}, {})
        read = project.client("config")
        tap.equal((read.returncode, read.stderr, project.lilyq("plan").stderr), (0, "", ""),
                  f"both accept a connection by {name} in silence")
    known = json.loads(read.stdout)["rabbitmq"]
    tap.equal((set(known), set(known["consumer"]), set(known["consumer"]["tls"])),
              ({"consumer", "topology"}, {*CONSUMER, *BY_URL, "tls"}, set(tls)),
              "these have every key that Lily knows")

    for key in ("queues", "topolgy", "hostname", "topology.queue", "topology.owner",
                "consumer.virtual_host", "consumer.queues", "consumer.mode", "consumer.Port",
                "consumer.management_url", "consumer.tls.ca_file", "consumer.tls.port"):
        write_rabbitmq(project, {"consumer": CONSUMER, key: "x"}, {})
        check_refused(project, key, "under rabbitmq")
    for key in ("renamed_from", "retries", "retention.max_messages"):
        write_rabbitmq(project, {"consumer": CONSUMER}, {key: "x"})
        check_refused(project, key, "in an entry")
    for table in ("broker", "defaults"):
        project.toml.write_text(f'[{table}]\nowner = "shop"\n' + lily.toml_entries([lily.entry()]))
        check_refused(project, table, "as a table")


def check_refused(project, key, place):
    refused = project.client("config").returncode != 0
    result = project.lilyq("plan", status=None)
    named = re.search(rf"lily\.toml:.*\b{key.rpartition('.')[2]}\b", result.stderr)
    tap.result(refused and named, f"Lily refuses {key} {place}, and lilyq names it",
               "" if named else result)


def main():
    ranges = sys.argv[1:] or os.environ.get("SEEDS", "1-300").split()
    files = topologies(seed for text in ranges for seed in seeded.seed_range(text))
    with tempfile.TemporaryDirectory() as directory:
        project = lily.Project(directory)
        compare_keys(project)
        compare_planners(project, files, "without lilyq.ini")
        project.configure("manage_external = yes")
        compare_planners(project, files, "with manage_external")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
