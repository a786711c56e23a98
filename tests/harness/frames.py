"""Splits one direction of an AMQP 0-9-1 connection into frames."""

import struct
from collections.abc import Iterator

GREETING = b"AMQP\0\0\x09\x01"  # what a client sends before its first frame
HEADER = struct.Struct(">BHI")  # the type, the channel, and the size of the payload
METHOD_FRAME = 1

Method = tuple[int, int]  # the ids of an AMQP class and of its method


def take_frames(stream: bytearray) -> Iterator[bytes]:
    """Remove the complete frames, and yield each with its header and its end byte."""
    while len(stream) >= HEADER.size:
        size = HEADER.size + HEADER.unpack_from(stream)[2] + 1
        if len(stream) < size:
            return
        frame = bytes(stream[:size])
        del stream[:size]
        yield frame


def payload_of(frame: bytes) -> bytes:
    return frame[HEADER.size:-1]


def take_methods(stream: bytearray) -> Iterator[tuple[int, Method, bytes]]:
    """Remove the complete frames, and yield the channel, ids and arguments of each method."""
    for frame in take_frames(stream):
        kind, channel, _ = HEADER.unpack_from(frame)
        if kind == METHOD_FRAME:
            payload = payload_of(frame)
            yield channel, struct.unpack_from(">HH", payload), payload[4:]
