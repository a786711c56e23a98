"""A TCP proxy to a loopback port. It prints the free port that it listens on.

    relay.py PORT [MODE]

What clients send is appended to the file `relayed`. The modes are:

    foreign      the AMQP greeting names another product than RabbitMQ
    unavailable  the first health check gets the proxy's own 503
"""

import select
import socket
import socketserver
import sys

PORT = int(sys.argv[1])
MODE = sys.argv[2] if len(sys.argv) > 2 else ""
UNAVAILABLE = b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
refusals = [UNAVAILABLE] if MODE == "unavailable" else []


def from_client(data, client, server):
    """Passes a request on, unless the proxy answers it."""
    with open("relayed", "ab") as log:
        log.write(data)
    if refusals and b"/api/health/" in data:
        client.sendall(refusals.pop())
    else:
        server.sendall(data)


def from_server(data, client):
    """Passes an answer on. The replacements keep the length of a frame."""
    if MODE == "foreign":
        data = data.replace(b"RabbitMQ", b"SampleMQ").replace(b"Erlang", b"Sample")
    client.sendall(data)


class Handler(socketserver.BaseRequestHandler):
    """Serves one client connection."""

    def handle(self):
        with socket.create_connection(("127.0.0.1", PORT)) as server:
            while True:
                source = select.select([self.request, server], [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                if source is server:
                    from_server(data, self.request)
                else:
                    from_client(data, self.request, server)


with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as relay:
    print(relay.server_address[1], flush=True)
    relay.serve_forever()
