"""The work that the Python applications do for a message; see clients.py."""

import os


def handle(order):
    try:
        os.remove(order)
    except FileNotFoundError:
        os.write(1, f"{order}\n".encode())  # in one piece, as threads may do so at once
    else:
        raise RuntimeError("the database is down")
