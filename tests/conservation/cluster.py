"""Scenarios on three nodes, in rounds that share what happens to the last node.

All scenarios of a round build their state first. Their commands start at different
times before the event, which so meets each at another step. Messages are counted
once all nodes are back.
"""

import contextlib
import itertools
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
from dataclasses import replace

import broker
from scenario import Dice, draw

VICTIM = 3
EVENTS = ("down", "restart", "stall", "calm")
ROUND_SIZE = 12
LONGEST_LEAD = {"migrate": 30, "prune": 8}  # seconds; other commands take less than one
STALL = 4  # seconds
# Statistics lag as on a default broker, but held dead letters are retried sooner.
TUNING = """[rpc:multicall(application, set_env, [rabbit, Key, Millis]) || {Key, Millis} <-
    [{collect_statistics_interval, 5000}, {dead_letter_worker_publisher_confirm_timeout, 3000}]]."""


def draw_on_cluster(seed):
    """Return a seed's scenario, without what a broker loses by itself when a node fails."""
    dice, scenario = Dice(seed), draw(seed)
    event = EVENTS[seed % len(EVENTS)]
    scenario = replace(
        scenario, event=event, fault="", fault_at=0, expiry="", unacked="", stale=True,
        retries_pending=False, odd=tuple(kind for kind in scenario.odd if kind != "big-header"),
        publishers=dice.subset("remote publisher", ("exchange", "dead-letter"), 0.4),
        mirrored=(scenario.queue_type == "classic" and broker.version() < (4, 0)
                  and dice.chance("mirrored", 0.8)))
    if scenario.command == "migrate" and dice.chance("fits", 0.7):
        scenario = replace(scenario, change=dice.choice(
            "fitting change", ("raise-bounds", "raise-bounds-and-switch-type")))
    # A classic queue lives on the node that declares it, and would fail with it.
    only_quorum = scenario.old.queue_type == scenario.new.queue_type == "quorum"
    return replace(
        scenario,
        leader=dice.choice("leader", (1, 2, VICTIM) if scenario.queue_type == "quorum" else (1, 2)),
        node=dice.choice("node", (1, 2, VICTIM) if only_quorum and event != "down" else (1, 2)))


def rounds(scenarios):
    """Yield the rounds that these scenarios make."""
    on_node(1, 'node_ctl eval "$1"', TUNING)
    for event in EVENTS:
        waiting = (each for each in scenarios if each.event == event)
        while some := list(itertools.islice(waiting, ROUND_SIZE)):
            yield Round(event, some)


def on_node(node, script, *arguments):
    """Run shell code that has the functions of node.sh and the settings of a node."""
    functions = pathlib.Path(__file__).parent.parent / "broker" / "node.sh"
    subprocess.run(
        ["bash", "-c", f'. "$0" && node_use "$1" && shift && {script}', functions,
         broker.setting("DIR", node), *arguments], check=True, stdout=subprocess.DEVNULL)


def follow_advice(vhost, result):
    """Replace the member that a refusal says to replace; return whether it did say so."""
    found = re.search("queue '([^']+)'.* on node '([^']+)'.*delete_member", result.stderr)
    for command in ("delete_member", "add_member") if found else ():
        on_node(1, 'node_env "$BROKER_DIR" rabbitmq-queues "$@"',
                command, "-p", vhost.name, *found.groups())
    return bool(found)


def signal_victim(number):
    """Send a signal to the last node."""
    os.kill(int(pathlib.Path(broker.setting("DIR", VICTIM), "server").read_text("ascii")), number)


class Round:
    """Scenarios that run side by side, and the event that they all meet."""

    def __init__(self, event, scenarios):
        self.event = event
        self.scenarios = scenarios
        self._prepared = {each.seed: threading.Event() for each in scenarios}
        self._finished = {each.seed: threading.Event() for each in scenarios}
        self._started = threading.Event()
        self._recovered = threading.Event()
        self._longest_lead = max(map(self._lead, scenarios))

    @contextlib.contextmanager
    def turn(self, scenario):
        """Enter when the scenario's command is due, and leave when all nodes are back."""
        self._prepared[scenario.seed].set()
        self._started.wait()
        time.sleep(self._longest_lead - self._lead(scenario))
        try:
            yield
        finally:
            self.release(scenario)
            self._recovered.wait()

    def release(self, scenario):
        """Wait for a scenario no longer."""
        self._prepared[scenario.seed].set()
        self._finished[scenario.seed].set()

    def run(self):
        """Bring the event about, while other threads play the scenarios."""
        try:
            for prepared in self._prepared.values():
                prepared.wait()
            time.sleep(2)  # a node that is killed forgets the queues of its last second
            getattr(self, f"_{self.event}")()
        finally:
            self._started.set()
            self._recovered.set()

    def _lead(self, scenario):
        if self.event in ("down", "calm"):
            return 0
        return Dice(scenario.seed).fraction("lead") * LONGEST_LEAD.get(scenario.command, 0.5)

    def _calm(self):
        self._started.set()
        time.sleep(self._longest_lead)

    def _down(self):
        on_node(VICTIM, "node_ctl stop_app")
        self._started.set()
        for finished in self._finished.values():
            finished.wait()
        on_node(VICTIM, "node_ctl start_app")
        time.sleep(15)  # for a member of a deleted queue to start an election

    def _restart(self):
        self._calm()
        on_node(VICTIM, 'node_stop "$BROKER_DIR" && node_boot "$BROKER_DIR" && '
                'node_await "$BROKER_DIR" && node_ctl eval "$1"', TUNING)

    def _stall(self):
        self._calm()
        signal_victim(signal.SIGSTOP)
        try:
            time.sleep(STALL)
        finally:
            signal_victim(signal.SIGCONT)
