"""Keys and the types of exchanges. Start this program through binding-keys.t."""

import sys

from defaults import Team
from harness import broker
from harness.fixture import run_cases
from harness.migrations import binding, queue
from harness.program import DRIFT, REFUSED
from lint_errors import KNOWN, command_line, jobs, refusal, section, write

STOPPED = "--publishers-stopped"
KINDS = ("entries", "definitions")


def subscriber(kind, *keys, own_type=None, names=("jobs",)):
    """Return files that bind queues to 'events', which they declare if they give its type."""
    if kind == "entries":
        return "".join(jobs(name) + section(name, "events", ", ".join(f'"{key}"' for key in keys))
                       for name in names) + (
            f"[exchange:events]\ntype = {own_type}\n" if own_type else "")
    return {"queues": [queue(name) for name in names],
            "exchanges": [{"name": "events", "type": own_type}] if own_type else [],
            "bindings": [binding("events", name, key) for name in names for key in keys]}


def their_events(test, exchange_type):
    test.vhost.channel.exchange_declare("events", exchange_type, durable=True)


def arrives(test, key):
    """Return whether a message with that key reaches the queue 'jobs'."""
    test.vhost.channel.confirm_delivery()
    test.vhost.channel.basic_publish("events", key, b"event")
    return test.vhost.channel.queue_purge("jobs").method.message_count == 1


def their_type_refuses_a_key(test, kind, command, exchange_type, key):
    their_events(test, exchange_type)
    team = Team(test)
    team.run("apply", write(team, subscriber(kind, "order.paid")))
    file = write(team, subscriber(kind, key))
    arguments = command_line(command, file)
    options = refusal(team, arguments, "LQ044")
    assert arrives(test, "order.paid")
    assert "warning: LQ044" in team.run("diff", file, status=DRIFT).stderr
    team.run("sync", "--yes", STOPPED, file, *options)
    assert arrives(test, key) and not arrives(test, "order.paid")
    assert KNOWN in team.run(*arguments).stderr
    assert "warning: LQ044" in team.run("diff", file).stderr
    chosen = [file] if kind == "entries" else ["--all-queues"]
    api = f"http://{broker.HOST}:{broker.setting('API_PORT')}"
    result = team.run("lint", "--management-url", api, *chosen, status=DRIFT)
    assert "error: LQ044" in result.stdout, result
    # the same key is new for another queue
    write(team, subscriber(kind, key, names=("jobs", "mail")))
    assert refusal(team, arguments, "LQ044") == ["--ignore", "LQ044:mail"]


def their_topic_exchange_takes_a_pattern(test, kind):
    their_events(test, "topic")
    team = Team(test)
    file = write(team, subscriber(kind, "order.*"))
    for command in ("apply", "sync", "diff"):
        assert "LQ044" not in team.run(*command_line(command, file)).stderr
    assert arrives(test, "order.paid")


def their_lost_dead_letters_do_not_hide_a_key(test, command, exchange_type, key):
    their_events(test, exchange_type)
    test.vhost.channel.queue_declare("theirs", durable=True, arguments={
        "x-dead-letter-exchange": "events", "x-dead-letter-routing-key": "order.failed"})
    team = Team(test)
    file = write(team, subscriber("definitions", key))
    assert refusal(team, command_line(command, file), "LQ044") == ["--ignore", "LQ044:jobs"]


def a_missing_exchange_has_no_type(test, kind, command):
    team = Team(test)
    result = team.run(*command_line(command, write(team, subscriber(kind, "order.*"))),
                      status=REFUSED)
    assert "LQ044" not in result.stderr, result


def a_comment_accepts_a_key_in_every_command(test):
    their_events(test, "direct")
    team = Team(test, text=jobs() + "# lilyq:ignore LQ044 publishers send it\n"
                + section("jobs", "events", "#"))
    for command in ("plan --ignore LQ001", "apply", "sync", "diff"):
        assert "LQ044" not in team.run(*command_line(command, "lilyq.ini")).stderr
    assert arrives(test, "#")


def a_direct_type_does_not_end_a_pattern(test, kind, command):
    team = Team(test)
    team.run("apply", write(team, subscriber(kind, "order.*", own_type="topic")))
    file = write(team, subscriber(kind, "order.*", own_type="direct"))
    refusal(team, [*command_line(command, file), STOPPED], "LQ044")
    write(team, subscriber(kind, "order.paid", own_type="direct"))
    team.run("sync", "--yes", STOPPED, file)
    assert arrives(test, "order.paid")


def refuse_empty_key(test, kind, new_type, *options):
    """Return the team, the arguments and the refusal of a sync from a fanout exchange."""
    team = Team(test)
    team.run("apply", write(team, subscriber(kind, "", own_type="fanout")))
    arguments = [*options, STOPPED, write(team, subscriber(kind, "", own_type=new_type))]
    before = test.vhost.topology()
    result = team.run(*arguments, status=REFUSED)
    assert "would match only messages without a key" in result.stderr, result
    assert test.vhost.topology() == before
    return team, arguments, result.stderr


def an_empty_key_becomes_a_key(test, kind, command, new_type, *keys):
    team, arguments, said = refuse_empty_key(test, kind, new_type, *command.split())
    assert ("'#'" in said) == (new_type == "topic"), said
    write(team, subscriber(kind, *keys, own_type=new_type))
    team.run(*arguments)
    assert arrives(test, "order.paid")


def an_empty_key_stays_once_it_is_unbound(test, kind):
    team, arguments, _ = refuse_empty_key(test, kind, "topic", "sync", "--yes")
    test.vhost.channel.queue_unbind("jobs", "events", "")
    team.run(*arguments)
    assert arrives(test, "") and not arrives(test, "order.paid")


CASES = [
    *((their_type_refuses_a_key, kind, *row) for kind in KINDS for row in (
        ("apply", "direct", "order.*"), ("sync", "direct", "#"), ("sync", "topic", "order*"))),
    *((their_topic_exchange_takes_a_pattern, kind) for kind in KINDS),
    (their_lost_dead_letters_do_not_hide_a_key, "apply", "topic", "order*"),
    (their_lost_dead_letters_do_not_hide_a_key, "sync", "direct", "order.*"),
    *((a_missing_exchange_has_no_type, kind, command)
      for kind in KINDS for command in ("apply", "sync")),
    (a_comment_accepts_a_key_in_every_command,),
    *((a_direct_type_does_not_end_a_pattern, kind, command)
      for kind in KINDS for command in ("migrate", "sync")),
    *((an_empty_key_becomes_a_key, kind, *row) for kind in KINDS for row in (
        ("sync --yes", "topic", "#"), ("migrate", "topic", "", "order.*"),
        ("sync --yes", "direct", "order.paid"))),
    (an_empty_key_becomes_a_key, "definitions", "sync --yes --owns-vhost", "topic", "#"),
    *((an_empty_key_stays_once_it_is_unbound, kind) for kind in KINDS),
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES, at_once=4))
