"""Plays one scenario on a cluster: see cluster.py.

lilyq connects directly or through a round-robin balancer. Once all nodes are back, the test
consumes through each of them.
"""

import contextlib
import re
import threading
import time

from harness import broker
from harness.balancer import balanced
from harness.nodes import LOG_ENTRIES, VICTIM, evaluate, follow_advice
from harness.program import PARTLY

from cluster import HARMLESS, PARTITIONS
from publishers import Publisher
from trial import Trial

RESTART_DEAD_LETTER_WORKERS = """[exit(Pid, kill) || Node <- rabbit_nodes:list_running(),
    {_, Pid, _, _} <- supervisor:which_children({rabbit_fifo_dlx_sup, Node})]."""


class ClusterTrial(Trial):
    """A trial whose command meets the event of its round."""

    def __init__(self, site, its_round):
        super().__init__(site)
        self._round = its_round

    @property
    def outcome(self):
        return "resumed" if self.killed else super().outcome

    def _declare(self):
        site = self.site
        site.lilyq.node = self.scenario.leader
        if self.scenario.mirrored:
            broker.api("PUT", f"policies/{site.vhost.name}/mirrors", {
                "pattern": "^orders", "apply-to": "queues", "priority": -1,
                "definition": {"ha-mode": "all", "ha-sync-mode": "automatic"}})
        site.declare()
        site.lilyq.node = self.scenario.node
        for _ in range(LOG_ENTRIES if self.scenario.event == "down" else 0):
            site.vhost.channel.queue_purge(site.old.name)

    def _run_with_publishers(self):
        site, scenario = self.site, self.scenario
        # The broker alone loses what the smaller side of a partition confirms.
        unused = scenario.event in ("down", "drain", *PARTITIONS)
        absent = {scenario.node, VICTIM if unused else None}
        others = [node for node in reversed(broker.nodes()) if node not in absent]
        if self.command.dry_run:  # here, since a cluster's scenarios never wait for statistics
            site.lilyq.look(*self.command.dry_run)
        arguments = self.command.arguments(site)
        publishers = [Publisher(kind, site.vhost, site.ledger, site.deployed, node)
                      for kind, node in zip(scenario.publishers, others * 2)]
        with self._round.turn(scenario), contextlib.ExitStack() as running:
            for publisher in publishers:
                running.enter_context(publisher)
            if scenario.balanced:
                running.enter_context(balanced(site.lilyq))
            self.results.append(site.lilyq.run(*arguments))
            time.sleep(1)
        self.fault = "" if scenario.event in HARMLESS else scenario.event
        # Without its node, or a member of a queue just deleted, a run cannot roll back.
        cut_off = (scenario.node == VICTIM or scenario.balanced
                   or "missed the deletion" in self.result.stderr)
        self.killed = (scenario.event in ("restart", "drain", *PARTITIONS) and cut_off
                       and self.result.status == PARTLY and not self._claims_service())
        if self.killed:
            self._resume()
            for _ in site.new.queues:
                if follow_advice(site.vhost, self.result):
                    self._resume()

    def _claims_service(self):
        return bool(re.search("every queue is in service|rolled back", self.result.last_line))

    def _collect(self, expected):
        self.census.collect(expected, patience=0)
        if any(message.group in ("held", "retry") for message in self.census.missing(expected)):
            # After a node has failed, a queue may go on holding its dead letters.
            if self.scenario.at_least_once:
                evaluate(1, RESTART_DEAD_LETTER_WORKERS)
        self.census.collect(expected)

    def _count(self):
        """Count with a time limit: a queue without a leader never answers a consumer."""
        errors = ["a queue does not answer"]

        def count():
            try:
                Trial._count(self)
                errors.clear()
            except Exception as error:  # reported by the thread that waits
                errors[0] = repr(error)

        counting = threading.Thread(target=count, daemon=True)
        counting.start()
        counting.join(broker.PATIENCE)
        if errors:
            self.site.abandon_clients()
            raise broker.SetupError(f"the messages cannot be consumed: {errors[0]}")
