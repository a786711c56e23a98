"""A forward HTTP proxy on a free loopback port, which is printed.

    proxy.py PORT LOGIN

Whatever host a request names, it goes to PORT on loopback. The proxy demands LOGIN
("user:password"), and notes the first line of each connection in the file `proxied`.
"""

import base64
import select
import socket
import socketserver
import sys

PORT = int(sys.argv[1])
AUTHORIZATION = b"Proxy-Authorization: Basic " + base64.b64encode(sys.argv[2].encode())


def relay(client, server):
    """Copies bytes both ways until one side hangs up."""
    while True:
        for source in select.select([client, server], [], [])[0]:
            data = source.recv(65536)
            if not data:
                return
            (server if source is client else client).sendall(data)


class Handler(socketserver.StreamRequestHandler):
    """Serves one client connection."""

    def handle(self):
        head = []
        while line := self.rfile.readline().rstrip():
            head.append(line)
        with open("proxied", "ab") as log:
            log.write(head[0] + b"\n")
        if AUTHORIZATION not in head:
            self.wfile.write(b"HTTP/1.1 407 Login Required\r\nContent-Length: 0\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", PORT)) as server:
            if head[0].startswith(b"CONNECT"):
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            else:
                server.sendall(b"\r\n".join(head) + b"\r\n\r\n")
            relay(self.connection, server)


with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as proxy:
    print(proxy.server_address[1], flush=True)
    proxy.serve_forever()
