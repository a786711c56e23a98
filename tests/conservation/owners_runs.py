"""Runs lilyq as a pipeline does, behind relays that see its writes and may kill it."""

import contextlib
import re
import struct
import tempfile
import threading
from pathlib import Path

from harness import broker, relay
from harness.marks import Lilyq

# The AMQP methods that change a virtual host, by class and method id.
WRITES = {(40, 10): "exchange.declare", (40, 20): "exchange.delete", (40, 30): "exchange.bind",
          (40, 40): "exchange.unbind", (50, 10): "queue.declare", (50, 20): "queue.bind",
          (50, 30): "queue.purge", (50, 40): "queue.delete", (50, 50): "queue.unbind",
          (60, 40): "basic.publish"}
NAMES_BEFORE_FLAGS = {"exchange.declare": 2, "queue.declare": 1}
METHOD_FRAME = 1


def write_in(frame):
    """Describe an AMQP frame, if it is a write. Locks and passive declarations are not."""
    method = frame[0] == METHOD_FRAME and WRITES.get(struct.unpack_from(">HH", frame, 7))
    if not method:
        return None
    at = 13  # after the frame's header, the ids and a reserved field
    name = frame[at + 1:at + 1 + frame[at]].decode()
    for _ in range(NAMES_BEFORE_FLAGS.get(method, 0)):
        at += 1 + frame[at]
    is_passive = method in NAMES_BEFORE_FLAGS and frame[at] & 1
    return None if is_passive or name.startswith("lilyq.lock.") else f"{method} {name}"


class ApiLink(relay.Link):
    """Reports each write to the run. Nothing that a killed run has sent passes later."""

    def __init__(self, run):
        self.owner_run = run
        self.over = threading.Event()

    def run(self):
        super().run()
        self.over.set()

    def requests(self, data):
        """Yield the parts of the client's bytes, each with the write that it is, or None."""
        write = re.match(rb"(PUT|POST|DELETE) /\S*", data)
        yield data, write and write[0].decode()

    def forward(self, side, data):
        if side == relay.SERVER:
            super().forward(side, data)
            return
        for request, write in self.requests(data):
            if not self.owner_run.is_cut_off:
                super().forward(side, request)
                if write:
                    self.owner_run.note(write)


class AmqpLink(ApiLink):
    """Passes frames one by one, so that a kill can part requests that were sent together."""

    unsent = None

    def requests(self, data):
        if self.unsent is None:  # the protocol header
            self.unsent = b""
            yield data, None
            return
        self.unsent += data
        while len(self.unsent) >= 7:
            size = 8 + struct.unpack_from(">I", self.unsent, 3)[0]
            if len(self.unsent) < size:
                break
            frame, self.unsent = self.unsent[:size], self.unsent[size:]
            yield frame, write_in(frame)


class Run:
    """One command with one file, in a new directory."""

    def __init__(self, owner, file, *command, kill=(0, 0), program=None):
        self.program = program  # instead of the one under test
        self.owner, self.file = owner, file
        self.command = (*command, *owner.options)
        self.kill_at, self.kill_delay = kill
        self.writes = []
        self.is_cut_off = False
        self.lilyq = self.result = None

    def __str__(self):
        lines = [f"  {line}" for line in (self.result.stdout + self.result.stderr).splitlines()]
        last = f", the last being {self.writes[-1]}" if self.writes else ""
        return "\n".join([f"{self.owner.name}$ lilyq {' '.join(self.command)} -> {self.status} "
                          f"after {len(self.writes)} writes{last}", *lines])

    @property
    def status(self):
        return self.result.status

    def note(self, write):
        self.writes.append(write)
        if len(self.writes) == self.kill_at:
            self.is_cut_off = not self.kill_delay
            threading.Timer(self.kill_delay, self.lilyq.process.kill).start()

    def play(self, vhost, ports):
        """Return when the broker has closed the connections. `ports` are those of balancers."""
        with contextlib.ExitStack() as stack:
            directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
            self.owner.write(self.file, directory)
            self.lilyq = Lilyq(vhost, directory)
            self.lilyq.program = self.program or self.lilyq.program
            relays = {name: stack.enter_context(
                relay.Relay(ports.get(name) or broker.setting(name), link, self))
                for name, link in (("PORT", AmqpLink), ("API_PORT", ApiLink))}
            self.lilyq.ports = {name: each.port for name, each in relays.items()}
            self.result = self.lilyq.run(*self.command)
            for each in relays.values():
                for link in each.links:
                    link.over.wait(broker.PATIENCE)
        return self
