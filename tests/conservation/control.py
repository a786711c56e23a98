"""Measures what the broker loses by itself, without the command.

At-most-once dead-lettering drops a message whose target is full. The control sends
the same traffic to a second virtual host in the worst order, the dead letters last,
so its result does not depend on timing.
"""

import collections
from dataclasses import replace

from harness import broker
from harness.messages import Shape

from census import Census
from state import new_site

# The groups that reach their queue by dead-lettering. No other may ever lose a message.
EXPOSED = ("retry", "expiring")
TO_MAIN = ("main", "expiring", "exchange", "rebinding", "extra-key", "by-name")
TO_DLQ = ("dlq", "held", "dead-letter", "exported")


def losses(site, command, migrated):
    """Return how many messages of each group the broker loses."""
    lost = _measure(site, command, site.old)
    if migrated and site.scenario.publishers:
        # Publishers may fill the new queues however much room lilyq found in them.
        lost |= _measure(site, command, site.new)
    return lost


def _measure(original, command, entry):
    entry = replace(entry, ttl_ms=0, backoff_ms=100)
    with new_site(original.scenario) as site:
        channel = site.vhost.channel

        def repeat(groups, route):
            for message in original.ledger.confirmed(*groups):
                site.publish(route, "filler", 1, replace(message.shape, properties={}))

        site.apply_old(entry)
        repeat(TO_DLQ, entry.dlq_route)
        for _ in original.ledger.confirmed("expiring"):
            site.publish(entry.main_route, "expiring", 1, Shape(properties={"expiration": "1"}))
        broker.wait_until(lambda: not site.vhost.ready(entry.name), "the messages have expired")
        repeat(TO_MAIN + command.moves_to_main, entry.main_route)
        for _ in original.ledger.confirmed("retry"):
            if not site.ledger.publish(channel, entry.retry_route, "retry"):
                site.await_retries(entry.queues)
                site.ledger.publish(channel, entry.retry_route, "retry")
        census = Census(site, site.vhost.topology())
        expected = site.ledger.confirmed(*EXPOSED)
        census.collect(expected)
        return collections.Counter(message.group for message in census.missing(expected))
