"""Builds definitions files, and runs or interrupts lilyq on them in a Fixture."""

import hashlib
import json
import signal
import struct
import threading

import pika

from harness import broker, relay

TEMPORARY = "jobs.lilyq-migrate"
DECLARE, BIND, UNBIND, DELETE = (struct.pack(">HHH", 50, method, 0) for method in (10, 20, 50, 40))
DELETE_EXCHANGE = struct.pack(">HHH", 40, 20, 0)
MOMENTS = {"first bind": (BIND, TEMPORARY, "shop"),
           "first unbind": (UNBIND, "jobs", "shop", "jobs"),
           "first deletion": (DELETE, "jobs"),
           "second bind": (BIND, "jobs", "shop"),
           "second unbind": (UNBIND, TEMPORARY, "shop", "jobs")}


def transfer_exchange(queue):
    return "lilyq.migrate." + hashlib.sha256(queue.encode()).hexdigest()[:16]


def queue(name, **arguments):
    arguments = {"x-" + key.replace("_", "-"): value for key, value in arguments.items()}
    return {"name": name, "durable": True, "auto_delete": False, "arguments": arguments}


def binding(source, destination, key="", kind="queue", **arguments):
    return {"source": source, "destination": destination, "destination_type": kind,
            "routing_key": key, "arguments": arguments}


def policy(name, pattern, **keys):
    return {"name": name, "pattern": pattern, "apply-to": "queues", "priority": 1,
            "definition": {key.replace("_", "-"): value for key, value in keys.items()}}


def definitions(*queues, bindings=None, **more):
    """Return a file in which, unless said otherwise, each queue is bound by its name."""
    if bindings is None:
        bindings = [binding("shop", item["name"], item["name"]) for item in queues]
    return {"exchanges": [{"name": "shop", "type": "topic", "durable": True}],
            "queues": queues, "bindings": bindings, **more}


def run(test, document, *arguments, status=0, port=None):
    test.file.with_name("d.json").write_text(json.dumps(document))
    result = test.lilyq.run(*arguments, "d.json", port=port)
    assert result.status == status, result
    return result


def steps_of(test, document, *arguments):
    result = run(test, document, "migrate", "-n", "-o", "json", *arguments, status=3)
    return json.loads(result.stdout)["steps"]


def bindings_of(test, name="jobs"):
    found = broker.api("GET", f"definitions/{test.vhost.name}")["bindings"]
    return sorted((item["source"], item["routing_key"], json.dumps(item["arguments"]))
                  for item in found
                  if item["destination"] == name and not item["source"].startswith("lilyq."))


def type_of(test, name="jobs"):
    return broker.api("GET", f"queues/{test.vhost.name}/{name}?disable_stats=true")["type"]


def await_policy(test, name, keys):
    """Wait until the statistics of a queue show that it has these keys by a policy."""
    path = f"queues/{test.vhost.name}/{name}"
    broker.wait_until(lambda: broker.api("GET", path).get("effective_policy_definition") == keys,
                      f"queue {name} has {keys}")


def send(test, number, exchange, key="", **headers):
    test.vhost.channel.basic_publish(exchange, key, str(number),
                                     pika.BasicProperties(headers=headers), mandatory=True)


class Signal(relay.Link):
    """Signals lilyq once, as it sends a request; the broker still carries that out."""

    def __init__(self, test, pending):
        self.test, self.pending = test, pending
        self.answered = threading.Event()

    def forward(self, side, data):
        if side == relay.SERVER:
            self.answered.set()
        elif self.pending and self.pending[0] in data:
            number = self.pending.pop()
            self.pending.clear()
            if number == signal.SIGKILL:
                self.kill_after(data)
                return
            self.test.lilyq.process.send_signal(number)
        super().forward(side, data)

    def kill_after(self, request):
        """A broker drops the last request of a closed connection, so lilyq is stopped first."""
        process = self.test.lilyq.process
        process.send_signal(signal.SIGSTOP)
        try:
            self.answered.clear()
            super().forward(relay.CLIENT, request)
            self.answered.wait(10)  # not every request has an answer
        finally:
            process.kill()


def start_of(request):
    """Return the first bytes of a request, given as its method, queue and more."""
    return request[0] + b"".join(bytes([len(name)]) + name.encode() for name in request[1:])


def migrate_with(test, document, request, action, *arguments, status):
    """Run migrate, and disturb it at a request, given as its method, queue and more."""
    actions = [action]
    with relay.Relay(broker.setting("PORT"), Before, start_of(request), actions) as proxy:
        result = run(test, document, "migrate", *arguments, port=proxy.port, status=status)
    assert not actions, result
    return result


def interrupt(test, document, number, request, *arguments):
    """Run migrate until it sends a request, given as its method, queue and more."""
    with relay.Relay(broker.setting("PORT"), Signal, test, [start_of(request), number]) as proxy:
        return run(test, document, "migrate", *arguments, port=proxy.port,
                   status=-number if number == signal.SIGKILL else 5)


class Before(relay.Link):
    """Calls an action once, just before the broker gets a request."""

    def __init__(self, request, actions):
        self.request, self.actions = request, actions

    def forward(self, side, data):
        if side == relay.CLIENT and self.actions and self.request in data:
            self.actions.pop()()
        super().forward(side, data)
