"""Imports definitions into the broker, sends messages, and observes what becomes of them."""

import itertools
import re
import threading
from dataclasses import dataclass

import pika

from harness import broker
from slip_topologies import DLK, DLX, LONGEST_DELAY, QUORUM, TTL, Delivery, Message, queue

LOST, STRANDED, LOOPED, MISDELIVERED = "lost", "stranded", "looped without delay", "misdelivered"
HARMLESS, REFUSED = "harmless", "refused by the broker"
HARMS = (LOST, STRANDED, LOOPED, MISDELIVERED)
OUTCOMES = (*HARMS, HARMLESS, REFUSED)  # the worst first

TICKS_FOR_COPIES = 2  # to wait for further copies, after every expected delivery
TICKS_FOR_MISSING = 8  # to wait for an expected delivery
MOST_READS = 50  # of a queue at a time, since a cycle may fill it for ever


class Clock:
    """Measures time in the broker's own delays, which grow when the machine is busy.

    No event tells that a message is lost. So a message counts as missing once several later ones
    have, one after the other, expired in a quorum queue and arrived in another queue.
    """

    def __init__(self, vhost):
        self._channel = vhost.channel
        self._lock = threading.Lock()
        self._ticks = 0
        broker.api("POST", f"definitions/{vhost.name}", {"queues": [
            queue("delay", {**QUORUM, TTL: LONGEST_DELAY, DLX: "", DLK: "expired"}),
            queue("expired", QUORUM)]})

    def tick(self):
        """Wait until the next message has expired. Threads share that message."""
        before = self._ticks
        with self._lock:
            if self._ticks == before:
                self._channel.basic_publish("", "delay", b"")
                broker.wait_until(lambda: self._channel.basic_get("expired", auto_ack=True)[0],
                                  "a message expires")
                self._ticks += 1


@dataclass
class Trace:
    """What has become of one message."""

    message: Message
    delivered: int = 0  # how many of the expected deliveries have happened
    unexpected: tuple = ()  # the other deliveries
    stranded: tuple = ()  # the queues that nobody reads, and in which it stays

    @property
    def awaited(self):
        """The next expected delivery, or None."""
        return next(iter(self.message.deliveries[self.delivered:]), None)

    @property
    def outcome(self):
        rejected = self.message.deliveries[:-1][:self.delivered]
        if any(each in rejected for each in self.unexpected):
            return LOOPED
        if self.stranded:
            return STRANDED
        if self.unexpected:
            return MISDELIVERED
        return LOST if self.awaited else HARMLESS

    def __str__(self):
        places = sorted({*self.stranded, *(each.queue for each in self.unexpected)})
        return (f"'{self.message.key}' to '{self.message.exchange}': {self.outcome} after "
                f"{self.delivered} right deliveries; found in {', '.join(places) or 'no queue'}")


@dataclass
class Trial:
    """The result of one deployment."""

    outcome: str
    harmed: list  # of Trace


def worst(observations):
    """Return the worst outcome of some traces or trials."""
    return min((each.outcome for each in observations), key=OUTCOMES.index)


def tie_breaks(definitions):
    """Return the policies once for each possible set of winners, with priorities that force it.

    The broker's choice depends on names and versions. Without a tie, the priorities are as written.
    """
    policies = definitions["policies"]
    matches = [{policy["name"] for policy in policies
                if policy["apply-to"].endswith(("all", section))
                and re.search(policy["pattern"], each["name"])}
               for section in ("exchanges", "queues") for each in definitions[section]]
    by_winners = {}
    for order in itertools.permutations(policies):
        priorities = {policy["name"]: policy["priority"] * len(order) + rank
                      for rank, policy in enumerate(order)}
        winners = tuple(max(names, key=priorities.get) for names in matches if names)
        by_winners[winners] = [{**each, "priority": priorities[each["name"]]} for each in policies]
    return list(by_winners.values()) if len(by_winners) > 1 else [policies]


def _read(channel, queues):
    """Yield (number of the message, Delivery, delivery tag) for what is ready in the queues."""
    for name in sorted(queues):
        for _ in range(MOST_READS):
            method, properties, body = channel.basic_get(name)
            if not method:
                break
            delays = [death["queue"] for death in (properties.headers or {}).get("x-death", ())
                      if death["reason"] == "expired" for _ in range(death["count"])]
            yield int(body), Delivery(name, tuple(sorted(delays))), method.delivery_tag


def _consume(channel, queues, traces):
    """Act as the consumers of the queues, and return whether an expected delivery happened."""
    progress = False
    for number, delivery, tag in _read(channel, queues):
        trace = traces[number]
        if delivery != trace.awaited:
            trace.unexpected += (delivery,)
            channel.basic_ack(tag)
            continue
        progress = True
        trace.delivered += 1
        if trace.awaited:
            channel.basic_reject(tag, requeue=False)
        else:
            channel.basic_ack(tag)
    return progress


def _send(channel, clock, definitions, messages):
    """Publish and reject the messages, and return their traces."""
    exchanges = {"", *(each["name"] for each in definitions["exchanges"])}
    queues = {each["name"] for each in definitions["queues"]}
    consumed = queues & {each.queue for message in messages for each in message.deliveries}
    traces = [Trace(message) for message in messages]
    for number, message in enumerate(messages):
        if message.exchange in exchanges:  # or else the broker drops it, and closes the channel
            channel.basic_publish(message.exchange, message.key, str(number),
                                  pika.BasicProperties(delivery_mode=2))

    idle = 0
    while idle < (TICKS_FOR_MISSING if any(each.awaited for each in traces) else TICKS_FOR_COPIES):
        clock.tick()
        idle = 0 if _consume(channel, consumed, traces) else idle + 1
    for number, delivery, _ in _read(channel, queues - consumed):
        traces[number].stranded += (delivery.queue,)
    return traces


def _clear(vhost, definitions):
    """Empty the virtual host, which costs the broker much less than a new one."""
    for each in definitions["queues"]:
        vhost.channel.queue_delete(each["name"])
    for each in definitions["exchanges"]:
        vhost.channel.exchange_delete(each["name"])
    for each in broker.api("GET", f"policies/{vhost.name}"):
        broker.api("DELETE", f"policies/{vhost.name}/{each['name']}")


def run(vhost, clock, definitions, messages):
    """Return the Trial of some definitions in an empty virtual host, and leave that empty.

    If the outcome is REFUSED, the virtual host must not be used again: the broker declares queues
    in parallel, and may still be declaring some of them when it reports the first error.
    """
    try:
        broker.api("POST", f"definitions/{vhost.name}", definitions)
    except broker.ApiError as error:
        if ": 400 " not in str(error):
            raise
        return Trial(REFUSED, [])
    with vhost.channel.connection.channel() as channel:
        channel.confirm_delivery()
        traces = _send(channel, clock, definitions, messages)
    _clear(vhost, definitions)
    return Trial(worst(traces), [each for each in traces if each.outcome != HARMLESS])
