"""Plays the edits that create or end lilyq's own policies, with and without interruptions."""

import collections
import os
import re
import sys

from harness import broker, relay
from harness.program import DONE, DRIFT
from harness.seeded import parse_arguments

import table
from main import BACKLOG, judge, play_all

SETTINGS = {"broker": {"owner": "shop", "dlq_retention": "14d"}}
COMMANDS = ("sync --steps steps.json", "sync --yes", "migrate --yes", "migrate --steps steps.json")
MOST_RUNS = 30


class Scenario(collections.namedtuple("Scenario", "edit command is_killed")):
    """An edit, and the command that makes it."""

    def __str__(self):
        return f"{self.edit.name} ({self.command}{', killed' * self.is_killed})"


def run_with_kills(test, words, log):
    """Repeat a command until it ends by itself. Kill it before each policy write but its first."""
    writes = []

    def watch(data):
        if re.match(rb"(PUT|DELETE) /api/policies/", data):
            if writes:
                test.lilyq.process.kill()
                raise ConnectionAbortedError
            writes.append(data)

    with relay.Relay(broker.setting("API_PORT"), relay.Watch, watch) as proxy:
        test.lilyq.ports["API_PORT"] = proxy.port
        writes.append(b"")  # the first run makes no write
        for _ in range(MOST_RUNS):
            log.append(test.lilyq.run(*words))
            if log[-1].status >= 0:
                break
            writes.clear()
            broker.wait_until(lambda: not has_locks(test), "the locks of the killed run are gone")
        test.lilyq.ports.clear()


def has_locks(test):
    return any(each["exclusive"] for each in broker.api("GET", f"queues/{test.vhost.name}"))


def play(scenario, test, log):
    """Yield what goes wrong, and add every run to `log`."""
    old = table.changed(SETTINGS, scenario.edit.given)
    new = table.changed(old, scenario.edit.change)
    if scenario.edit == table.ABOVE_GENERAL_POLICY:
        broker.api("PUT", f"policies/{test.vhost.name}/general",
                   {"pattern": r"^mail\.dlq\.v2$", "definition": {"expires": 1000}})
    test.lilyq.require("apply", *table.write(old, "classic", test.file.parent))
    filled = "mail" if "mail" in old else list(old)[-1]
    test.fill(BACKLOG, "", f"{filled}.dlq.v2")
    files = table.write(new, "classic", test.file.parent)
    words = [*scenario.command.split(), *files]
    if "--steps" in words:
        log.append(test.lilyq.run(words[0], "--dry-run", "-o", "json", *files))
        (test.file.parent / "steps.json").write_text(log[-1].stdout)
    if scenario.is_killed:
        run_with_kills(test, words, log)
    else:
        log.append(test.lilyq.run(*words))
    if words[0] == "migrate" and log[-1].status == DONE:  # it leaves the deletions
        log.append(test.lilyq.run("sync", "--yes", *files))
    diff = test.lilyq.run("diff", *files)
    if log[-1].status != DONE or diff.status != DONE:
        yield "in sync", f"{log[-1]}\n{diff.stdout}"
    heir = next((name for name in new if new[name].get("renamed_from") == filled), filled)
    if log[-1].status in (DONE, DRIFT) and (found := test.take(f"{heir}.dlq.v2")) != BACKLOG:
        yield "messages", f"the dead letters are {found}"


def scenarios():
    for edit in table.POLICY_EDITS:
        yield Scenario(edit, "sync --yes", False)
        has_all = "ALL" in os.environ or edit.name == "two entries swap their types"
        for command in COMMANDS if has_all else COMMANDS[:1]:
            yield Scenario(edit, command, True)
    yield Scenario(table.ABOVE_GENERAL_POLICY, "sync --yes", False)
    yield Scenario(table.ABOVE_GENERAL_POLICY, "sync --steps steps.json", True)
    yield Scenario(table.ABOVE_GENERAL_POLICY, "migrate --yes", False)


if __name__ == "__main__":
    sys.exit(play_all(scenarios(), lambda each, verbose: judge(each, verbose, play),
                      parse_arguments(jobs=8)))
