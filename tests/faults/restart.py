"""Restarts the broker while retries fall due. Start this program through restart.t.

A bucket may run again before its main queue does, and then drops what is due, unless it has
lilyq's policy. That is a race, which ten entries lose in most restarts.
"""

import os
import pathlib
import signal
import sys
import time

from harness import broker, nodes
from harness.fixture import entry, run_cases

NAMES = [f"jobs{number}" for number in range(10)]
EACH = 10  # retries
DELAY = 10  # seconds
# With the policy, a bucket offers a held retry again after this time, by default three minutes.
SHORT_ROUNDS = "[{rabbit, [{dead_letter_worker_publisher_confirm_timeout, 5000}]}].\n"


def is_running(pid):
    try:
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text("utf-8")
    except OSError:
        return False


def restart(not_before):
    """Stop the node in order, and start it again at that time of time.monotonic()."""
    directory = pathlib.Path(broker.setting("DIR"))
    pid = int((directory / "server").read_text("ascii"))
    os.kill(pid, signal.SIGTERM)
    broker.wait_until(lambda: not is_running(pid), "the broker has stopped")
    (directory / "advanced.config").write_text(SHORT_ROUNDS, "ascii")
    time.sleep(max(0, not_before - time.monotonic()))
    nodes.on_node(1, 'node_boot "$BROKER_DIR" && node_await "$BROKER_DIR"')


def retries_that_fall_due_during_a_restart_are_kept(test):
    test.run("".join(entry(name, queue_type="quorum", retry_attempts=1,
                           retry_backoff_millis=DELAY * 1000) for name in NAMES), "apply")
    missing = set(range(len(NAMES) * EACH))
    for at, name in enumerate(NAMES):
        test.fill(range(at * EACH, (at + 1) * EACH), "shop.retry.v2",
                  f"{name}.retry.{DELAY * 1000}ms")
    restart(time.monotonic() + DELAY + 1)
    deadline = time.monotonic() + broker.PATIENCE
    while missing and time.monotonic() < deadline:
        time.sleep(2)
        for name in NAMES:
            missing.difference_update(test.take(name))
    assert not missing, f"{len(missing)} retries are lost: {sorted(missing)}"


if __name__ == "__main__":
    sys.exit(run_cases([(retries_that_fall_due_during_a_restart_are_kept,)]))
