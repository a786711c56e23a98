"""A slow link to a broker.

    throttle.py PORT BYTES_PER_SECOND [BYTES]

Listens on a free loopback port, which is printed, for the broker on PORT.
A connection ends once it has carried BYTES in one direction.
"""

import contextlib
import socket
import sys
import threading
import time


def forward(source, target, rate, left):
    with contextlib.suppress(OSError):
        while data := source.recv(min(8192, left)):
            left -= len(data)
            target.sendall(data)
            time.sleep(len(data) / rate)
        target.shutdown(socket.SHUT_WR)


def main(port, rate, limit=sys.maxsize):
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    while True:
        client, _ = listener.accept()
        broker = socket.create_connection(("127.0.0.1", port))
        for ends in ((client, broker), (broker, client)):
            threading.Thread(target=forward, args=(*ends, rate, limit), daemon=True).start()


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
