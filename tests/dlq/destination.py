"""Cases of destination.t. Arguments select cases by name."""

import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
import uuid

import pika

from harness import broker, relay
from harness.shop import AMQP, API, BOTH, api_option, run_cases, validate
from harness.worker import working

DLQ, BUCKET, QUICK_BUCKET = "jobs.dlq.v2", "jobs.retry.v2.300000ms", "jobs.retry.v2.1000ms"
REPLAY = "dlq replay --yes --spend-delivery"
FILLS = "may take more than three quarters of its limit"
CROWDS = "would be over three quarters full"


def deploy(shop, kind="classic", messages=100, size=1 << 30, delay=300000):
    """Apply the entry `jobs`, which has one bucket."""
    (shop.directory / "lilyq.ini").write_text(
        "[queue:jobs] ; lilyq:ignore LQ001 a test\n"
        f"exchange_name = work\nrouting_key = job.v1\nqueue_type = {kind}\n"
        f"retry_attempts = 1\nretry_backoff_millis = {delay}\nmax_retry_backoff_millis = {delay}\n"
        f"max_message_size_bytes = 1000\nretention.main_max_messages = {messages}\n"
        f"retention.main_max_bytes = {size}\n" + "".join(
            f"retention.{role}_max_{unit} = 1000000\n"
            for unit in ("messages", "bytes") for role in ("retry_bucket", "dead_letter")))
    shop.run("apply" if shop.managed else "apply --no-policies")


def put_events(shop, count, queue=DLQ, body="dead", headers=None):
    for _ in range(count):
        shop.channel.basic_publish("", queue, body, pika.BasicProperties(headers={
            "x-lily-event-id": str(uuid.uuid4()), "x-lily-schema-version": "1",
            "x-lily-content-kind": "json", **(headers or {})}))


def finish(process, status):
    """Wait for lilyq to exit with a status, and return the rest of its messages."""
    messages = process.stderr.read()
    assert process.wait() == status, messages
    return messages


def await_notice(process, text):
    messages = ""
    while text not in messages:
        line = process.stderr.readline()
        assert line, messages
        messages += line
    return messages


def messages_of(shop, command, status=0):
    with shop.start(command) as process:
        return finish(process, status)


def printed_command(messages):
    return messages.splitlines()[-1].split(maxsplit=1)[1]


def restrict_to_operator(shop, replay_exchanges=True):
    operator = json.loads(subprocess.check_output(
        [os.environ["LILYQ"], "permissions", "-q", "--role", "operator"],
        cwd=shop.directory))["permissions"][0]
    shop.restrict(**{
        access: operator[access] if replay_exchanges else operator[access].split("|^(lilyq")[0]
        for access in ("configure", "write", "read")})


def add_neighbour(shop):
    """Deploy the entry, and let `mail` share the routes to its main and dead-letter queues."""
    deploy(shop)
    shop.channel.queue_bind("mail", "work", "job.v1")
    shop.channel.queue_bind("mail", "work.dlx.v2", "jobs")


def replays_and_restores_to_the_own_queue_alone(shop):
    add_neighbour(shop)
    put_events(shop, 3)
    restrict_to_operator(shop)
    shop.run("dlq discard --yes --spend-delivery jobs --journal gone")
    shop.run("dlq restore --yes gone")
    assert shop.counts(DLQ, "mail") == [3, 0]
    shop.run(f"{REPLAY} jobs --limit 1")
    shop.run(f"{REPLAY} jobs --allow-fan-out")
    assert [method.routing_key for method, _, _ in shop.take("jobs")] == ["job.v1"] * 3
    assert shop.counts(DLQ, "mail") == [0, 0]


def continues_without_a_bucket_that_feeds_a_neighbour(shop):
    add_neighbour(shop)
    put_events(shop, 1, headers={"x-retry-count": 1})
    shop.run(f"{REPLAY} jobs --continue")
    (_, properties, _), = shop.take("jobs")
    assert properties.headers["x-retry-count"] == 1
    assert shop.counts(BUCKET, "mail") == [0, 0]


def refuses_a_user_who_cannot_bypass_a_neighbour(shop):
    add_neighbour(shop)
    put_events(shop, 3)
    restrict_to_operator(shop, replay_exchanges=False)
    shop.run("dlq discard --yes --spend-delivery jobs --limit 1 --journal gone")
    commands = "dlq restore --yes gone", f"{REPLAY} jobs"
    for command in commands:
        shop.run(command, 4, "grant what 'lilyq permissions --role operator' prints")
    assert shop.counts(DLQ, "jobs", "mail") == [2, 0, 0]
    shop.run(f"{REPLAY} jobs --limit 1 --allow-fan-out")
    restrict_to_operator(shop)
    for command in commands:
        shop.run(command)
    assert shop.counts(DLQ, "jobs", "mail") == [0, 3, 1]


def needs_no_replay_exchange_if_the_api_shows_no_neighbour(shop):
    deploy(shop)
    put_events(shop, 2)
    restrict_to_operator(shop, replay_exchanges=False)
    shop.run(f"{REPLAY} jobs", 4, "or use '--management-url'")
    shop.run(f"{REPLAY} jobs {api_option()}")
    assert [method.exchange for method, _, _ in shop.take("jobs")] == ["work"] * 2


def restores_by_name_without_a_replay_exchange(shop):
    add_neighbour(shop)
    put_events(shop, 2)
    shop.run("dlq discard --yes jobs --journal gone")
    shop.restrict(configure="^(jobs|lilyq.lock)")
    shop.run("dlq restore --yes gone")
    assert shop.counts(DLQ, "mail") == [2, 0]


def pushes_out_nothing_under_an_unseen_policy(shop):
    broker.api("PUT", f"policies/{shop.vhost.name}/short",
               {"pattern": "^mail$", "definition": {"max-length": 4}})
    shop.put(5)
    shop.run("dlq export --dlq dead --output-file export")
    shop.replay("--yes --to-queue mail --limit 2")
    says = "holds 2 messages, which the run pushes out if a policy limits its length"
    shop.replay("--yes --to-queue mail", 4, says)
    shop.run("dlq restore --yes --dlq mail export", 4, says)
    shop.replay(f"--yes --to-queue mail {api_option()}", 4, "has room for 2 messages")
    shop.replay(f"--yes --to-queue mail {api_option()} --limit 2 --allow-unroutable")
    assert len(shop.take("mail")) == 4
    shop.replay("--yes --to-queue mail")
    assert shop.counts("dead", "mail") == [0, 1]


def undoes_a_discard_only_into_the_room_that_it_left(shop):
    shop.put(4)
    shop.run("dlq discard --yes --dlq dead --limit 2 --journal gone")
    shop.run("dlq restore -n gone", 3)
    shop.put()
    shop.run("dlq restore --yes gone", 4, "use '--management-url'")
    shop.run(f"dlq restore --yes gone {api_option()}")
    assert shop.counts("dead") == [5]


def trusts_the_overflow_of_a_classic_queue_only(shop):
    shop.put(2)
    for kind, status in ("classic", 0), ("quorum", 4):
        shop.declare(kind, queue_type=kind, overflow="reject-publish")
        shop.put(1, kind)
        shop.replay(f"--yes --to-queue {kind} --limit 1", status)
    assert shop.counts("dead", "classic", "quorum") == [1, 2, 1]


def leaves_messages_of_a_doubtful_age_in_a_discard(shop):
    shop.channel.basic_publish("", "dead", "old, but may have just failed",
                               pika.BasicProperties(timestamp=1000000000))
    shop.put(headers={"x-lilyq-failed-at": 1000000000})
    discard = "dlq discard --yes --dlq dead --before 1d"
    shop.run(discard, says="left out 1 message of unknown age; '--include-undated'")
    assert shop.counts("dead") == [1]
    shop.run(f"{discard} --include-undated", says="may have failed later")
    assert shop.counts("dead") == [0]


def counts_the_retries_of_an_entry(shop):
    deploy(shop, messages=10)
    put_events(shop, 8)
    put_events(shop, 3, BUCKET)
    says = "up to 3 more messages by dead-lettering, so it has room for 7 messages, not for 8"
    shop.run(f"{REPLAY} --dlq {DLQ}", 4, says)
    shop.run("dlq export jobs --output-file export")
    shop.run("dlq restore --yes --dlq jobs export", 4, says)
    restrict_to_operator(shop)
    shop.run(f"{REPLAY} jobs", 4, says)
    shop.run(f"{REPLAY} jobs --limit 7 --wait-for-room", 4, CROWDS)
    shop.run(f"{REPLAY} jobs --limit 4")
    assert shop.counts(DLQ, "jobs") == [4, 4]


def leaves_waiting_retries_room_beside_publishers(shop):
    deploy(shop, messages=20)
    put_events(shop, 16)
    shop.run(f"{REPLAY} jobs -n", 3, FILLS)
    put_events(shop, 3, BUCKET)
    refusal = messages_of(shop, f"{REPLAY} jobs", 4)
    assert CROWDS in refusal and "'--limit 12'" in refusal and FILLS not in refusal, refusal
    assert shop.counts(DLQ, "jobs") == [16, 0]
    shop.run(printed_command(refusal))
    assert shop.counts(DLQ, "jobs") == [4, 12]
    shop.run(f"{REPLAY} jobs", 4, "try again when consumers have made room")
    may_work = threading.Event()
    put_events(shop, 1, "jobs")
    with working(shop.vhost, "jobs", lambda *_: may_work.wait(broker.PATIENCE), prefetch=1):
        refusal = messages_of(shop, f"{REPLAY} jobs", 4)
        may_work.set()
        assert "'--wait-for-room' leaves room" in refusal, refusal
        shop.run(printed_command(refusal), says="replayed 4 messages")


def advises_a_limit_that_leaves_room_for_publishers(shop):
    deploy(shop, messages=20)
    put_events(shop, 30)
    put_events(shop, 6, BUCKET)
    shop.run(f"{REPLAY} jobs -n --limit 10", 4,
             "loses messages if publishers then fill it; '--limit 9' leaves room")
    refusal = messages_of(shop, f"{REPLAY} jobs", 4)
    assert "delayed for up to 5 min" in refusal and FILLS not in refusal, refusal
    assert FILLS not in messages_of(shop, printed_command(refusal))
    assert shop.counts(DLQ, "jobs") == [21, 9]
    assert "--limit " not in messages_of(shop, f"{REPLAY} jobs", 4)
    shop.run("dlq export jobs --limit 1 --output-file export")
    shop.run("dlq restore --yes --dlq jobs export", 4, CROWDS)


def advises_one_limit_for_all_destinations_and_bytes(shop):
    for queue, limits in ("few", {"max_length": 8}), ("light", {"max_length_bytes": 16}):
        shop.declare(queue, **{"max_length": 9, "overflow": "reject-publish", **limits})
        shop.declare(f"{queue}.wait", message_ttl=300000, dead_letter_exchange="",
                     dead_letter_routing_key=queue)
    for queue in ("few", "light") * 10:
        shop.put(headers={"NServiceBus.FailedQ": queue})
    refusal = messages_of(shop, f"{REPLAY} --dlq dead", 4)
    assert FILLS not in messages_of(shop, printed_command(refusal))
    assert shop.counts("few", "light") == [4, 3]


def counts_a_shared_delay_only_if_a_key_leads_to_the_destination(shop):
    shop.declare("small", max_length=10, overflow="reject-publish")
    shop.channel.queue_bind("small", "events", "small")
    for exchange in "retries", "delays":
        shop.channel.exchange_declare(exchange, "direct")
    for queue, source, target in (("first.wait", "retries", "delays"),
                                  ("last.wait", "delays", "events")):
        shop.declare(queue, message_ttl=300000, dead_letter_exchange=target)
        shop.channel.queue_bind(queue, source, "order.created")
    shop.channel.queue_bind("first.wait", "retries", "small")
    for _ in range(12):
        shop.channel.basic_publish("retries", "small", "")
    shop.channel.queue_unbind("first.wait", "retries", "small")
    shop.put(5)
    shop.replay("-n --to-queue small", 3)
    # No binding of the first queue shows the key of its messages.
    shop.channel.queue_bind("last.wait", "delays", "small")
    shop.replay("-n --to-queue small", 4, "queue 'first.wait' are delayed for up to 10 min")


def says_how_long_retries_keep_the_room(shop):
    deploy(shop, messages=10)
    put_events(shop, 2)
    put_events(shop, 12, BUCKET)
    with working(shop.vhost, "jobs"):
        refusal = messages_of(shop, f"{REPLAY} jobs", 4)
        assert "--limit" not in refusal, refusal
        with shop.start(printed_command(refusal)) as process:
            await_notice(process, f"retries in queue '{BUCKET}' to expire, for up to 5 min more")
            process.terminate()
            process.communicate()
    assert shop.counts(DLQ) == [2]


def says_what_ends_the_wait_at_a_queue_that_rejects(shop):
    shop.declare("small", max_length=2, overflow="reject-publish")
    shop.put(4)
    with shop.start(f"{REPLAY} --dlq dead --to-queue small --wait-for-room") as process:
        assert "start more consumers" in await_notice(process, "to make room in queue 'small'")
        with working(shop.vhost, "small"):
            assert "still waiting" not in finish(process, 0)


def works_without_a_permission_on_the_buckets(shop):
    deploy(shop, messages=10)
    put_events(shop, 8)
    shop.restrict(configure="^lilyq", write="^(work.*|jobs|lilyq.*)$", read="dlq|^lilyq")
    shop.run(f"{REPLAY} jobs")
    assert shop.counts(DLQ, "jobs") == [0, 8]


def counts_the_bytes_of_retries(shop):
    deploy(shop, size=1000)
    put_events(shop, 8, body="x" * 100)
    put_events(shop, 3, BUCKET, "x" * 100)
    shop.run(f"{REPLAY} jobs", 4, "up to 300 bytes by dead-lettering, so it has no room for 800")
    shop.run(f"{REPLAY} jobs -n --limit 5", 4, "'--limit 4' leaves room")
    shop.run(f"{REPLAY} jobs --limit 4", says="" if shop.managed else "cannot count the bytes")


def takes_no_backlog_for_as_large_as_a_small_replay(shop):
    deploy(shop, messages=1000, size=100000)
    put_events(shop, 1, body="x" * 900)
    shop.put(120, "jobs")
    shop.put(1, BUCKET)
    shop.run(f"{REPLAY} jobs --wait-for-room", says="its room is an estimate")


def waits_by_the_measured_size_of_a_backlog(shop):
    deploy(shop, size=10000)
    put_events(shop, 10, body="x" * 1000)
    shop.put(30, "jobs")
    path = f"queues/{shop.vhost.name}/jobs"
    # The API collects the two figures at different moments, and the size needs both.
    backlog = {"messages": 30, "message_bytes": 120}
    broker.wait_until(lambda: backlog.items() <= broker.api("GET", path).items(),
                      "the statistics show the backlog")
    with shop.start(f"{REPLAY} jobs --wait-for-room") as process:
        await_notice(process, "waiting to leave room")
        counts = shop.counts("jobs")
        assert counts == [34], counts

        def renew(channel, _properties, body):
            time.sleep(0.02)
            if body == b"same":
                channel.basic_publish("", "jobs", body)

        with working(shop.vhost, "jobs", renew, prefetch=1):
            finish(process, 0)


def distrusts_bytes_that_are_older_than_the_messages(shop):
    shop.declare("tight", max_length_bytes=50)
    shop.put(10, "tight")
    shop.put(3)
    path = f"queues/{shop.vhost.name}"
    broker.wait_until(lambda: broker.api("GET", f"{path}/tight").get("message_bytes") == 40,
                      "the statistics show the backlog")
    report = [{"name": "tight", "vhost": shop.vhost.name, "messages": 10, "message_bytes": 4,
               "consumers": 0}]
    with relay.Relay(broker.setting("API_PORT"), relay.Stale,
                     f"/api/{path}?columns=name,vhost,messages,message_bytes,consumers",
                     json.dumps(report)) as proxy:
        options = f"--yes --to-queue tight --management-url http://{broker.HOST}:{proxy.port}"
        shop.replay(options, 4, "has no room for 12 more bytes")
        shop.replay(f"{options} --limit 2")
    assert shop.counts("dead", "tight") == [1, 12]


def leaves_a_quarter_to_publishers_although_all_would_fit(shop):
    deploy(shop, messages=20)
    put_events(shop, 19)
    may_work = threading.Event()
    with working(shop.vhost, "jobs", lambda *_: may_work.wait(broker.PATIENCE), prefetch=1), \
            shop.start(f"{REPLAY} jobs --wait-for-room") as process:
        shop.wait_for(15, "jobs")
        process.terminate()
        messages = finish(process, 5)
        may_work.set()
    assert "replayed 16 of 19" in messages, messages


def fills_a_quorum_queue_which_drops_no_retry(shop):
    deploy(shop, "quorum", messages=10)
    put_events(shop, 8)
    put_events(shop, 3, BUCKET)
    assert FILLS not in messages_of(shop, f"{REPLAY} jobs")


def follows_delay_queues_in_a_row(shop):
    shop.declare("small", max_length=10, overflow="reject-publish")
    for queue, target in ("small.wait", "small"), ("small.retry", "small.wait"):
        shop.declare(queue, message_ttl=300000, dead_letter_exchange="",
                     dead_letter_routing_key=target)
        shop.put(2, queue)
    shop.put(7)
    if shop.managed:
        shop.replay("-n --to-queue small", 4, "up to 4 more messages")
    else:
        shop.replay("-n --to-queue small", 3, "cannot count what other queues will dead-letter")


def heeds_queues_whose_messages_have_their_own_ttl(shop):
    shop.declare("small", max_length=10)
    shop.put(4)
    for queue, status, says in (("other", 3, "cannot count what queue 'other' will"),
                                ("small.again", 4, "up to 7 more messages")):
        shop.declare(queue, dead_letter_exchange="", dead_letter_routing_key="small")
        shop.put(7, queue)
        shop.replay("-n --to-queue small", status, says)
    with working(shop.vhost, "small") as bodies:
        shop.replay("--yes --to-queue small --wait-for-room")
        broker.wait_until(lambda: len(bodies) == 4, "all are handled")


def only_warns_of_a_long_delay_before_a_consumer(shop):
    shop.declare("small", max_length=10, overflow="reject-publish")
    shop.declare("small.wait", message_ttl=86400000, dead_letter_exchange="",
                 dead_letter_routing_key="small")
    shop.put(20, "small.wait")
    shop.put(7)
    shop.replay("-n --to-queue small", 4, "up to 20 more messages")
    with working(shop.vhost, "small"):
        shop.replay("--yes --to-queue small", says="cannot count what queue 'small.wait' will")


def stops_for_retries_that_come_during_the_run(shop):
    deploy(shop, messages=10)
    put_events(shop, 9)
    with shop.start(f"{REPLAY} jobs --canary 1 --canary-wait 10s") as process:
        await_notice(process, "waiting 10 s")
        process.send_signal(signal.SIGSTOP)
        put_events(shop, 4, BUCKET)
        process.send_signal(signal.SIGCONT)
        assert "gets 4 more by dead-lettering; stopping" in finish(process, 5)
    assert shop.counts(DLQ, "jobs") == [6, 3]


def stops_a_run_that_would_just_fit_beside_new_retries(shop):
    deploy(shop, messages=10)
    put_events(shop, 5)
    with shop.start(f"{REPLAY} jobs --canary 1 --canary-wait 10s") as process:
        assert FILLS not in await_notice(process, "waiting 10 s")
        process.send_signal(signal.SIGSTOP)
        put_events(shop, 4, BUCKET)
        process.send_signal(signal.SIGCONT)
        assert "stopping to leave room" in finish(process, 5)
    assert shop.counts(DLQ, "jobs") == [2, 3]


def waits_well_below_the_bound(shop):
    deploy(shop, messages=20)
    put_events(shop, 30)
    put_events(shop, 8, BUCKET)
    with shop.start(f"{REPLAY} jobs --wait-for-room") as process:
        await_notice(process, "waiting to leave room")
        assert shop.counts("jobs") == [7]
        with working(shop.vhost, "jobs") as bodies:
            finish(process, 0)
            broker.wait_until(lambda: len(bodies) == 30, "all are handled")


def stops_an_untried_canary_with_a_command_that_goes_on(shop):
    deploy(shop, delay=1000)
    put_events(shop, 6)
    with shop.start(f"{REPLAY} jobs --canary 2 --limit 5 --journal j -o json") as process:
        messages = finish(process, 5)
        assert validate(json.load(process.stdout), "report")["stop"] == "untried"
    assert "has no consumer, 2 ready messages" in messages, messages
    assert len(re.findall("still waiting for the canary.*--canary-wait", messages)) == 1, messages
    assert shop.counts(DLQ, "jobs") == [4, 2]
    with working(shop.vhost, "jobs") as bodies:
        shop.run(printed_command(messages))
        broker.wait_until(lambda: len(bodies) == 5, "all are handled")
    assert shop.counts(DLQ) == [1]


def finishes_an_interrupted_canary_with_a_fixed_wait(shop):
    for options in "--to-queue mail --canary 1", "--selection saved":
        shop.put(3)
        shop.replay("-n --to-queue mail --canary 1 --allow-unroutable --save-selection saved", 3)
        with shop.start(f"{REPLAY} --dlq dead --allow-unroutable {options}") as process:
            await_notice(process, "replayed 1 message")
            process.terminate()
            messages = finish(process, 5)
        shop.run(printed_command(messages), says="replayed 2 messages")
    assert shop.counts("dead", "mail") == [0, 6]


def advises_no_fixed_wait_after_a_canary_came_back(shop):
    deploy(shop)
    put_events(shop, 6)

    def fail(channel, properties, body):
        channel.basic_publish("", DLQ, body, properties)

    with working(shop.vhost, "jobs", fail):
        with shop.start(f"{REPLAY} jobs --canary 1 --max-bounces 2") as process:
            await_notice(process, "came back so far")
            process.terminate()
            interrupted = finish(process, 5)
        for messages in interrupted, messages_of(shop, f"{REPLAY} jobs --canary 1", 5):
            assert messages.endswith("once the cause of the failures is fixed\n"), messages


def refuses_a_canary_that_it_cannot_watch(shop):
    deploy(shop)
    put_events(shop, 3)
    shop.run(f"{REPLAY} jobs -n --canary 3", 3)
    shop.run(f"{REPLAY} jobs -n --canary 1 {api_option()}", 3)
    shop.run(f"{REPLAY} jobs --canary 1", 4, "or a '--canary-wait' that covers all attempts")
    assert shop.counts(DLQ, "jobs") == [3, 0]
    shop.run(f"{REPLAY} jobs --canary 1 --canary-wait 1s")
    assert shop.counts(DLQ, "jobs") == [0, 3]


def waits_out_an_outage_of_the_management_api(shop):
    shop.put(3)
    is_down = threading.Event()

    def refuse(_data):
        if is_down.is_set():
            raise ConnectionResetError

    with relay.Relay(broker.setting("API_PORT"), relay.Watch, refuse) as proxy, \
            working(shop.vhost, "mail", lambda *_: is_down.set()), \
            shop.start(f"{REPLAY} --dlq dead --to-queue mail --canary 1 --allow-unroutable "
                       f"--management-url http://{broker.HOST}:{proxy.port}") as process:
        await_notice(process, "queue 'mail' cannot be counted")
        is_down.clear()
        assert "replayed 3 messages" in finish(process, 0)


def takes_a_fixed_wait_for_the_canary_of_a_selection(shop):
    shop.put(3)
    shop.replay("-n --to-queue mail --canary 1 --save-selection saved --allow-unroutable "
                + api_option(), 3)
    shop.replay("--selection saved", 4, "'--canary-wait'")
    shop.replay("--selection saved --canary-wait 1s", says="waiting 1 s")


def waits_for_a_canary_that_fails_slowly(shop):
    deploy(shop, delay=1000)
    put_events(shop, 6)
    is_awaited = threading.Event()

    def fail(channel, properties, body):
        is_awaited.wait(broker.PATIENCE)
        channel.basic_publish("", DLQ if "x-death" in properties.headers else QUICK_BUCKET, body,
                              properties)

    with working(shop.vhost, "jobs", fail), shop.start(f"{REPLAY} jobs --canary 2") as process:
        await_notice(process, "for the canary to be tried")
        is_awaited.set()
        assert "replayed 2 of 6" in finish(process, 5)


def passes_a_canary_in_queues_that_are_never_empty(shop):
    deploy(shop, delay=1000)
    put_events(shop, 6)
    put_events(shop, 20, "jobs", "live")
    put_events(shop, 20, "jobs", "retried")

    def renew(channel, _properties, body):
        time.sleep(0.02)
        if body != b"dead":
            channel.basic_publish("", "jobs" if body == b"live" else QUICK_BUCKET, body)

    with working(shop.vhost, "jobs", renew, prefetch=2):
        shop.run(f"{REPLAY} jobs --canary 2", says="replayed 6 messages")


def sees_a_canary_in_the_dead_letter_queue_of_its_entry(shop):
    deploy(shop)
    put_events(shop, 5, "dead")
    with working(shop.vhost, "jobs", lambda channel, _, body: channel.basic_publish("", DLQ, body)):
        wait = "" if shop.managed else "--canary-wait 5m"
        report = shop.replay(f"--yes --to-queue jobs --canary 2 {wait}", 5, f"'{DLQ}' has grown")
    assert (report["stop"], report["left"]) == ("bounced", 3)


def uses_the_key_of_the_entry(shop):
    def replayed_key(says=""):
        put_events(shop, 1)
        shop.run(f"{REPLAY} --dlq {DLQ}", says=says)
        (method, _, _), = shop.take("jobs")
        assert method.exchange
        return method.routing_key

    deploy(shop)
    assert replayed_key() == "job.v1"
    (shop.directory / "lilyq.ini").unlink()
    if shop.managed:
        assert replayed_key() == "job.v1"
    else:
        assert replayed_key("the routing key of 1 message for queue 'jobs' is unknown") == "jobs"


def says_that_a_recorded_key_changes(shop):
    deploy(shop)
    shop.channel.queue_bind("jobs", "events", "paid.#")
    for exchange, key in ("events", "paid.eu"), ("", "jobs"):
        shop.channel.basic_publish(exchange, key, "")
        shop.reject("jobs")
        shop.wait_for(1, DLQ)
        shop.run(f"{REPLAY} --dlq {DLQ}", says="(1 with another routing key)")
        assert [method.routing_key for method, _, _ in shop.take("jobs")] == ["job.v1"]


def warns_of_what_lily_would_refuse(shop):
    deploy(shop)
    shop.put(2)
    put_events(shop, 1, "dead")
    shop.replay("-n --to-queue jobs", 3, "uses Lily, it will refuse 2 of 3 messages")
    for options in "jobs --allow-refused", "mail":
        assert "uses Lily" not in str(shop.replay(f"-n --to-queue {options}", 3))
    shop.replay("--yes --to-queue jobs --skip-refused")
    shop.replay("--yes --to-queue jobs --skip-refused", 4, "no matching message")
    assert shop.counts("dead", "jobs") == [2, 1]


def warns_of_celery_tasks_past_their_deadline(shop):
    for deadline in ("2020-01-01T00:00:00.123456+02:00", "2020-01-01T00:00:00",
                     "2999-01-01T00:00:00+00:00", None, "soon"):
        shop.put(headers={"task": "add", "id": "1", "expires": deadline})
    shop.put(headers={"expires": "2020-01-01T00:00:00Z"})
    assert "Celery worker will discard 2 of 6" in str(shop.replay("-n --to-queue mail", 3))
    later = "2999-01-01T00:00:00Z"
    assert "Celery" not in str(shop.replay(f"--yes --to-queue mail --set-header expires={later}"))
    assert {each.headers["expires"] for _, each, _ in shop.take("mail")} == {later}


CASES = {
    stops_an_untried_canary_with_a_command_that_goes_on: API,
    says_how_long_retries_keep_the_room: AMQP,
    says_what_ends_the_wait_at_a_queue_that_rejects: API,
    passes_a_canary_in_queues_that_are_never_empty: API,
    waits_for_a_canary_that_fails_slowly: API,
    stops_for_retries_that_come_during_the_run: AMQP,
    leaves_a_quarter_to_publishers_although_all_would_fit: AMQP,
    takes_no_backlog_for_as_large_as_a_small_replay: AMQP,
    waits_by_the_measured_size_of_a_backlog: API,
    distrusts_bytes_that_are_older_than_the_messages: API,
    takes_a_fixed_wait_for_the_canary_of_a_selection: AMQP,
    waits_out_an_outage_of_the_management_api: API,
    finishes_an_interrupted_canary_with_a_fixed_wait: API,
    advises_no_fixed_wait_after_a_canary_came_back: API,
    stops_a_run_that_would_just_fit_beside_new_retries: AMQP,
    refuses_a_canary_that_it_cannot_watch: AMQP,
    replays_and_restores_to_the_own_queue_alone: BOTH,
    continues_without_a_bucket_that_feeds_a_neighbour: BOTH,
    refuses_a_user_who_cannot_bypass_a_neighbour: BOTH,
    needs_no_replay_exchange_if_the_api_shows_no_neighbour: AMQP,
    restores_by_name_without_a_replay_exchange: BOTH,
    pushes_out_nothing_under_an_unseen_policy: AMQP,
    undoes_a_discard_only_into_the_room_that_it_left: AMQP,
    trusts_the_overflow_of_a_classic_queue_only: AMQP,
    leaves_messages_of_a_doubtful_age_in_a_discard: AMQP,
    leaves_waiting_retries_room_beside_publishers: BOTH,
    advises_a_limit_that_leaves_room_for_publishers: BOTH,
    advises_one_limit_for_all_destinations_and_bytes: API,
    counts_a_shared_delay_only_if_a_key_leads_to_the_destination: API,
    counts_the_retries_of_an_entry: BOTH,
    works_without_a_permission_on_the_buckets: BOTH,
    counts_the_bytes_of_retries: BOTH,
    fills_a_quorum_queue_which_drops_no_retry: BOTH,
    follows_delay_queues_in_a_row: BOTH,
    heeds_queues_whose_messages_have_their_own_ttl: API,
    only_warns_of_a_long_delay_before_a_consumer: API,
    waits_well_below_the_bound: BOTH,
    sees_a_canary_in_the_dead_letter_queue_of_its_entry: BOTH,
    uses_the_key_of_the_entry: BOTH,
    says_that_a_recorded_key_changes: BOTH,
    warns_of_what_lily_would_refuse: AMQP,
    warns_of_celery_tasks_past_their_deadline: AMQP,
}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
