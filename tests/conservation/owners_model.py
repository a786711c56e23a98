"""What the broker must hold for each owner, and where each confirmed message must be."""

import collections
import time
from dataclasses import replace

from harness import broker
from harness.messages import Ledger

from owners_files import Binding, Exchange, objects_in, queues_of, renames_of, routes_of

QUIET = 30  # seconds that a message may take to return from a short delay


class Deployed:
    """What one owner has on the broker."""

    def __init__(self, owner):
        self.owner = owner
        self.file = ()  # of the last finished sync
        self.begun = []  # the files of the runs since then
        self.was_partial = False  # one of these runs had --only
        self.versions = collections.defaultdict(set)  # the subscribers that a queue may stem from
        self.required = set()  # of objects
        self.allowed = set()  # these, and what depends on how far an unfinished run came
        self.exchanges = set()  # that it has ever had
        self.spared = set()  # those of them that stay for the other owner
        self.diff = None  # what it printed after the last finished sync

    @property
    def is_settled(self):
        return bool(self.file) and not self.begun

    def begin(self, file):
        self.begun.append(file)
        self.exchanges |= {each for each in objects_in(file) if isinstance(each, Exchange)}
        for queue, subscriber in queues_of(file).items():
            self.versions[queue].add(subscriber)

    def finish(self, file, ready):
        """Note a finished sync. `ready` has the number of messages in each queue."""
        planned = queues_of(file)
        self.file, self.begun, self.was_partial = file, [], False
        self.versions = collections.defaultdict(set, {
            **{queue: found for queue, found in self.versions.items() if queue in ready},
            **{queue: {subscriber} for queue, subscriber in planned.items()}})
        required = objects_in(file)
        allowed = set(required)
        for queue in self.versions.keys() - planned.keys() - renames_of(file).keys():
            if ready[queue]:
                needs = [each.needs(queue) | (set() if queue == each.dlq or each.name in planned
                                              else each.needs(each.name))
                         for each in self.versions[queue]]
                required |= set.intersection(*needs)
                allowed |= set.union(*needs)
        self.required = self.owner.with_policies(required, broker.version())
        self.allowed = self.owner.with_policies(allowed, broker.version())

    def renames(self, file):
        """Return the file's renames, and those by which a sync may undo earlier ones."""
        names = {(each.origin, each.name) for found in self.versions.values() for each in found}
        back = [replace(each, renamed_from=name) for each in file for origin, name in sorted(names)
                if origin == each.origin and name != each.name]
        return renames_of(back) | renames_of(file)

    def leaving(self, file):
        """Return the exchanges that a sync of this file may delete."""
        return self.exchanges & self.allowed.union(*map(objects_in, self.begun)) - objects_in(file)

    def spare(self, objects, other):
        """Allow the removed exchanges that only a former binding of the other owner needs."""
        sources = {each.source for each in objects - self.allowed if isinstance(each, Binding)}
        planned = objects_in(other.begun[-1]) if other.begun else self.exchanges
        self.spared = {each for each in self.exchanges - planned - self.allowed
                       if each.name in sources}
        self.allowed |= self.spared

    def forget(self, file):
        """Leave out the queues that the other owner's file has taken over."""
        for queue in queues_of(file):
            self.versions.pop(queue, None)

    def lasting_routes(self, file, is_partial):
        """Return the queues for each route that stays open while this file is deployed."""
        routes = [routes_of(each) for each in (self.file, *self.begun, file)]
        found = {route: {each[route] for each in routes} for route in routes[0]
                 if all(route in each for each in routes)}
        # --only may unbind a key that moves, and leave its new queue for later.
        return {route: queues for route, queues in found.items()
                if len(queues) == 1 or not (is_partial or self.was_partial)}


class Messages:
    """Groups of messages. Each message of a group must be in one of the group's queues."""

    def __init__(self, vhost):
        self.vhost = vhost
        self.ledger = Ledger()
        self.homes = {}  # the queues, by group
        self.copies = collections.Counter()  # that were consumed, by id
        self.found = set()  # the ids that were consumed from a queue of their group
        self.lost = set()

    def fill(self, group, route, queue, count):
        self.homes[group] = {queue}
        self.ledger.fill(self.vhost.channel, route, group, count)
        return len(self.ledger.ids(group)) == count

    def follow(self, renames):
        for queues in self.homes.values():
            queues |= {renames[queue] for queue in queues if queue in renames}

    def _waiting(self, queues):
        """Return the ids that can only be in these queues."""
        groups = [group for group, homes in self.homes.items() if homes <= queues]
        return self.ledger.ids(*groups) - self.found - self.lost if groups else set()

    def _describe(self, ids):
        groups = collections.Counter(self.ledger.messages[each].group for each in ids)
        return "; ".join(f"{count} of {group}" for group, count in groups.items())

    def consume(self, queue):
        """Empty a queue. Return a description of the messages that it lacked."""
        channel, deadline = self.vhost.channel, time.monotonic() + QUIET
        while True:
            method, properties, _ = channel.basic_get(queue, auto_ack=True)
            if method:
                message = self.ledger.messages[properties.message_id]
                self.copies[message.id] += 1
                if queue in self.homes[message.group]:
                    self.found.add(message.id)
            elif not (missing := self._waiting({queue})) or time.monotonic() > deadline:
                break
            else:
                time.sleep(0.2)
        self.lost |= missing
        for queues in self.homes.values():
            queues.discard(queue)
        return missing and f"'{queue}' lacks {self._describe(missing)}"

    def shortfalls(self, existing, unsure):
        """Count all but the `unsure` queues; yield a description of each that has too few."""
        for queues in self.homes.values():
            queues &= existing | unsure
        if missing := self._waiting(set()):
            self.lost |= missing
            yield f"no queue is left for {self._describe(missing)}"
        deadline = time.monotonic() + QUIET
        for queues in {frozenset(each) for each in self.homes.values() if not each & unsure}:
            while sum(map(self.vhost.ready, queues)) < len(self._waiting(queues)):
                if time.monotonic() > deadline:
                    yield from filter(None, [self.consume(queue) for queue in queues])
                    break
                time.sleep(0.2)

    def totals(self):
        return {"confirmed": len(self.ledger.confirmed()), "lost": len(self.lost),
                "duplicated": sum(self.copies.values()) - len(self.copies)}
