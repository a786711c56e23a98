"""A printed command runs, beside backlogs, consumers and neighbours. Prints TAP."""

import json
import re
import shlex
import sys

from harness import broker
from harness.fixture import entry, run_cases

from rules import commands

REFUSAL = "to see why a sync may be refused"


def advised(test, plan, *arguments, status=3):
    """Return the purpose and the words of the only command that a run prints."""
    [command] = commands(test.run(plan, *arguments, status=status))
    return command


def assert_only_a_dry_run(test, command):
    assert command[0] == REFUSAL and "--dry-run" in command[1], command
    assert test.lilyq.run(*command[1]).status == 4


def promises_nothing_for_outranked_policies(test):
    broker.api("PUT", f"policies/{test.vhost.name}/theirs",
               {"pattern": ".*", "priority": 1, "definition": {"max-length": 99999}})
    plan = "[broker]\npolicies = yes\n" + entry(queue_type="quorum")
    assert_only_a_dry_run(test, advised(test, plan, "diff"))


def promises_nothing_for_a_backlog_that_does_not_fit(test, command, status):
    test.run(entry(), "apply")
    test.fill(range(5))
    assert_only_a_dry_run(test, advised(test, entry(limit=2), command, status=status))


def promises_nothing_for_a_policy_that_drops_messages(test, command, status):
    def document(length):
        path.write_text(json.dumps({"exchanges": [], "queues": [{"name": "jobs"}], "policies": [
            {"name": "cap", "pattern": "^jobs$", "definition": {"max-length": length}}]}))
        return path.name

    path = test.file.with_name("shop.json")
    test.lilyq.require("apply", document(9))
    test.fill(range(5), "")
    assert_only_a_dry_run(test, advised(test, "", command, document(2), status=status))
    test.lilyq.require(*advised(test, "", command, document(7), status=status)[1])


def says_that_consumers_must_stop_first(test):
    test.run(entry(), "apply")
    channel = test.vhost.connect()
    channel.basic_consume("jobs", lambda *_: None)
    broker.wait_until(lambda: broker.api("GET", f"queues/{test.vhost.name}/jobs").get("consumers"),
                      "the API shows the consumer")
    purpose, words = advised(test, entry(limit=9), "diff")
    assert "once the consumers of what is replaced have stopped" in purpose, purpose
    broker.disconnect(channel)
    test.lilyq.require(*words)


def gives_a_user_who_only_reads_the_same_command(test):
    test.run(entry(retry_attempts=1), "apply")
    user = f"{test.vhost.name}-reader"
    test.vhost.put_user(user, broker.setting("PASSWORD"), "management")
    broker.api("PUT", f"permissions/{test.vhost.name}/{user}",
               dict.fromkeys(("configure", "write", "read"), "^$"))
    plan = "[broker]\npolicies = yes\n" + entry(queue_type="quorum")
    before = test.vhost.topology()
    purpose, words = advised(test, plan, "diff", "--username", user)
    assert test.vhost.topology() == before
    assert purpose == "to bring the broker in sync", purpose
    test.lilyq.require(*(word for word in words if word not in ("--username", user)))


def agrees_to_an_apply_that_would_ask(test):
    test.lilyq.require(*advised(test, "[broker]\nconfirm = yes\n" + entry(), "diff")[1])
    test.lilyq.require("diff")


def quotes_the_files_in_the_advice_of_a_finding(test):
    test.file = test.file.with_name("bob's shop.ini")
    plan = entry("bob's jobs", routing_key="jobs")
    test.run(plan, "apply", test.file.name)
    test.vhost.channel.queue_bind("bob's jobs", "shop", "stray")
    advice = test.run(plan, "diff", test.file.name, status=3).stdout
    test.lilyq.require(*shlex.split(re.search("'lilyq (.*)' deletes it", advice)[1]), "--yes")
    test.run(plan, "diff", test.file.name)


def agrees_with_sync_about_a_neighbour(test, owners, key):
    def plan(name, key):
        return f"[broker]\nowner = {name}\n" * (owners == "owners") + entry(name, routing_key=key)

    test.run(plan("ledger", key), "apply")
    ours = plan("jobs", "same")
    test.run(ours, "apply")
    before = test.vhost.topology()
    status = 3 if key == "same" else 0
    assert "--owns-vhost --only" not in test.run(ours, "diff", status=status).stdout
    for options in ("--only", "jobs"), ("--owns-vhost", "--only", "jobs"):
        test.run(ours, "sync", "--yes", *options, status=status)
        test.run(ours, "diff", *options, status=status)
    assert test.vhost.topology() == before


if __name__ == "__main__":
    sys.exit(run_cases([
        (promises_nothing_for_outranked_policies,),
        *((case, *run) for run in (("diff", 3), ("apply", 4))
          for case in (promises_nothing_for_a_backlog_that_does_not_fit,
                       promises_nothing_for_a_policy_that_drops_messages)),
        (says_that_consumers_must_stop_first,),
        (gives_a_user_who_only_reads_the_same_command,),
        (agrees_to_an_apply_that_would_ask,),
        (quotes_the_files_in_the_advice_of_a_finding,),
        *((agrees_with_sync_about_a_neighbour, owners, key)
          for owners in ("owners", "no owners") for key in ("same", "other"))]))
