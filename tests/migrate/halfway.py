"""What a run says that ends halfway, or resumes a killed run. states.py runs these cases."""

import json
import signal

from harness import broker
from harness.election import without_leader
from harness.fixture import entry
from harness.migrations import MOMENTS, TEMPORARY, definitions, interrupt, queue, run

BUCKET = "jobs.retry.v2.300000ms"


def line_with(result, words):
    return next((line for line in result.stderr.splitlines() if words in line), "")


def says_what_stays_replaced(test, command, ownership):
    """The bucket does not get empty. The second run replaces nothing, and must still warn."""
    def plan(kind):
        return "[broker]\nmanage_external = yes\n" + entry(
            queue_type=kind, topology_ownership=ownership, dead_letter_exchange="shop.dlx.v2",
            dead_letter_routing_key="jobs", retry_attempts=1, retry_backoff_millis=300000,
            max_retry_backoff_millis=300000)

    test.run(plan("classic"), "apply")
    test.fill([0], "shop.retry.v2", "jobs.retry.300000ms")
    for _ in range(2):
        result = test.run(plan("quorum"), command, "--yes", "--drain-timeout", "1s", status=5)
        replaced = line_with(result, "what stays replaced")
        assert "'jobs'" in replaced and "'jobs.dlq.v2'" in replaced, result
        assert BUCKET not in replaced and BUCKET in line_with(result, "not replaced yet"), result
        assert ("cannot start" in result.stderr) == (ownership != "external"), result


def says_whether_a_defined_queue_stays_replaced(test, moment, stays):
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(5))
    result = interrupt(test, definitions(queue("jobs", max_length=99)), signal.SIGTERM,
                       MOMENTS[moment])
    assert ("x-max-length" in test.vhost.topology().queues["jobs"]) == stays, result
    assert ("what stays replaced: queue 'jobs'" in result.stderr) == stays, result
    assert ("former arguments cannot start" in result.stderr) == stays, result


def says_that_an_exchange_stays_replaced(test):
    run(test, definitions(queue("jobs")), "apply")
    changed = definitions(queue("jobs", max_length=99))
    changed["exchanges"][0]["type"] = "direct"
    result = interrupt(test, changed, signal.SIGTERM, MOMENTS["first bind"], "--publishers-stopped")
    assert line_with(result, "stays replaced").endswith(": exchange 'shop'"), result
    assert "neither file fits" in result.stderr, result


def counts_duplicates_whose_other_copies_were_consumed(test, moment):
    changed = definitions(queue("jobs", max_length=999))
    run(test, definitions(queue("jobs")), "apply")
    test.fill(range(5))
    interrupt(test, changed, signal.SIGKILL, MOMENTS[moment])
    test.vhost.channel.queue_bind("jobs", "shop", "jobs")
    test.fill(range(5, 305))
    taken = test.take()
    test.vhost.reconnect()
    result = run(test, changed, "migrate", "-o", "json", "--wait", f"{broker.PATIENCE}s")
    taken += test.take()
    assert len(taken) - len(set(taken)) == 300, result
    assert 300 <= json.loads(result.stdout)["doubled"] <= 305, result


def kill_quorum_migration(test, request):
    """Return the file of a migration that was killed at a request."""
    changed = definitions(queue("jobs", queue_type="quorum", max_length=9999))
    run(test, definitions(queue("jobs", queue_type="quorum")), "apply")
    interrupt(test, changed, signal.SIGKILL, request)
    return changed


def resume_during_election(test, document, seconds, status=0):
    with without_leader(TEMPORARY, 1000, seconds) as link:
        return run(test, document, "migrate", "--wait", f"{broker.PATIENCE}s", status=status,
                   port=link.port)


def misses_no_message_of_a_source_without_a_leader(test):
    changed = kill_quorum_migration(test, MOMENTS["second unbind"])
    test.fill(range(5), "", TEMPORARY)
    test.vhost.await_totals(lambda queues: any(each.get("messages") for each in queues),
                            "the totals leave no doubt")
    result = resume_during_election(test, changed, broker.PATIENCE)
    assert "lacks" not in result.stderr and test.take() == list(range(5)), result


def waits_for_the_leader_of_a_target(test):
    changed = kill_quorum_migration(test, MOMENTS["first bind"])
    test.fill(range(5), "", "jobs")
    result = resume_during_election(test, changed, broker.PATIENCE, status=4)
    assert f"queue '{TEMPORARY}' has no leader" in result.stderr, result
    result = resume_during_election(test, changed, 3)
    assert "1000 messages" not in result.stderr, result
    assert "lacks" not in result.stderr and test.take() == list(range(5)), result


def warns_of_retries_that_two_buckets_have_got(test):
    plan = entry(retry_attempts=1)
    temporary = "jobs.retry.v2.1000ms.lilyq-migrate"
    test.run(plan, "apply")
    test.vhost.channel.queue_declare(temporary, durable=True, arguments={
        "x-message-ttl": 1000, "x-dead-letter-exchange": "shop",
        "x-dead-letter-routing-key": "jobs"})
    test.vhost.channel.queue_bind(temporary, "shop.retry.v2", "jobs.retry.1000ms")
    assert "any number of retries" in test.run(plan, "migrate").stderr


def names_no_key_for_a_rename_that_the_list_reverts(test):
    owner = "[broker]\nowner = shop\n"
    test.run(owner + entry(), "sync", "--yes")
    test.run(owner + entry("tasks", routing_key="jobs"), "sync", "--yes", "--rename", "jobs=tasks")
    test.vhost.channel.queue_declare("jobs", durable=True)
    said = test.run(owner + entry(), "sync", "--yes", status=4).stderr
    assert "must be replaced before" in said and "renamed_from" not in said, said


CASES = [
    (says_what_stays_replaced, "sync", "framework_managed"),
    (says_what_stays_replaced, "migrate", "external"),
    (says_whether_a_defined_queue_stays_replaced, "first bind", False),
    (says_whether_a_defined_queue_stays_replaced, "second bind", True),
    (says_that_an_exchange_stays_replaced,),
    (counts_duplicates_whose_other_copies_were_consumed, "first unbind"),
    (counts_duplicates_whose_other_copies_were_consumed, "second bind"),
    (misses_no_message_of_a_source_without_a_leader,),
    (waits_for_the_leader_of_a_target,),
    (warns_of_retries_that_two_buckets_have_got,),
    (names_no_key_for_a_rename_that_the_list_reverts,),
]
