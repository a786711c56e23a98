"""Plays one scenario, and keeps the evidence that checks.py judges."""

import collections
import contextlib
import time

from harness.program import DONE, PARTLY, REFUSED

import control
import faults
from census import Census
from commands import COMMANDS
from publishers import Publisher
from state import STATISTICS_LAG

STALL_WARNING = "the broker may hold dead letters for queue"


class Trial:
    """One scenario's run, and what the broker held before and after it."""

    def __init__(self, site):
        self.site = site
        self.scenario = site.scenario
        self.command = COMMANDS[site.scenario.command]
        self.results = []  # of every run of the command
        self.fault = ""  # the fault, if the run got far enough to meet it
        self.killed = False  # a fatal fault ended the first run, and another resumed it
        self.before = self.after = None  # topologies
        self.census = None
        self.lost = []  # confirmed messages that are nowhere
        self.control_losses = collections.Counter()  # by group

    @property
    def result(self):
        return self.results[-1]

    @property
    def outcome(self):
        """How the command ended, for the tally."""
        if self.killed:
            return "killed"
        if self.result.status == DONE:
            return "completed"
        if self.result.status == REFUSED:
            return "refused"
        # Only a migration has something to undo.
        undone = self.scenario.command == "migrate" and self.result.status == PARTLY
        return "rolled back" if undone else "stopped"

    def play(self):
        site = self.site
        self._declare()
        self.command.before_fill(site)
        site.fill(self.command.dry_run)
        self.command.after_fill(site)
        self.before = site.vhost.topology()
        self._run_with_publishers()
        site.disconnect_clients()
        self.after = site.vhost.topology()
        self._count()

    def _declare(self):
        self.site.declare()

    def _run_with_publishers(self):
        site = self.site
        with contextlib.ExitStack() as publishers:
            for kind in self.scenario.publishers:
                publishers.enter_context(Publisher(kind, site.vhost, site.ledger, site.deployed))
            self._run()
            time.sleep(1)  # publishers also try the routes that the command left

    def _run(self):
        lilyq = self.site.lilyq
        arguments = self.command.arguments(self.site)
        if not self.scenario.fault:
            for _ in range(self.command.repetitions(self.scenario)):
                self.results.append(lilyq.run(*arguments))
            return
        fault = faults.FAULTS[self.scenario.fault]
        with faults.Relay(fault, self.scenario.fault_at, self.site) as relay:
            self.results.append(lilyq.run(*arguments, port=relay.port))
        self.fault = self.scenario.fault if relay.fired else ""
        self.killed = self.fault in faults.FATAL and self.result.status != DONE
        if self.killed:
            self._resume()

    def _resume(self):
        # The broker may still list the lock or the consumer of the killed run.
        for pause in 1, STATISTICS_LAG:
            time.sleep(pause)
            self.results.append(self.site.lilyq.run(*self.command.resume_arguments(self.site)))
            if self.result.status != REFUSED:
                break

    def _collect(self, expected):
        self.census.collect(expected)

    def _bind_spare_queues(self):
        """Follow the advice of STALL_WARNING. The census does not count a spare's copies."""
        channel = self.site.vhost.channel
        for exchange, key, queue in self.after.bindings:
            if any(f"{STALL_WARNING} '{queue}'" in result.stderr for result in self.results):
                channel.queue_declare(f"spare.{queue}", exclusive=True)
                channel.queue_bind(f"spare.{queue}", exchange, key)

    def _count(self):
        site = self.site
        saved = self.command.saved_ids(site)
        expected = [message for message in site.ledger.confirmed() if message.id not in saved]
        self.census = Census(site, self.after)
        self._bind_spare_queues()
        self._collect(expected)
        self.lost = self.census.missing(expected)
        if any(message.group in control.EXPOSED for message in self.lost):
            migrated = self.scenario.command == "migrate" and self.outcome != "refused"
            self.control_losses = control.losses(site, self.command, migrated)
