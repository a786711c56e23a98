"""A virtual host on the test broker, seen through AMQP and the management API."""

import base64
import contextlib
import http.client
import json
import os
import subprocess
import threading
import time
import uuid
from dataclasses import dataclass

import pika

HOST = "127.0.0.1"
PATIENCE = 300  # seconds after which anything counts as hanging, even on a busy machine
STATISTICS_GAP = 10  # seconds: twice the interval at which a default broker collects them
TOTALS_PARAMETER = "enable_queue_totals"  # in every request for totals, also in those of lilyq


class SetupError(Exception):
    """The state that a scenario asks for could not be built."""


class ApiError(SetupError):
    """The management API has answered with a status of 400 or more."""


class Process(subprocess.Popen):
    """A program that is killed if it hangs, which ends every read from it and wait for it."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self._watchdog = threading.Timer(2 * PATIENCE, self.kill)
        self._watchdog.daemon = True
        self._watchdog.start()

    def wait(self, timeout=None):
        status = super().wait(timeout)
        self._watchdog.cancel()
        return status


def nodes():
    """Return the numbers of the nodes of the cluster; none for a single broker."""
    return (1, 2, 3) if "BROKER_NODES" in os.environ else ()


def setting(name, node=1):
    """Return a setting of a node that tests/broker/node.sh started."""
    settings = dict(os.environ)
    if nodes():
        with open(f"{settings['BROKER_NODES']}/{node}/settings", encoding="utf-8") as lines:
            settings.update(line.rstrip("\n").split("=", 1) for line in lines)
    return settings[f"BROKER_{name}"]


def version():
    """Return the broker's (major, minor) version."""
    return tuple(int(part) for part in setting("VERSION").split(".")[:2])


def request(method, path, body, node, login):
    """Send one request to the management API; return the status and the body of the answer."""
    headers = {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}",
               "Content-Type": "application/json"}
    connection = http.client.HTTPConnection(HOST, int(setting("API_PORT", node)), timeout=PATIENCE)
    with contextlib.closing(connection):
        connection.request(method, f"/api/{path}", json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        return response.status, response.read()


def api(method, path, body=None, node=1, login=None, expects_500=False):
    """Send a request to the management API, and return the decoded answer or raise ApiError.

    `login` is "USER:PASSWORD", by default the administrator's. The management plugin answers
    500 while it has only a part of the statistics of a channel, connection or consumer. So a GET
    with that answer is repeated for some seconds, unless the caller expects it.
    """
    login = login or f"{setting('USER')}:{setting('PASSWORD')}"
    status, text = request(method, path, body, node, login)
    deadline = time.monotonic() + STATISTICS_GAP
    while status == 500 and method == "GET" and not expects_500 and time.monotonic() < deadline:
        time.sleep(0.2)
        status, text = request(method, path, body, node, login)
    if status >= 400:
        raise ApiError(f"{method} {path}: {status} {text!r}")
    return json.loads(text) if text else None


def totals_path(vhost):
    """Return the path that lists the queues of a virtual host with their totals.

    The counts of a plain listing are statistics, which are a minute old on most test brokers.
    Totals come from the queues: those of a classic queue are current, and a quorum queue renews
    its totals every 5 seconds. A stream has no "messages", and a new quorum queue may have none
    yet. RabbitMQ 3.10 gives totals only in the list, and not for a single queue.
    """
    return f"queues/{vhost}?disable_stats=true&{TOTALS_PARAMETER}=true"


def wait_until(condition, what):
    """Poll until the condition holds: quickly at first, and then twice a second."""
    deadline = time.monotonic() + PATIENCE
    pause = 0.05
    while not condition():
        if time.monotonic() > deadline:
            raise SetupError(f"timed out waiting until {what}")
        time.sleep(pause)
        pause = min(2 * pause, 0.5)


@dataclass
class Topology:
    """What a virtual host has declared, apart from exclusive queues."""

    exchanges: set
    queues: dict  # arguments by name
    bindings: set  # of (exchange, routing key, queue)
    policies: dict  # (pattern, definition) by name


class Vhost:
    """A new virtual host, deleted at the end of a `with` block, as are the users of put_user()."""

    def __init__(self, label):
        self.name = f"{label}-{uuid.uuid4().hex[:8]}"
        self.channel = None  # for the thread that entered the block
        self._users = set()

    def __enter__(self):
        wait_until(self._create, "the virtual host runs")
        return self

    def __exit__(self, *_):
        disconnect(self.channel)
        # A busy broker times out or hangs up, but still deletes.
        for path in (f"vhosts/{self.name}", *(f"users/{user}" for user in self._users)):
            with contextlib.suppress(SetupError, ConnectionError):
                api("DELETE", path)

    def put_user(self, name, password, tags):
        """Create or change a user, which is deleted with this virtual host."""
        self._users.add(name)
        api("PUT", f"users/{name}", {"password": password, "tags": tags})

    def _create(self):
        permissions = dict.fromkeys(("configure", "write", "read"), ".*")
        with contextlib.suppress(SetupError, pika.exceptions.AMQPError):
            api("PUT", f"vhosts/{self.name}")
            api("PUT", f"permissions/{self.name}/{setting('USER')}", permissions)
            for node in nodes():
                disconnect(self.connect(node))
            self.channel = self.connect()
        return self.channel is not None

    def connect(self, node=1, name=None, user=None):
        """Return a channel in confirm mode, on a connection of its own."""
        parameters = pika.ConnectionParameters(
            HOST, int(setting("PORT", node)), self.name,
            pika.PlainCredentials(user or setting("USER"), setting("PASSWORD")),
            heartbeat=0, socket_timeout=PATIENCE, stack_timeout=PATIENCE, connection_attempts=3,
            client_properties={"connection_name": name} if name else None)
        channel = pika.BlockingConnection(parameters).channel()
        channel.confirm_delivery()
        return channel

    def reconnect(self):
        """Replace the channel: an old one fails on a queue whose type has changed."""
        disconnect(self.channel)
        self.channel = self.connect()

    def ready(self, queue):
        """Return the number of ready messages in a queue at this moment."""
        return self.channel.queue_declare(queue, passive=True).method.message_count

    def statistics(self):
        """Return the management API's figures, which lag, for each queue."""
        return api("GET", f"queues/{self.name}?columns=name,messages,policy")

    def totals(self):
        """Return each queue with its totals. totals_path() says how old they can be."""
        return api("GET", totals_path(self.name))

    def await_totals(self, condition, what):
        """Wait until the condition holds for what totals() returns.

        The statistics can still be older then: wait for statistics() if lilyq will read them.
        """
        queues = []

        def holds():
            queues[:] = self.totals()
            return condition(queues)

        try:
            wait_until(holds, what)
        except SetupError as error:
            seen = {each["name"]: (each.get("messages"), each.get("messages_ready"))
                    for each in queues}
            raise SetupError(f"{error}; the last totals (messages, ready): {seen}") from None

    def await_no_locks(self):
        wait_until(lambda: not any(each["name"].startswith("lilyq.lock.")
                                   for each in self.statistics()), "lilyq's locks are gone")

    def topology(self):
        """Return what is declared at this moment."""
        found = api("GET", f"definitions/{self.name}")
        queues = {queue["name"]: queue["arguments"] for queue in found["queues"]}
        return Topology(
            {exchange["name"] for exchange in found["exchanges"]},
            queues,
            {(binding["source"], binding["routing_key"], binding["destination"])
             for binding in found["bindings"] if binding["destination"] in queues},
            {policy["name"]: (policy["pattern"], policy["definition"])
             for policy in found["policies"]})


def disconnect(channel):
    """Close a channel's connection, if there is one and it is still open."""
    if channel:
        with contextlib.suppress(pika.exceptions.AMQPError):
            channel.connection.close()
