"""Runs of sync beside a file with further bindings that they do not read. Prints TAP."""

import json
import re
import shlex
import sys

from harness import broker
from harness.fixture import entry, run_cases
from harness.migrations import binding

from owner_cases import keys_of, queues
from sections_cases import (ALL_KEYS, OWN_KEY, OWNED, ROUTES, SUBSCRIBER, bindings, exchange,
                            exchanges, install, sections)
from sync_cases import save

INVALID = 2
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


def advice(result):
    """Return the arguments of the command that reads all files, and of the other one."""
    return [shlex.split(line) for line in re.findall(r"(?m)^lilyq: .*: lilyq (.*)", result.stderr)]


def skipped_file_stops_each_command(test, name):
    before = install_directory(test, name)
    for command in ("diff",), ("apply",), ("migrate",), ("prune", "--yes"), ("sync", "--yes"):
        refused = test.run(OWNED + entry(), *command, status=INVALID)
        assert re.search(rf"{name}(:\d+)?: this file is not read", refused.stderr), refused
    assert test.vhost.topology() == before
    with_file, without_file = advice(refused)
    test.lilyq.require(*with_file)
    assert test.vhost.topology() == before
    test.lilyq.require(*without_file)
    assert keys_of(test, "jobs") == OWN_KEY


def file_with_the_former_name_stops_a_rename(test, name):
    before = install_directory(test, name)
    test.run(OWNED + RENAMED, "sync", "--yes", status=INVALID)
    assert test.vhost.topology() == before
    save(test, name, FILES[name].replace("jobs", "tasks"))
    test.run(OWNED + RENAMED, "sync", "--yes", ".")
    assert keys_of(test, "tasks") == ALL_KEYS


def file_stops_the_removal_of_its_entry(test, name):
    save(test, name, FILES[name])
    install(test, OWNED + entry() + entry("mail"), ".")
    before = test.vhost.topology()
    test.run(OWNED + entry("mail"), "sync", "--yes", status=INVALID)
    assert test.vhost.topology() == before


def file_of_other_entries_stops_nothing(test):
    save(test, "ledger.ini", entry("ledger"))
    save(test, "other.json", {"bindings": [binding("billing", "ledger", "paid")]})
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
    refused = test.lilyq.run("sync", "--yes", "--owner", "shop", "lily.toml")
    assert refused.status == INVALID, refused
    with_file, without_file = advice(refused)
    test.lilyq.require(*with_file)
    assert test.vhost.topology() == before
    test.lilyq.require(*without_file)
    assert keys_of(test, "jobs") == OWN_KEY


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
        skipped_file_stops_each_command, file_with_the_former_name_stops_a_rename,
        file_stops_the_removal_of_its_entry)),
    (file_of_other_entries_stops_nothing,),
    *((copy_of_the_former_topology_keeps_nothing, name) for name in ("export.json", "old.ini")),
    *((lilyq_ini_keeps_its_bindings, settings) for settings in ("alone", "with [broker]")),
    (environment_keeps_the_exchanges_of_its_file,),
    (earlier_definitions_must_be_named_or_rewritten,),
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
