"""Cases of answers.t. Arguments select cases by name."""

import sys

import pika

from harness import broker
from harness.mcp_client import Server
from harness.shop import AMQP, API, BOTH, run_cases

FAILED = {"NServiceBus.FailedQ": "billing"}


def refuses_a_work_queue(shop):
    shop.put(2, "billing")
    with Server(shop) as server:
        for verb in "list", "retry", "discard":
            result = server.call(verb, "its dead letters are in queue 'dead'", queue="billing")
            assert "handle" not in result
        server.call("inspect", "is a work queue", queue="billing", messageId="1")
    assert [method.redelivered for method, _, _ in shop.take("billing")] == [False, False]


def sees_through_a_misleading_name(shop):
    shop.declare("dead-link-checker.dlq")
    shop.declare("dead-link-checker", dead_letter_exchange="",
                 dead_letter_routing_key="dead-link-checker.dlq")
    back = {"dead_letter_exchange": "", "dead_letter_routing_key": "billing"}
    for queue in "billing.retry", "billing.dlq":
        shop.declare(queue, message_ttl=3600000, **back)
        shop.put(1, queue)
    with Server(shop) as server:
        server.call("discard", "in queue 'dead-link-checker.dlq'", queue="dead-link-checker")
        server.call("discard", "is a waiting queue", queue="billing.retry")
        assert server.call("list", queue="billing.retry")["ready"] == 1
        assert server.call("discard", queue="billing.dlq")["count"] == 1


def warns_of_a_queue_of_unknown_purpose(shop):
    shop.declare("reports")
    shop.put(1, "reports")
    with Server(shop) as server:
        assert "may be a work queue" in server.call("discard", queue="reports")["warnings"][0]


def previews_with_queue_reasons_and_warnings(shop):
    for text in "timeout after 30 ms", "timeout after 45 ms":
        shop.put(1, headers={**FAILED, "NServiceBus.ExceptionInfo.Message": text})
    shop.fail("mail")
    shop.put(1)
    with Server(shop) as server:
        preview = server.call("retry", queue="dead")
        assert preview["queue"] == "dead" and "replacedByCopies" not in preview
        assert preview["untrusted"]["reasons"] == [
            {"reason": "timeout after <n> ms", "messages": 2},
            {"reason": "rejected", "messages": 1}]
        assert any("1 message not returned" in each for each in preview["warnings"])
        preview = server.call("discard", queue="dead", reason="timeout after <n> ms")
        assert preview["count"] == 2
        reasons = server.call("discard", queue="dead")["untrusted"]["reasons"]
        assert {"reason": None, "messages": 1} in reasons


def gives_null_for_what_is_unknown(shop):
    shop.put(1)
    with Server(shop) as server:
        row = server.call("list", queue="dead")["untrusted"]["messages"][0]
        assert (row["event_id"], row["died_at"], row["origin"]["queue"]) == (None, None, None)
        inspected = server.call("inspect", queue="dead", digest=row["digest"])
        assert inspected["untrusted"]["summary"]["message_id"] is None
        groups = server.call("list", queue="dead", groupBy="reason")["untrusted"]["groups"]
        assert (groups[0]["key"], groups[0]["oldest"]) == (None, None)
        refused = server.call("retry", "no matching message can be returned", queue="dead")
        assert refused["untrusted"]["notReturnedMessages"][0]["id"] is None


def admits_copies_in_a_preview(shop):
    shop.declare("few.dlq", queue_type="quorum", delivery_limit=3)
    shop.put(2, "few.dlq")
    with Server(shop) as server:
        previews = [server.call("discard", queue="few.dlq") for _ in range(4)]
    for each in previews:
        copied = any("republished" in warning for warning in each.get("warnings", []))
        assert ("replacedByCopies" in each) == ("by copies" in each["next"]) == copied, each
        assert "Nothing was changed" not in each["next"]
    # from 4.3 on, a read does not count as a delivery
    assert broker.version() >= (4, 3) or any("replacedByCopies" in each for each in previews)


def says_that_failures_may_follow(shop):
    shop.put(2, headers=FAILED)
    with Server(shop) as server:
        result = server.call("retry", **server.preview("retry", limit=1))
        assert (result["failedAgain"], result["queue"]) == (0, "dead")
        assert "Failures may still arrive" in result["outlook"]
        assert "outlook" not in server.call("discard", **server.preview("discard"))


def takes_null_for_an_optional_argument(shop):
    shop.put(2, headers=FAILED)
    unset = dict.fromkeys(("digests", "messageIds", "origin", "reason", "olderThan", "limit"))
    with Server(shop) as server:
        assert server.call("list", queue=None, groupBy=None, **unset)["queueCount"] == 1
        given = server.preview("retry", handle=None, expectedCount=None, **unset)
        assert server.call("retry", queue=None, **given, **unset)["done"] == 2


def leaves_room_for_waiting_retries(shop):
    shop.declare("small", max_length=8, overflow="reject-publish")
    shop.declare("small.wait", message_ttl=300000, dead_letter_exchange="",
                 dead_letter_routing_key="small")
    shop.put(2, "small.wait")
    shop.put(5, headers={"NServiceBus.FailedQ": "small"})
    with Server(shop) as server:
        server.call("retry", "'limit' 4 leaves room", queue="dead")
        assert server.call("retry", queue="dead", limit=4)["count"] == 4


def risks_nothing_that_it_cannot_see(shop):
    shop.put(1, "billing")
    shop.channel.basic_publish("", "dead", "", pika.BasicProperties(timestamp=1, headers=FAILED))
    with Server(shop) as server:
        server.call("retry", "use the server setting LILYQ_MANAGEMENT_URL", queue="dead")
        assert server.call("discard", queue="dead", olderThan="1h")["count"] == 0


def refuses_without_shell_advice(shop):
    """The client checks the wording. The command line gives options for each of these."""
    shop.declare("small", max_length=1, overflow="reject-publish")
    shop.declare("strict.dlq", queue_type="quorum", delivery_limit=0)
    shop.put(3, headers={"NServiceBus.FailedQ": "small"})
    shop.put(1, "strict.dlq")
    shop.declare("bare.dlq")
    shop.put(1, "bare.dlq")
    with Server(shop) as server:
        result = server.call("retry", "has room for 1 message, not for 3", queue="dead")
        assert "'limit' replays fewer" in result["error"] and "operator" in result["next"]
        given = server.preview("retry", limit=1)
        server.call("retry", "'expectedCount' 1", **{**given, "expectedCount": 2})
        server.call("retry", "no matching message can be returned", queue="bare.dlq")
        server.call("list", "list_dead_letters", queue="gone")
        server.call("list", "soon", queue="dead", olderThan="soon")
        assert "unknown age" in server.call("list", queue="dead", olderThan="1h")["warnings"][0]
        for verb in "list", "discard":
            server.begin(verb, queue="strict.dlq")
            assert "error" in server.result() or broker.version() >= (4, 3)
        if not shop.managed:
            server.call("list", "LILYQ_MANAGEMENT_URL")


def warns_of_a_retry_that_fills_its_destination(shop):
    shop.declare("small", max_length=4, overflow="reject-publish")
    shop.declare("small.wait", message_ttl=300000, dead_letter_exchange="",
                 dead_letter_routing_key="small")
    shop.put(4, headers={"NServiceBus.FailedQ": "small"})
    with Server(shop) as server:
        warning, = server.call("retry", queue="dead")["warnings"]
        assert "retries are lost" in warning and "'limit' 3" in warning, warning
        assert "warnings" not in server.call("retry", queue="dead", limit=3)


def fails_beside_another_reader(shop):
    shop.put(2)
    other = shop.vhost.connect()
    other.queue_declare("lilyq.lock.dead", exclusive=True)
    other.basic_get("dead")
    with Server(shop) as server:
        server.call("list", "others hold messages", queue="dead")
        server.call("list", "others hold messages", queue="dead", groupBy="reason")
        server.call("inspect", "others hold messages", queue="dead", messageId="1")
    other.connection.close()


CASES = {fails_beside_another_reader: BOTH, sees_through_a_misleading_name: API,
         refuses_a_work_queue: API, warns_of_a_queue_of_unknown_purpose: BOTH,
         previews_with_queue_reasons_and_warnings: BOTH, admits_copies_in_a_preview: API,
         says_that_failures_may_follow: API, takes_null_for_an_optional_argument: API,
         refuses_without_shell_advice: BOTH, gives_null_for_what_is_unknown: BOTH,
         warns_of_a_retry_that_fills_its_destination: API,
         leaves_room_for_waiting_retries: API, risks_nothing_that_it_cannot_see: AMQP}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
