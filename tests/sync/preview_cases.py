"""Previews by a user who may only monitor, against the deployer's dry runs. Prints TAP.

The cases of statistics_cases.py run here too, as this broker has recent statistics.
"""

import contextlib
import json
import os
import re
import subprocess

from harness import broker, relay, writes
from harness.fixture import entry, publish, run_cases
from harness.migrations import definitions, policy, queue, run

import statistics_cases
import views
from live_cases import Worker, listed, typed
from plan_cases import await_count, await_published, dry_runs
from sync_cases import deploy, save

CAVEAT = "Only the deployment can check permissions, shovels, messages and exact counts."


@contextlib.contextmanager
def monitor(test):
    """Yield the name of a user with the tag monitoring, whose permissions match nothing."""
    user = test.vhost.name
    broker.api("PUT", f"users/{user}",
               {"password": broker.setting("PASSWORD"), "tags": "monitoring"})
    try:
        broker.api("PUT", f"permissions/{user}/{user}",
                   dict.fromkeys(("configure", "write", "read"), "^$"))
        yield user
    finally:
        broker.api("DELETE", f"users/{user}")


class Lagging(writes.Http):
    """Changes a part of the requests, so that the API answers as it can for a moment."""

    def __init__(self, lines, change):
        super().__init__(lines)
        self.change = change

    def forward(self, side, data):
        super().forward(side, data.replace(*self.change) if side == relay.CLIENT else data)


def preview(test, *arguments, has_amqp_login=True, change=(b"", b"")):
    """Run a preview, which may send only GET requests, and return its result."""
    written, password = [], broker.setting("PASSWORD")
    with monitor(test) as user, relay.Relay(broker.setting("PORT"), relay.Link) as amqp, \
            relay.Relay(broker.setting("API_PORT"), Lagging, written, change) as http:
        login = f"{user}:{password}@" if has_amqp_login else "deployer@"
        urls = {"LILYQ_URL": f"amqp://{login}{broker.HOST}:{amqp.port}/{test.vhost.name}",
                "LILYQ_MANAGEMENT_URL": f"http://{user}:{password}@{broker.HOST}:{http.port}"}
        result = subprocess.run(
            [test.lilyq.program, "sync", "--preview", f"--connect-timeout={broker.PATIENCE}",
             *arguments], cwd=test.lilyq.directory, env=os.environ | urls, check=False,
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=2 * broker.PATIENCE)
    assert not amqp.links, f"it has connected over AMQP: {result.stderr}"
    assert not written, written
    return result


def changes(text):
    """Return the items of a list in text or Markdown, each with its details."""
    return re.findall(r"^[-+~=] .*(?:\n  .*)*", text, re.M)


def compare(test, document, *arguments, status=3, **how):
    """Check that a preview ends as the dry run does, with its list. Return all that it says."""
    name = "lilyq.ini" if isinstance(document, str) else "d.json"
    save(test, name, document)
    shown = preview(test, *arguments, name, **how)
    dry = test.lilyq.run("sync", "--dry-run", *arguments, name)
    assert (shown.returncode, dry.status) == (status, status), f"{shown.stderr}\n{dry}"
    assert changes(shown.stdout) == changes(dry.stdout), f"{shown.stdout}\n{dry.stdout}"
    assert (CAVEAT in shown.stdout.splitlines()) == bool(dry.stdout), shown.stdout
    assert CAVEAT not in dry.stdout
    assert ("without '--preview'" in shown.stderr) == (status == 3), shown.stderr
    return " ".join((shown.stdout + shown.stderr).split())


def fill(test, name="jobs"):
    """Publish 30 messages, and wait for the statistics, which are all that a preview has."""
    test.fill(range(30), key=name)
    await_count(test, name, 30)


def await_connection(test):
    """Wait for the name of the worker's connection, which the API may show after its consumer."""
    broker.wait_until(lambda: any(
        each.get("user_provided_name") == "shop-7"
        for each in broker.api("GET", f"vhosts/{test.vhost.name}/connections")), "it is shown")


def capped(limit):
    return definitions(queue("jobs"), policies=[policy("cap", "^jobs$", max_length=limit)])


def shows_a_replacement_with_its_backlog(test):
    deploy(test, typed("classic"))
    fill(test)
    for form in "text", "markdown":
        assert "move 30 messages" in compare(test, typed("quorum"), "-o", form)
    assert "nothing to do" in compare(test, typed("classic"), status=0)


def names_the_connection_that_live_closes(test):
    deploy(test, typed("classic"))
    with listed(test, Worker(test)):
        await_connection(test)
        said = compare(test, typed("quorum"), "--live")
        assert "closes connection 'shop-7'" in said, said
        assert "'--live'" in compare(test, typed("quorum"), status=4)


def sees_a_consumer_that_its_queue_does_not_count_yet(test):
    uncounted = b"message_bytes,consumers", b"message_bytes"
    deploy(test, typed("classic"))
    with listed(test, Worker(test)):
        await_connection(test)
        said = compare(test, typed("quorum"), "--live", change=uncounted)
        assert "closes connection 'shop-7'" in said, said
        compare(test, typed("quorum"), status=4, change=uncounted)


def names_a_connection_that_the_api_does_not_show(test):
    deploy(test, typed("classic"))
    with listed(test, Worker(test)):
        save(test, "d.json", typed("quorum"))
        said = preview(test, "--live", "d.json", change=(b"/connections", b"/connections/gone"))
    assert f"closes connection '{broker.HOST}:" in " ".join(said.stdout.split()), said
    assert "'?'" not in said.stdout + said.stderr, said


def says_whether_a_closed_connection_publishes(test, mode, words):
    def prepare(channel):
        second = channel.connection.channel()
        if mode == "confirms":
            second.confirm_delivery()
        elif mode == "transactions":
            second.tx_select()
        if mode != "nothing":
            second.basic_publish("amq.fanout", "", "")
        if mode == "transactions":
            second.tx_commit()

    def is_shown():
        return any(each.get("message_stats", {}).get("publish")
                   and (each.get("confirm") or each.get("transactional") or mode == "plain")
                   for each in broker.api("GET", f"vhosts/{test.vhost.name}/channels"))

    deploy(test, typed("classic"))
    with listed(test, Worker(test, prepare)):
        await_connection(test)
        broker.wait_until(lambda: mode == "nothing" or is_shown(), "the API shows the channel")
        text, markdown, saved = dry_runs(test, typed("quorum"), "--live")
        hidden = compare(test, typed("quorum"), "--live", change=(b"=rates_mode", b"=node"))
    assert not list(views.unreadable(text)), text
    for view in " ".join(text.split()), markdown, json.dumps(saved["warnings"]):
        assert re.findall("publishes on connection 'shop-7'[^,]*, ([a-z ]*)", view) == words, view
    assert "does not show whether a client also publishes" in hidden, hidden


def leaves_out_an_unused_default_exchange(test):
    def warns(**how):
        return "default exchange" in compare(test, typed("quorum"), **how)

    deploy(test, typed("classic"))
    assert warns(), "no totals, as after a restart"
    fill(test)
    await_published(test, "shop", 30)
    assert not warns()
    assert warns(change=(b"message_stats.publish_in", b"type")), "no statistics"
    test.vhost.channel.queue_declare("other", durable=True)
    publish(test.vhost.channel, 0, "", "other")
    await_published(test, "amq.default", 1)
    assert warns()


def says_what_a_hold_leaves_to_do(test):
    def prepare(channel):
        channel.connection.channel().basic_publish("", "nowhere", "")

    deploy(test, typed("classic"))
    with listed(test, Worker(test, prepare)):
        await_published(test, "amq.default", 1)
        text, _, saved = dry_runs(test, typed("quorum"), "--live", "--hold-publishers", "false")
    assert not list(views.unreadable(text)), text
    text = " ".join(text.split())
    assert "hold must cover all who publish directly to 'jobs'" in text, text
    assert "without confirms: the run stops if the hold is an alarm" in text, text
    assert "default exchange" not in text + json.dumps(saved["warnings"]), (text, saved)
    risks = {risk["code"]: risk["text"] for risk in saved["risks"]}
    assert "--hold-publishers" in risks["direct-publish-lost"], risks


def distrusts_totals_that_are_below_the_backlog(test):
    """The total of a deleted exchange is gone, like all totals after a restart."""
    deploy(test, typed("classic"))
    test.vhost.channel.exchange_declare("former")
    test.vhost.channel.queue_bind("jobs", "former", "jobs")
    test.fill(range(5), "former")
    test.vhost.channel.exchange_delete("former")
    test.fill([5])
    await_count(test, "jobs", 6)
    await_published(test, "shop", 1)
    assert "default exchange" in compare(test, typed("quorum"))


def shows_a_policy_change_without_an_amqp_password(test):
    deploy(test, capped(1000))
    assert "max-length: 1000 -> 2000" in compare(test, capped(2000), has_amqp_login=False)


def refuses_a_loss(test):
    deploy(test, capped(1000))
    fill(test)
    assert "--expect 20" in compare(test, capped(10), status=4)
    compare(test, capped(10), "--expect", "20")


def shows_what_an_owner_removes(test):
    owner = {"lilyq_owner": "shop"}
    run(test, typed("classic", "jobs", "mail", "idle") | owner, "sync", "--yes")
    fill(test, "mail")
    await_count(test, "idle", 0)
    said = compare(test, typed("classic") | owner)
    assert "- delete queue 'idle'" in said and "'mail': it is retired" in said, said
    assert preview(test, "--max-deletions", "0", "d.json").returncode == 4


def shows_a_rename(test):
    deploy(test, typed("classic"))
    fill(test)
    assert "move 30 messages" in compare(test, typed("classic", "tasks"), "--rename", "jobs=tasks")


def shows_an_exchange_change(test):
    document = typed("classic")
    deploy(test, document)
    document["exchanges"][0]["type"] = "direct"
    assert "replace exchange 'shop'" in compare(test, document, "--publishers-stopped")


def shows_changed_entries(test):
    test.run(entry(retry_attempts=2), "apply")
    fill(test)
    said = compare(test, entry(limit=2000, retry_attempts=1) + entry("mail"))
    for change in "replace queue 'jobs'", "create entry 'mail'", "delete queue 'jobs.retry":
        assert change in said, said


CASES = [
    (shows_a_replacement_with_its_backlog,),
    (names_the_connection_that_live_closes,),
    (sees_a_consumer_that_its_queue_does_not_count_yet,),
    (names_a_connection_that_the_api_does_not_show,),
    (says_whether_a_closed_connection_publishes, "nothing", []),
    (says_whether_a_closed_connection_publishes, "plain", ["without confirms"]),
    (says_whether_a_closed_connection_publishes, "confirms", ["with confirms"]),
    (says_whether_a_closed_connection_publishes, "transactions", ["with confirms"]),
    (leaves_out_an_unused_default_exchange,),
    (distrusts_totals_that_are_below_the_backlog,),
    (says_what_a_hold_leaves_to_do,),
    (shows_a_policy_change_without_an_amqp_password,),
    (refuses_a_loss,),
    (shows_what_an_owner_removes,),
    (shows_a_rename,),
    (shows_an_exchange_change,),
    (shows_changed_entries,),
    *statistics_cases.CASES,
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
