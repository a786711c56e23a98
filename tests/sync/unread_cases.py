"""Runs of sync beside a file with further bindings that they do not read. Prints TAP."""

import json
import sys

from harness import broker
from harness.fixture import entry, run_cases
from harness.migrations import binding
from harness.program import DRIFT, REFUSED

from owner_cases import keys_of, queues
from sections_cases import (ALL_KEYS, OWN_KEY, OWNED, ROUTES, SUBSCRIBER, bindings, exchange,
                            exchanges, install, sections)
from sync_cases import save

FILES = {"routes.json": json.dumps(ROUTES), "routes.ini": sections()}
RENAMED = entry("tasks", routing_key="jobs", renamed_from="jobs")
LILY_TOML = """[[rabbitmq.topology.queues]]
name = "jobs"
exchange_name = "shop"
routing_key = "jobs"
""" + "".join(f"retention.{role}_max_{unit} = 100000\n" for unit in ("messages", "bytes")
              for role in ("main", "retry_bucket", "dead_letter"))


def install_directory(test, name):
    """Deploy lilyq.ini and a file of FILES. Return the topology."""
    save(test, name, FILES[name])
    install(test, OWNED + entry(), ".")
    assert keys_of(test, "jobs") == ALL_KEYS
    return test.vhost.topology()


def file_keeps_its_bindings(test, name):
    before = install_directory(test, name)
    diff, synced = test.lilyq.require("diff"), test.lilyq.require("sync", "--yes")
    assert test.vhost.topology() == before, synced
    assert f"{name} has it, and is not read" in diff.stdout, diff.stdout
    assert name in synced.stdout + synced.stderr, synced


def edited_file_keeps_its_former_bindings(test, name, old, new):
    before = install_directory(test, name)
    assert old in FILES[name]
    save(test, name, FILES[name].replace(old, new))
    synced = test.lilyq.require("sync", "--yes")
    assert test.vhost.topology() == before, synced


def file_with_the_former_name_stops_a_rename(test, name):
    before = install_directory(test, name)
    refused = test.run(OWNED + RENAMED, "sync", "--yes", status=REFUSED)
    assert f"{name} has the former name, and is not read" in refused.stderr, refused
    assert test.vhost.topology() == before
    save(test, name, FILES[name].replace("jobs", "tasks"))
    test.run(OWNED + RENAMED, "sync", "--yes", ".")
    assert keys_of(test, "tasks") == ALL_KEYS


def file_keeps_the_queue_of_a_removed_entry(test, name):
    save(test, name, FILES[name])
    install(test, OWNED + entry() + entry("mail"), ".")
    test.run(OWNED + entry("mail"), "sync", "--yes", status=DRIFT)
    assert keys_of(test, "jobs") == ALL_KEYS - OWN_KEY


def file_that_was_not_deployed_stops_nothing(test, where):
    route = binding("shop", "jobs", "audit") | {"vhost": "staging"}
    if where == "this vhost":
        route = binding("billing", "jobs", "paid")
    save(test, "other.json", {"bindings": [route]})
    install(test, OWNED + entry() + entry("mail"))
    test.run(OWNED + RENAMED, "sync", "--yes")
    assert queues(test) == {"tasks", "tasks.dlq.v2"}


def copy_of_the_former_topology_keeps_nothing(test, name):
    former = OWNED + SUBSCRIBER + entry("mail") + bindings("events", "letter.*", "mail")
    install(test, former)
    save(test, name,
         former if name.endswith(".ini") else broker.api("GET", f"definitions/{test.vhost.name}"))
    result = test.run(OWNED + entry(), "sync", "--yes")
    assert name not in result.stdout + result.stderr, result
    assert "mail" not in queues(test) and "events" not in exchanges(test)
    assert keys_of(test, "jobs") == OWN_KEY


def lilyq_ini_keeps_its_bindings(test, settings):
    """The run names only Lily's file."""
    save(test, "lily.toml", LILY_TOML)
    install(test, sections() + OWNED * (settings == "with [broker]"), "--owner", "shop")
    before = test.vhost.topology()
    synced = test.lilyq.require("sync", "--yes", "--owner", "shop", "lily.toml")
    assert test.vhost.topology() == before, synced


def environment_keeps_the_exchanges_of_its_file(test):
    text = "[broker:prod]\nowner = shop\n" + exchange("events")
    save(test, "ledger.json", {"queues": [{"name": "ledger", "durable": True}]})
    test.run(text, "apply", "--env", "prod", "lilyq.ini", "ledger.json")
    test.run(text, "sync", "--yes", "--env", "prod", "ledger.json")
    assert "events" in exchanges(test)


def earlier_definitions_must_be_named_or_rewritten(test):
    earlier = test.file.with_name("earlier")
    earlier.mkdir()
    (earlier / "lilyq.ini").write_text(entry())
    (earlier / "routes.json").write_text(FILES["routes.json"])
    install(test, entry(), "earlier")
    before = test.vhost.topology()
    command = ("sync", "--yes", "--against", "earlier")
    refused = test.run(SUBSCRIBER.replace(", #.refund", ""), *command, status=2)
    assert "earlier has definitions that the sections lack" in refused.stderr, refused
    test.run(SUBSCRIBER, *command)
    assert test.vhost.topology() == before


CASES = [
    *((case, name) for name in FILES for case in (
        file_keeps_its_bindings, file_with_the_former_name_stops_a_rename,
        file_keeps_the_queue_of_a_removed_entry)),
    *((edited_file_keeps_its_former_bindings, name, "paid", "booked") for name in FILES),
    (edited_file_keeps_its_former_bindings, "routes.ini", "type", "typ"),
    *((file_that_was_not_deployed_stops_nothing, where) for where in ("this vhost", "staging")),
    *((copy_of_the_former_topology_keeps_nothing, name) for name in ("export.json", "old.ini")),
    *((lilyq_ini_keeps_its_bindings, settings) for settings in ("alone", "with [broker]")),
    (environment_keeps_the_exchanges_of_its_file,),
    (earlier_definitions_must_be_named_or_rewritten,),
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
