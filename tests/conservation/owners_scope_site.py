"""Reads and changes the virtual hosts and users of one history, as an operator would."""

import base64
import contextlib
import hashlib
import json
import zlib
from collections import namedtuple

from harness import broker

from owners_files import exported_objects
from owners_scope_files import Permission, User
from owners_scope_model import RECORDS, Backlog, Fact, Limit

LIST = "lilyq.owner."
KEY_LENGTH = 24  # of the routing key of a part

Part = namedtuple("Part", "owner arguments")


def vhost_named(name):
    vhost = broker.Vhost(name)
    vhost.name = name
    return vhost


def export(vhost):
    found = broker.api("GET", f"definitions/{vhost}")
    return {part: found[part] for part in ("exchanges", "queues", "bindings", "policies")}


def digest_of(text):
    return hashlib.sha256(text.encode()).hexdigest()


def lines_of(arguments):
    """Return the lines in one part of a list."""
    if packed := arguments.get("x-lilyq-packed"):
        return zlib.decompress(base64.b64decode(packed)).decode().splitlines()
    return arguments.get("x-lilyq-lines", "").splitlines()


def parts_of(vhost, owner):
    """Return the arguments of the parts of a list that count in this virtual host."""
    return [each["arguments"] for each in export(vhost)["bindings"]
            if each["source"] == LIST + owner
            and each["arguments"].get("x-lilyq-vhost", vhost) == vhost]


def has_record_copy(vhost, owner, home):
    """Tell whether the owner's list there has only the records of the environment at `home`."""
    parts = parts_of(vhost, owner)
    return (any(home in each.get("x-lilyq-scope", "").split() for each in parts)
            and all(line.startswith("record ") for each in parts for line in lines_of(each)))


class Site(contextlib.AbstractContextManager):
    """All that has a history's suffix. It is deleted at the end of a `with` block."""

    def __init__(self, suffix):
        self.suffix = suffix
        self.vhosts = set()  # that may exist

    def __exit__(self, *_):
        paths = [f"users/{each['name']}" for each in self._records("users", "name")]
        for path in paths + [f"vhosts/{name}" for name in self.vhosts]:
            with contextlib.suppress(broker.SetupError, ConnectionError):
                broker.api("DELETE", path)

    def _records(self, path, member):
        return [each for each in broker.api("GET", path) if each[member].endswith(self.suffix)]

    @contextlib.contextmanager
    def _channel(self, vhost):
        channel = vhost_named(vhost).connect()
        try:
            yield channel
        finally:
            broker.disconnect(channel)

    def existing(self):
        """Return the virtual hosts that exist: their creator has a permission in each."""
        return {each["vhost"] for each in self._records("permissions", "vhost")}

    def facts(self):
        """Return what the broker holds, in the terms of the model."""
        found = {Fact(RECORDS, User(each["name"], tuple(each["tags"])))
                 for each in self._records("users", "name")}
        found |= {Fact(RECORDS, Permission(**each))
                  for each in self._records("permissions", "user")}
        for vhost in self.existing():
            definitions = export(vhost)
            found |= {Fact(vhost, each) for each in exported_objects(definitions)}
            found |= {Fact(vhost, Limit(*limit))
                      for each in broker.api("GET", f"vhost-limits/{vhost}")
                      for limit in each["value"].items()}
            with self._channel(vhost) as channel:
                for queue in (each["name"] for each in definitions["queues"]):
                    if count := channel.queue_declare(queue, passive=True).method.message_count:
                        found.add(Fact(vhost, Backlog(queue, count)))
        return found

    def lists(self, vhosts):
        """Return the parts of all lists in these virtual hosts."""
        return {Fact(vhost, Part(each["source"].removeprefix(LIST),
                                 json.dumps(each["arguments"], sort_keys=True)))
                for vhost in vhosts for each in export(vhost)["bindings"]
                if each["source"].startswith(LIST)}

    def create_vhost(self, vhost):
        self.vhosts.add(vhost)
        broker.disconnect(vhost_named(vhost).__enter__().channel)

    def delete_vhost(self, vhost):
        broker.api("DELETE", f"vhosts/{vhost}")

    def _import(self, vhost, definitions):
        """An import may skip objects without a word, so it is repeated."""
        def is_imported():
            broker.api("POST", f"definitions/{vhost}", definitions)
            return all(len(found) == len(definitions[part])
                       for part, found in export(vhost).items())

        self.create_vhost(vhost)
        broker.wait_until(is_imported, "the definitions are imported")

    def copy_vhost(self, source, target):
        self._import(target, export(source))

    def restore_vhost(self, vhost):
        """Back it up, lose it with its messages, and restore it."""
        definitions, permissions = export(vhost), broker.api("GET", f"vhosts/{vhost}/permissions")
        self.delete_vhost(vhost)
        self._import(vhost, definitions)
        for each in permissions:
            broker.api("PUT", f"permissions/{vhost}/{each['user']}", each)

    def create_user(self, user):
        broker.api("PUT", f"users/{user.name}", {"password": "other", "tags": ",".join(user.tags)})

    def set_limit(self, vhost, name, value):
        broker.api("PUT", f"vhost-limits/{vhost}/{name}", {"value": value})

    def fill(self, vhost, queue, count):
        with self._channel(vhost) as channel:
            for _ in range(count):
                channel.basic_publish("", queue, b"{}", mandatory=True)

    def empty(self, vhost, queue):
        with self._channel(vhost) as channel:
            channel.queue_purge(queue)

    def drop_owner(self, owner, home, vhosts):
        """Delete one environment's lists, and the copies of its records in other virtual hosts."""
        for vhost in self.existing():
            if vhost in vhosts or has_record_copy(vhost, owner, home):
                with self._channel(vhost) as channel:
                    channel.exchange_delete(LIST + owner)

    def make_lists_old(self, vhosts, owner):
        """Rewrite lists as 0.7.0 has them: no scope, and records in the first virtual host only."""
        exchange = LIST + owner
        for vhost in vhosts:
            lines = {line for each in parts_of(vhost, owner) for line in lines_of(each)
                     if vhost == min(vhosts) or not line.startswith("record ")}
            text = "".join(f"{line}\n" for line in sorted(lines))
            digest = digest_of(text)
            with self._channel(vhost) as channel:
                channel.exchange_delete(exchange)
                channel.exchange_declare(exchange, "direct", durable=True)
                channel.exchange_bind(exchange, exchange, digest_of(digest)[:KEY_LENGTH], {
                    "x-lilyq-format": "1", "x-lilyq-lines": text, "x-lilyq-sha256": digest})
