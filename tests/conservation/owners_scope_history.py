"""Draws a history in which environments of one owner share a broker.

The environments use the same names for their objects. Each commit is one of DRAWS, mostly with
an ordinary edit. The model runs while the history is drawn, so each sync has its expected result.
A provider's limits and the files that must be refused come from a second random stream.

Two or three environments make 20 commits. Beside backlogs, edits and `--force-owner`:

- `--whole-file` is added and dropped. Users and permissions come and go, some in several files.
- Virtual hosts join and leave a file, pass to another environment, or are deleted by an operator.
  A file may declare another environment's virtual host, or have a permission in it.
- The export of a virtual host is imported into a new virtual host, or restored as a backup.
- A provider sets `max-queues` or `max-connections` on a virtual host.
- A whole file has a new virtual host in place of a listed one. Only this sync must be refused.
- The owner changes its name, and later drops the former name.
- Release 0.7.0 writes a list. It deploys a whole file only in the first commit, and its lists
  are never copied.
"""

import copy
import itertools
import random
import uuid
from collections import namedtuple
from dataclasses import dataclass, field

from owners_files import Queue
from owners_scope_files import Environment, Permission, User, subscriber
from owners_scope_model import Host, Model

COMMITS = 20
BACKLOG = 3  # messages for each queue
# The methods of ScopeHistory that make a commit, and their weights.
DRAWS = {"toggle_whole_file": 4, "copy_vhost": 2, "restore_backup": 1, "use_old_release": 4,
         "rename_owner": 2, "drop_former_name": 6, "add_vhost": 3, "remove_vhost": 8,
         "delete_vhost": 3, "reuse_vhost": 9, "toggle_user": 2, "toggle_shared_user": 3,
         "remake_user": 4, "toggle_neighbour": 2, "toggle_guest_permission": 2}
LIMITS = {"max-queues": 500, "max-connections": 200}  # that a provider may set

# An operator's work: a method of `Site` with its arguments.
Chore = namedtuple("Chore", "method arguments")
Sync = namedtuple("Sync", "environment owner is_old is_forced has_dry_run effect before after")
# A sync that must be refused, and leave the broker with these facts.
Refusal = namedtuple("Refusal", "environment owner facts is_old", defaults=[False])


@dataclass
class Commit:
    """Chores and syncs of one environment."""

    number: int
    home: str
    draws: list = field(default_factory=list)  # as the summary counts them
    steps: list = field(default_factory=list)

    def __str__(self):
        return f"commit {self.number} of {self.home}: {'; '.join(self.draws) or 'no change'}"


class ScopeHistory:
    """The commits of one seed. A draw that cannot apply adds no step to its commit."""

    def __init__(self, seed):
        self.seed = seed
        self.rng = rng = random.Random(f"scopes {seed}")
        self.others = random.Random(f"others of scopes {seed}")
        self.suffix = f"-{seed}-{uuid.uuid4().hex[:6]}"  # of each virtual host, user and owner
        self._numbers = itertools.count(1)
        self.core = subscriber("core")  # it never leaves, so no file looks like a wrong one
        self.pool = [subscriber(name, rng.choice(["events", f"{name}.events"]),
                                rng.choice(["classic"] * 4 + ["quorum"]), rng.random() < 0.4)
                     for name in ("billing", "mailing", "audit", "search")]
        self.model = Model()
        self.environments, self.commits = [], []
        self.left = set()  # the virtual hosts that have left a file
        self.users = set()  # that only one environment has ever had
        self.deploy_first()
        while len(self.commits) < COMMITS:
            environment = rng.choice(self.environments)
            self.begin(environment)
            getattr(self, *rng.choices(list(DRAWS), DRAWS.values()))(environment)
            if not self.commits[-1].steps:
                self.commits.pop()

    def __str__(self):
        return f"seed {self.seed}: environments of one owner"

    def name(self, label):
        return label + self.suffix

    def new_name(self, label):
        return self.name(f"{label}{next(self._numbers)}")

    def chance(self, share):
        return self.rng.random() < share

    def pick(self, choices):
        """Return one of them, or None if there is none."""
        return self.rng.choice(sorted(choices)) if choices else None

    def begin(self, environment):
        self.commits.append(Commit(len(self.commits) + 1, environment.home))

    def note(self, draw):
        self.commits[-1].draws.append(draw)

    def chore(self, method, *arguments):
        self.commits[-1].steps.append(Chore(method, arguments))

    def sync(self, environment, owner=None, is_old=False):
        owner, before = owner or environment.owner, self.model.facts()
        effect = self.model.sync(environment, owner, is_old)
        is_forced = self.chance(0.25)
        for draw, applies in {"list of 0.7.0": is_old, "--force-owner": is_forced,
                              "adoption": effect.adopted, "queue kept by another name": effect.kept,
                              "record kept by another list": effect.shared}.items():
            if applies:
                self.note(draw)
        self.commits[-1].steps.append(Sync(copy.deepcopy(environment), owner, is_old, is_forced,
                                           self.chance(0.3), effect, before, self.model.facts()))

    def deploy(self, environment, removes=False, is_old=False):
        """Fill or empty some queues anywhere, add or remove a subscriber, and sync."""
        for vhost, host in sorted(self.model.hosts.items()):
            for queue in sorted(each.name for each in host.objects if isinstance(each, Queue)):
                if not self.chance(0.2):
                    continue
                if host.messages.pop(queue, 0):
                    self.chore("empty", vhost, queue)
                else:
                    host.messages[queue] = BACKLOG
                    self.chore("fill", vhost, queue, BACKLOG)
        file = environment.topology[environment.home if removes else self.pick(environment.wanted)]
        if removes or self.chance(0.7):
            chosen = self.rng.choice(removes and file[1:] or self.pool)
            self.note("subscriber removed" if chosen in file else "subscriber added")
            (file.remove if chosen in file else file.append)(chosen)
        if self.others.random() < 0.2:
            self.set_limit(environment)
        self.sync(environment, is_old=is_old)
        if self.others.random() < 0.25:
            self.replace_vhost(environment)

    def set_limit(self, environment):
        vhost = self.others.choice(sorted(environment.vhosts & self.model.hosts.keys()))
        name = self.others.choice(list(LIMITS))
        self.note(f"provider sets {name}")
        self.model.hosts[vhost].limits[name] = LIMITS[name]
        self.chore("set_limit", vhost, name, LIMITS[name])

    def refuse(self, environment, owner, draw):
        self.note(draw)
        self.commits[-1].steps.append(
            Refusal(copy.deepcopy(environment), owner, self.model.facts()))

    def replace_vhost(self, environment):
        """Try the file of a new environment, which shares the virtual host of the URL."""
        vhosts = sorted(environment.topology.keys() - {environment.home})
        if environment.is_whole and vhosts:
            other, old, new = copy.deepcopy(environment), vhosts[0], self.name("preview")
            other.topology[new] = other.topology.pop(old)
            other.records = other.records - self.account(old) | self.account(new)
            self.refuse(other, other.owner, "one vhost for another refused")

    def deploy_whole(self, environment, draw):
        """Deploy a change that needs --whole-file."""
        self.note(draw)
        if not environment.is_whole:
            self.note("--whole-file added")
            environment.is_whole = True
        self.deploy(environment)

    def new_file(self):
        return [self.core, *self.rng.sample(self.pool, 2)]

    def account(self, vhost):
        """Return the records of a virtual host's own user."""
        return {User(f"app-{vhost}"), Permission(vhost, f"app-{vhost}")}

    def shared_accounts(self, environment):
        """Return the records of two users that any environment may have."""
        worker = self.name("worker")
        return [{User(self.name("monitor"))}, {User(worker), Permission(environment.home, worker)}]

    def new_environment(self, label, owner, file):
        home = self.name(label)
        environment = Environment(home, owner, {home: file}, self.chance(0.5), self.chance(0.5),
                                  records=self.account(home))
        for records in self.shared_accounts(environment):
            if self.chance(0.5):
                environment.records |= records
        self.environments.append(environment)
        return environment

    def create_vhost(self, vhost):
        self.model.hosts.setdefault(vhost, Host())
        self.chore("create_vhost", vhost)

    def join(self, environment, vhost):
        environment.topology[vhost] = self.new_file()
        environment.records |= self.account(vhost)

    def deploy_first(self):
        """Only now can 0.7.0 deploy a whole file: later it would harm the other environment."""
        live, stage = (self.new_environment(label, self.name("shop"), self.new_file())
                       for label in ("live", "stage"))
        is_old = self.chance(0.4)
        self.begin(live)
        self.note("first environment")
        self.create_vhost(live.home)
        if live.is_whole and self.chance(0.6):
            self.note("vhost joins")
            self.join(live, self.new_name("tenant"))
        if not is_old and self.chance(0.3):
            self.note("files declare both environments")
            live.declared, stage.declared = {stage.home}, {live.home}
        self.sync(live, is_old=is_old)
        self.begin(stage)
        self.note("second environment")
        self.create_vhost(stage.home)
        self.deploy(stage)
        if is_old and len(live.topology) > 1 and self.chance(0.5):
            self.begin(live)
            self.remove_vhost(live)

    def toggle_whole_file(self, environment):
        environment.is_whole = not environment.is_whole
        self.note("--whole-file added" if environment.is_whole else "--whole-file dropped")
        self.deploy(environment)

    def copy_vhost(self, source):
        """Begin a third environment. A copy of a list of 0.7.0 cannot be told from its original."""
        host = self.model.hosts[source.home]
        if len(self.environments) > 2 or any(each.is_old for each in host.claims.values()):
            return
        environment = self.new_environment("copy", source.owner, list(source.topology[source.home]))
        self.commits[-1].home = environment.home
        self.note("copied vhost")
        self.model.hosts[environment.home] = Host(set(host.objects))
        self.chore("copy_vhost", source.home, environment.home)
        self.deploy(environment, removes=True)

    def restore_backup(self, environment):
        self.note("restored backup")
        self.model.hosts[environment.home].messages.clear()
        self.model.hosts[environment.home].limits.clear()
        self.chore("restore_vhost", environment.home)
        self.deploy(environment, removes=True)

    def use_old_release(self, environment):
        """0.7.0 believes copied lists, and may or may not keep a scope, so it meets neither."""
        if not (environment.is_whole or environment.home == self.name("copy")
                or self.model.claim(environment.home, environment.owner).scope
                - {environment.home}):
            self.deploy(environment, is_old=True)

    def rename_owner(self, environment):
        if not environment.former:
            self.note("owner renamed")
            environment.former, environment.owner = environment.owner, self.new_name("store")
            self.deploy(environment)
            self.deploy(environment, removes=True)

    def drop_former_name(self, environment):
        """Follow the remedy that lilyq prints, with --whole-file if the former name had it."""
        former = environment.former
        if not former or (self.model.claim(environment.home, former).records
                          and not environment.is_whole):
            return
        if self.model.replaces_vhost(environment, former):
            self.refuse(environment, former, "former name refused for its vhosts")
            return
        self.note("former name dropped")
        self.sync(environment, former)
        vhosts = sorted(self.commits[-1].steps[-1].effect.reach)
        for vhost in vhosts:
            self.model.hosts[vhost].claims.pop(former, None)
        self.chore("drop_owner", former, environment.home, vhosts)
        environment.former = ""
        self.deploy(environment, removes=True)

    def add_vhost(self, environment):
        """Its name puts it first or last in the file."""
        if len(environment.topology) < 3:
            self.join(environment, self.new_name(self.rng.choice(["annex", "tenant"])))
            self.deploy_whole(environment, "vhost joins")

    def remove_vhost(self, environment):
        if not (vhost := self.pick(environment.topology.keys() - {environment.home})):
            return
        del environment.topology[vhost]
        if any(each.is_old for each in self.model.hosts[vhost].claims.values()):
            self.deploy_whole(environment, "vhost with a list of 0.7.0 leaves")
        elif self.chance(0.3):
            environment.declared.add(vhost)
            self.deploy_whole(environment, "vhost loses its topology")
        else:
            environment.records -= self.account(vhost)
            self.left.add(vhost)
            self.deploy_whole(environment, "vhost leaves")

    def delete_vhost(self, environment):
        if vhost := self.pick(environment.topology.keys() - {environment.home}):
            del environment.topology[vhost]
            environment.records -= self.account(vhost)
            self.model.delete_vhost(vhost)
            self.chore("delete_vhost", vhost)
            self.deploy_whole(environment, "vhost deleted")

    def reuse_vhost(self, environment):
        """Take a virtual host in which its former environment has nothing left."""
        if vhost := self.pick({each for each in self.left if not self.model.is_claimed(each)}):
            self.left.remove(vhost)
            self.join(environment, vhost)
            self.deploy_whole(environment, "vhost reused")

    def toggle_records(self, environment, records, what):
        environment.records ^= records
        self.deploy_whole(environment,
                          f"{what} {'added' if records <= environment.records else 'removed'}")

    def toggle_user(self, environment):
        user = self.pick(self.users & environment.records) or User(self.new_name("user"))
        self.users.add(user)
        self.toggle_records(environment, {user, Permission(environment.home, user.name)}, "user")

    def toggle_shared_user(self, environment):
        self.toggle_records(environment, self.rng.choice(self.shared_accounts(environment)),
                            "shared user")

    def remake_user(self, environment):
        """Somebody makes a user with the name of one that sync has deleted."""
        if user := self.pick(self.users - self.model.records):
            self.model.records.add(user)
            self.chore("create_user", user)
            self.deploy_whole(environment, "deleted user made by hand")

    def neighbours(self, environment):
        return {each.home for each in self.environments} - {environment.home}

    def toggle_neighbour(self, environment):
        """Declare another environment's virtual host, or one that belongs to none."""
        vhost = self.pick(self.neighbours(environment) | {self.name("common")})
        environment.declared ^= {vhost}
        self.deploy_whole(environment, "other vhost declared" if vhost in environment.declared
                          else "other vhost no longer declared")

    def toggle_guest_permission(self, environment):
        permission = Permission(self.pick(self.neighbours(environment)), f"app-{environment.home}")
        self.toggle_records(environment, {permission}, "permission in another environment")
