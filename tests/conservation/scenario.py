"""Draws a scenario from a seed: a state, a change of plan, a command and maybe a fault."""

import random
from dataclasses import dataclass, fields, replace

from harness import plans
from harness.messages import ODD_KINDS

from commands import COMMANDS
from faults import FAULTS
from publishers import PUBLISHERS

FILL_WEIGHTS = {"empty": 1, "some": 3, "near": 2, "full": 3}


class Dice:
    """Random choices that depend on the seed and their own label only.

    A new dimension therefore changes nothing else about a seed, and a new option
    changes only the seeds that draw it.
    """

    def __init__(self, seed):
        self.seed = seed

    def fraction(self, label):
        return random.Random(f"{self.seed} {label}").random()

    def chance(self, label, probability):
        return self.fraction(label) < probability

    def weighted(self, label, weights):
        return max(weights, key=lambda key: self.fraction(f"{label} {key}") ** (1 / weights[key]))

    def choice(self, label, options):
        return self.weighted(label, dict.fromkeys(options, 1))

    def subset(self, label, options, probability):
        return tuple(key for key in options if self.chance(f"{label} {key}", probability))


@dataclass
class Scenario:
    """Everything that a seed decides."""

    seed: int
    command: str
    change: str
    variant: str  # one of the command's variants
    queue_type: str
    policies: bool
    main: str  # how full each queue is: a key of FILL_WEIGHTS
    dlq: str
    bucket: str
    retries: int
    retries_pending: bool  # retries expire during the command, not before it
    expiry: str  # the main "queue" has a TTL, or some of its "messages" do
    unacked: str  # a consumer holds messages of "main" or "dlq"
    odd: tuple
    publishers: tuple
    neighbour: str  # the exchange of another team's entry
    stale: bool  # the command starts before the statistics show the messages
    fault: str
    fault_at: int  # the number of lilyq's AMQP request that sets off the fault
    # On a cluster only.
    event: str = ""  # what happens to the last node
    mirrored: bool = False
    leader: int = 0  # the node that declares the queues
    node: int = 0  # the node that lilyq connects to
    balanced: bool = False  # it connects to every node in turn instead
    late: bool = False  # the command starts after the event

    @property
    def at_least_once(self):
        """Whether the broker holds dead letters that their target has no room for."""
        return self.policies and self.queue_type == "quorum"

    @property
    def old(self):
        """The entry that the broker has at the start."""
        has_ttl = self.expiry == "queue"
        return plans.Entry(
            queue_type=self.queue_type, retries=self.retries,
            backoff_ms=4000 if self.retries_pending else 500, ttl_ms=3000 if has_ttl else 0,
            dlq_bound=plans.AMPLE if has_ttl else plans.BOUND)

    @property
    def new(self):
        """The entry in the file that the command gets."""
        return COMMANDS[self.command].changes[self.change](self.old)

    def __str__(self):
        words = [f"seed {self.seed}: {self.command}"]
        for field in fields(self)[2:]:
            value = getattr(self, field.name)
            if value is True:
                words.append(field.name)
            elif value and value not in ("none", "empty"):
                text = ",".join(value) if isinstance(value, tuple) else value
                words.append(f"{field.name}={text}")
        return " ".join(words)


def draw(seed):
    """Return the scenario of a seed."""
    dice = Dice(seed)
    scenario = _draw_dimensions(dice)
    return _hold_dead_letters(scenario, dice) if dice.chance("incident", 0.25) else scenario


def _hold_dead_letters(scenario, dice):
    """Make the broker hold messages for a full queue, which is rare in independent draws."""
    scenario = replace(scenario, queue_type="quorum", policies=True, expiry="")
    if scenario.change in plans.REPLACING and dice.chance("remedy", 0.6):
        scenario = replace(scenario, change="raise-bounds")
    if scenario.retries and dice.chance("held in bucket", 0.7):
        return replace(scenario, main="full", bucket="some")
    return replace(scenario, dlq="full")


def _draw_dimensions(dice):
    name = dice.weighted("command", {name: row.weight for name, row in COMMANDS.items()})
    command = COMMANDS[name]
    retries = dice.choice("retries", (1, 2) if command.changes is plans.ADDITIVE else (0, 1))
    expiry = dice.weighted("expiry", {"": 4, "queue": 1, "messages": 1})
    fault = dice.choice("fault", FAULTS) if dice.chance("faulty", 0.3) else ""
    publishers = [kind for kind in PUBLISHERS if retries or kind != "retry"]
    return Scenario(
        seed=dice.seed,
        command=name,
        change=dice.choice("change", command.changes),
        variant=dice.choice("variant", command.variants),
        queue_type=dice.weighted("type", {"classic": 2, "quorum": 3}),
        policies=dice.chance("policies", 0.65),
        main=dice.weighted("main", FILL_WEIGHTS),
        dlq="some" if expiry == "queue" else dice.weighted("dlq", FILL_WEIGHTS),
        bucket=dice.weighted("bucket", {**FILL_WEIGHTS, "some": 8}) if retries else "empty",
        retries=retries,
        retries_pending=retries > 0 and dice.chance("pending", 0.5),
        expiry=expiry,
        unacked=dice.weighted("unacked", {"": 14, "main": 1, "dlq": 1}),
        odd=dice.subset("odd", ODD_KINDS, 0.4) if dice.chance("has odd", 0.4) else (),
        publishers=dice.subset("publisher", publishers, 0.3) if dice.chance("busy", 0.5) else (),
        neighbour=dice.weighted("neighbour", {"": 3, "shop": 2, "post": 1}),
        stale=dice.chance("stale", 0.6),
        fault=fault,
        fault_at=1 + int(dice.fraction("fault at") ** 1.5 * command.requests) if fault else 0)
