"""Prints a loopback port that refuses connections, and keeps it until it is killed.

The port is bound and not listened on, so the kernel assigns it to nobody else.
A test can still start its own server there, with SO_REUSEADDR.
"""

import signal
import socket

if socket.has_dualstack_ipv6():
    holder = socket.socket(socket.AF_INET6)
    holder.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
else:
    holder = socket.socket()
holder.bind(("", 0))
holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
print(holder.getsockname()[1], flush=True)
signal.pause()
