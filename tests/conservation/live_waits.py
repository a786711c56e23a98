"""Measures how long idle consumers wait while messages for them are confirmed."""

import threading
import time

LONGEST_STEP = 0.15  # seconds; the publisher sends every 0.1 s


class Waits:
    """The publisher's confirms drive the clock, so it stops while the broker or the test stalls."""

    def __init__(self):
        self.longest = {}  # seconds by queue
        self.elapsed = 0  # seconds
        self._running = {}  # seconds by queue, since the first confirm after its last delivery
        self._latest = time.monotonic()
        self._lock = threading.Lock()

    def confirm(self, queue, idle_queues, is_held=False):
        """Note a message for a queue, given the queues that now have an idle consumer.

        A hold has a limit of its own, so its time counts for no wait.
        """
        with self._lock:
            now = time.monotonic()
            step, self._latest = min(now - self._latest, LONGEST_STEP), now
            self.elapsed += step
            self._running = {name: seconds + step * (not is_held)
                             for name, seconds in self._running.items() if name in idle_queues}
            for name, seconds in self._running.items():
                self.longest[name] = max(self.longest.get(name, 0), seconds)
            self._running.setdefault(queue, 0)

    def end(self, *queues):
        with self._lock:
            for name in queues:
                self._running.pop(name, None)
