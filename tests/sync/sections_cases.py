"""The sections [exchange:NAME] and [bindings:NAME] in each command with a broker. Prints TAP."""

import json
import re
import shlex
import sys

import pika

from harness import broker
from harness.fixture import entry, run_cases
from harness.migrations import binding
from harness.program import DRIFT, REFUSED

import views
from owner_cases import keys_of, queues, take, words
from sync_cases import save

API = ("--management-url", f"http://{broker.HOST}:{broker.setting('API_PORT')}")
OWNED = "[broker]\nowner = shop\n"
OWN_KEY = {("shop", "jobs")}
ALL_KEYS = OWN_KEY | {("events", "order.*"), ("events", "#.refund"), ("billing", "paid")}


def exchange(name):
    return f"[exchange:{name}]\ntype = topic\n"


def bindings(source, keys, name="jobs"):
    return f"[bindings:{name}]\nexchange_name = {source}\nrouting_keys = {keys}\n"


def sections(name="jobs"):
    """Return sections for an exchange of ours, and for `billing`, which is another team's."""
    return (exchange("events") + bindings("events", "order.*, #.refund", name)
            + bindings("billing", "paid", name))


SUBSCRIBER = entry() + sections()
# What sections() means.
ROUTES = {"exchanges": [{"name": "events", "type": "topic"}],
          "bindings": [binding(source, "jobs", key) for source, key in sorted(ALL_KEYS - OWN_KEY)]}


def declare_billing(test):
    """Declare the other team's exchange, with settings that no section could give it."""
    test.vhost.channel.exchange_declare("billing", "topic", durable=True, arguments={"team": "b"})


def assert_billing_is_unchanged(test):
    found = broker.api("GET", f"exchanges/{test.vhost.name}/billing?disable_stats=true")
    assert (found["type"], found["arguments"]) == ("topic", {"team": "b"}), found


def install(test, text, *files):
    declare_billing(test)
    test.run(text, "apply", *files)


def exchanges(test):
    return test.vhost.topology().exchanges


def publish_on_each_route(test, first):
    routes = ("shop", "jobs"), ("events", "order.new"), ("events", "eu.refund"), ("billing", "paid")
    for number, route in enumerate(routes, first):
        test.fill([number], *route)


def refuses_a_missing_exchange_before_any_write(test, *command):
    save(test, "lilyq.ini", OWNED + SUBSCRIBER)
    result, written = views.recorded(test, *command)
    assert (result.status, written) == (REFUSED, []), f"{result}\n{written}"
    assert "'billing'" in result.stdout + result.stderr, result
    assert not queues(test) and not exchanges(test)


def leaves_another_teams_exchange(test, *options):
    declare_billing(test)
    for text, keys in (SUBSCRIBER, ALL_KEYS), (entry(), OWN_KEY), (entry(), OWN_KEY):
        test.run(OWNED + text, "sync", "--yes", *options)
        assert keys_of(test, "jobs") == keys
        assert_billing_is_unchanged(test)


def advised_commands(result):
    return [shlex.split(line) for line in re.findall(r": lilyq (apply .*)", result.stderr)]


def subscriber_of(name, other, kind):
    """Return the file of a service that declares the exchange `name`, and binds to `other`."""
    inbox = name if kind == "an entry of the exchange's name" else f"{name}.inbox"
    if kind == "definitions":
        return {"lilyq_owner": name, "exchanges": [{"name": name, "type": "topic"}],
                "queues": [{"name": inbox}], "bindings": [binding(other, inbox, "event")]}
    if kind == "bindings between exchanges":
        return {"exchanges": [{"name": name, "type": "topic"}], "queues": [{"name": inbox}],
                "bindings": [binding(other, name, other, "exchange"), binding(name, inbox, other)]}
    has_section = kind == "a section"
    return (f"[broker]\nowner = {name}\n" + exchange(name) * has_section
            + entry(inbox, exchange_name=inbox if has_section else name, queue_type="quorum")
            + bindings(other, "event", inbox))


def mutual_subscribers_start(test, kind, *command):
    files = {}
    for name, other in ("left", "right"), ("right", "left"):
        content = subscriber_of(name, other, kind)
        files[name] = f"the {name}.{'ini' if isinstance(content, str) else 'json'}"
        save(test, files[name], content)
    advice, = advised_commands(test.run(entry(), *command, files["left"], status=REFUSED))
    assert "warning" not in test.run(entry(), *advice).stderr
    assert "left" in exchanges(test) and "right" not in exchanges(test) and not queues(test)
    assert not advised_commands(test.run(entry(), *command, files["left"], status=REFUSED))
    for name in "right", "left":
        test.run(entry(), "sync", "--yes", files[name])
    for number, (name, other) in enumerate((("left", "right"), ("right", "left"))):
        test.run(entry(), "diff", files[name])
        test.fill([number], other, other if kind == "bindings between exchanges" else "event")
        assert take(test, name if name in queues(test) else f"{name}.inbox") == [number]


def a_binding_with_arguments_goes_to_a_definitions_file(test):
    arguments = {"x-match": "all", "kind": "mail"}
    test.run(OWNED + entry(), "apply")
    test.vhost.channel.queue_bind("jobs", "amq.topic", "order.*")
    assert "[bindings:" in test.run(OWNED + entry(), "diff").stdout
    test.vhost.channel.queue_unbind("jobs", "amq.topic", "order.*")
    test.vhost.channel.queue_bind("jobs", "amq.headers", "", arguments)
    text = words(test.run(OWNED + entry(), "diff").stdout)
    assert "[bindings:" not in text and "definitions file" in text, text
    shown = json.loads(re.search(r"arguments (\{.*?\})", text)[1])
    save(test, "routes.json",
         {"bindings": [binding("amq.headers", "jobs", "") | {"arguments": shown}]})
    test.run(OWNED + entry(), "sync", "--yes", "lilyq.ini", "routes.json")
    assert "amq.headers" not in test.run(OWNED + entry(), "diff", "lilyq.ini",
                                         "routes.json").stdout
    for number, kind in enumerate(("mail", "payroll", "mail")):
        test.vhost.channel.basic_publish("amq.headers", "", str(number),
                                         pika.BasicProperties(headers={"kind": kind}))
    broker.wait_until(lambda: test.vhost.ready("jobs") == 2, "only the mails have arrived")


def keeps_another_teams_auto_delete_exchange(test, edit, memory):
    test.vhost.channel.exchange_declare("billing", "topic", durable=True, auto_delete=True)
    head = OWNED * (memory != "--against") + entry() + entry("tasks")
    after = head + {"the section leaves": "",
                    "the key moves to another exchange": bindings("amq.topic", "paid"),
                    "the key moves to another queue": bindings("billing", "paid", "tasks"),
                    "the key changes": bindings("billing", "due")}[edit]
    save(test, "old.ini", head + bindings("billing", "paid"))
    test.run(after, "sync", "--yes", "old.ini")
    options = ("--against", "old.ini") * (memory == "--against")
    review = test.run(after, "sync", "--dry-run", *options, status=DRIFT).stdout
    assert ("lilyq.anchor" in review) == ("billing" not in after), review
    if memory == "--steps":
        steps = test.run(after, "sync", "--dry-run", "-o", "json", status=DRIFT).stdout
        options = "--steps", "steps.txt"
        save(test, "steps.txt", steps)
    test.run(after, "sync", "--yes", *options)
    assert "billing" in exchanges(test) and ("billing", "paid") not in keys_of(test, "jobs")
    test.run(after, "diff")
    test.run(after, "sync", "--dry-run")


def definitions_and_sections_are_the_same(test, settings):
    head = OWNED * (settings == "with an owner")
    save(test, "routes.json", ROUTES)
    install(test, head + entry(), "lilyq.ini", "routes.json")
    before = test.vhost.topology()
    for text, *files in (SUBSCRIBER,), (entry(), "lilyq.ini", "routes.json"):
        save(test, "routes.json", ROUTES)
        if not files:
            test.file.with_name("routes.json").unlink()
        for command in ("diff",), ("sync", "--dry-run"), ("sync", "--yes"):
            test.run(head + text, *command, *files)
        assert test.vhost.topology() == before
    assert keys_of(test, "jobs") == ALL_KEYS


def bindings_survive(test, change):
    name, keys = {"a replacement": ("jobs", {"queue_type": "quorum"}),
                  "a rename": ("tasks", {"routing_key": "jobs", "renamed_from": "jobs"})}[change]
    install(test, OWNED + SUBSCRIBER)
    before = test.vhost.topology().queues
    publish_on_each_route(test, 0)
    edited = OWNED + entry(name, **keys) + sections(name)
    test.run(edited, "sync", "--yes")
    test.run(edited, "diff")
    assert test.vhost.topology().queues.get("jobs") != before["jobs"]
    assert keys_of(test, name) == ALL_KEYS
    test.vhost.reconnect()
    publish_on_each_route(test, 4)
    assert take(test, name) == list(range(8))


def last_section_leaves(test, memory):
    """`memory` is what knows the former sections: the owner's list, or a file for --against."""
    head, options = (OWNED, ()) if memory == "owner" else ("", ("--against", f"earlier/{memory}"))
    install(test, head + SUBSCRIBER)
    test.file.with_name("earlier").mkdir()
    (test.file.parent / "earlier/old.ini").write_text(SUBSCRIBER)
    (test.file.parent / "earlier/plan.json").write_text(test.run(SUBSCRIBER, "plan").stdout)
    publish_on_each_route(test, 0)
    test.run(head + entry(), "sync", "--dry-run", *options, status=DRIFT)
    test.run(head + entry(), "sync", "--yes", *options)
    test.run(head + entry(), "diff")
    assert keys_of(test, "jobs") == OWN_KEY and "events" not in exchanges(test)
    assert_billing_is_unchanged(test)
    assert take(test, "jobs") == list(range(4))


def owns_vhost_deletes_no_more_than_for_entries(test):
    declare_billing(test)
    channel = test.vhost.channel
    channel.queue_declare("ledger", durable=True)
    channel.exchange_declare("bank", durable=True)
    channel.queue_bind("ledger", "bank", "booked")
    test.set_policy("^ledger$", {"max-length": 5})
    for text in entry(), SUBSCRIBER, SUBSCRIBER:
        test.run(text, "sync", "--yes", "--owns-vhost")
        found = test.vhost.topology()
        assert ("bank", "booked", "ledger") in found.bindings and "theirs" in found.policies, found
    test.run(SUBSCRIBER, "diff", "--owns-vhost")
    assert keys_of(test, "jobs") == ALL_KEYS


def applies_a_saved_plan_only_while_the_keys_are_the_same(test):
    declare_billing(test)
    save(test, "plan.json", test.run(SUBSCRIBER, "plan").stdout)
    refused = test.run(SUBSCRIBER.replace("order.*", "order.#"), "apply", "plan.json",
                       status=REFUSED)
    assert "order.#" in refused.stdout + refused.stderr, refused
    assert not queues(test) and exchanges(test) == {"billing"}
    test.run(SUBSCRIBER, "apply", "plan.json")
    assert keys_of(test, "jobs") == ALL_KEYS


def only_takes_the_sections_of_its_entry(test, *command):
    declare_billing(test)
    text = (OWNED + SUBSCRIBER + entry("mail") + exchange("post")
            + bindings("post", "letter.*", "mail") + bindings("absent", "letter", "mail"))
    test.run(text, *command, "--only", "jobs")
    test.run(text, "diff", "--only", "jobs")
    assert keys_of(test, "jobs") == ALL_KEYS
    assert "mail" not in queues(test) and "post" not in exchanges(test)


def only_unbinds_no_key_of_another_entry(test):
    def text(keys):
        return OWNED + exchange("events") + "".join(
            entry(name) + bindings("events", keys, name) for name in ("jobs", "mail"))

    test.run(text("a, b"), "apply")
    test.run(text("a"), "sync", "--yes", "--only", "jobs")
    assert keys_of(test, "jobs") == OWN_KEY | {("events", "a")}
    assert keys_of(test, "mail") == {("shop", "mail"), ("events", "a"), ("events", "b")}


def apply_names_what_it_restores(test):
    keys = [f"key{number}" for number in range(5)]
    text = entry() + exchange("events") + bindings("events", ", ".join(keys))

    def restore(lost, *options):
        for key in lost:
            test.vhost.channel.queue_unbind("jobs", "events", key)
        return test.run(text, "apply", *options)

    assert "added:" not in test.run(text, "apply").stderr, "the whole entry is new"
    assert "added:" not in restore([]).stderr
    said = words(restore(["key3"]).stderr)
    assert "added: binding from exchange 'events' to queue 'jobs' with key 'key3'" in said, said
    assert re.findall(r"key\d", said) == ["key3"] and "'-v'" not in said, said
    said = words(restore(keys[:3]).stderr)
    assert re.findall(r"key\d", said) == keys[:3] and "'-v'" not in said, said
    said = words(restore(keys).stderr)
    assert 0 < len(re.findall(r"key\d", said)) <= 3 and "'-v' names all" in said, said
    result = restore(keys, "-v")
    assert re.findall(r"created: .*(key\d)", result.stdout + result.stderr) == keys, result
    assert "'-v'" not in result.stderr, result


def with_undeployed_copy(test):
    """Deploy two entries. Return them with a section that gives `mail` each retry of `jobs`."""
    text = entry(retry_attempts=1, retry_backoff_millis=100) + entry("mail")
    test.run(text, "apply")
    return text, text + bindings("shop", "jobs", "mail")


def rehearse_sees_a_section_before_its_deployment(test):
    deployed, edited = with_undeployed_copy(test)
    before = test.vhost.topology()
    test.run(deployed, "rehearse")
    said = test.run(edited, "rehearse", status=DRIFT).stdout
    assert "queue 'mail' gets a message that is retried" in said, said
    assert test.vhost.topology() == before


def lint_with_a_broker_sees_a_section_before_its_deployment(test):
    deployed, edited = with_undeployed_copy(test)
    assert "LQ036" not in test.run(deployed, "lint", *API, "--fail-on", "error").stdout
    save(test, "lilyq.ini", edited)
    said = test.lilyq.run("lint", *API).stdout
    assert re.search("LQ036 .*queue 'mail' .* a copy of each retry", said), said
    for options in (), API:  # a broker must not hide what the file alone shows
        said = test.run(edited, "lint", *options, "--fail-on", "error", status=DRIFT).stdout
        assert re.search("error: LQ003 .*both 'jobs' and 'mail'", said), said


def import_writes_the_sections(test, settings):
    is_owned = settings == "with an owner"
    declare_billing(test)
    test.vhost.channel.exchange_declare("news", "fanout", durable=True)
    test.run(OWNED * is_owned + SUBSCRIBER + bindings("news", '""'), "apply")
    test.file.unlink()
    imported = test.lilyq.require("import").stdout
    assert set(re.findall(r"(?m)^(;?)\[exchange:(.*)\]$", imported)) == {
        ("" if is_owned else ";", "events"), (";", "news")}, imported
    test.run(imported, "diff")
    planned = json.loads(test.run(imported, "plan", "-o", "definitions").stdout)["bindings"]
    assert {(each["source"], each["routing_key"]) for each in planned
            if each["destination"] == "jobs"} == ALL_KEYS | {("news", "")}, imported


def saved_plan_with_sections_knows_its_buckets(test):
    def text(millis):
        return entry(retry_attempts=1, retry_backoff_millis=millis) + sections()

    install(test, text(20000))
    save(test, "plan.txt", test.run(text(20000), "plan").stdout)
    test.fill(range(3), "", "jobs.retry.v2.20000ms")
    save(test, "old.ini", text(20000))
    said = [test.run(text(10000), "sync", "--dry-run", "--against", earlier, status=DRIFT).stdout
            for earlier in ("old.ini", "plan.txt")]
    assert said[0] == said[1] and "jobs.retry.v2.20000ms" in said[0], said


SETTINGS = ("with an owner", "without an owner")
DEPLOYMENTS = (("apply",), ("sync", "--yes"))
CASES = [
    (rehearse_sees_a_section_before_its_deployment,),
    (lint_with_a_broker_sees_a_section_before_its_deployment,),
    *((refuses_a_missing_exchange_before_any_write, *command) for command in DEPLOYMENTS),
    *((mutual_subscribers_start, kind, *command) for kind, command in (
        ("a section", ("apply",)), ("an entry", ("sync", "--yes")),
        ("an entry of the exchange's name", ("apply", "--dry-run")),
        ("definitions", ("sync", "--dry-run")), ("bindings between exchanges", ("apply",)))),
    (a_binding_with_arguments_goes_to_a_definitions_file,),
    *((keeps_another_teams_auto_delete_exchange, "the section leaves", memory)
      for memory in ("an owner", "--against", "--steps")),
    *((keeps_another_teams_auto_delete_exchange, f"the key {edit}", "an owner")
      for edit in ("changes", "moves to another exchange", "moves to another queue")),
    (leaves_another_teams_exchange,),
    (leaves_another_teams_exchange, "--owns-vhost"),
    *((definitions_and_sections_are_the_same, settings) for settings in SETTINGS),
    *((bindings_survive, change) for change in ("a replacement", "a rename")),
    *((last_section_leaves, memory) for memory in ("owner", "old.ini", "plan.json")),
    (owns_vhost_deletes_no_more_than_for_entries,),
    (applies_a_saved_plan_only_while_the_keys_are_the_same,),
    *((only_takes_the_sections_of_its_entry, *command) for command in DEPLOYMENTS),
    (only_unbinds_no_key_of_another_entry,),
    (apply_names_what_it_restores,),
    *((import_writes_the_sections, settings) for settings in SETTINGS),
    (saved_plan_with_sections_knows_its_buckets,),
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
