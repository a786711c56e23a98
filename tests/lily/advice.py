"""Follows the advice for a lily.toml as lilyq prints it, and then runs Lily on that file."""

import json
import os
import re
import shlex
import subprocess
import sys

import lily
from harness import program

QUORUM = {"queue_type": "quorum"}
RETRY = {"retry_attempts": 1}
DLQ_BOUNDS = "dead_letter_max_messages", "dead_letter_max_bytes"


def printed(pattern, text):
    """Return what the pattern's group matches in a text that may be wrapped."""
    found = re.search(pattern, " ".join(text.split()))
    assert found, f"no match for {pattern} in:\n{text}"
    return found[1]


def follow(service, advice):
    """Copy the advice's settings to lilyq.ini and to the last entry, and remove what it names."""
    *others, entry = service.entries
    entry = dict(entry)
    for_ini = r"(?:'\w+ = \w+'(?: and)? )+in \[broker\] of lilyq\.ini"
    for settings in re.findall(for_ini, advice):
        service.configure(*re.findall(r"'(.+?)'", settings))
    from_ini = r"remove '(\w+ = \w+)'"
    for setting in re.findall(from_ini, advice):
        service.ini.write_text(service.ini.read_text().replace(f"{setting}\n", ""))
    for key, value in re.findall(r"(\w+) = ([^\s,;:']+)",
                                 re.sub(f"{for_ini}|{from_ini}", "", advice)):
        entry[key] = lily.Verbatim(value)
    for bounds, value in re.findall(r"set (retention\..+?|both bounds .+?) to (\d+)", advice):
        keys = (DLQ_BOUNDS if bounds == "both bounds of the dead-letter queue"
                else re.findall(r"retention\.(\w+)", bounds))
        entry["retention"] = {**entry["retention"], **dict.fromkeys(keys, lily.Verbatim(value))}
    for key in re.findall(r"leave (\w+) out", advice):
        del entry[key]
    service.write(*others, entry)


def add_comment(service, comment):
    service.toml.write_text(
        service.toml.read_text().replace(lily.HEADER, f"{comment}\n{lily.HEADER}", 1))


def check_lily_runs(service):
    service.start_consumers()
    service.await_done([service.start_publisher().publish()])


def lint_advice(service, code):
    """Return the advice of each finding with that code, unless this test has ignored it."""
    result = service.lilyq("lint", "-o", "json", "--broker-version", "4.2", status=None)
    assert result.status in (program.DONE, program.DRIFT), str(result)
    return [each["advice"] for each in json.loads(result.stdout)["findings"]
            if each["code"] == code and each["ignored"] in (None, lily.BOUNDS_REASON)]


def check_finding_ended(service, code):
    remaining = lint_advice(service, code)
    assert not remaining, f"{remaining} remains for\n{service.entries}"
    service.lilyq("apply")
    check_lily_runs(service)


# Entries that get each finding whose advice names an exact edit.
FINDINGS = {
    "LQ001": [lily.entry(**RETRY)],
    "LQ002": [lily.entry(**QUORUM, **RETRY)],
    "LQ004": [lily.entry(name, dead_letter_routing_key="dead")
              for name in (lily.CREATED, lily.PAID)],
    "LQ005": [lily.entry(dead_letter_exchange="orders")],
    "LQ007": [lily.entry(), lily.entry(lily.PAID, dead_letter_exchange="orders",
                                       dead_letter_routing_key=lily.CREATED)],
    "LQ008": [lily.entry(single_active_consumer=True, **RETRY)],
    "LQ012": [lily.entry(durable=False, **RETRY)],
    "LQ013": [lily.entry(auto_delete=True, **RETRY)],
    "LQ014": [lily.entry(durable=False)],
    "LQ016": [lily.entry(**QUORUM)],
    "LQ037": [lily.entry(message_ttl_ms=3600000)],
    "LQ041": [lily.entry()],
}


def lint_finding_ends(service, code, ownership, choice):
    """Follow that one of the advice's alternatives which has the word `choice`."""
    entries = FINDINGS[code]
    if choice == "remove":
        service.configure("policies = no")
    elif ownership == "external" and choice != "manage_external":
        service.configure("manage_external = yes")
    service.write(*(entries if ownership == "managed" else map(lily.external, entries)))
    alternatives = re.split(r"[,;] (?:or|use) ", lint_advice(service, code)[0])
    chosen = [each for each in alternatives if choice in each]
    assert chosen, alternatives
    follow(service, chosen[0])
    if code == "LQ007":  # its key is then that of the other entry's dead letters
        follow(service, lint_advice(service, "LQ004")[0])
    check_finding_ended(service, code)


def external_entry_keeps_its_dead_letter_keys(service, code, key):
    service.configure("manage_external = yes")
    service.write(*map(lily.external, FINDINGS[code]))
    advice = lint_advice(service, code)[0]
    assert key in advice, advice
    *others, last = service.entries
    service.write(*others, {**last, key: "its.own"})
    follow(service, advice)
    check_finding_ended(service, code)


def exchange_of_the_broker_becomes_external(service):
    # lilyq deploys no reserved name, so the queues come from an entry with another exchange.
    dead_letters = {"dead_letter_exchange": "dead", "dead_letter_routing_key": "dead"}
    service.write(lily.entry(**dead_letters))
    service.lilyq("apply")
    service.vhost.channel.queue_bind(lily.CREATED, "amq.topic", lily.CREATED)
    service.write(lily.entry(exchange_name="amq.topic", **dead_letters))
    follow(service, lint_advice(service, "LQ017")[0])
    check_finding_ended(service, "LQ017")


def misspelt_ignore_comment_is_rewritten(service):
    service.write(*FINDINGS["LQ001"])
    add_comment(service, "# lilyq:ignore LQ999 the queue is never full")
    comment = printed(r"'(. lilyq:ignore .+?)'", lint_advice(service, "LQ030")[0])
    service.write(*service.entries)
    add_comment(service, comment)
    assert not lint_advice(service, "LQ001")
    check_finding_ended(service, "LQ030")


def foreign_binding_is_accepted(service, exchange, queue):
    service.write(lily.entry(**RETRY))
    service.lilyq("apply")
    service.vhost.channel.queue_declare("audit", durable=True)
    service.vhost.channel.queue_bind(queue, exchange, lily.CREATED)
    drift = service.lilyq("diff", status=program.DRIFT)
    add_comment(service, printed(r"'(. lilyq:ignore .+?)'", drift.stdout))
    service.lilyq("diff")
    check_lily_runs(service)


def renamed_entry_keeps_its_messages(service, adviser):
    """diff notices a rename. If the owner has no other entry, apply refuses the file."""
    others = [lily.entry(lily.PAID)] if adviser == "diff" else []
    service.configure("owner = shop")
    service.write(lily.entry(), *others)
    service.lilyq("apply")
    waiting = service.start_publisher().publish()
    service.write(lily.entry(lily.PLACED, routing_key=lily.CREATED), *others)
    result = service.lilyq(adviser, status=None)
    text = result.stdout + result.stderr
    assert "renamed_from" not in text, text
    option = printed(r"(--rename [\w.]+=[\w.]+)", text)
    option = option.replace("OLD", lily.CREATED).replace("NEW", lily.PLACED)
    service.lilyq("sync", "--yes", *shlex.split(option))
    service.lilyq("diff")
    check_lily_runs(service)
    service.await_done([waiting])


def external_entry_gets_deployed(service, state, *command):
    if state == "different":
        service.write(lily.entry(main_max_messages=5000))
        service.lilyq("apply")
    service.write(lily.external(lily.entry()))
    result = service.lilyq(*command, status=None)
    follow(service, printed(r"('manage_external = yes' in \S+ of [\w.]+)", result.stderr))
    service.lilyq("sync", "--yes")
    assert "manage_external" not in service.lilyq(*command).stderr
    assert service.vhost.topology().queues[lily.CREATED]["x-max-length"] == 10000
    check_lily_runs(service)


def init_adds_an_owner_and_no_entry(service):
    service.write(lily.entry(lily.PAID))
    with service.ini.open("w") as file:  # as with a shell's `>`, the file exists first
        subprocess.run([os.environ["LILYQ"], "init", "--owner", "shop"], cwd=service.directory,
                       stdout=file, stderr=subprocess.DEVNULL, check=True)
    # A URL in the new file would replace the test's broker, which lily.toml names.
    assert not re.search(r"(?m)^\w*url\b", service.ini.read_text()), service.ini.read_text()
    plan = json.loads(service.lilyq("plan", "-o", "json", "--fail-on", "error").stdout)
    assert [each["name"] for each in plan["logical_queues"]] == [lily.PAID], plan
    service.lilyq("sync", "--yes")
    queues = set(service.vhost.topology().queues) - {"lilyq.owner.shop"}
    assert queues == {lily.PAID, f"{lily.PAID}.dlq.v2"}, queues
    assert "lilyq.owner.shop" in str(service.vhost.topology())
    check_lily_runs(service)


CASES = [
    *((renamed_entry_keeps_its_messages, adviser) for adviser in ("diff", "apply")),
    *((external_entry_gets_deployed, state, *command) for state in ("different", "missing")
      for command in (["sync", "--yes"], ["diff"])),
    *((lint_finding_ends, code, ownership, choice) for code in ("LQ001", "LQ037")
      for ownership in ("managed", "external") for choice in ("queue_type", "no bound")),
    *((lint_finding_ends, code, ownership, choice) for code in ("LQ002", "LQ016")
      for ownership, choice in (("managed", "remove"), ("external", "remove"),
                                ("external", "manage_external"))),
    *((lint_finding_ends, code, "managed", "leave")
      for code in ("LQ004", "LQ005", "LQ007", "LQ008", "LQ037")),
    *((lint_finding_ends, code, "managed", "retry_attempts")
      for code in ("LQ008", "LQ012", "LQ013")),
    *((lint_finding_ends, code, "managed", "set") for code in ("LQ012", "LQ013", "LQ014")),
    (lint_finding_ends, "LQ041", "managed", "queue_type"),
    (external_entry_keeps_its_dead_letter_keys, "LQ004", "dead_letter_routing_key"),
    (external_entry_keeps_its_dead_letter_keys, "LQ005", "dead_letter_exchange"),
    (external_entry_keeps_its_dead_letter_keys, "LQ007", "dead_letter_exchange"),
    (exchange_of_the_broker_becomes_external,),
    (misspelt_ignore_comment_is_rewritten,),
    (foreign_binding_is_accepted, "orders", "audit"),
    (foreign_binding_is_accepted, "orders.dlx.v2", "audit"),
    (foreign_binding_is_accepted, "amq.direct", f"{lily.CREATED}.dlq.v2"),
    (init_adds_an_owner_and_no_entry,),
]

if __name__ == "__main__":
    sys.exit(lily.run_cases(CASES))
