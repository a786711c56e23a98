"""What a dry run of sync shows, and what its saved steps hold a run to. Prints TAP."""

import contextlib
import json
import re
import signal

from harness import broker, relay
from harness.fixture import entry, run_cases
from harness.migrations import (BIND, DELETE, DELETE_EXCHANGE, TEMPORARY, Signal, binding,
                                definitions, policy, queue, run)

import views
from sync_cases import AFTER, AGAINST, BEFORE, deploy, request, review, save

STEPS = ("sync", "--steps", "steps.json")
WHOLE = "--whole-file"
RENAME = ("--rename", "jobs=tasks")
RENAMED = definitions(queue("tasks"), bindings=[binding("shop", "tasks", "jobs")])
DIRECT = {**BEFORE, "exchanges": [{"name": "shop", "type": "direct", "durable": True}]}
COMMENT_LIMIT = 65536  # characters


def attempt(test, document, *arguments):
    """Run a command that may end in several ways."""
    save(test, "d.json", document)
    return test.lilyq.run(*arguments, "d.json")


def dry_runs(test, document, *arguments):
    """Return the text, the rendered Markdown and the JSON of a dry run."""
    text, saved, markdown = (run(test, document, "sync", "-n", "-o", form, *arguments, status=3)
                             for form in ("text", "json", "markdown"))
    return text.stdout, views.rendered(markdown.stdout), json.loads(saved.stdout)


def writes_nothing(test, document, *arguments, status=4):
    """Check that a command writes nothing, and return its standard error."""
    save(test, "d.json", document)
    result, written = views.recorded(test, *arguments, "d.json")
    if "marked as redelivered" in result.stderr:  # the trial of a declaration precedes a reading
        written = [line for line in written if '"queue": "lilyq.migrate.' not in line]
    assert (result.status, written) == (status, []), f"{result}\n{written}"
    return result.stderr


def whole(vhost, document, **records):
    return {**{part: [{**item, "vhost": vhost} for item in items]
               for part, items in document.items()}, "vhosts": [{"name": vhost}], **records}


@contextlib.contextmanager
def user_file(test):
    """Yield a function that returns a whole file with one user, who is deleted afterwards."""
    try:
        yield lambda tag, password="secret": whole(test.vhost.name, BEFORE, users=[
            {"name": test.vhost.name, "tags": [tag], "password": password}])
    finally:
        with contextlib.suppress(broker.SetupError):
            broker.api("DELETE", f"users/{test.vhost.name}")


def await_count(test, name, count):
    broker.wait_until(lambda: any((item["name"], item.get("messages")) == (name, count)
                                  for item in test.vhost.statistics()), f"{name} shows {count}")


def await_published(test, exchange, count):
    """Wait for the total of an exchange, by which a review judges the default exchange."""
    path = f"exchanges/{test.vhost.name}/{exchange}"
    broker.wait_until(lambda: broker.api("GET", path).get("message_stats", {}).get("publish_in")
                      == count, f"{exchange} shows {count}")


def lists_every_difference_of_a_queue(test):
    run(test, definitions(queue("jobs", max_length=111, message_ttl=7200000,
                                dead_letter_exchange="amq.fanout")), "apply", "--ignore", "LQ047")
    text, markdown, saved = dry_runs(
        test, definitions(queue("jobs", queue_type="quorum", max_length=222, message_ttl=3600000)))
    [block] = views.blocks(text)
    for words in (("max-length", 111, 222), ("message-ttl", 7200000, 3600000),
                  ("queue-type", "quorum"), ("dead-letter-exchange", "amq.fanout", "not set")):
        assert views.shows(block, *words) and views.shows(markdown, *words), (words, text, markdown)
    [change] = saved["changes"]
    assert change["before"]["arguments"]["x-dead-letter-exchange"] == "amq.fanout", change
    assert "x-dead-letter-exchange" not in change["after"]["arguments"], change


def lists_the_values_of_new_objects(test):
    with user_file(test) as document:
        shown = dry_runs(test, document("administrator", "unlisted"), WHOLE)
    for view in shown[0], shown[1], json.dumps(shown[2]["changes"]):
        assert views.shows(view, "tags", "administrator"), view
        assert views.shows(view, "max-length", 1000) and "unlisted" not in view, view


def has_its_warnings_in_every_view(test):
    causes, more = ["priorit"], {}
    if broker.version() >= (4, 0):
        causes += ["max-length|'cap'", "deliver"]
        more["policies"] = [{**policy("cap", "^jobs$", max_length=9), "apply-to": "classic_queues"}]
    deploy(test, definitions(queue("jobs", queue_type="classic", max_priority=9), **more))
    text, markdown, saved = dry_runs(test, definitions(queue("jobs", queue_type="quorum"), **more))
    for cause in causes:
        assert any(re.search(cause, warning) for warning in saved["warnings"]), (cause, saved)
        assert re.search(cause, text.partition("What to know")[2]), (cause, text)
    assert all(" ".join(note.split()) in markdown for note in views.notes(text)), (text, markdown)
    assert {"messages-doubled", "transfer-exchange"} <= {risk["code"] for risk in saved["risks"]}
    assert text.count("lilyq-replace(7)") == markdown.count("lilyq-replace(7)") == 1, text


def says_each_risk_once_for_many_queues(test):
    names = [f"jobs{number}" for number in range(12)]
    deploy(test, definitions(*(queue(name, max_priority=9) for name in names)))
    after = definitions(*map(queue, names))
    text = run(test, after, "sync", "-n", status=3).stdout
    loss, *others = views.notes(text)
    assert "lost" in loss and len(others) == 2 and not list(views.unreadable(text)), text
    assert "No messages wait now" in text, text
    whole = views.notes(run(test, after, "sync", "-nv", status=3).stdout)
    assert len(whole) == 3 and all(f"'{name}'" in note for name in names for note in whole), whole
    said = run(test, after, "sync", "--yes", "--publishers-stopped").stderr
    assert views.notes(said) == others and "warning" not in said, said


def says_in_markdown_where_and_why_it_refuses(test):
    deploy(test)
    typo = definitions(queue("jobs"), bindings=[binding("shpo", "jobs", "jobs")])
    result = run(test, typo, "sync", "-n", "-o", "markdown", status=4)
    reason = next(line for line in result.stderr.splitlines()
                  if "shpo" in line and "warning" not in line).rpartition(": ")[2]
    assert views.shows(views.rendered(result.stdout), "refused", broker.HOST, test.vhost.name,
                       reason, "will not be made"), result


def names_a_likely_rename(test):
    deploy(test, definitions(queue("former"), bindings=[binding("shop", "former", "jobs")]))
    test.fill(range(3))
    text, markdown, saved = dry_runs(test, RENAMED)
    for view in text, markdown, json.dumps(saved):
        assert "former=tasks" in view or "renamed_from" in view and "former" in view, view


def takes_a_rename_from_the_steps(test):
    deploy(test, definitions(queue("jobs")))
    test.fill(range(5))
    review(test, RENAMED, *RENAME)
    markdown = run(test, RENAMED, *STEPS, "-n", "-o", "markdown", status=3).stdout
    assert views.shows(views.rendered(markdown), "rename", "jobs", "tasks"), markdown
    for _ in range(2):
        run(test, RENAMED, *STEPS)
    assert (list(test.vhost.topology().queues), test.take("tasks")) == (["tasks"], list(range(5)))


def takes_its_scope_from_the_steps(test, options, queues):
    document = definitions(queue("jobs"), queue("new"), queue("other"))
    deploy(test)
    test.vhost.channel.queue_declare("stray", durable=True)
    review(test, document, *options.split())
    for _ in range(2):
        run(test, document, *STEPS)
    assert sorted(test.vhost.topology().queues) == queues.split()


def takes_the_whole_file_and_passwords_from_the_steps(test):
    with user_file(test) as document:
        run(test, document("management"), "sync", "--yes", WHOLE)
        changed = document("management", "another")
        review(test, changed, WHOLE, "--update-passwords")
        for _ in range(2):
            run(test, changed, *STEPS)
        run(test, changed, "diff", WHOLE)


def takes_the_policies_of_entries_from_the_steps(test):
    plan = entry(queue_type="quorum", retry_attempts=1)
    save(test, "steps.json", test.run(plan, "sync", "-n", "-ojson", "--policies", status=3).stdout)
    test.run(plan, *STEPS)
    assert test.vhost.topology().policies
    test.run(plan, "diff", "--policies")


def takes_the_agreed_loss_from_the_steps(test):
    document = {**BEFORE, "policies": [policy("cap", "^jobs$", max_length=4)]}
    deploy(test)
    test.fill(range(10))
    review(test, document, "--expect", "6")
    run(test, document, *STEPS)
    assert test.vhost.topology().policies["cap"][1] == {"max-length": 4}


def refuses_an_option_that_contradicts_the_steps(test, saved, given):
    document = definitions(queue("tasks"), queue("new"), policies=BEFORE["policies"])
    deploy(test)
    save(test, "other.json", definitions(queue("old")))
    review(test, document, *saved.split())
    writes_nothing(test, document, *STEPS, *given.split())


def needs_stopped_publishers_again(test):
    deploy(test)
    review(test, DIRECT, "--publishers-stopped")
    assert "--publishers-stopped" in writes_nothing(test, DIRECT, *STEPS)
    run(test, DIRECT, *STEPS, "--publishers-stopped")


def keeps_a_hotfix(test, kind):
    document = {**BEFORE, "policies": AFTER["policies"]} if kind == "policy" else AFTER
    deploy(test)
    review(test, document)
    if kind == "policy":
        broker.api("PUT", f"policies/{test.vhost.name}/cap", policy("cap", "^jobs$", max_length=9))
    else:
        test.vhost.channel.queue_delete("jobs")
        test.vhost.channel.queue_declare("jobs", durable=True, arguments={"x-max-length": 9})
        for key in "jobs", "former":
            test.vhost.channel.queue_bind("jobs", "shop", key)
    assert ("'cap'" if kind == "policy" else "'jobs'") in writes_nothing(test, document, *STEPS)


def keeps_a_hotfix_of_tags(test):
    with user_file(test) as document:
        run(test, document("management"), "sync", "--yes", WHOLE)
        review(test, document("monitoring"), WHOLE)
        broker.api("PUT", f"users/{test.vhost.name}", {"tags": "policymaker", "password": "secret"})
        assert "user" in writes_nothing(test, document("monitoring"), *STEPS, WHOLE)


def accepts_what_is_already_as_planned(test):
    deploy(test)
    review(test, AFTER, *AGAINST)
    broker.api("PUT", f"policies/{test.vhost.name}/cap", AFTER["policies"][0])
    test.vhost.channel.queue_delete("old")
    test.vhost.channel.queue_declare("new", durable=True)
    run(test, AFTER, *STEPS)
    run(test, AFTER, "diff", "--owns-vhost")


KILLS = {"unbound replacement": (AFTER, AGAINST, request(BIND, TEMPORARY, "shop")),
         "deleted queue": (AFTER, AGAINST, request(DELETE, "jobs")),
         "refilled queue": (AFTER, AGAINST, request(DELETE, TEMPORARY)),
         "rename": (RENAMED, (*RENAME, *AGAINST), request(BIND, "tasks", "shop", "jobs")),
         "deleted exchange": (DIRECT, ("--publishers-stopped",), request(DELETE_EXCHANGE, "shop"))}


def runs_the_same_steps_again_after_a_kill(test, moment):
    document, options, last = KILLS[moment]
    deploy(test)
    test.fill(range(10))
    review(test, document, *options)
    with relay.Relay(broker.setting("PORT"), Signal, test, [last, signal.SIGKILL]) as proxy:
        run(test, document, *STEPS, *options, port=proxy.port, status=-signal.SIGKILL)
    run(test, document, *STEPS, *options)
    writes_nothing(test, document, *STEPS, *options, status=0)
    run(test, document, "diff")
    assert TEMPORARY not in test.vhost.topology().queues
    assert set(test.take(document["queues"][0]["name"])) == set(range(10))


def is_not_stopped_by_a_backlog_that(test, event):
    """A dead-letter key stays bound while messages may still take it."""
    def document(key):
        queues = queue("jobs", dead_letter_exchange="amq.direct"), queue("dead")
        return definitions(*queues, bindings=[
            binding(source, name, each) for each in ("jobs", key)
            for source, name in (("shop", "jobs"), ("amq.direct", "dead"))])

    deploy(test, document("former"))
    test.fill([0] * (event == "went"))
    await_count(test, "jobs", int(event == "went"))
    review(test, document("later"))
    if event == "went":
        test.take()
        test.vhost.reconnect()
    else:
        test.fill([0])
    await_count(test, "jobs", int(event == "came"))
    result = attempt(test, document("later"), *STEPS)
    bindings = test.vhost.topology().bindings
    assert result.status in (0, 3) and ("shop", "later", "jobs") in bindings, result
    # Its deletion was not reviewed, or is no longer safe.
    assert ("amq.direct", "former", "dead") in bindings, result


def shovel(test, source, destination):
    uri = f"amqp:///{test.vhost.name}"
    return [{"component": "shovel", "name": "relay", "value": {
        "src-uri": uri, "src-queue": source, "dest-uri": uri, "dest-queue": destination}}]


def deploy_shovel(test):
    before = whole(test.vhost.name, definitions(queue("jobs"), queue("outbox"),
                                                parameters=shovel(test, "outbox", "jobs")))
    save(test, "before.json", before)
    run(test, before, "apply", WHOLE)
    test.fill([0], key="outbox")
    broker.wait_until(lambda: test.vhost.ready("jobs") == 1, "the shovel runs")
    test.take()
    test.vhost.reconnect()
    await_count(test, "jobs", 0)
    return test.vhost.topology()


def foresees_where_a_shovel_will_lead(test):
    before = deploy_shovel(test)
    result = attempt(test, whole(test.vhost.name, definitions(
        queue("tasks"), queue("outbox"), parameters=shovel(test, "outbox", "tasks"))),
        "sync", "--yes", WHOLE, *AGAINST)
    after = test.vhost.topology()
    assert (result.status, after) == (4, before) or (
        result.status, sorted(after.queues)) == (0, ["outbox", "tasks"]), result


def foresees_the_policy_of_a_renamed_queue(test):
    small = {**policy("small", ".*", max_length=5), "priority": 0}
    deploy(test, definitions(queue("jobs"), policies=[
        small, policy("large", "^(jobs|tasks)$", max_length=99)]))
    test.fill(range(20))
    await_count(test, "jobs", 20)
    writes_nothing(test, {**RENAMED, "policies": [small]}, "sync", "--yes", "--owns-vhost", *RENAME)
    assert test.take() == list(range(20))


def unbinds_what_a_rename_carries_and_the_file_lacks(test, *earlier):
    """The earlier file may have the new queue already."""
    deploy(test, definitions(*map(queue, earlier)))
    review(test, definitions(queue("tasks")), *RENAME, *AGAINST)
    run(test, definitions(queue("tasks")), *STEPS, *RENAME, *AGAINST)
    assert test.vhost.topology().bindings == {("shop", "tasks", "tasks")}


def assert_gone_or_reported(result, name, vhost):
    is_there = name in vhost.topology().queues
    assert result.status in ((3, 4) if is_there else (0,)), result
    assert not is_there or f"'{name}'" in result.stdout + result.stderr, result


def is_not_in_sync_beside_the_source_of_a_removed_shovel(test):
    deploy_shovel(test)
    result = attempt(test, whole(test.vhost.name, definitions(queue("jobs"))),
                     "sync", "--yes", WHOLE, *AGAINST)
    assert_gone_or_reported(result, "outbox", test.vhost)


def is_not_in_sync_beside_the_queues_of_an_emptied_vhost(test):
    with broker.Vhost("emptied") as other:
        kept, gone = (whole(each.name, definitions(queue("jobs"))) for each in (test.vhost, other))
        before = {part: kept[part] + gone[part] for part in kept}
        save(test, "before.json", before)
        run(test, before, "apply", WHOLE)
        kept["vhosts"] = before["vhosts"]
        result = attempt(test, kept, "sync", "--yes", WHOLE, *AGAINST)
        assert_gone_or_reported(result, "jobs", other)


def deletes_only_a_name_that_has_left_the_file(test, *scope):
    deploy(test, definitions(queue("jobs"), queue("empty"), queue("full")))
    test.fill([0], key="full")
    run(test, definitions(queue("jobs")), "sync", "--yes", "--only", "empty", *scope)
    assert (sorted(test.vhost.topology().queues), test.take("full")) == (["full", "jobs"], [0])


def many(count, prefix="q", **arguments):
    return definitions(*(queue(f"{prefix}{number}", **arguments) for number in range(count)))


def counts_queues_in_its_estimate(test):
    def seconds(*only):
        text = run(test, many(60, queue_type="quorum"), "sync", "-n", *only, status=3).stdout
        estimate = re.search(r"takes about ([^.]*)", " ".join(text.split()))[1]
        return sum(int(number) * {"s": 1, "min": 60, "h": 3600}[unit]
                   for number, unit in re.findall(r"(\d+) (s|min|h)\b", estimate))

    deploy(test, many(60))
    one, sixty = seconds("--only", "q0"), seconds()
    assert sixty >= 2 * one > 0, (one, sixty)


def reports_each_finished_queue_without_a_terminal(test):
    deploy(test, many(3))
    dry = run(test, many(3, max_length=9), "sync", "-n", status=3)
    result = run(test, many(3, max_length=9), "sync", "--yes")
    named = [re.findall(r"\bq\d\b", line) for line in result.stderr.splitlines()
             if line not in dry.stdout + dry.stderr]
    assert all([f"q{number}"] in named for number in range(3)), result.stderr


def markdown_of(test, command, before, after):
    save(test, "before.json", before)
    if "--against" not in command:
        run(test, before, "apply", "--ignore", "LQ044")  # a name with '*' is its queue's key too
    return run(test, after, *command.split(), "-o", "markdown", status=3).stdout


def keeps_names_text_in_markdown(test, command):
    name = "[a](http://b.invalid) <img src=c> **d** _e_ `f` ``g|h ~~i~~ &amp; \\# www.j.invalid"
    markdown = markdown_of(test, command, *(
        definitions(queue(name, max_length=limit, note=f"{limit}{name}")) for limit in (111, 222)))
    text = views.rendered(markdown)
    assert all(part in text for part in (f"111{name}", f"222{name}")), text
    assert name in text.replace(f"111{name}", "").replace(f"222{name}", ""), text
    assert not re.search("<img|<a |<(strong|em|s)>[dei]<", views.page(markdown)), markdown


def fits_markdown_into_a_comment(test, command):
    markdown = markdown_of(test, command, many(0), many(900, "ü" * 60 + "q", max_length=9))
    text = views.rendered(markdown)
    shown = len(set(re.findall(r"q\d+", text)))
    assert COMMENT_LIMIT // 4 < len(markdown) <= COMMENT_LIMIT and 0 < shown < 900, len(markdown)
    assert re.search(r"\d+ .*(left out|not shown|omitted|more)|(left out|omitted).* \d+",
                     text[-400:], re.I), text[-400:]


CASES = [
    (lists_every_difference_of_a_queue,),
    (lists_the_values_of_new_objects,),
    (has_its_warnings_in_every_view,),
    (says_each_risk_once_for_many_queues,),
    (says_in_markdown_where_and_why_it_refuses,),
    (names_a_likely_rename,),
    (takes_a_rename_from_the_steps,),
    (takes_its_scope_from_the_steps, "--against before.json", "jobs new other stray"),
    (takes_its_scope_from_the_steps, "--owns-vhost", "jobs new other"),
    (takes_its_scope_from_the_steps, "--only new", "jobs new old stray"),
    (takes_the_whole_file_and_passwords_from_the_steps,),
    (takes_the_policies_of_entries_from_the_steps,),
    (takes_the_agreed_loss_from_the_steps,),
    *((refuses_an_option_that_contradicts_the_steps, *pair) for pair in (
        ("--rename jobs=tasks", "--rename old=tasks"), ("--only new", "--only tasks"),
        ("--against before.json", "--against other.json"), ("--owns-vhost", "--no-owns-vhost"))),
    (needs_stopped_publishers_again,),
    (keeps_a_hotfix, "policy"),
    (keeps_a_hotfix, "queue"),
    (keeps_a_hotfix_of_tags,),
    (accepts_what_is_already_as_planned,),
    *((runs_the_same_steps_again_after_a_kill, moment) for moment in KILLS),
    (is_not_stopped_by_a_backlog_that, "went"),
    (is_not_stopped_by_a_backlog_that, "came"),
    (foresees_where_a_shovel_will_lead,),
    (foresees_the_policy_of_a_renamed_queue,),
    (unbinds_what_a_rename_carries_and_the_file_lacks, "jobs"),
    (unbinds_what_a_rename_carries_and_the_file_lacks, "jobs", "tasks"),
    (is_not_in_sync_beside_the_source_of_a_removed_shovel,),
    (is_not_in_sync_beside_the_queues_of_an_emptied_vhost,),
    (deletes_only_a_name_that_has_left_the_file, "--owns-vhost"),
    (deletes_only_a_name_that_has_left_the_file, *AGAINST),
    (counts_queues_in_its_estimate,),
    (reports_each_finished_queue_without_a_terminal,),
    *((case, command) for case in (keeps_names_text_in_markdown, fits_markdown_into_a_comment)
      for command in ("sync -n", "diff", "diff --against before.json")),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
