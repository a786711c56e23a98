"""Changes or prunes records while a shovel and a federation link hold a backlog. Prints TAP.

A seed picks a change of records_changes.py, and draws how the link and the shovel are set
up, their backlog, and whether the user agrees to a loss that lilyq names. Afterwards every
confirmed message must be there unless the user has agreed, and every login must work.
"""

import argparse
import collections
import contextlib
import json
import os
import random
import re
import sys
import tempfile
import time
from pathlib import Path

import pika

from harness import broker, marks, tap
from harness.program import DONE, DRIFT, REFUSED
from harness.seeded import counts, seed_range

from records_changes import CHANGES, Site

INVALID = 2
LIMIT = 60  # seconds for a link or shovel to work again; a lost login takes all of them

# For each queue that gets every event: its sources upstream, and how lilyq names that flow.
FLOWS = {"federated": (("federation:",), r"link of exchange 'events'"),
         "shovelled": (("amq.gen", "outbox"), r"named 'in'"),
         "parked": ((), r"'parked'|named 'move'")}


def happens(condition):
    """Poll until the condition holds, or the limit has passed; return whether it holds."""
    deadline = time.monotonic() + LIMIT
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def take(vhost, queue):
    """Empty a queue, which may be gone; return the set of bodies."""
    bodies = set()
    try:
        while (body := vhost.channel.basic_get(queue, auto_ack=True)[2]) is not None:
            bodies.add(body)
    except pika.exceptions.ChannelClosedByBroker:
        vhost.reconnect()
    return bodies


class Scenario:
    """One seed, on two new virtual hosts."""

    def __init__(self, seed, far, near, directory):
        rng = random.Random(seed)
        self.far, self.near = far, near
        self.change = CHANGES[(seed - 1) % len(CHANGES)]
        self.site = Site(rng, far.name, near.name)
        self.sent = {str(number).encode() for number in range(rng.randint(10, 40))}
        self.agrees = rng.random() < 0.5
        self.agreed = 0  # messages that lilyq was allowed to drop
        self.lilyq = marks.Lilyq(near, directory)
        self.lilyq.vhosts.append(far)
        self.results = []

    def save(self, name):
        Path(self.lilyq.directory, name).write_text(json.dumps(self.site.file), encoding="utf-8")

    def is_bound(self):
        """Whether the link, the shovel and 'parked' get the events."""
        bindings = broker.api("GET", f"exchanges/{self.far.name}/events/bindings/source")
        return sum(binding["routing_key"] == "#" for binding in bindings) == len(FLOWS)

    def build(self):
        """Deploy the file. Its destinations take one message, so that the rest waits upstream."""
        self.save("before.json")
        self.lilyq.require("apply", "--whole-file", "--update", "before.json")
        broker.api("PUT", f"policies/{self.near.name}/full", {
            "pattern": "ed$", "apply-to": "queues",
            "definition": {"max-length": 1, "overflow": "reject-publish"}})
        if not happens(self.is_bound):
            raise broker.SetupError("the link and the shovel did not start")
        for body in sorted(self.sent):
            self.far.channel.basic_publish(
                "events", "k", body, pika.BasicProperties(delivery_mode=2))
        if not happens(lambda: self.near.ready("federated") and self.near.ready("shovelled")):
            raise broker.SetupError("the link and the shovel deliver nothing")

    def run(self):
        """Make the change, and perhaps agree to the loss that a refusal names."""
        self.change.edit(self.site)
        self.save("after.json")
        words = [self.change.command, "--whole-file", "after.json", *(
            ["--against", "before.json", "--expect", "0"] if self.change.command == "prune"
            else ["--update", "--update-passwords", "--policies"])]
        self.lilyq.look(*words, statuses=(DONE, DRIFT, REFUSED,
                                          *[INVALID] * (not self.change.safe)))
        self.results.append(self.lilyq.run(*words))
        numbers = re.findall(r"'--expect (\d+)'", self.results[-1].stderr)
        if self.results[-1].status == REFUSED and numbers and self.agrees:
            self.agreed = max(map(int, numbers))
            self.results.append(self.lilyq.run(*words, "--expect", str(self.agreed)))
        broker.api("DELETE", f"policies/{self.near.name}/full")

    def collect(self, queue):
        """Return the messages of a flow, wherever they are."""
        vhost = self.far if queue == "parked" else self.near
        found = set()

        def is_done():
            waiting = [each for each in self.far.totals()
                       if each["name"].startswith(FLOWS[queue][0]) and each.get("messages", 1)]
            for each in waiting:
                if not each["exclusive"]:
                    found.update(take(self.far, each["name"]))
            found.update(take(vhost, queue))
            return found >= self.sent or not waiting

        happens(is_done)
        return found

    def flows(self, queue):
        """Whether a new event reaches a queue."""
        def arrives():
            self.far.channel.basic_publish("events", "k", b"probe")
            return b"probe" in take(self.near, queue)

        return happens(arrives)

    def logs_in(self):
        site = self.site
        login = pika.PlainCredentials(site.app, site.passwords[site.app])
        try:
            pika.BlockingConnection(pika.ConnectionParameters(
                broker.HOST, int(broker.setting("PORT")), site.near, login,
                socket_timeout=broker.PATIENCE, stack_timeout=broker.PATIENCE)).close()
        except pika.exceptions.AMQPConnectionError:
            return False
        return True

    def await_discards(self):
        """A new shovel empties its source only after the run."""
        shovels = broker.api("GET", f"parameters/shovel/{self.near.name}")
        if any(shovel["name"] == "move" for shovel in shovels):
            happens(lambda: self.far.ready("parked") == 0)

    def problems(self):
        """Yield (check, text) for all that is wrong."""
        yield from self.lilyq.problems
        last = self.results[-1]
        if last.status not in ((DONE,) if self.change.safe or self.agreed
                               else (DONE, INVALID, REFUSED)):
            yield "status", f"exit status {last.status}"
        if any("s3cret" in result.stdout + result.stderr for result in self.results):
            yield "secret", "the output has a password"
        self.await_discards()
        lost = {queue: len(self.sent - self.collect(queue)) for queue in FLOWS}
        for queue, count in lost.items():
            if count and not re.search(f"warning: .*({FLOWS[queue][1]})", last.stderr):
                yield "loss", f"{count} of {len(self.sent)} for '{queue}', without a warning"
        if sum(lost.values()) > self.agreed:
            yield "loss", f"{sum(lost.values())} lost, {self.agreed} agreed"
        if not self.logs_in():
            yield "login", "the application is locked out"
        # a link cannot declare the queue that it has kept with other arguments
        warned = ["federated"] if re.search("warning: .*'expires'", last.stderr) else []
        for queue in "federated", "shovelled":
            if queue not in (*self.change.ends, *warned) and not self.flows(queue):
                yield "login", f"no event reaches '{queue}' any more"

    def outcome(self):
        last = self.results[-1]
        if last.status != DONE:
            return "refused"
        return "agreed" if self.agreed else "kept" if "will not" in last.stderr else "done"

    def remove_users(self):
        for name in self.site.app, self.site.link, self.site.spare:
            with contextlib.suppress(broker.SetupError):
                broker.api("DELETE", f"users/{name}")


def play(seed, verbose):
    """Play a seed, and print its verdict but for the number; return (outcome, failed checks)."""
    with broker.Vhost("far") as far, broker.Vhost("near") as near, \
            tempfile.TemporaryDirectory() as directory:
        scenario = Scenario(seed, far, near, directory)
        scenario.build()
        scenario.run()
        problems = list(scenario.problems())
    scenario.remove_users()
    tap.result(not problems, f"seed {seed}: {scenario.change.name}; "
                             f"{scenario.site.traits}: {scenario.outcome()}")
    for check, text in problems:
        tap.comment(f"FAILED {check}: {text}")
    for result in scenario.results if problems or verbose else ():
        tap.comment(result)
    return scenario.outcome(), {check for check, _ in problems}


def main():
    parser = argparse.ArgumentParser(prog="records.t", description=__doc__)
    parser.add_argument("seeds", nargs="*", type=seed_range, metavar="SEED|FIRST-LAST", default=[
        seed_range(text) for text in (os.environ.get("SEEDS") or f"1-{len(CHANGES)}").split()])
    parser.add_argument("-v", "--verbose", action="store_true", help="show every run")
    options = parser.parse_args()
    seeds = [seed for each in options.seeds for seed in each]
    tap.plan(len(seeds))
    verdicts = [play(seed, options.verbose) for seed in seeds]
    failed = collections.Counter(check for _, checks in verdicts for check in checks)
    tap.comment(f"{len(seeds)} scenarios: "
                f"{counts(collections.Counter(outcome for outcome, _ in verdicts))}")
    tap.comment(marks.summary())
    tap.comment(f"failed checks: {counts(failed)}")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
