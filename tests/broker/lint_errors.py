"""The errors of lint in a deployment. Start this program through lint-errors.t."""

import json
import re
import shlex
import sys

from defaults import Team
from harness import broker
from harness.fixture import ACCEPTS_BOUNDS, entry, run_cases
from harness.migrations import binding, definitions, policy, queue
from harness.program import DRIFT, REFUSED

OWNER = "[broker]\nowner = shop\n"
KNOWN = "the broker has this error already"


def jobs(name="jobs", **keys):
    return entry(name, **{"retry_attempts": 1, **keys})


def section(name, exchange, keys):
    return f"[bindings:{name}]\nexchange_name = {exchange}\nrouting_keys = {keys}\n"


def lost(*names, **arguments):
    """Return definitions whose queues dead-letter to an exchange that they do not have."""
    return definitions(*(queue(name, dead_letter_exchange="dlx", **arguments) for name in names))


def retrying(*extra, **more):
    """Return definitions of a queue whose rejected messages return after a delay."""
    return definitions(
        queue("jobs", dead_letter_exchange="", dead_letter_routing_key="jobs.retry"),
        queue("jobs.retry", message_ttl=1000, dead_letter_exchange="shop",
              dead_letter_routing_key="jobs"),
        *extra, bindings=[binding("shop", each["name"], "jobs")
                          for each in ({"name": "jobs"}, *extra)], **more)


def write(team, files):
    """Give a team its entries or definitions; return the name of that file."""
    is_entries = isinstance(files, str)
    name = "lilyq.ini" if is_entries else "definitions.json"
    (team.directory / name).write_text(
        OWNER + files if is_entries else json.dumps({**files, "lilyq_owner": "shop"}))
    return name


def command_line(command, file):
    return [*command.split(), *["--yes"] * command.startswith("sync"), file]


def refusal(team, arguments, code):
    """Check that a run and its dry run write nothing; return the options that they advise."""
    before = team.vhost.topology()
    dry = team.run(*arguments, "--dry-run", status=REFUSED) \
        if "--no-preflight" not in arguments else None
    result = team.run(*arguments, "-q", status=REFUSED)
    assert team.vhost.topology() == before, result
    advice = re.search(r"accept the harm with (--ignore .*)", result.stderr)
    assert advice and f": {code} " in result.stderr, result
    assert not dry or advice[0] in dry.stderr, dry
    assert "a conflict" not in result.stderr, result
    return shlex.split(advice[1])


def deploy_anyway(team, files):
    team.run("apply", write(team, files), "--ignore", "LQ003,LQ013,LQ022,LQ040,LQ044,LQ047")


def their_policy(**definition):
    return lambda test: test.set_policy(".*", definition)


def their_exchange(test):
    test.vhost.channel.exchange_declare("dlx", "fanout", durable=True)
    test.vhost.channel.queue_declare("dead", durable=True)
    test.vhost.channel.queue_bind("dead", "dlx")


def their_entry(test):
    Team(test, "ledger", "[broker]\nowner = ledger\n"
         + jobs("ledger", exchange_name="billing", routing_key="paid")).run("apply")


def their_record(test):
    test.vhost.channel.exchange_declare("shop", "direct", durable=True)
    test.vhost.channel.queue_declare("audit", durable=True)
    test.vhost.channel.queue_bind("audit", "shop", "jobs")


def their_operator_limit(test):
    broker.api("PUT", f"operator-policies/{test.vhost.name}/theirs", {
        "pattern": "^jobs$", "definition": {"max-length": 4}, "apply-to": "queues"})


def their_quorum_policy(test):
    broker.api("PUT", f"policies/{test.vhost.name}/theirs", {
        "pattern": ".*", "definition": {"message-ttl": 3600000}, "apply-to": "quorum_queues"})


SUBSCRIBER = jobs("mail", exchange_name="mail") + section("mail", "billing", "paid")
DEFINED_SUBSCRIBER = {"exchanges": [], "queues": [queue("mail")],
                      "bindings": [binding("billing", "mail", "paid")]}
QUORUM = "policies = no\n" + jobs(queue_type="quorum")
BOUNDED_TWIN = definitions(
    *retrying()["queues"], queue("mail", max_length=5, overflow="reject-publish"),
    queue("mail.retry", message_ttl=1000, dead_letter_exchange="", dead_letter_routing_key="mail"),
    bindings=retrying()["bindings"])
TWINS = jobs() + jobs("twin", routing_key="jobs")

# what the broker has, what the files have before and after, and the code
NEW = {
    "an auto-delete queue": (None, None, jobs(auto_delete="true"), "LQ013"),
    "the first retry of an auto-delete queue": (
        None, jobs(auto_delete="true", retry_attempts=0), jobs(auto_delete="true"), "LQ013"),
    "a second entry with one key": (None, jobs(), TWINS, "LQ003"),
    "a third entry with that key, listed first": (
        None, TWINS, jobs("first", routing_key="jobs") + TWINS, "LQ003"),
    "a section with the key of an entry": (
        None, jobs() + jobs("mail", exchange_name="mail"),
        jobs() + jobs("mail", exchange_name="mail") + section("mail", "shop", "jobs"), "LQ003"),
    "a list as a name": (None, None, jobs(exchange_name="shop,mail"), "LQ044"),
    "a second wildcard for a direct exchange": (
        None, jobs() + section("jobs", "shop", "a.*"),
        jobs() + section("jobs", "shop", "a.*, b.*"), "LQ044"),
    "an entry under a policy with expires": (
        their_policy(expires=3600000), None, jobs(), "LQ040"),
    "a subscriber to the retries of another team": (their_entry, None, SUBSCRIBER, "LQ003"),
    "a defined subscriber to them": (their_entry, None, DEFINED_SUBSCRIBER, "LQ003"),
    "a plain queue that gets the retries": (their_record, None, jobs(), "LQ003"),
    "a classic entry with bounds": (None, None, jobs().replace(ACCEPTS_BOUNDS, ""), "LQ001"),
    "a bounded queue behind a delay queue": (None, retrying(), BOUNDED_TWIN, "LQ001"),
    "a bounded queue behind a bound delay queue": (None, None, {**retrying(), "queues": [
        queue("jobs", max_length=5, overflow="reject-publish"), retrying()["queues"][1]]}, "LQ001"),
    **{f"a bounded queue under a host's limit, with {name}": (
        their_policy(**{"max-length": 4}), None, {**retrying(), "queues": [
            queue("jobs", overflow="reject-publish", **{name: 5000000}),
            retrying()["queues"][1]]}, "LQ001") for name in ("max_length", "max_length_bytes")},
    "a policy with a limit under a host's lower limit": (
        their_operator_limit, None, retrying(policies=[
            policy("bounds", "^jobs$", max_length=5000, overflow="reject-publish")]), "LQ001"),
    "a policy that expires another owner's messages": (
        their_entry, None, definitions(queue("jobs"), policies=[
            policy("stale", "^(jobs|ledger.dlq)", message_ttl=3600000)]), "LQ040"),
    "a second policy beside an old error": (
        None, retrying(policies=[policy("short", "retry", message_ttl=500)]),
        retrying(policies=[policy("short", "retry", message_ttl=500), {
            **policy("tidy", "retry", message_ttl=500, expires=3600000), "priority": 9}]), "LQ040"),
    "a missing dead-letter exchange": (None, None, lost("jobs"), "LQ047"),
    "a second queue without it": (None, lost("jobs"), lost("jobs", "a b'c*"), "LQ047"),
    "many queues without it": (None, None, lost(*(f"q{n}" for n in range(120))), "LQ047"),
    "a second defined queue with the key of a retry": (
        None, retrying(), retrying(queue("twin")), "LQ003"),
    "a policy of the files with expires": (
        None, retrying(), retrying(policies=[policy("tidy", "retry", expires=3600000)]), "LQ040"),
    "a delay queue under a policy with expires": (
        their_policy(expires=3600000), None, retrying(), "LQ040"),
}
NEW_BY_REPLACEMENT = {
    "a queue that becomes auto-delete": (None, jobs(), jobs(auto_delete="true"), "LQ013"),
    "a quorum queue under a policy with overflow": (
        their_policy(overflow="drop-head"), jobs(), QUORUM, "LQ034"),
    "a queue that gets a missing dead-letter exchange": (
        None, definitions(queue("jobs")), lost("jobs"), "LQ047"),
}
if broker.version() >= (3, 12):
    NEW_BY_REPLACEMENT["a quorum queue under a policy for that type"] = (
        their_quorum_policy, jobs(), QUORUM, "LQ040")

# the same, for an error that the broker has before the edit
OLD = {
    "an auto-delete queue with a further delay": (
        None, jobs(auto_delete="true"), jobs(auto_delete="true", retry_attempts=2), "LQ013"),
    "one key of two entries beside a new entry": (None, TWINS, TWINS + jobs("new"), "LQ003"),
    "one key of two entries with a further delay": (
        None, TWINS, jobs(retry_attempts=2) + jobs("twin", routing_key="jobs"), "LQ003"),
    "a wildcard beside a further key": (
        None, jobs() + section("jobs", "shop", "a.*"),
        jobs() + section("jobs", "shop", "a.*, b"), "LQ044"),
    "a policy with expires and a further delay": (
        their_policy(expires=3600000), jobs(), jobs(retry_attempts=2), "LQ040"),
    "a subscriber with a further key": (
        their_entry, SUBSCRIBER, SUBSCRIBER.replace("= paid", "= paid, due"), "LQ003"),
    "a missing dead-letter exchange beside a new queue": (
        None, lost("jobs"), definitions(*lost("jobs")["queues"], queue("new")), "LQ047"),
}
OLD_IN_REPLACEMENT = {
    "a new limit under a policy with a TTL": (
        lambda test: test.set_policy("^jobs$", {"message-ttl": 3600000}),
        jobs(), jobs(limit=2000), "LQ040"),
    "a new type under a policy with a TTL": (
        lambda test: test.set_policy("^jobs$", {"message-ttl": 3600000}), jobs(), QUORUM, "LQ040"),
    "a new limit with a list as a name": (
        None, jobs(exchange_name="a,b"), jobs(exchange_name="a,b", limit=2000), "LQ044"),
    "a new limit without a dead-letter exchange": (
        None, lost("jobs"), lost("jobs", max_length=5), "LQ047"),
    "a renamed subscriber": (
        their_entry, SUBSCRIBER,
        jobs("post", exchange_name="mail", routing_key="mail", renamed_from="mail")
        + section("post", "billing", "paid"), "LQ003"),
    "a rename under a policy with expires": (
        their_policy(expires=3600000), jobs(),
        jobs("tasks", routing_key="jobs", renamed_from="jobs"), "LQ040"),
}


def prepare(test, row):
    """Return a team that has deployed the first files, and the name of the edited file."""
    setup, before, after, _ = row
    team = Team(test)
    if setup:
        setup(test)
    if before:
        deploy_anyway(team, before)
    return team, write(team, after)


def status_of(command, row):
    """Another team's policy that is in force against the files remains as drift."""
    has_policy = row[0] not in (None, their_entry) and row[3] in ("LQ001", "LQ034", "LQ040")
    return DRIFT if command == "sync" and (has_policy or row[0] is their_record) else 0


def refuses_until_ignored(test, command, name):
    row = {**NEW, **NEW_BY_REPLACEMENT}[name]
    team, file = prepare(test, row)
    arguments = command_line(command, file)
    team.run(*arguments, *refusal(team, arguments, row[3]), status=status_of(command, row))
    # the broker has the error now, so the next deployment needs no option
    result = team.run(*arguments, status=status_of(command, row))
    assert re.search(f"warning: {row[3]} .*{KNOWN}", result.stderr), result


def goes_on_with(test, command, name):
    row = {**OLD, **OLD_IN_REPLACEMENT}[name]
    team, file = prepare(test, row)
    before = test.vhost.topology()
    result = team.run(*command_line(command, file), status=status_of(command, row))
    assert re.search(f"warning: {row[3]} .*{KNOWN}", result.stderr), result
    assert test.vhost.topology() != before, result


def the_advised_option_accepts_no_other_queue(test):
    team = Team(test, text=jobs(auto_delete="true"))
    options = refusal(team, ["apply"], "LQ013")
    team.file.write_text(jobs(auto_delete="true") + jobs("other", auto_delete="true"))
    assert refusal(team, ["apply", *options], "LQ013") == ["--ignore", "LQ013:other"]


def a_comment_accepts(test, command):
    their_entry(test)
    team = Team(test, text="# lilyq:ignore LQ003 the handler skips copies\n" + SUBSCRIBER)
    result = team.run(*command_line(command, "lilyq.ini"))
    assert "LQ003" not in result.stderr, result


def a_subscriber_deploys_once_the_other_team_has_its_own_exchange(test):
    their_entry(test)
    team = Team(test, text=OWNER + SUBSCRIBER)
    result = team.run("apply", status=REFUSED)
    assert "'ledger'" in result.stderr and "the other team must" in result.stderr, result
    (test.file.parent / "ledger" / "lilyq.ini").write_text(
        "[broker]\nowner = ledger\n[exchange:billing]\ntype = direct\n"
        + jobs("ledger", exchange_name="ledger") + section("ledger", "billing", "paid"))
    ledger = Team(test, "other")
    ledger.run("sync", "--yes", "../ledger/lilyq.ini")
    team.run("apply")
    test.fill(range(3), "billing", "paid")
    test.fill([3], "ledger.retry.v2", "ledger.retry.1000ms")
    broker.wait_until(lambda: test.vhost.ready("ledger") == 4, "the retry has returned")
    assert test.take("mail") == [0, 1, 2]


def a_dead_letter_exchange_of_the_broker_is_no_error(test, command):
    their_exchange(test)
    team = Team(test)
    result = team.run(*command_line(command, write(team, lost("jobs"))))
    assert "LQ047" not in result.stderr, result


def their_bounded_subscriber(test):
    test.vhost.channel.exchange_declare("shop", "topic", durable=True)
    test.vhost.channel.queue_declare("stats", durable=True, arguments={
        "x-max-length": 5, "x-overflow": "reject-publish"})
    test.vhost.channel.queue_bind("stats", "shop", "due")


THEIR_LIMITS = {
    "policy": (their_policy(**{"max-length": 8000000, "overflow": "reject-publish"}), retrying()),
    "queue": (their_bounded_subscriber, definitions(
        queue("stats.delay", message_ttl=1000, dead_letter_exchange="shop",
              dead_letter_routing_key="due"))),
}


def a_limit_from_outside_the_files_stops_nothing(test, name):
    setup, files = THEIR_LIMITS[name]
    setup(test)
    team = Team(test)
    result = team.run("apply", write(team, files))
    assert re.search("warning: LQ001 .*outside your files", result.stderr), result
    assert files["queues"][0]["name"] in test.vhost.topology().queues


UNBOUNDED = jobs(limit=2**53).replace(ACCEPTS_BOUNDS, "").replace("1GiB", str(2**53))


def an_entry_under_a_limit_from_outside_deploys(test):
    their_operator_limit(test)
    team = Team(test, text=OWNER + UNBOUNDED)
    for cause in "the cause is outside your files", KNOWN:
        result = team.run("apply")
        assert re.search(f"warning: LQ001 .*a policy limits.*{cause}", result.stderr), result
    api = f"http://{broker.HOST}:{broker.setting('API_PORT')}"
    assert "error: LQ001" in team.run("lint", "--management-url", api, status=DRIFT).stdout
    team.file.write_text(OWNER + "# lilyq:ignore LQ001 the queue stays short\n" + UNBOUNDED)
    assert "LQ001" not in team.run("apply").stderr


def a_policy_of_the_files_limits_an_entry(test, command, under_a_lower_limit):
    if under_a_lower_limit:
        their_operator_limit(test)
    team = Team(test, text=OWNER + UNBOUNDED)
    limits = write(team, {"policies": [policy("bounds", "^jobs$", max_length=5000)]})
    arguments = [*command_line(command, "lilyq.ini"), limits]
    assert refusal(team, arguments, "LQ001") == ["--ignore", "LQ001:jobs"]
    write(team, UNBOUNDED + "queue_type = quorum\n")
    assert "LQ001" not in team.run("apply", "--dry-run", *arguments[-2:], status=DRIFT).stderr


def a_limit_of_the_files_counts_in_a_tie(test, name, kind):
    """The name of the other policy decides which winner lint tries first."""
    broker.api("PUT", f"policies/{test.vhost.name}/{name}", {
        "pattern": "^jobs$", "definition": {"max-length": 8000000, "overflow": "reject-publish"}})
    team = Team(test)
    bounds = {**policy("bounds", "^jobs$", max_length=5000, overflow="reject-publish"),
              "priority": 0}
    files = {"definitions": [retrying(policies=[bounds])],
             "entries": [UNBOUNDED, {"policies": [bounds]}]}[kind]
    refusal(team, ["apply", *(write(team, each) for each in files)], "LQ001")


def a_comment_lets_a_plain_queue_get_the_retries(test):
    their_record(test)
    Team(test, text="# lilyq:ignore LQ036 an audit\n" + jobs()).run("sync", "--yes")


def a_member_of_the_file_accepts(test, command):
    team = Team(test)
    arguments = command_line(command, write(team, lost("jobs")))
    write(team, {**lost("jobs"), "lilyq_ignore": {refusal(team, arguments, "LQ047")[1]: "a test"}})
    assert "LQ047" not in team.run(*arguments).stderr
    team.run("plan", "definitions.json")


RESTORED = {"entries": jobs().replace(ACCEPTS_BOUNDS, ""), "definitions": lost("jobs")}


def a_listed_queue_is_restored(test, kind, name="jobs"):
    team = Team(test)
    file = write(team, RESTORED[kind])
    team.run("apply", file, "--ignore", "LQ001,LQ047")
    test.vhost.channel.queue_delete(name)
    assert KNOWN in team.run("apply", file).stderr
    assert name in test.vhost.topology().queues


def prune_keeps_the_policy_that_prevents_an_error(test):
    test.set_policy("retry", {"expires": 3600000})
    team = Team(test)
    keep = {**policy("keep", "retry", max_length=9999), "priority": 5}
    team.run("apply", write(team, retrying(policies=[keep])))
    arguments = ["prune", "--yes", write(team, retrying())]
    team.run(*arguments, *refusal(team, arguments, "LQ040"))
    assert "keep" not in str(broker.api("GET", f"policies/{test.vhost.name}"))


def a_section_is_always_new_without_the_api(test):
    team, file = prepare(test, NEW["a section with the key of an entry"])
    team.has_api = False
    for _ in range(2):
        team.run("apply", file, *refusal(team, ["apply", file], "LQ003"))


def a_policy_keeps_at_least_once(test, command, *way_out):
    safe = {"dead_letter_strategy": "at-least-once", "overflow": "reject-publish"}

    def files(*more):
        return definitions(
            queue("jobs", queue_type="quorum", dead_letter_exchange="",
                  dead_letter_routing_key="dead"), queue("dead"),
            policies=[{**policy("safe", "^jobs$", **safe), "priority": 0}, *more])

    def poison(**keys):
        return {**policy("poison", "^j", delivery_limit=5, **keys), "priority": 1}

    team = Team(test)
    team.run("apply", write(team, files()))
    arguments = command_line(command, write(team, files(poison())))
    assert "would lose at-least-once" in team.run(*arguments, status=REFUSED).stderr
    write(team, files(poison(**({"dead_letter_strategy": way_out[0]} if way_out else safe))))
    team.run(*arguments)


def a_consumed_queue_keeps_its_dead_letters(test, way_out):
    def files(exchange, **more):
        return definitions(queue("jobs", dead_letter_exchange=exchange), queue("parked"),
                           bindings=[binding("shop", "jobs"), binding("amq.fanout", "parked")],
                           **more)

    their_exchange(test)
    team = Team(test)
    arguments = command_line("sync", write(team, files("dlx")))
    team.run(*arguments)
    consumer = test.vhost.connect()
    tag = consumer.basic_consume("dead", lambda *_: None)
    write(team, files("amq.fanout"))
    assert "add 'dead' to 'lilyq_forget'" in team.run(*arguments, status=REFUSED).stderr
    if way_out == "forget":
        write(team, {**files("amq.fanout"), "lilyq_forget": ["dead"]})
    else:
        consumer.basic_cancel(tag)
    team.run(*arguments)


def a_consumed_queue_needs_no_copies_of_retries(test):
    """The remedy of LQ003 takes those copies away."""
    team = Team(test)
    deploy_anyway(team, retrying())
    test.vhost.channel.queue_declare("audit", durable=True)
    test.vhost.channel.queue_bind("audit", "shop", "jobs")
    test.vhost.connect().basic_consume("audit", lambda *_: None)
    files = retrying()
    files["queues"][1]["arguments"]["x-dead-letter-exchange"] = ""
    team.run(*command_line("sync", write(team, files)), "--publishers-stopped")


def retrying_queues(*names, **more):
    """Return definitions of queues whose consumers publish retries to a delay queue."""
    return definitions(*(each for name in names for each in (
        queue(name),
        queue(f"{name}.retry", message_ttl=1000, dead_letter_exchange="",
              dead_letter_routing_key=name))), **more)


def hosted_files(kind, names, forget):
    """Return files of that kind with these queues, which forget these policies."""
    if kind == "definitions":
        return retrying_queues(*names, lilyq_forget=forget)
    return (f"forget = {', '.join(forget)}\n" if forget else "") + "".join(
        jobs(name, queue_type=kind, routing_key=name) for name in names)


def set_limits(test, kind, definition, name="plan"):
    """Set a provider's policy or operator policy for all queues."""
    broker.api("PUT", f"{kind}/{test.vhost.name}/{name}",
               {"pattern": ".*", "apply-to": "queues", "definition": definition})


HOSTED = {
    "limits": {"expires": 2419200000, "max-length": 10000, "max-length-bytes": 2**30},
    "a short TTL": {"message-ttl": 500},
}


def the_advised_forget_accepts_a_policy(test, command, kind, policy_kind, limits):
    set_limits(test, policy_kind, HOSTED[limits])
    team = Team(test)
    arguments = command_line(command, write(team, hosted_files(kind, ["jobs"], [])))
    said = team.run(*arguments, status=REFUSED).stderr
    key = "'lilyq_forget'" if kind == "definitions" else "'forget' of [broker]"
    assert f" add 'plan' to {key}\n" in said, said
    for names in ["jobs"], ["jobs", "mail"]:
        file = write(team, hosted_files(kind, names, ["plan"]))
        assert "LQ040" not in team.run(*arguments).stderr
        team.run("diff", file)


def forget_is_advised_for_its_errors_alone(test):
    set_limits(test, "policies", {"expires": 3600000}, "theirs")
    set_limits(test, "operator-policies", HOSTED["a short TTL"])
    team = Team(test, text=jobs(auto_delete="true"))
    said = team.run("apply", status=REFUSED).stderr
    advice = re.search(r"add '(\w+)', '(\w+)' to 'forget' .*, which ends \d+ of the errors", said)
    assert advice, said
    write(team, f"forget = {advice[1]}, {advice[2]}\n" + jobs(auto_delete="true"))
    said = team.run("apply", status=REFUSED).stderr
    assert "introduce 1 error" in said and "forget" not in said, said


# what a policy 'plan' of the broker sets, and files whose error stays if they forget it
NOT_FORGETTABLE = {
    "the overflow of an entry": ({"overflow": "drop-head"}, QUORUM),
    "a missing dead-letter exchange": ({"dead-letter-exchange": "dlx"}, definitions(queue("jobs"))),
    "a cycle without a rejection": ({"max-length": 10000}, retrying()),
    "a policy with the name of a queue": ({"expires": 3600000}, retrying_queues("plan")),
    "a policy of the files": (None, retrying_queues(
        "jobs", policies=[policy("plan", ".*", expires=3600000)])),
}


def forget_is_not_advised_for(test, name):
    definition, files = NOT_FORGETTABLE[name]
    if definition:
        set_limits(test, "policies", definition)
    team = Team(test)
    said = team.run("apply", write(team, files), status=REFUSED).stderr
    assert "of lint" in said and "forget" not in said, said


def only_the_chosen_entries_count(test):
    team = Team(test, text=jobs() + jobs("other", auto_delete="true"))
    team.run("apply", "--only", "jobs")
    refusal(team, ["apply", "--only", "other"], "LQ013")


def without_the_api(test, name):
    row = NEW[name]
    team, file = prepare(test, row)
    team.has_api = False
    team.run("apply", file, *refusal(team, ["apply", file], row[3]))
    result = team.run("apply", file)
    assert re.search(f"warning: {row[3]} .*{KNOWN}", result.stderr), result


def without_a_preflight_every_error_is_new(test):
    team = Team(test, text=jobs(auto_delete="true"))
    team.has_api = False
    for _ in range(2):
        team.run("apply", "--no-preflight", *refusal(team, ["apply", "--no-preflight"], "LQ013"))


def saved_steps_keep_the_option(test):
    team = Team(test, text=jobs(auto_delete="true"))
    result = team.run("sync", "-n", "-o", "json", "--ignore", "LQ013:jobs", "--ignore", "LQ003",
                      status=DRIFT)
    (team.directory / "steps.json").write_text(result.stdout)
    team.run("sync", "--steps", "steps.json")
    assert "jobs" in test.vhost.topology().queues


def an_operator_policy_of_a_whole_file_counts(test, command):
    team = Team(test)
    files = retrying()
    files = {key: [{**item, "vhost": test.vhost.name} for item in items]
             for key, items in files.items()}
    files["parameters"] = [{
        "vhost": test.vhost.name, "component": "operator_policy", "name": "tidy",
        "value": {"pattern": "retry", "apply-to": "queues", "priority": 0,
                  "definition": {"expires": 3600000}}}]
    (team.directory / "all.json").write_text(json.dumps(files))
    arguments = [*command_line(command, "all.json"), "--whole-file"]
    team.run(*arguments, *refusal(team, arguments, "LQ040"))
    assert KNOWN in team.run(*arguments).stderr


CASES = [
    *((refuses_until_ignored, command, name) for name in NEW for command in ("apply", "sync")),
    *((refuses_until_ignored, command, name)
      for name in NEW_BY_REPLACEMENT for command in ("migrate", "sync")),
    *((goes_on_with, command, name) for name in OLD for command in ("apply", "sync")),
    *((goes_on_with, command, name)
      for name in OLD_IN_REPLACEMENT for command in ("migrate", "sync")),
    (the_advised_option_accepts_no_other_queue,),
    *((a_comment_accepts, command) for command in ("apply", "sync", "migrate")),
    (a_subscriber_deploys_once_the_other_team_has_its_own_exchange,),
    *((a_dead_letter_exchange_of_the_broker_is_no_error, command) for command in ("apply", "sync")),
    *((a_limit_from_outside_the_files_stops_nothing, name) for name in THEIR_LIMITS),
    (an_entry_under_a_limit_from_outside_deploys,),
    *((a_policy_of_the_files_limits_an_entry, *row) for row in (("apply", True), ("sync", False))),
    *((a_limit_of_the_files_counts_in_a_tie, name, kind)
      for name in ("host", "theirs") for kind in ("definitions", "entries")),
    (a_comment_lets_a_plain_queue_get_the_retries,),
    *((a_member_of_the_file_accepts, command) for command in ("apply", "sync")),
    *((a_listed_queue_is_restored, kind) for kind in RESTORED),
    (prune_keeps_the_policy_that_prevents_an_error,),
    (a_section_is_always_new_without_the_api,),
    (a_policy_keeps_at_least_once, "apply"),
    (a_policy_keeps_at_least_once, "sync", "at-most-once"),
    *((a_consumed_queue_keeps_its_dead_letters, way) for way in ("forget", "no consumer")),
    (a_consumed_queue_needs_no_copies_of_retries,),
    *((the_advised_forget_accepts_a_policy, command, kind, policy_kind, limits)
      for kind in ("classic", "quorum", "definitions")
      for command, policy_kind, limits in (
          ("apply", "operator-policies", "limits"), ("sync", "policies", "limits"),
          ("apply", "policies", "a short TTL"), ("sync", "operator-policies", "a short TTL"))),
    (forget_is_advised_for_its_errors_alone,),
    *((forget_is_not_advised_for, name) for name in NOT_FORGETTABLE),
    (only_the_chosen_entries_count,),
    *((without_the_api, name) for name in (
        "the first retry of an auto-delete queue", "a second entry with one key",
        "a list as a name", "a missing dead-letter exchange",
        "a bounded queue behind a bound delay queue")),
    (without_a_preflight_every_error_is_new,),
    (saved_steps_keep_the_option,),
    *((an_operator_policy_of_a_whole_file_counts, command) for command in ("apply", "sync")),
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES, at_once=4))
