"""Retries pass through a vhost before each write of a policy, and are counted. Prints TAP."""

import re
import time

from harness import broker, relay
from harness.fixture import run_cases
from harness.migrations import binding, policy, queue, run

TTL = 200  # milliseconds
EXPIRY_SECONDS = 0.6  # after which a message with that TTL has left its queue
RETURN_SECONDS = 30  # after which a retry counts as lost or stalled
WRITE = re.compile(rb"(PUT|DELETE) /api/(operator-)?policies/|POST /api/definitions")
COMMANDS = {"apply": ("apply",), "sync": ("sync", "--yes")}


class Worker:
    """A consumer of the queue jobs that rejects each message once, and accepts its retry."""

    def __init__(self, test, delay_queue="jobs.wait"):
        self.test, self.delay_queue = test, delay_queue
        self.channel = None
        self.sent, self.rejected, self.returned = [], [], []

    def attach(self):
        if not self.channel:
            self.channel = self.test.vhost.connect()
            self.channel.basic_consume("jobs", self._handle)

    def _handle(self, channel, method, properties, body):
        if "x-death" in properties.headers:
            self.returned.append(int(body))
            channel.basic_ack(method.delivery_tag)
        else:
            self.rejected.append(int(body))
            channel.basic_reject(method.delivery_tag, requeue=False)

    def _work_until(self, condition):
        deadline = time.monotonic() + RETURN_SECONDS
        while not condition() and time.monotonic() < deadline:
            self.channel.connection.process_data_events(0.05)

    def publish(self, exchange, key):
        numbers = range(len(self.sent), len(self.sent) + 5)
        self.test.fill(numbers, exchange, key)
        self.sent += numbers

    def reject_some(self, exchange, key):
        """Publish and reject messages, and give them the time to expire."""
        self.attach()
        self.publish(exchange, key)
        self._work_until(lambda: self.rejected == self.sent)
        assert self.rejected == self.sent, (self.rejected, self.sent)
        self.channel.connection.sleep(EXPIRY_SECONDS)

    def assert_all_return(self, but=()):
        self.attach()
        self._work_until(lambda: len(self.returned) + len(but) >= len(self.sent))
        waiting = self.test.vhost.ready(self.delay_queue)
        assert sorted([*self.returned, *but]) == self.sent, (
            f"of {len(self.sent) - len(but)} retries, {len(self.returned)} have returned "
            f"and {waiting} still wait")


def declare(test, kind, *names):
    """Declare queues as an application does."""
    for name in names:
        test.vhost.channel.queue_declare(name, durable=True, arguments={"x-queue-type": kind})


def route_to(name):
    return {"dead_letter_exchange": "", "dead_letter_routing_key": name}


def deploy(test, document, traffic, command, *options):
    """Run the command. Call `traffic` before each write of a policy, and after the run."""
    writes = []

    def watch(data):
        if WRITE.match(data):
            writes.append(data)
            traffic()

    with relay.Relay(broker.setting("API_PORT"), relay.Watch, watch) as link:
        test.lilyq.ports["API_PORT"] = link.port
        run(test, document, *COMMANDS[command], *options)
    assert len(writes) >= len(document["policies"]) + len(document.get("parameters", ())), writes
    traffic()


def puts_no_queue_in_service_before_its_dead_letters_have_a_route(test, command, kind):
    declare(test, kind, "jobs.wait")
    worker = Worker(test)

    def traffic():
        if ("shop", "job", "jobs") in test.vhost.topology().bindings:
            worker.reject_some("shop", "job")

    deploy(test, {
        "exchanges": [{"name": name, "type": "direct"} for name in ("shop", "retry")],
        "queues": [queue("jobs", queue_type=kind, dead_letter_exchange="retry"),
                   queue("jobs.wait", queue_type=kind)],
        "bindings": [binding("shop", "jobs", "job"), binding("retry", "jobs.wait", "job")],
        "policies": [policy("delay", r"^jobs\.wait$", message_ttl=TTL,
                            dead_letter_exchange="shop")]}, traffic, command)
    assert worker.sent
    worker.assert_all_return()


def sets_the_way_back_before_an_operators_ttl(test, command, kind):
    """Clients publish to the delay queue by name, so only its messages show that it is in use."""
    declare(test, kind, "jobs", "jobs.wait")
    worker, without_ttl = Worker(test), []
    worker.publish("", "jobs.wait")

    def traffic():
        # A message that has no TTL would keep the next ones from expiring.
        while (body := test.vhost.channel.basic_get("jobs.wait", auto_ack=True)[2]) is not None:
            without_ttl.append(int(body))
        worker.publish("", "jobs.wait")
        time.sleep(EXPIRY_SECONDS)

    limit = {"pattern": r"^jobs\.wait$", "apply-to": "queues", "definition": {"message-ttl": TTL}}
    lists = {"exchanges": [{"name": "retry", "type": "direct"}],
             "queues": [queue(name, queue_type=kind) for name in ("jobs", "jobs.wait")],
             "bindings": [binding("retry", "jobs.wait", "job")],
             "policies": [policy("back", r"^jobs\.wait$", **route_to("jobs"))],
             "parameters": [{"component": "operator_policy", "name": "ttl", "value": limit}]}
    deploy(test, {key: [{**item, "vhost": test.vhost.name} for item in items]
                  for key, items in lists.items()}, traffic, command, "--whole-file")
    worker.assert_all_return(but=without_ttl)


def add_a_retry_loop(test, command, kind, work_keys, *options):
    """Give two queues their policies. No name tells which is the delay queue."""
    declare(test, kind, "jobs", "pause")
    worker = Worker(test, "pause")
    worker.attach()

    def traffic():
        # Until then, the queue drops what is rejected, as it did before the run.
        if "jobs" in test.vhost.topology().policies:
            worker.reject_some("", "jobs")

    document = {
        "queues": [queue(name, queue_type=kind) for name in ("jobs", "pause")],
        "policies": [policy("jobs", "^jobs$", **route_to("pause"), **work_keys),
                     policy("pause", "^pause$", **route_to("jobs"), message_ttl=TTL)]}
    deploy(test, document, traffic, command, *options)
    assert worker.sent
    worker.assert_all_return()


def sets_the_ttl_before_the_policy_that_leads_to_it(test, command, kind):
    add_a_retry_loop(test, command, kind, {})


def takes_no_queue_with_a_consumer_for_the_delay_queue(test, command, kind):
    add_a_retry_loop(test, command, kind, {"message_ttl": TTL - 50}, "--ignore", "LQ048")


CASES = [(case, command, kind)
         for case in (puts_no_queue_in_service_before_its_dead_letters_have_a_route,
                      sets_the_way_back_before_an_operators_ttl,
                      sets_the_ttl_before_the_policy_that_leads_to_it,
                      takes_no_queue_with_a_consumer_for_the_delay_queue)
         for command in COMMANDS for kind in ("classic", "quorum")]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES))
