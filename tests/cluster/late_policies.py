"""Cases of members.py: a delay queue on another node gets its policy after the API's answer."""

import contextlib
import json
import threading

from harness import broker, relay
from harness.fixture import fixture
from harness.nodes import VICTIM, evaluate, on_node

from before import Before

CLASSIC = {"x-queue-type": "classic"}
ROUTE = ("retry", "job", "jobs.wait")
PLAN = json.dumps({
    "lilyq_owner": "shop",
    "exchanges": [{"name": "retry", "type": "direct"}],
    "queues": [{"name": name, "arguments": CLASSIC} for name in ("jobs", "jobs.wait")],
    "bindings": [{"source": "retry", "routing_key": "job", "destination": "jobs.wait"}],
    "policies": [{"name": "delay", "pattern": r"^jobs\.wait$", "apply-to": "queues",
                  "definition": {"message-ttl": 100, "dead-letter-exchange": "",
                                 "dead-letter-routing-key": "jobs"}}]})
CONTROL = """{{ok, Queue}} = rabbit_amqqueue:lookup(
        rabbit_misc:r(<<"{vhost}">>, queue, <<"jobs.wait">>)),
    sys:{action}(amqqueue:get_pid(Queue))."""
# A node that was cut off may learn of its own new queue only after the declaration.
AWAIT = """Await = fun Again(Left) when Left > 0 ->
        case rabbit_amqqueue:lookup(rabbit_misc:r(<<"{vhost}">>, queue, <<"jobs.wait">>)) of
            {{ok, _}} -> ok;
            _ -> timer:sleep(100), Again(Left - 1)
        end end,
    Await(600)."""
STALL_SECONDS = 1.5  # in which a run that does not wait has made its binding


@contextlib.contextmanager
def before_the_policy(test, action):
    """Declare the queues on the last node, and act just before lilyq sets their policy."""
    channel = test.vhost.connect(VICTIM)
    channel.exchange_declare("retry", "direct", durable=True)
    for name in "jobs", "jobs.wait":
        channel.queue_declare(name, durable=True, arguments=CLASSIC)
    broker.disconnect(channel)
    evaluate(VICTIM, AWAIT.format(vhost=test.vhost.name))
    test.file = test.file.with_name("shop.json")
    request = f"PUT /api/policies/{test.vhost.name}/delay ".encode()
    with relay.Relay(broker.setting("API_PORT"), Before, request, [action]) as link:
        test.lilyq.ports["API_PORT"] = link.port
        yield
    del test.lilyq.ports["API_PORT"]


def assert_retries_return(test):
    test.fill(range(3), "retry", "job")
    broker.wait_until(lambda: test.vhost.ready("jobs") == 3, "the retries have returned")
    assert test.take() == [0, 1, 2]


def deploy_to_a_stalled_queue(test, *command):
    meanwhile = []

    def stall():
        evaluate(VICTIM, CONTROL.format(vhost=test.vhost.name, action="suspend"))
        timer.start()

    def resume():
        meanwhile.append(test.vhost.topology())
        evaluate(VICTIM, CONTROL.format(vhost=test.vhost.name, action="resume"))

    timer = threading.Timer(STALL_SECONDS, resume)
    with before_the_policy(test, stall):
        test.run(PLAN, *command, "shop.json")
    timer.join()
    assert ROUTE not in meanwhile[0].bindings, meanwhile
    assert_retries_return(test)


def binds_a_delay_queue_only_once_it_has_its_ttl(test):
    deploy_to_a_stalled_queue(test, "apply")
    with fixture() as other:
        deploy_to_a_stalled_queue(other, "sync", "--yes")


def binds_no_delay_queue_whose_node_has_stopped(test):
    try:
        with before_the_policy(test, lambda: on_node(VICTIM, "node_ctl stop_app")):
            said = test.run(PLAN, "apply", "shop.json", status=5).stderr
        assert "queue 'jobs.wait' does not answer" in said, said
    finally:
        on_node(VICTIM, "node_ctl start_app")
    assert ROUTE not in test.vhost.topology().bindings
    if "set and delete any other policy" in said:
        test.set_policy("^nothing$", {"max-length": 1})
        broker.api("DELETE", f"policies/{test.vhost.name}/theirs")
    test.run(PLAN, "apply", "shop.json")
    assert_retries_return(test)
