"""Checks that a dry run or a preview marks no message of a work queue as redelivered.

Reading the flag would set it, and consumers and killed runs set it too. So a relay counts
what the broker delivers to lilyq instead: each such message is marked when it returns.
`calibrate` compares that count with the broker's flags.
"""

import collections
import contextlib
import re
import threading
import urllib.parse

import pika

from harness import broker, program, relay
from harness.frames import GREETING, take_methods
from harness.program import DONE, DRIFT, REFUSED

COMMANDS = "sync", "migrate", "prune", "apply"
LOOKING = {"-n", "--dry-run", "--preview"}
# How the scenarios name their delay queues. An application may consume any other queue.
DELAY_QUEUE = re.compile(r"(^delay|\.delay(\.\d+)?|\.retry(\.v2\.\d+ms)?)(\.lilyq-migrate)?$")
CONSUME, CONSUME_OK, DELIVER, GET, GET_OK = ((60, method) for method in (20, 21, 60, 70, 71))

Look = collections.namedtuple("Look", "had_backlog marked")
_looks = []  # of all scenarios


def _short_string(frame, at):
    return frame[at + 1:at + 1 + frame[at]]


class _Link(relay.Link):
    """Adds a queue's name to `taken` for each message that lilyq takes from it."""

    def __init__(self, taken):
        self.taken = taken
        self.over = threading.Event()

    def run(self):
        super().run()
        self.over.set()

    def forward(self, side, data):
        self.watch(side, data)
        super().forward(side, data)


class _ApiLink(_Link):
    """A request for messages counts as one message."""

    def watch(self, side, data):
        if side == relay.CLIENT:
            self.taken.extend(map(urllib.parse.unquote,
                                  re.findall(rb"POST /api/queues/[^/ ]+/([^/ ]+)/get", data)))


class _AmqpLink(_Link):
    def __init__(self, taken):
        super().__init__(taken)
        self._unread = {side: bytearray() for side in relay.OTHER}
        self._asked = {}  # the queue of the latest request, by channel
        self._consumed = {}  # the queue, by channel and consumer tag

    def watch(self, side, data):
        unread = self._unread[side]
        unread += data
        if unread.startswith(GREETING):
            del unread[:len(GREETING)]
        for channel, method, fields in take_methods(unread):
            self._note(channel, method, fields)

    def _note(self, channel, method, fields):
        if method in (CONSUME, GET):
            self._asked[channel] = _short_string(fields, 2).decode()
        elif method == CONSUME_OK:
            self._consumed[channel, _short_string(fields, 0)] = self._asked[channel]
        elif method == DELIVER:
            consumer = channel, _short_string(fields, 0)
            self.taken.append(self._consumed.get(consumer, self._asked[channel]))
        elif method == GET_OK:
            self.taken.append(self._asked[channel])


class Lilyq(program.Lilyq):
    """The program, with the check on every dry run and preview of a topology command."""

    def __init__(self, vhost, directory):
        super().__init__(vhost, directory)
        self.vhosts = [vhost]  # in which backlogs wait
        self.problems = []  # pairs of check name and text

    def run(self, *arguments, port=None):
        if arguments[0] not in COMMANDS or LOOKING.isdisjoint(arguments):
            return super().run(*arguments, port=port)
        had_backlog = any(map(_has_backlog, self.vhosts))
        result, taken = self.run_watched(*arguments, port=port)
        marked = {queue: count for queue, count in taken.items() if not DELAY_QUEUE.search(queue)}
        _looks.append(Look(had_backlog, sum(marked.values())))
        if marked:
            self.problems.append(("marks", f"'{' '.join(arguments)}' marked {marked}"))
        return result

    def run_watched(self, *arguments, port=None):
        """Return the result, and how many messages the run took from each queue."""
        taken, ports = [], self.ports
        with relay.Relay(port or self._port("PORT"), _AmqpLink, taken) as amqp, \
                relay.Relay(self._port("API_PORT"), _ApiLink, taken) as api:
            self.ports = {"PORT": amqp.port, "API_PORT": api.port}
            try:
                result = super().run(*arguments)
            finally:
                self.ports = ports
            for link in amqp.links:
                link.over.wait(broker.PATIENCE)
        return result, collections.Counter(taken)

    def look(self, *command, options=None, statuses=(DONE, DRIFT, REFUSED)):
        """Run a command with each option that only looks. One that fails would prove nothing.

        The status predicts little: only the run sees the content of messages, and may refuse.
        """
        for option in options or ["--dry-run", *["--preview"] * (command[0] == "sync")]:
            if (result := self.run(*command, option)).status not in statuses:
                self.problems.append(("dry run", str(result)))


def _has_backlog(vhost):
    """Whether a work queue has a message. The virtual host may not exist yet."""
    with contextlib.suppress(broker.SetupError, pika.exceptions.AMQPError):
        queues = [name for name in vhost.topology().queues if not DELAY_QUEUE.search(name)]
        if queues:
            with contextlib.closing((channel := vhost.connect()).connection):
                return any(channel.queue_declare(name, passive=True).method.message_count
                           for name in queues)
    return False


def calibrate():
    """Read one of two queues on purpose. The relay must count what the broker then flags."""
    queues, count = ("read", "unread"), 3
    with broker.Vhost("marks") as vhost:
        for queue in queues * count:
            vhost.channel.queue_declare(queue, durable=True)
            vhost.channel.basic_publish("", queue, b"{}")
        result, taken = Lilyq(vhost, ".").run_watched("dlq", "export", "--dlq", "read")
        broker.wait_until(lambda: vhost.ready("read") == count, "the messages are back")
        flagged = collections.Counter(queue for queue in queues * count
                                      if vhost.channel.basic_get(queue, True)[0].redelivered)
    if not taken == flagged == {"read": count}:
        raise broker.SetupError(f"the relay saw {taken}, the broker marked {flagged}: {result}")


def summary():
    """Return a line on how much the check has seen, or "" if there was no dry run."""
    if not _looks:
        return ""
    return (f"{len(_looks)} dry runs and previews, {sum(each.had_backlog for each in _looks)} "
            f"beside a backlog; {sum(each.marked > 0 for each in _looks)} marked "
            f"{sum(each.marked for each in _looks)} messages")
