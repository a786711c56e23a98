"""Without an owner, sync and diff agree about drift, and sync can end it. Prints TAP."""

import functools
import shlex
import signal

from harness import broker, relay
from harness.fixture import entry, run_cases
from harness.migrations import DELETE, Signal, binding, definitions, queue

import owner_cases
from owner_cases import BOTH, ENTRIES, JOBS, JOBS_ENTRY, keys_of, queues
from sync_cases import request, save

lilyq = functools.partial(owner_cases.lilyq, owner=None)
deploy = functools.partial(owner_cases.deploy, owner=None)


def offered(test, document, purpose):
    """Return the arguments of the command that diff offers for a purpose."""
    text = lilyq(test, document, "diff", status=3).stderr
    assert f"{purpose}: lilyq " in text, text
    return shlex.split(text.partition(f"{purpose}: lilyq ")[2].splitlines()[0])


def moves_the_only_key_of_a_queue(test):
    def document(to):
        return definitions(queue("old"), queue("new"), bindings=[binding("shop", to, "paid")])

    deploy(test, document("old"))
    test.lilyq.require(*offered(test, document("new"), "to bring the broker in sync"))
    assert (keys_of(test, "old"), keys_of(test, "new")) == (set(), {("shop", "paid")})


def offers_no_sync_that_leaves_drift(test):
    deploy(test, JOBS)
    test.vhost.channel.queue_bind("jobs", "amq.topic", "tenant")
    assert test.lilyq.run(*offered(test, BOTH, "to end part of the drift")).status == 3


def counts_a_removed_entry_by_the_key_and_deletes_it_by_the_option(test):
    key = "[broker]\nowns_vhost = yes\n"
    deploy(test, key + ENTRIES)
    test.vhost.channel.queue_declare("by-hand", durable=True)
    before = test.vhost.topology()
    deploy(test, key + JOBS_ENTRY, status=3)
    lilyq(test, key + JOBS_ENTRY, "prune", "--expect", "0")
    assert test.vhost.topology() == before
    test.lilyq.require(*offered(test, key + JOBS_ENTRY, "to bring the broker in sync"))
    assert {name.split(".")[0] for name in queues(test)} == {"jobs", "by-hand"}


def offers_sync_while_a_removed_entry_has_a_waiting_retry(test):
    key = "[broker]\nowner = shop\n"
    deploy(test, key + JOBS_ENTRY + entry("audit", retry_attempts=1, retry_backoff_millis=10000))
    test.fill([0], "shop.retry.v2", "audit.retry.10000ms")
    broker.wait_until(lambda: any(each.get("messages") for each in test.vhost.statistics()),
                      "the API shows the message")
    test.lilyq.require(*offered(test, key + JOBS_ENTRY, "to bring the broker in sync"))
    assert "audit.retry.v2.10000ms" not in queues(test) and test.take("audit") == [0]


def ends_a_stray_binding_of_an_entry(test, name, source, key):
    deploy(test, ENTRIES)
    test.vhost.channel.queue_declare("tap", durable=True)
    before = test.vhost.topology()
    test.vhost.channel.queue_bind(name, source, key)
    advice = lilyq(test, JOBS_ENTRY, "diff", status=3).stdout
    assert "'lilyq sync --owns-vhost --only jobs e.ini'" in advice, advice
    deploy(test, JOBS_ENTRY, status=3)
    deploy(test, JOBS_ENTRY, "--owns-vhost", "--only", "jobs")
    assert test.vhost.topology() == before


def keeps_a_binding_that_a_comment_accepts(test):
    accepting = "; lilyq:ignore LQ036 the tap gets a copy\n" + JOBS_ENTRY
    deploy(test, accepting + entry("audit"))
    test.vhost.channel.queue_declare("tap", durable=True)
    test.vhost.channel.queue_bind("tap", "shop", "jobs")
    deploy(test, accepting, "--owns-vhost")
    assert keys_of(test, "tap") and "audit" not in queues(test)


def is_in_sync_beside_a_developers_exclusive_queue(test):
    deploy(test, JOBS_ENTRY)
    tap = test.vhost.channel.queue_declare("", exclusive=True).method.queue
    test.vhost.channel.queue_bind(tap, "shop", "jobs")
    assert "the queue belongs to a connection" in lilyq(test, JOBS_ENTRY, "diff").stdout
    deploy(test, JOBS_ENTRY, "--owns-vhost")
    test.fill([0])
    broker.wait_until(lambda: test.vhost.channel.basic_get(tap, auto_ack=True)[0],
                      "the exclusive queue gets the message")


def warns_of_a_forgotten_name_without_object_only_when_deleting(test, command):
    mistyped = '[broker]\nforget = "audit, tap"\n'
    assert "no object has that name" not in deploy(test, mistyped + ENTRIES).stderr
    save(test, "earlier.ini", ENTRIES)
    text = lilyq(test, mistyped + JOBS_ENTRY, command, "-n", "--against", "earlier.ini",
                 status=3).stderr
    assert "did you mean 'audit'?" in " ".join(text.split()), text


def renames_an_entry(test, how):
    deploy(test, JOBS_ENTRY)
    test.fill(range(5))
    keys = {"renamed_from": "jobs"} if how == "in the file" else {}
    deploy(test, entry("work", routing_key="jobs", **keys),
           *(() if keys else ("--rename", "jobs=work")))
    assert ("shop.dlx.v2", "jobs") not in keys_of(test, "work.dlq.v2")
    assert test.take("work") == list(range(5))


def names_what_stays_without_a_step(test, kind):
    both, jobs = owner_cases.KINDS[kind]
    deploy(test, both)
    for form in "text", "markdown":
        assert "leave queue 'audit'" in lilyq(test, jobs, "sync", "-n", "-o", form).stdout
    assert "leave queue 'audit'" in deploy(test, jobs).stderr


def repeats_saved_steps(test, job):
    command, document, *options = {
        "migrate": ("migrate", definitions(queue("jobs", max_length=50), queue("audit"))),
        "rename": ("migrate", definitions(queue("work"), queue("audit")), "--rename", "jobs=work"),
        "prune": ("prune", JOBS, "--owns-vhost", "--only", "audit"),
        "sync": ("sync", JOBS, "--owns-vhost", "--only", "audit")}[job]
    deploy(test, BOTH)
    test.fill(range(5))
    save(test, "steps.json",
         lilyq(test, document, command, "-n", "-ojson", *options, status=3).stdout)
    assert "nothing to" not in lilyq(test, document, command, "--steps", "steps.json").stderr
    assert "nothing to" in lilyq(test, document, command, "--steps", "steps.json").stderr


def resumes_saved_steps_of_migrate(test):
    document = definitions(queue("jobs", max_length=50))
    deploy(test, JOBS)
    test.fill(range(5))
    save(test, "steps.json", lilyq(test, document, "migrate", "-n", "-ojson", status=3).stdout)
    with relay.Relay(broker.setting("PORT"), Signal, test,
                     [request(DELETE, "jobs"), signal.SIGKILL]) as proxy:
        lilyq(test, document, "migrate", "--steps", "steps.json", port=proxy.port,
              status=-signal.SIGKILL)
    lilyq(test, document, "migrate", "--steps", "steps.json")
    assert test.take() == list(range(5))


CASES = [
    (moves_the_only_key_of_a_queue,),
    (offers_no_sync_that_leaves_drift,),
    (counts_a_removed_entry_by_the_key_and_deletes_it_by_the_option,),
    (offers_sync_while_a_removed_entry_has_a_waiting_retry,),
    (ends_a_stray_binding_of_an_entry, "jobs", "shop", "debug"),
    (ends_a_stray_binding_of_an_entry, "jobs.dlq.v2", "amq.direct", "debug"),
    (ends_a_stray_binding_of_an_entry, "tap", "shop", "jobs"),
    (keeps_a_binding_that_a_comment_accepts,),
    (is_in_sync_beside_a_developers_exclusive_queue,),
    *((warns_of_a_forgotten_name_without_object_only_when_deleting, command)
      for command in ("sync", "prune")),
    *((renames_an_entry, how) for how in ("in the file", "by the option")),
    *((names_what_stays_without_a_step, kind) for kind in owner_cases.KINDS),
    *((repeats_saved_steps, job) for job in ("migrate", "rename", "prune", "sync")),
    (resumes_saved_steps_of_migrate,),
]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
