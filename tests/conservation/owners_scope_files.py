"""The definitions file of one environment, which may span virtual hosts and have users."""

import json
from collections import namedtuple
from dataclasses import dataclass, field

from owners_files import Owner, Subscriber, objects_in

User = namedtuple("User", "name tags", defaults=[("monitoring",)])
Permission = namedtuple("Permission", "vhost user configure write read", defaults=["", ".*", ".*"])


def subscriber(name, exchange="events", queue_type="classic", has_policy=False):
    """Return a subscriber with one queue and one binding."""
    return Subscriber(name, name, False, exchange, (name,), queue_type, retries=0, delay=0,
                      dead_letters="", has_policy=has_policy)


@dataclass
class Environment:
    """A pipeline with its file."""

    home: str  # the virtual host of its URL
    owner: str
    topology: dict  # the subscribers, by virtual host
    is_whole: bool  # it runs with --whole-file
    names_home: bool  # or else the objects of `home` have no "vhost" member
    declared: set = field(default_factory=set)  # further virtual hosts, without topology
    records: set = field(default_factory=set)  # users and permissions
    former: str = ""  # a former name of the owner, whose lists still exist

    @property
    def wanted(self):
        """The objects that a run deploys, by virtual host."""
        return {vhost: objects_in(file) for vhost, file in self.topology.items()
                if self.is_whole or vhost == self.home}

    @property
    def vhosts(self):
        return self.topology.keys() | self.declared

    def document(self):
        records = sorted(self.records, key=str)
        document = {
            "lilyq_owner": self.owner,
            "vhosts": [{"name": name} for name in sorted(self.vhosts)],
            "users": [each._asdict() | {"password": "u5er-secret"}
                      for each in records if isinstance(each, User)],
            "permissions": [each._asdict() for each in records if isinstance(each, Permission)]}
        writer = Owner(self.owner, has_entries=False, uses_option=True, has_policies=False)
        for vhost, file in sorted(self.topology.items()):
            member = {"vhost": vhost} if self.names_home or vhost != self.home else {}
            for part, objects in writer.document(file).items():
                document.setdefault(part, []).extend(each | member for each in objects)
        return document


class Pipeline:
    """Takes the place of an `Owner` in a `Run`, whose file is then an environment."""

    def __init__(self, environment, owner):
        self.name = environment.home
        self.options = (["--whole-file"] * environment.is_whole
                        + ["--owner", owner] * (owner != environment.owner))

    @staticmethod
    def write(environment, directory):
        (directory / "definitions.json").write_text(json.dumps(environment.document(), indent=1))
