"""The test's side of `--hold-publishers`.

The command that lilyq starts only tells a server in the test when its hold begins and ends.
So the test knows each hold, and can pause its own publishers or raise a real alarm.
"""

import contextlib
import pathlib
import shlex
import socket
import socketserver
import subprocess
import sys
import threading
import time

from harness import broker, threads

NODE_SH = pathlib.Path(__file__).parent.parent / "broker" / "node.sh"
SCRIPT = "exec 3<>/dev/tcp/$0/$1 && head -n 1 <&3 && cat >/dev/null && echo >&3 && read -r <&3"


class Hold(socketserver.ThreadingTCPServer):
    """Calls `begin` when the first command starts, and `end` when the last one's input ends."""

    daemon_threads = True

    def __init__(self, begin, end, clock=time.monotonic):
        super().__init__((broker.HOST, 0), None)
        self.command = shlex.join(["bash", "-c", SCRIPT, *map(str, self.server_address)])
        self.lengths = []  # in seconds of the clock, of the holds that have ended
        self.is_on = False
        self._begin, self._end, self._clock = begin, end, clock
        self._commands = 0
        self._began = None
        self._lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, _request, _address):
        threads.fail(sys.exception())

    def finish_request(self, request, _address):
        with self._lock:
            self._commands += 1
            if self._commands == 1:
                self.is_on = True
                self._begin()
                self._began = self._clock()
        with contextlib.suppress(OSError):
            request.sendall(b"held\n")
            request.recv(100)
        with self._lock:
            self._commands -= 1
            if self._commands == 0:
                self.lengths.append(self._clock() - self._began)
                self._end()
                self.is_on = False
        with contextlib.suppress(OSError):
            request.sendall(b"released\n")


def _rabbitmqctl(*arguments):
    subprocess.run(["bash", "-c", '. "$0" && node_use "$1" && node_ctl "${@:2}"',
                    NODE_SH, broker.setting("DIR"), *arguments],
                   check=True, stdout=subprocess.DEVNULL)


def raise_alarm():
    """Block the publishers of all nodes and virtual hosts, by a disk alarm of the first node."""
    _rabbitmqctl("set_disk_free_limit", "1000000GB")


@contextlib.contextmanager
def alarm_afterwards():
    """Raise that alarm as soon as the block ends.

    On a busy machine, rabbitmqctl can take longer than a heartbeat timeout. So it runs before the
    block, and leaves a process in the node that waits for a byte from the test.
    """
    with socket.create_server((broker.HOST, 0)) as server:
        server.settimeout(broker.PATIENCE)
        _rabbitmqctl("eval", f"""spawn(fun() ->
            {{ok, Test}} = gen_tcp:connect("{broker.HOST}", {server.getsockname()[1]},
                                           [{{active, false}}]),
            {{ok, _}} = gen_tcp:recv(Test, 1),
            rabbit_disk_monitor:set_disk_free_limit("1000000GB"),
            [_ | _] = rabbit_alarm:get_alarms(),
            gen_tcp:send(Test, "1") end).""")
        with server.accept()[0] as node:
            node.settimeout(broker.PATIENCE)
            yield
            node.sendall(b"1")
            assert node.recv(1), "the node has raised no alarm"


def clear_alarm():
    _rabbitmqctl("set_disk_free_limit", "10MB")


def await_no_alarm():
    """Wait until the management API, which lags, shows no alarm."""
    broker.wait_until(lambda: not any(each.get("disk_free_alarm")
                                      for each in broker.api("GET", "nodes")), "no alarm is shown")
