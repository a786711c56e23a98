"""Publishes numbered messages, and records which ones the broker confirmed."""

import itertools
import re
import uuid
from dataclasses import dataclass, field
from decimal import Decimal

import pika

REJECTION_CODE = "DOWN"  # of the dead letters that replay and discard select


@dataclass
class Shape:
    """How a message differs from an ordinary one."""

    headers: dict = field(default_factory=dict)  # a value of None removes the header
    properties: dict = field(default_factory=dict)
    body: bytes = None
    copies: int = 1


ORDINARY = Shape()
ODD_KINDS = {
    # Fits a frame, but no longer once the broker has added x-death.
    "big-header": Shape(headers={"trace": "x" * 130780}),
    "big-body": Shape(body=b'"' + b"x" * 300000 + b'"'),
    "binary": Shape(body=bytes(range(256))),
    "empty": Shape(body=b""),
    "cc": Shape(headers={"CC": ["mail"]}),
    "nested": Shape(headers={"trace": {"é": [2**40, True, Decimal("1.5"), b"\xff"]}}),
    "transient": Shape(properties={"delivery_mode": 1}),
    "identical": Shape(headers={"x-lily-event-id": None}, copies=2),
}


@dataclass
class Message:
    """A message that was published, known by its message_id property."""

    id: str
    group: str  # who published it, and to which queue
    shape: Shape
    body: bytes
    confirmed: int = 0  # copies


def ids_in(text):
    """Return the message ids that occur in lilyq's output or files."""
    return set(re.findall(r"msg-\d{5}", text))


class Ledger:
    """All messages of one virtual host. Several threads may publish."""

    def __init__(self):
        self.messages = {}
        self.origin = None  # the queue that dead letters say they failed in
        self._numbers = itertools.count()

    def publish(self, channel, route, group, shape=ORDINARY, mandatory=True):
        """Publish a new message; return whether the broker accepted it."""
        number = next(self._numbers)
        body = b'{"order":%d}' % number if shape.body is None else shape.body
        message = Message(f"msg-{number:05}", group, shape, body)
        self.messages[message.id] = message
        headers = {
            "x-lily-event-id": str(uuid.UUID(int=number, version=4)),
            "x-lily-schema-version": "1",
            "x-lily-content-kind": "json",
            "x-lily-rejection-code": REJECTION_CODE if group == "dlq" else None,
            "NServiceBus.FailedQ": self.origin if group == "dlq" else None,
            **shape.headers}
        properties = pika.BasicProperties(
            message_id=message.id, content_type="application/json",
            headers={name: value for name, value in headers.items() if value is not None},
            **{"delivery_mode": 2, **shape.properties})
        try:
            for _ in range(shape.copies):
                channel.basic_publish(*route, body, properties, mandatory)
                message.confirmed += 1
        except (pika.exceptions.NackError, pika.exceptions.UnroutableError):
            return False
        return True

    def fill(self, channel, route, group, count, shape=ORDINARY):
        """Publish up to `count` messages, until the broker refuses one."""
        for _ in range(count):
            if not self.publish(channel, route, group, shape):
                break

    def confirmed(self, *groups):
        """Return the confirmed messages of these groups, or of all, in order."""
        return [message for message in list(self.messages.values())
                if message.confirmed and (not groups or message.group in groups)]

    def ids(self, *groups):
        return {message.id for message in self.confirmed(*groups)}
