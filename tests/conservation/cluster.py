"""Scenarios on three nodes, in rounds that share what happens to the last node.

All scenarios of a round build their state first. Their commands start at different
times before the event, which so meets each at another step. Messages are counted
once all nodes are back. The events:

    down     the node is stopped before the commands start
    restart  it is killed, and started again
    stall    its process is frozen for some seconds
    calm     nothing happens
    lag      it applies changes of metadata late
    split    it loses its peers for a moment; Mnesia then stays split until it restarts
    pause    it loses them for longer, under pause_minority, which Khepri has no need for
    drain    it is put in maintenance mode
"""

import contextlib
import itertools
import signal
import threading
import time
from dataclasses import replace

from harness import broker
from harness.nodes import (CUT_OFF, RECONNECT, VICTIM, await_whole, evaluate, has_khepri, lagging,
                           on_node, signal_victim)

from scenario import Dice, draw

EVENTS = ("down", "restart", "stall", "calm", "lag", "split", "pause", "drain")
HARMLESS = ("calm", "lag")
PARTITIONS = ("split", "pause")
ROUND_SIZE = 12
LONGEST_LEAD = {"migrate": 30, "prune": 8}  # seconds; other commands take less than one
CLASSIC_LEAD = 5  # seconds, for a migration that waits for no quorum queue
STALL = 4  # seconds
CUT = {"split": 1, "pause": 20}  # seconds
# Statistics lag as on a default broker, but held dead letters are retried sooner.
TUNING = """[rpc:multicall(application, set_env, [rabbit, Key, Millis]) || {Key, Millis} <-
    [{collect_statistics_interval, 5000}, {dead_letter_worker_publisher_confirm_timeout, 3000}]]."""
HANDLE_PARTITIONS = "rpc:multicall(application, set_env, [rabbit, cluster_partition_handling, %s])."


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
    return _draw_nodes(scenario, dice)


def _draw_nodes(scenario, dice):
    event = scenario.event
    # A classic queue lives on the node that declares it, and would fail with it.
    any_node = scenario.old.queue_type == scenario.new.queue_type == "quorum" or event in HARMLESS
    if event in PARTITIONS:  # what a command reads on the smaller side is there again afterwards
        any_node = scenario.command in ("migrate", "prune")
    takes_no_clients = event in ("down", "drain")
    balanced = (any_node or takes_no_clients or event == "stall") and dice.chance("balanced", 0.6)
    nodes = (1, 2, VICTIM) if any_node and not takes_no_clients else (1, 2)
    return replace(
        scenario, balanced=balanced, node=1 if balanced else dice.choice("node", nodes),
        leader=dice.choice("leader", (1, 2, VICTIM) if scenario.queue_type == "quorum" else (1, 2)),
        late=event in (*PARTITIONS, "drain") and dice.chance("late", 0.3))


def rounds(scenarios):
    """Yield the rounds that these scenarios make."""
    evaluate(1, TUNING)
    for event in EVENTS:
        waiting = (each for each in scenarios if each.event == event)
        while some := list(itertools.islice(waiting, ROUND_SIZE)):
            yield Round(event, some)


def wait_for(event, what):
    """Wait for another thread, which may run a few commands first."""
    if not event.wait(4 * broker.PATIENCE):
        raise broker.SetupError(f"timed out waiting for {what}")


class Round:
    """Scenarios that run side by side, and the event that they all meet."""

    def __init__(self, event, scenarios):
        self.event = event
        self.scenarios = scenarios
        self._prepared = {each.seed: threading.Event() for each in scenarios}
        self._finished = {each.seed: threading.Event() for each in scenarios}
        self._started = threading.Event()
        self._recovered = threading.Event()
        self._happened = threading.Event()
        self._longest_lead = max(map(self._lead, scenarios))

    @contextlib.contextmanager
    def turn(self, scenario):
        """Enter when the scenario's command is due, and leave when all nodes are back."""
        self._prepared[scenario.seed].set()
        if scenario.late:
            wait_for(self._happened, "the event")
        else:
            wait_for(self._started, "the start")
            time.sleep(self._longest_lead - self._lead(scenario))
        try:
            yield
        finally:
            self.release(scenario)
            wait_for(self._recovered, "the recovery of the nodes")

    def release(self, scenario):
        """Wait for a scenario no longer."""
        self._prepared[scenario.seed].set()
        self._finished[scenario.seed].set()

    def run(self):
        """Bring the event about, while other threads play the scenarios."""
        try:
            for prepared in self._prepared.values():
                wait_for(prepared, "a scenario's setup")
            time.sleep(2)  # a node that is killed forgets the queues of its last second
            getattr(self, f"_{self.event}")()
        finally:
            self._started.set()
            self._happened.set()
            self._recovered.set()

    def _lead(self, scenario):
        if self.event in ("down", *HARMLESS) or scenario.late:
            return 0
        longest = LONGEST_LEAD.get(scenario.command, 0.5)
        if scenario.old.queue_type == scenario.new.queue_type == "classic":
            longest = min(longest, CLASSIC_LEAD)
        return Dice(scenario.seed).fraction("lead") * longest

    def _await_commands(self):
        self._started.set()
        self._happened.set()
        for finished in self._finished.values():
            wait_for(finished, "a scenario's command")

    def _calm(self):
        self._started.set()
        time.sleep(self._longest_lead)

    def _down(self):
        on_node(VICTIM, "node_ctl stop_app")
        self._await_commands()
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

    def _lag(self):
        with lagging():
            self._await_commands()

    def _split(self):
        self._calm()
        evaluate(VICTIM, f"{CUT_OFF}, timer:sleep({CUT['split'] * 1000}), {RECONNECT}.")
        self._await_commands()
        if not has_khepri():
            on_node(VICTIM, "node_ctl stop_app && node_ctl start_app")
        await_whole()

    def _pause(self):
        evaluate(1, HANDLE_PARTITIONS % "pause_minority")
        self._calm()
        evaluate(VICTIM, f"{CUT_OFF}.")
        self._happened.set()
        time.sleep(CUT["pause"])
        evaluate(VICTIM, f"{RECONNECT}.")
        await_whole()
        evaluate(1, HANDLE_PARTITIONS % "ignore")

    def _drain(self):
        self._calm()
        on_node(VICTIM, 'node_env "$BROKER_DIR" rabbitmq-upgrade drain')
        self._await_commands()
        on_node(VICTIM, 'node_env "$BROKER_DIR" rabbitmq-upgrade revive')
