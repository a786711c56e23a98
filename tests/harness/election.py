"""Plays a quorum queue whose broker was killed, and which has no leader yet.

Till then, a passive declaration gets the count that the queue had last saved.
"""

import re
import struct
import time

from harness import broker, relay


class Election:
    """Ends so many seconds after the first count, or at a subscription, which needs a leader."""

    def __init__(self, queue, saved_count, seconds):
        name = bytes([len(queue)]) + queue.encode()
        self.consume = struct.pack(">HHH", 60, 20, 0) + name
        self.declared = struct.pack(">HH", 50, 11) + name
        self.saved = self.declared + struct.pack(">I", saved_count)
        self.seconds, self.ends_at = seconds, None

    def is_over(self):
        if self.ends_at is None:
            self.ends_at = time.monotonic() + self.seconds
        return time.monotonic() >= self.ends_at


class SavedCount(relay.Link):
    """A connection during an election."""

    def __init__(self, election):
        self.election = election

    def forward(self, side, data):
        election = self.election
        if side == relay.CLIENT and election.consume in data:
            election.ends_at = 0
        if side == relay.SERVER and election.declared in data and not election.is_over():
            data = re.sub(re.escape(election.declared) + b"....", lambda _: election.saved, data,
                          flags=re.DOTALL)
        super().forward(side, data)


def without_leader(queue, saved_count, seconds=broker.PATIENCE):
    """Return a relay to the broker that plays one election."""
    return relay.Relay(broker.setting("PORT"), SavedCount, Election(queue, saved_count, seconds))
