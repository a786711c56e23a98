"""Draws a history of commits for two owners, and how each commit is deployed.

A seed fixes all but the broker's timing. Seeds 1 to 12 draw each pair of kinds of file
with classic queues, with quorum queues, and with both. What a provider and strangers do
comes from a second random stream, which has no effect on the edits.

The 20 commits add, remove, change, rename, revert and hand over subscribers, beside backlogs, a
publisher, a hand-made queue and an application's binding. Some commits are skipped, killed,
deployed in part, or deployed by two runs at once.

A provider may have a catch-all policy or operator policy, which both files forget. Some
subscribers are retired by a name that stays in the file. Once such a queue is deleted, a stranger
declares, binds and fills a queue of that name. An `apply` of a file without the name may run
before or after that.
"""

import itertools
import random
from collections import namedtuple
from dataclasses import dataclass, replace

from owners_files import LIMIT, LONG_DELAY, File, Owner, Subscriber

COMMITS = 20
SHARED = "events"  # the exchange that both owners begin with, and that a hand-made queue uses
SHORT_DELAY = 1500  # milliseconds
MOST_SUBSCRIBERS = 4

# How a commit reaches the broker, and how often. After those of UNFINISHED, the owner's
# next commit is deployed without a finished sync of this one.
WAYS = {"sync": 8, "kill, sync": 3, "two at once": 1, "beside the next": 2, "apply, sync": 1,
        "skip": 2, "kill": 3, "apply": 1, "migrate": 1, "only": 1}
UNFINISHED = ("skip", "kill", "apply", "migrate", "only")

# A catch-all policy of the broker's provider. `kind` is "policy" or "operator policy".
ProviderPolicy = namedtuple("ProviderPolicy", "kind name definition")
# What such a policy may set. No queue of a history reaches these values.
PROVIDED = ({"max-length": 8 * 10**6, "max-length-bytes": 10**10}, {"expires": 28 * 86400000})
# Somebody who declares a queue under each spent name, and binds it to an exchange. `apply` says
# whether the owner applies a file without the names "before" that, "after" it, or "never".
Stranger = namedtuple("Stranger", "exchange apply")


@dataclass
class Commit:
    """A new file of one owner, and what happens around its deployment."""

    number: int
    owner: Owner
    file: File
    edit: str
    way: str
    only: str  # the queue for --only
    kill: tuple  # at which write, and how many seconds later
    backlog: float  # the share of the owner's queues that get messages first
    emptied: float  # the share of its queues that are consumed first
    has_publisher: bool
    has_consumer: bool  # of a queue that the commit removes
    has_wrong_file: bool  # somebody first deploys an unrelated file under this owner's name
    stranger: Stranger = None  # who comes first, if a name is spent by then

    def __str__(self):
        extras = {"backlog": self.backlog, "emptying": self.emptied,
                  "publisher": self.has_publisher, "consumer": self.has_consumer,
                  "wrong file": self.has_wrong_file,
                  f"retires {', '.join(self.file.retired)}": self.file.retired,
                  "stranger": self.stranger}
        return "; ".join([f"commit {self.number} of {self.owner.name}: {self.edit}", self.way,
                          *(name for name, is_drawn in extras.items() if is_drawn)])


class History:
    """The commits of one seed. Each edit returns its description, or None if it cannot apply."""

    def __init__(self, seed):
        self.seed = seed
        self.rng = rng = random.Random(f"owners {seed}")
        self.types = (["classic", "quorum"], ["classic"], ["quorum"])[seed % 3]
        self._numbers = itertools.count(1)
        others = random.Random(f"others {seed}")
        self.provided = [ProviderPolicy(kind, name, others.choice(PROVIDED))
                         for kind, name in (("policy", "provider-defaults"),
                                            ("operator policy", "provider-plan"))
                         if others.random() < 0.4]
        self.owners = [
            Owner(name, has_entries, rng.random() < 0.4, has_entries and rng.random() < 0.6, bound,
                  tuple(each.name for each in self.provided))
            for name, has_entries, bound in (("shop", seed % 2 == 1, "shop1"),
                                             ("post", seed % 4 >= 2, ""))]
        self.files = {owner: {} for owner in self.owners}  # the subscribers, by origin
        self.earlier = {owner: [] for owner in self.owners}  # the commits to revert to
        self.unfinished = set()  # of owners
        self.half_replaced = {}  # the origins of the queues that a killed run was to replace
        self.commits = []
        for owner in self.owners:
            for _ in range(2):
                self.add(owner, SHARED)
            self._commit(owner, "first deployment", ["sync", "kill, sync", "beside the next"])
        while len(self.commits) < COMMITS:
            self._draw_commit()
        for owner in self.owners:
            self._draw_retired_names(owner, others)

    def __str__(self):
        return (f"seed {self.seed}: {self.owners[0]} and {self.owners[1]}, "
                f"{' and '.join(self.types)} queues"
                + "".join(f", a provider's {each.kind}" for each in self.provided))

    def other(self, owner):
        return self.owners[owner == self.owners[0]]

    def _draw_commit(self):
        rng, last = self.rng, self.commits[-1]
        is_beside = last.way == "beside the next"
        owner = self.other(last.owner) if is_beside else rng.choice(self.owners)
        if not is_beside and rng.random() < 0.1 and self.hand_over(owner):
            return
        file = self.files[owner]
        for origin, each in file.items():
            if rng.random() < 0.4:
                file[origin] = replace(each, renamed_from="")
        edits = {self.add: 3, self.remove: 5, self.change_key: 2, self.move_key: 2,
                 self.change_retries: 2, self.rename: 2, self.change_argument: 2,
                 self.change_exchange: 2, self.change_dead_letters: 1}
        if self.half_replaced[owner] and rng.random() < 0.7:
            done = [rng.choice([self.remove, self.rename, self.revert])(owner)]
        elif rng.random() < 0.2:
            done = [self.revert(owner)]
        else:
            done = [edit(owner) for edit in rng.choices(list(edits), edits.values(),
                                                        k=rng.choice([1, 1, 2]))]
        if any(done):
            self._commit(owner, ", ".join(filter(None, done)), WAYS)

    def _commit(self, owner, edit, ways):
        rng, number = self.rng, len(self.commits) + 1
        way = rng.choices(list(ways), [WAYS[each] for each in ways])[0]
        if number == COMMITS or self.commits and self.commits[-1].way == "beside the next":
            way = "sync"
        (self.unfinished.add if way in UNFINISHED else self.unfinished.discard)(owner)
        file = File(self.files[owner].values())
        before = self.earlier[owner][-1].file if self.earlier[owner] else ()
        changed = sorted({each.name for each in set(file) ^ set(before)}) or [file[0].name]
        only, write = rng.choice(changed), rng.randint(1, rng.choice([4, 10, 25]))
        replaced = [new.origin for new in file for old in before if new.origin == old.origin
                    and old.needs(old.name) != new.needs(new.name)]
        if replaced:  # that takes many writes, of which the first only test the broker
            write = 15 + 6 * write
        self.half_replaced[owner] = replaced * (way == "kill")
        self.commits.append(commit := Commit(
            number, owner, file, edit, way, only,
            kill=(write, rng.choice([0, 0, 0, 2 * rng.random()])),
            backlog=rng.choice([0, 0.4, 0.7, 1]), emptied=rng.choice([0, 0, 0.5, 1]),
            has_publisher=rng.random() < 0.4,
            has_consumer="remove" in edit and rng.random() < 0.25,
            has_wrong_file=rng.random() < 0.04))
        self.earlier[owner].append(commit)

    def _draw_retired_names(self, owner, rng):
        """Retire some subscribers that leave for good. Their names stay in all later files."""
        commits, retired = [each for each in self.commits if each.owner == owner], ()
        for before, commit in itertools.pairwise(commits):
            if retired and rng.random() < 0.7:
                commit.stranger = Stranger(rng.choice(["amq.topic", "strangers"]),
                                           rng.choice(["before", "after", "never"]))
            in_use = {each.origin for other in self.commits for each in other.file
                      if other.owner != owner or other.number >= commit.number}
            # A consumer is there to have the removal refused, which the name would prevent.
            retired += tuple(each.name for each in before.file if each.origin not in in_use
                             and not commit.has_consumer and rng.random() < 0.8)
            commit.file.retired = retired

    def _key(self):
        return f"key{next(self._numbers)}"

    def _pick(self, owner, condition=lambda each: True):
        found = list(filter(condition, self.files[owner].values()))
        found = [each for each in found if each.origin in self.half_replaced[owner]] or found
        return self.rng.choice(found) if found else None

    def _pick_unbound(self, owner, condition=lambda each: True):
        """Pick any but the queue that the application binds, which stays in the file."""
        return self._pick(owner, lambda each: each.name != owner.bound_queue and condition(each))

    def _change(self, owner, subscriber, **changes):
        self.files[owner][subscriber.origin] = replace(subscriber, **changes)
        return subscriber.name

    def add(self, owner, exchange=None):
        rng = self.rng
        if len(self.files[owner]) >= MOST_SUBSCRIBERS:
            return None
        name = f"{owner.name}{next(self._numbers)}"
        new = Subscriber(name, name, owner.has_entries, exchange or rng.choice([SHARED, "jobs"]),
                         (self._key(),), rng.choice(self.types), rng.choice([0, 1, 1, 2]),
                         rng.choice([SHORT_DELAY, SHORT_DELAY, LONG_DELAY]))
        if not owner.has_entries:
            new = replace(new, dead_letters=rng.choice(["arguments", "policy"] * 2 + [""]),
                          has_policy=rng.random() < 0.5, has_fanout=rng.random() < 0.3)
        self.files[owner][name] = new
        return f"add {name}"

    def remove(self, owner):
        if len(self.files[owner]) < 2:
            return None
        return f"remove {self.files[owner].pop(self._pick_unbound(owner).origin).name}"

    def change_key(self, owner):
        each = self._pick(owner)
        return f"change a key of {self._change(owner, each, keys=(*each.keys[1:], self._key()))}"

    def move_key(self, owner):
        source = self._pick(owner)
        target = self._pick(owner, lambda each: each != source and each.exchange == source.exchange)
        if not target:
            return None
        key, *others = source.keys
        self._change(owner, source, keys=tuple(others) or (self._key(),))
        self._change(owner, target, keys=(key,) if target.is_entry else (*target.keys, key))
        return f"move {key} from {source.name} to {target.name}"

    def change_retries(self, owner):
        each = self._pick(owner)
        retries = (each.retries + self.rng.randint(1, 2)) % 3
        return f"change the retries of {self._change(owner, each, retries=retries)}"

    def rename(self, owner):
        each = self._pick_unbound(owner, lambda each: not each.renamed_from)
        if not each:
            return None
        name = f"{each.origin}-{next(self._numbers)}"
        return f"rename {self._change(owner, each, name=name, renamed_from=each.name)} to {name}"

    def change_argument(self, owner):
        each = self._pick(owner)
        changes = {"limit": LIMIT + next(self._numbers), "type": self.rng.choice(self.types)}
        return f"change arguments of {self._change(owner, each, **changes)}"

    def change_exchange(self, owner):
        each = self._pick_unbound(owner)
        if not each:
            return None
        if not each.is_entry and self.rng.random() < 0.4:
            changes = {"has_fanout": not each.has_fanout}
        else:
            changes = {"exchange": self.rng.choice(
                [name for name in (SHARED, "jobs", f"{owner.name}-only") if name != each.exchange])}
        return f"change the exchange of {self._change(owner, each, **changes)}"

    def change_dead_letters(self, owner):
        # The former owner of a subscriber may still have its retired dead-letter queue.
        each = self._pick(owner, lambda each: not each.is_entry and owner.name in each.origin)
        if not each:
            return None
        way = self.rng.choice([way for way in ("arguments", "policy", "")
                               if way != each.dead_letters])
        return f"dead-letter {self._change(owner, each, dead_letters=way)} by {way or 'nothing'}"

    def revert(self, owner):
        """Go back to an earlier file. Half of the reverts leave it to sync to rename back."""
        if len(self.earlier[owner]) < 2:
            return None
        commit = self.rng.choice(self.earlier[owner][-4:-1] + self.earlier[owner][-2:-1])
        present, renames_back = self.files[owner], self.rng.random() < 0.5
        self.files[owner] = {each.origin: each for each in commit.file}
        for each in commit.file:
            if renames_back and (name := present.get(each.origin, each).name) != each.name:
                self._change(owner, each, renamed_from=name)
        return f"revert to commit {commit.number}"

    def hand_over(self, giver):
        """Make two commits: the other owner adds a subscriber, and then this one removes it."""
        taker = self.other(giver)
        each = self._pick_unbound(giver, lambda each: each.is_entry or not taker.has_entries)
        if (not each or len(self.files[giver]) < 2 or giver in self.unfinished
                or len(self.commits) + 2 > COMMITS):
            return None
        self._change(taker, each, renamed_from="")
        del self.files[giver][each.origin]
        for owner, edit in (taker, f"take over {each.name}"), (giver, f"give up {each.name}"):
            self._commit(owner, edit, ["sync", "kill, sync"])
            del self.earlier[owner][:-1]
        return each
