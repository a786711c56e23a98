"""The TCP relay that tests put between lilyq and a loopback port.

    relay.py PORT [MODE [ARGUMENT...]]

Prints the free port that it listens on. Each MODE is a class below; the default
is "record". Python tests use Relay directly, with a subclass of Link.
"""

import base64
import contextlib
import os
import queue
import re
import signal
import socket
import socketserver
import struct
import subprocess
import sys
import threading
import time

from harness import threads

HOST = "127.0.0.1"
CLIENT, SERVER = "client", "server"
OTHER = {CLIENT: SERVER, SERVER: CLIENT}


class Relay(socketserver.ThreadingTCPServer):
    """Listens on `port`, and serves each connection with a new link(*arguments)."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, target_port, link, *arguments):
        super().__init__((HOST, 0), None)
        self.port = self.server_address[1]
        self.links = []
        self._target = (HOST, int(target_port))
        self._new_link = lambda: link(*arguments)
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.disconnect()
        self.server_close()

    def connect(self):
        """Return the socket to which a new connection is forwarded."""
        return socket.create_connection(self._target)

    def finish_request(self, request, client_address):
        try:
            server = self.connect()
        except ConnectionError:
            return  # the test has stopped the target, so the client's connection ends too
        with server:
            link = self._new_link()
            link.attach(len(self.links), request, server)
            self.links.append(link)
            link.run()

    def handle_error(self, _request, _address):
        threads.fail(sys.exception())

    def disconnect(self):
        """Drop the open connections; new ones are still accepted."""
        for link in list(self.links):
            link.disconnect()


class Link:
    """One connection, forwarded unchanged. Each direction has its own thread."""

    chunk_size = 65536

    def attach(self, number, client, server):
        self.number = number
        self.ends = {CLIENT: client, SERVER: server}
        self.counts = {CLIENT: 0, SERVER: 0}
        for end in client, server:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def run(self):
        """Return when both directions have ended."""
        answers = threading.Thread(target=self._read, args=(SERVER,), daemon=True)
        answers.start()
        self._read(CLIENT)
        answers.join()

    def _read(self, side):
        try:
            while data := self.ends[side].recv(self.chunk_size):
                self.forward(side, data)
        except ConnectionError:
            pass  # a side has gone, or forward() ends the connection on purpose
        except Exception as error:  # fails the test, which must not wait for an answer first
            threads.fail(error)
            self.disconnect()
        self.finish(side)

    def forward(self, side, data):
        """Pass on what a side has sent."""
        self.ends[OTHER[side]].sendall(data)
        self.counts[side] += len(data)

    def finish(self, side):
        """Pass on that a side sends no more."""
        with contextlib.suppress(OSError):
            self.ends[OTHER[side]].shutdown(socket.SHUT_WR)

    def disconnect(self, sides=(CLIENT, SERVER)):
        for side in sides:
            with contextlib.suppress(OSError):
                self.ends[side].shutdown(socket.SHUT_RDWR)


class Watch(Link):
    """Calls a function with what lilyq sends, before the broker gets it."""

    def __init__(self, action):
        self.action = action

    def forward(self, side, data):
        if side == CLIENT:
            self.action(data)
        super().forward(side, data)


class Record(Link):
    """record: appends what clients send to the file `relayed`."""

    def forward(self, side, data):
        if side == CLIENT:
            with open("relayed", "ab") as log:
                log.write(data)
        super().forward(side, data)


class Foreign(Record):
    """foreign: the AMQP greeting names another product, in a frame of equal length."""

    def forward(self, side, data):
        if side == SERVER:
            data = data.replace(b"RabbitMQ", b"SampleMQ").replace(b"Erlang", b"Sample")
        super().forward(side, data)


class Decoding(Link):
    """decoding: decodes %2F in the path of a request and merges slashes, as nginx can."""

    def forward(self, side, data):
        if side == CLIENT:
            data = re.sub(rb"^[A-Z]+ /[^ ?]*",
                          lambda start: re.sub(rb"(/|%2F)+", b"/", start[0]), data)
        super().forward(side, data)


class FirstRefused(Link):
    """Answers the first health check of all connections itself."""

    answers = [b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"]

    def forward(self, side, data):
        if side == CLIENT and self.answers and b"/api/health/" in data:
            side, data = SERVER, self.answers.pop()
        super().forward(side, data)


class Unavailable(Record, FirstRefused):
    """unavailable: records, and the first health check gets a 503."""


class Stale(Link):
    """stale PATH BODY: the first GET of the path, on any connection, gets that body."""

    answered = set()  # requests; the broker closes a connection that is idle for some seconds

    def __init__(self, path, body):
        self.request, self.body = f"GET {path} ".encode(), body.encode()

    def forward(self, side, data):
        if side == CLIENT and data.startswith(self.request) and self.request not in self.answered:
            self.answered.add(self.request)
            head = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(self.body)
            side, data = SERVER, head + self.body
        super().forward(side, data)


class Delay(Link):
    """delay MILLIS: every byte arrives so much later, in both directions."""

    def __init__(self, millis):
        self.seconds = float(millis) / 1000
        self.chunks = {side: queue.SimpleQueue() for side in OTHER}
        self.writers = {side: threading.Thread(target=self._write, args=(side,), daemon=True)
                        for side in OTHER}
        for writer in self.writers.values():
            writer.start()

    def _write(self, side):
        with contextlib.suppress(OSError):
            for due, data in iter(self.chunks[side].get, None):
                time.sleep(max(0, due - time.monotonic()))
                super().forward(side, data)

    def forward(self, side, data):
        self.chunks[side].put((time.monotonic() + self.seconds, data))

    def finish(self, side):
        self.chunks[side].put(None)
        self.writers[side].join()
        super().finish(side)


class Heads(Delay):
    """heads MILLIS: a delay, which gives each connection and GET a line in the file `heads`."""

    def run(self):
        with open("heads", "ab") as log:
            log.write(b"CONNECTION\n")
        super().run()

    def forward(self, side, data):
        if side == CLIENT and data.startswith(b"GET "):
            with open("heads", "ab") as log:
                log.write(data.replace(b"\r\n", b" ") + b"\n")
        super().forward(side, data)


class Skipping(Link):
    """skipping LIST TIMES: so many imports lose their list of that name, unless it is empty."""

    def __init__(self, name, times):
        self.pattern = re.compile(rb'"%s"(?=:\s*\[\s*\{)' % name.encode())
        self.left = int(times)

    def forward(self, side, data):
        if side == CLIENT and self.left > 0:
            data, count = self.pattern.subn(lambda name: name[0].upper(), data)
            self.left -= count
        super().forward(side, data)


class Throttle(Link):
    """throttle BYTES_PER_SECOND [BYTES]: a slow link; it ends after BYTES in one direction."""

    chunk_size = 8192

    def __init__(self, rate, limit=sys.maxsize):
        self.rate, self.limit = int(rate), int(limit)

    def forward(self, side, data):
        super().forward(side, data[:self.limit - self.counts[side]])
        time.sleep(len(data) / self.rate)
        if self.counts[side] == self.limit:
            self.disconnect([SERVER])
            raise ConnectionAbortedError


class Gate(Link):
    """gate WORD COMMAND...: runs the command before WORD first passes a connection.

    WORD is text that the client sends, or exchange.declare or queue.declare for
    such a method that is not passive. The client's bytes wait for the command.
    """

    # The class and method ids, and how many short strings precede the flags.
    DECLARATIONS = {b"exchange.declare": ((40, 10), 2), b"queue.declare": ((50, 10), 1)}

    def __init__(self, word, *command):
        self.word, self.command = word.encode(), command
        self.sent = bytearray()
        self.next_frame = len(b"AMQP0091")

    def _has_declaration(self, method, strings):
        while len(self.sent) >= self.next_frame + 7:
            kind, _, size = struct.unpack_from(">BHI", self.sent, self.next_frame)
            at = self.next_frame + 7
            if len(self.sent) <= at + size:
                break
            self.next_frame = at + size + 1
            if kind == 1 and struct.unpack_from(">HH", self.sent, at) == method:
                at += 6
                for _ in range(strings):
                    at += 1 + self.sent[at]
                if not self.sent[at] & 1:
                    return True
        return False

    def _has_word(self):
        if self.word in self.DECLARATIONS:
            return self._has_declaration(*self.DECLARATIONS[self.word])
        return self.word in self.sent

    def forward(self, side, data):
        if side == CLIENT and self.command:
            self.sent += data
            if self._has_word():
                subprocess.run(self.command, check=True, stdout=subprocess.DEVNULL)
                self.command = None
        super().forward(side, data)


class Crash(Link):
    """crash HEX COMMAND...: runs the command when a client first sends these bytes.

    The bytes are dropped, and their connection ends. Other connections pass.
    """

    has_crashed = threading.Event()

    def __init__(self, digits, *command):
        self.request, self.command = bytes.fromhex(digits), command

    def forward(self, side, data):
        if side == CLIENT and self.request in data and not self.has_crashed.is_set():
            self.has_crashed.set()
            subprocess.run(self.command, check=True, stdout=subprocess.DEVNULL)
            self.disconnect()
            raise ConnectionAbortedError
        super().forward(side, data)


class Faults(Link):
    """faults SPEC...: each connection gets the next SPEC; the last one stays.

        pass             no fault
        cut:SIDE:N       the connection ends after N bytes of "client" or "server"
        mute:SIDE:N      it stays open, and all further bytes are dropped
        kill:SIDE:N:PID  as cut, after SIGKILL to the process

    Prints the bytes forwarded for client and server when a connection is over.
    """

    def __init__(self, *specs):
        self.specs = specs
        self.muted = False

    def run(self):
        spec = self.specs[min(self.number, len(self.specs) - 1)]
        self.action, self.side, self.limit, self.pid = (spec.split(":") + [None] * 3)[:4]
        if self.limit == "0":
            self._act()
        super().run()
        print(*self.counts.values(), flush=True)

    def _act(self):
        self.muted = True
        if self.action == "kill":
            with contextlib.suppress(ProcessLookupError):  # it may end with these very bytes
                os.kill(int(self.pid), signal.SIGKILL)
        if self.action != "mute":
            self.disconnect()

    def forward(self, side, data):
        if self.muted:
            return
        left = int(self.limit) - self.counts[side] if side == self.side else sys.maxsize
        # Muted first, so that the answer to the last bytes cannot pass.
        if len(data) >= left:
            self.muted = True
        super().forward(side, data[:left])
        if len(data) >= left:
            self._act()

    def finish(self, side):
        self.disconnect()


class HttpProxy(Link):
    """http-proxy USER:PASSWORD: a forward proxy for which every host is at PORT.

    Appends the first line of each connection to the file `proxied`.
    """

    def __init__(self, login):
        self.authorization = b"Proxy-Authorization: Basic " + base64.b64encode(login.encode())

    def run(self):
        with self.ends[CLIENT].makefile("rb", buffering=0) as request:
            head = list(iter(lambda: request.readline().rstrip(), b""))
        with open("proxied", "ab") as log:
            log.write(head[0] + b"\n")
        if self.authorization not in head:
            self.forward(SERVER, b"HTTP/1.1 407 Login Required\r\nContent-Length: 0\r\n\r\n")
            return
        if head[0].startswith(b"CONNECT"):
            self.forward(SERVER, b"HTTP/1.1 200 OK\r\n\r\n")
        else:
            self.forward(CLIENT, b"\r\n".join(head) + b"\r\n\r\n")
        super().run()


MODES = {"record": Record, "foreign": Foreign, "unavailable": Unavailable, "decoding": Decoding,
         "delay": Delay, "throttle": Throttle, "gate": Gate, "crash": Crash, "faults": Faults,
         "heads": Heads, "skipping": Skipping, "stale": Stale, "http-proxy": HttpProxy}


def main(port, mode="record", *arguments):
    print(Relay(port, MODES[mode], *arguments).port, flush=True)
    signal.pause()


if __name__ == "__main__":
    main(*sys.argv[1:])
