"""Applications that declare their queues, hold messages or publish by name.

Runs these cases beside those of live_cases.py, and prints TAP.
"""

import contextlib
import re
import signal

import live_cases
import pika
from live_cases import (HASTY, LIVE, PATIENT, PORT, ROUTE, Watch, Worker, await_handling,
                        in_background, listed, traffic, typed, warnings_of)
from migrate import DECLARE, DELETE, binding, definitions, queue, run, type_of
from sync_cases import deploy, request

import broker
import live_apps
import relay
import states
from fixture import entry
from messages import Ledger

ENDLESS = ("--drain-timeout", f"{broker.PATIENCE}s")


class Holder(Worker):
    """Does not acknowledge its first message until `holds` is cleared."""

    holds, held = True, None

    def handle(self, name, channel, method, properties, body):
        if self.held is None:
            self.held = [(name, channel, method, properties, body)]
            return
        if self.held and not self.holds:
            super().handle(*self.held.pop())
        super().handle(name, channel, method, properties, body)


def declaring_all(queues):
    def prepare(channel):
        for name, arguments in queues.items():
            channel.queue_declare(name, durable=True, arguments=arguments)

    return prepare


def with_retries(kind):
    def to(key):
        return {"queue_type": kind, "dead_letter_exchange": "shop", "dead_letter_routing_key": key}

    return definitions(queue("jobs", **to("later")), queue("later", message_ttl=500, **to("jobs")),
                       queue("jobs_error", queue_type=kind))


def count(test, name):
    return test.vhost.channel.queue_declare(name, passive=True).method.message_count


def lets_a_new_release_take_over(test):
    deploy(test, with_retries("classic"))
    test.fill(range(20), key="jobs_error")
    after = with_retries("quorum")
    worker = Worker(test)
    with traffic(test, worker):
        worker.prepare = declaring_all({q["name"]: q["arguments"] for q in after["queues"]})
        run(test, after, *LIVE, *PATIENT)
    assert count(test, "jobs_error") == 20


def puts_all_queues_of_an_entry_back(test):
    test.run(entry(limit=5000), "apply")
    former = test.vhost.topology().queues
    with traffic(test, Worker(test, declaring_all(former))):
        test.run(entry(limit=6000, queue_type="quorum"), *LIVE, *HASTY, status=5)
    assert test.vhost.topology().queues == former


def puts_back_a_queue_whose_consumer_has_returned(test):
    deploy(test, typed("classic", "jobs", "mail"))
    former = test.vhost.topology().queues
    with traffic(test, Worker(test, declaring_all(former), ["jobs", "mail"]),
                 Worker(test, name="tolerant")):
        run(test, typed("quorum", "jobs", "mail"), *LIVE, *HASTY, status=5)
    assert test.vhost.topology().queues == former


def switches_a_queue_that_gets_rejects_by_name(test):
    def document(kind):
        source = queue("jobs", queue_type=kind, dead_letter_exchange="",
                       dead_letter_routing_key="dead")
        return definitions(source, queue("dead", queue_type=kind),
                           bindings=[binding("shop", "jobs", "jobs")])

    deploy(test, document("classic"))
    ledger, worker = Ledger(), Worker(test)
    worker.handle = lambda _, channel, method, *__: channel.basic_reject(method.delivery_tag, False)
    with listed(test, worker):
        with live_apps.Publisher(test.vhost, ledger, {"jobs": ROUTE}, 0.2):
            run(test, document("quorum"), *LIVE, *PATIENT, "--publishers-stopped")
        broker.wait_until(lambda: count(test, "dead") >= len(ledger.ids()), "all are dead letters")


def switches_the_default_type(test, outcome):
    name = test.vhost.name
    broker.api("PUT", f"vhosts/{name}", {"description": "the shop", "tags": "a,b"})
    deploy(test, typed("classic", "jobs", "other"))
    after = typed("quorum", "jobs", "other", **({} if outcome == "kept" else {"delivery_limit": 9}))
    after = {key: [{**item, "vhost": name} for item in items] for key, items in after.items()}
    after["vhosts"] = [{"name": name, "default_queue_type": "quorum"}]
    worker = Worker(test, declaring_all({"jobs": {}, "other": {}}))
    with traffic(test, worker):
        said = warnings_of(test, after, "--whole-file")
        if outcome == "kept":
            assert "as before is accepted" in said, said
            run(test, after, *LIVE, "--whole-file", *PATIENT)
        else:
            assert "set x-delivery-limit" in said, said
            in_background(lambda: worker.errors[406] > 2, lambda: test.lilyq.process.kill())
            run(test, after, *LIVE, "--whole-file", *PATIENT, status=-signal.SIGKILL)
            run(test, after, *LIVE, "--whole-file", *HASTY, status=5)
    found = broker.api("GET", f"vhosts/{name}")
    assert (found["description"], found["tags"]) == ("the shop", ["a", "b"]), found
    assert {found["default_queue_type"], type_of(test), type_of(test, "other")} == {
        "quorum" if outcome == "kept" else "classic"}


def closes_a_client_again_that_found_no_queue(test):
    deploy(test, typed("classic"))
    deleted, missed = [], []

    def subscribe_once(channel):
        broker.wait_until(lambda: missed or "jobs" not in test.vhost.topology().queues,
                          "it is gone")
        if not missed:
            missed.append(True)
            while not worker.stopping.is_set():
                channel.connection.process_data_events(0.2)

    def delay_the_declaration(data):
        if request(DELETE, "jobs") in data:
            deleted.append(True)
        elif deleted and request(DECLARE, "jobs") in data:
            broker.wait_until(lambda: missed, "the client has missed its queue")

    worker = Worker(test)
    with traffic(test, worker), relay.Relay(PORT, Watch, delay_the_declaration) as proxy:
        worker.prepare = subscribe_once
        run(test, typed("quorum"), *LIVE, *PATIENT, port=proxy.port)
    assert worker.times_closed == 2


def closes_a_consumer_that_a_killed_run_has_cancelled(test):
    deploy(test, typed("classic"))
    deletions = []

    def kill_after_the_deletion(data):
        if request(DELETE, "jobs") in data:
            live_cases.await_a_consumer(test)
            deletions.append(data)
        elif deletions and "jobs" not in test.vhost.topology().queues:
            test.lilyq.process.kill()

    with traffic(test, Worker(test, delay=0)):
        with relay.Relay(PORT, Watch, kill_after_the_deletion) as proxy:
            run(test, typed("quorum"), *LIVE, *PATIENT, port=proxy.port, status=-signal.SIGKILL)
        said = run(test, typed("quorum"), *LIVE, *PATIENT).stderr
    assert "an earlier run has cancelled" in said and type_of(test) == "quorum", said
    moved, stated = map(int, re.findall(r"(\d+) messages? (?:moved|may be)", said))
    assert stated <= moved, said
    assert "lilyq-closes" not in str(test.vhost.topology().bindings)


def says_that_consumers_have_not_returned(test):
    deploy(test, typed("classic"))
    with listed(test, Worker(test, delay=10 * broker.PATIENCE)):
        assert "'jobs' as before is normally refused" in warnings_of(test, typed("quorum"))
        said = run(test, typed("quorum"), *LIVE, *HASTY, status=5).stderr
    assert "a spare quorum queue refuses" in said, said
    assert "have not returned" in said and "in service" not in said, said


def feeds_consumers_beside_a_long_task(test):
    """The task ends only once a message has come through the temporary queue."""
    class Fed(Holder):
        def handle(self, name, channel, method, properties, body):
            self.holds &= method.exchange == "shop"
            super().handle(name, channel, method, properties, body)

    deploy(test, typed("classic"))
    test.fill([0])
    worker = Fed(test)
    with traffic(test, worker):
        run(test, typed("quorum"), *LIVE, *PATIENT, *ENDLESS)
    assert not worker.holds


def feeds_the_neighbour_of_a_busy_queue(test):
    """The task of one queue ends only once the other queue has been fed."""
    class Fed(Worker):
        held = None

        def handle(self, name, channel, method, properties, body):
            if name == "slow":
                self.held = (name, channel, method, properties, body)
                return
            if self.held and method.exchange != "shop":
                super().handle(*self.held)
                self.held = ()
            super().handle(name, channel, method, properties, body)

    deploy(test, typed("classic", "jobs", "slow"))
    test.fill([0], key="slow")
    worker = Fed(test, queues=("jobs", "slow"))
    with traffic(test, worker):
        run(test, typed("quorum", "jobs", "slow"), *LIVE, *PATIENT, *ENDLESS)
    assert worker.held == ()


def closes_a_busy_consumer(test, before, after):
    deploy(test, typed(before))
    ledger, worker = Ledger(), Holder(test)
    ledger.fill(test.vhost.channel, ("", "jobs"), "jobs", 1)
    with traffic(test, worker):
        run(test, typed(after), *LIVE, *PATIENT, "--close-busy")
        await_handling(worker, ledger)


def closes_no_busy_consumer_whose_message_could_be_dropped(test, setting):
    deploy(test, typed("classic", **{setting: 3600000}))
    test.fill([1])
    worker = Holder(test)
    with listed(test, worker):
        said = run(test, typed("quorum"), *LIVE, "--close-busy", "--drain-timeout", "2s",
                   status=5).stderr
        assert "'--close-busy' cannot help" in said and worker.times_closed == 0, said


def spares_a_namesake_whose_own_queue_has_a_message(test):
    deploy(test, typed("classic"))

    def keep_a_message(channel):
        channel.queue_declare("own", exclusive=True)
        channel.basic_publish("", "own", "")
        channel.queue_declare("own", passive=True)
        prepared.append(True)

    def connect(data):
        if request(DELETE, "jobs") in data and not prepared:
            stack.enter_context(namesake)
            broker.wait_until(lambda: prepared, "it has its queue")

    prepared, namesake = [], Worker(test, keep_a_message, queues=())
    with contextlib.ExitStack() as stack, listed(test, Worker(test, delay=12)), \
            relay.Relay(PORT, Watch, connect) as proxy:
        run(test, typed("quorum"), *LIVE, *PATIENT, port=proxy.port)
        assert prepared and namesake.times_closed == 0


def reports_expiry_and_no_false_duplicates(test):
    deploy(test, typed("classic", max_length_bytes=10**9))
    ledger, worker = Ledger(), Worker(test)

    def send(data):
        if request(DELETE, "jobs") in data and not ledger.ids():
            ledger.fill(test.vhost.channel, ROUTE, "jobs", 50)
            test.vhost.channel.basic_publish(*ROUTE, "", pika.BasicProperties(expiration="1"))

    with listed(test, worker), relay.Relay(PORT, Watch, send) as proxy:
        said = run(test, typed("quorum", max_length_bytes=10**9), *LIVE, *PATIENT,
                   port=proxy.port).stderr
        await_handling(worker, ledger)
    assert "may have expired" in said and "may be duplicated" not in said, said


def stops_only_for_its_own_messages_by_name(test):
    deploy(test, typed("classic", "jobs", "replies"))
    after = definitions(queue("jobs", queue_type="quorum"), queue("replies", queue_type="classic"))
    worker = Worker(test)
    with traffic(test, worker, route=("", "jobs")):
        broker.wait_until(lambda: "default exchange" in warnings_of(test, after), "it warns")
        said = run(test, after, *LIVE, status=5).stderr
    assert "by name" in said and worker.times_closed == 0, said
    with (traffic(test, Worker(test)),
          live_apps.Publisher(test.vhost, Ledger(), {"replies": ("", "replies")}, 0.1)):
        run(test, after, *LIVE, *PATIENT)


def knows_of_a_publisher_by_name_whose_rate_is_0(test):
    def statistics():
        found = broker.api("GET", f"exchanges/{test.vhost.name}/amq.default")
        return found.get("message_stats", {}).get("publish_in_details", {})

    deploy(test, typed("classic"))
    with listed(test, Worker(test)):
        with live_apps.Publisher(test.vhost, Ledger(), {"jobs": ("", "jobs")}, 0.05):
            broker.wait_until(lambda: statistics().get("rate"), "the broker shows a rate")
        broker.wait_until(lambda: not statistics().get("rate"), "the rate is 0")
        assert "default exchange" in warnings_of(test, typed("quorum"))


def looks_behind_a_single_active_consumer(test, name, status):
    def document(kind):
        return definitions(queue("jobs", queue_type=kind, single_active_consumer=True),
                           queue("replies"))

    deploy(test, document("classic"))
    with listed(test, Worker(test, delay=5)), \
            live_apps.Publisher(test.vhost, Ledger(), {name: ("", name)}, 0.05):
        broker.wait_until(lambda: "default exchange" in warnings_of(test, document("quorum")),
                          "it warns")
        run(test, document("quorum"), *LIVE, *PATIENT, status=status)


CASES = [
    (looks_behind_a_single_active_consumer, "replies", 0),
    (looks_behind_a_single_active_consumer, "jobs", 5),
    (knows_of_a_publisher_by_name_whose_rate_is_0,),
    (lets_a_new_release_take_over,),
    (puts_all_queues_of_an_entry_back,),
    (puts_back_a_queue_whose_consumer_has_returned,),
    (switches_a_queue_that_gets_rejects_by_name,),
    (closes_a_client_again_that_found_no_queue,),
    (closes_a_consumer_that_a_killed_run_has_cancelled,),
    (says_that_consumers_have_not_returned,),
    (feeds_consumers_beside_a_long_task,),
    (feeds_the_neighbour_of_a_busy_queue,),
    (closes_a_busy_consumer, "classic", "quorum"),
    (closes_a_busy_consumer, "quorum", "classic"),
    (closes_no_busy_consumer_whose_message_could_be_dropped, "message_ttl"),
    (closes_no_busy_consumer_whose_message_could_be_dropped, "max_length_bytes"),
    (spares_a_namesake_whose_own_queue_has_a_message,),
    (reports_expiry_and_no_false_duplicates,),
    (stops_only_for_its_own_messages_by_name,),
]
if broker.version() >= (3, 13):
    CASES += [(switches_the_default_type, "kept"), (switches_the_default_type, "taken back")]

if __name__ == "__main__":
    raise SystemExit(states.main(live_cases.CASES + CASES, at_once=16))
