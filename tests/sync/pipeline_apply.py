"""An apply that meets another run, as the apply of a pod meets a Job. Cases of pipeline.t."""

import contextlib
import os
import signal
import subprocess

from harness import broker
from harness.fixture import entry
from harness.migrations import MOMENTS, TEMPORARY, binding, definitions, interrupt, queue, run

import gates
from sync_cases import deploy, save

API, AMQP = "with the API", "over AMQP"
HOLDS = "holds the lock"
OLD = definitions(queue("jobs"))
QUORUM = definitions(queue("jobs", queue_type="quorum"))
RENAMED = definitions({**queue("work"), "renamed_from": "jobs"},
                      bindings=[binding("shop", "work", "jobs")])
DIRECT = {**OLD, "exchanges": [{"name": "shop", "type": "direct"}]}
OTHER = {"queues": [queue("other")]}


def start(test, way, file, *arguments, user=None):
    """Start an apply beside the run of the fixture."""
    login = f"{user or broker.setting('USER')}@{broker.HOST}:{broker.setting('PORT')}"
    environment = {**os.environ, "LILYQ_PASSWORD": broker.setting("PASSWORD"),
                   "LILYQ_URL": f"amqp://{login}/{test.vhost.name}"}
    if way == API:
        environment["LILYQ_MANAGEMENT_URL"] = f"http://{broker.HOST}:{broker.setting('API_PORT')}"
    return subprocess.Popen([test.lilyq.program, "apply", file, *arguments], env=environment,
                            cwd=test.lilyq.directory, stdin=subprocess.DEVNULL, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def finish(process, status):
    """Check the exit status of an apply, and return the rest of its output."""
    said = process.communicate(timeout=2 * broker.PATIENCE)[0]
    assert process.returncode == status, said
    return said


def start_waiting(test, way, file, user=None):
    """Return an apply once it says that it waits."""
    process = start(test, way, file, "--wait", str(broker.PATIENCE), user=user)
    assert any("trying for up to" in line for line in process.stdout), "it has not waited"
    return process


def stays_out_of(test, what):
    """At this moment of the Job, the former file lacks a binding or an object."""
    old, new, moment, options = {
        "a replacement": (OLD, QUORUM, [gates.deletion("jobs")], ()),
        "a missing queue": (OLD, QUORUM, [gates.deletion("jobs"), gates.declaration("jobs")], ()),
        "an entry's replacement": (entry(), entry(limit=2000), [gates.deletion("jobs")], ()),
        "a rename": (OLD, RENAMED, [gates.deletion("jobs")], ()),
        "a missing exchange": (OLD, DIRECT, [gates.request(40, 20, "shop"),
                                             gates.request(40, 10, "shop")],
                               ("--publishers-stopped",)),
    }[what]
    suffix = ".ini" if isinstance(old, str) else ".json"
    save(test, "old" + suffix, old)
    save(test, "new" + suffix, new)
    save(test, "other.json", OTHER)
    test.lilyq.require("apply", "old" + suffix)
    test.fill(range(5))
    waiting = []

    def start_pods():
        for way in API, AMQP:
            finish(start(test, way, "other.json"), 0)
            before = test.vhost.topology()
            said = finish(start(test, way, "old" + suffix), 4)
            assert HOLDS in said and "nothing written" in said and "unfinished" not in said, said
            assert test.vhost.topology() == before
        # The API shows that the new name lacks nothing by now.
        ways = [AMQP] if new is RENAMED else [API, AMQP, API, AMQP]
        waiting.extend(start_waiting(test, way, "new" + suffix) for way in ways)

    passed = [(request, None) for request in moment[:-1]]
    result = gates.run(test, [*passed, (moment[-1], start_pods)], "migrate", *options,
                       "new" + suffix)
    for process in waiting:
        assert HOLDS not in finish(process, 0).splitlines()[-1]
    assert result.status == 0, result
    assert test.take("work" if new is RENAMED else "jobs") == list(range(5))


@contextlib.contextmanager
def deployer(test):
    """Yield a user of the management API who may touch only the objects of OLD."""
    name = test.vhost.name
    broker.api("PUT", f"users/{name}",
               {"password": broker.setting("PASSWORD"), "tags": "management"})
    try:
        broker.api("PUT", f"permissions/{name}/{name}",
                   {"configure": "^(jobs|shop)$", "write": "^jobs$", "read": "^shop$"})
        yield name
    finally:
        broker.api("DELETE", f"users/{name}")


def hold(test, *names):
    """Hold locks, as another run would. Return their channel."""
    channel = test.vhost.connect()
    for name in names:
        channel.queue_declare(f"lilyq.lock.{name}", exclusive=True)
    return channel


def judges_afresh_after_the_wait(test):
    """The user has the fewest permissions, with which AMQP may hide the lock."""
    deploy(test, OLD)
    holder = hold(test, "jobs")
    holder.queue_delete("jobs")
    assert HOLDS in finish(start(test, API, "before.json", "-n"), 4)
    with deployer(test) as user:
        assert HOLDS in finish(start(test, API, "before.json", "--wait=1", user=user), 4)
        process = start_waiting(test, API, "before.json", user)
        holder.queue_declare("jobs", durable=True, arguments={"x-max-length": 7})
        broker.disconnect(holder)
        assert "x-max-length is 7 there" in finish(process, 4)
        test.vhost.channel.queue_delete("jobs")
        finish(start(test, AMQP, "before.json", user=user), 0)


def passes_the_lock_of_a_dlq_command(test, way):
    test.run(entry(), "apply")
    save(test, "more.ini", entry() + entry("more"))
    queues = [queue("mail"), queue("mail.dlq")]
    document = {**definitions(*queues), "exchanges": DIRECT["exchanges"]}
    save(test, "d.json", document)
    finish(start(test, way, "d.json"), 0)
    save(test, "d.json", {**document, "queues": [*queues, queue("added")]})
    holder = hold(test, "jobs.dlq.v2", "mail.dlq")
    for file in "more.ini", "d.json":
        finish(start(test, way, file), 0)
    assert holder.is_open


def finds_a_lock_in_a_large_file_by_that_of_the_deployment(test):
    deploy(test, definitions(*(queue(f"q{number:03}") for number in range(100))))
    holder = hold(test, "lilyq.sync.q000")
    finish(start(test, AMQP, "before.json"), 0)
    holder.queue_declare("lilyq.lock.q099", exclusive=True)
    assert "'lilyq.lock.q099'" in finish(start(test, AMQP, "before.json"), 4)


def does_not_wait_for_a_killed_run(test):
    deploy(test, OLD)
    test.fill(range(5))
    interrupt(test, QUORUM, signal.SIGKILL, MOMENTS["first deletion"])
    broker.wait_until(lambda: "lilyq.lock.jobs" not in test.vhost.topology().queues,
                      "the lock is gone")
    said = finish(start(test, API, "before.json", "--wait", str(broker.PATIENCE)), 0)
    assert TEMPORARY in said and "run sync with" in said and "trying for" not in said, said
    run(test, QUORUM, "sync", "--yes")
    assert test.take() == list(range(5))


CASES = [
    *((stays_out_of, what) for what in ("a replacement", "a missing queue", "a rename",
                                        "an entry's replacement", "a missing exchange")),
    (judges_afresh_after_the_wait,),
    (passes_the_lock_of_a_dlq_command, API),
    (passes_the_lock_of_a_dlq_command, AMQP),
    (finds_a_lock_in_a_large_file_by_that_of_the_deployment,),
    (does_not_wait_for_a_killed_run,),
]
