"""The whole file of a scenario of records_main.py, and the changes that a seed makes to it."""

import collections
import re

from harness.broker import HOST, setting

EVERYTHING = dict.fromkeys(("configure", "write", "read"), ".*")
UPSTREAM = "federation-upstream"

# `safe`: lilyq must make it without a further option. `ends`: the flows that may stop.
Change = collections.namedtuple("Change", "name edit command safe ends")
CHANGES = []


class Site:
    """Two virtual hosts. A link and a shovel bring the events of `far` to `near`."""

    def __init__(self, rng, far, near):
        self.far, self.near = far, near
        self.app, self.link, self.spare = (f"{name}-{far}" for name in ("app", "link", "spare"))
        self.passwords = {self.app: "app-s3cret"}  # by which the application may log in
        uri = f"amqp://{self.link}:link-s3cret@{HOST}:{setting('PORT')}/{far}"
        source = rng.choice([{"src-queue": "outbox"},
                             *[{"src-exchange": "events", "src-exchange-key": "#"}] * 3])
        federation = rng.choice([{UPSTREAM: "up"}, {f"{UPSTREAM}-set": "all"},
                                 {f"{UPSTREAM}-set": "some"}, {f"{UPSTREAM}-pattern": "^u"}])
        cleanup = rng.choice(["default", "default", "default", "never"])
        self.traits = f"{next(iter(source))}, {next(iter(federation))}, cleanup {cleanup}"
        self.file = {
            "vhosts": [{"name": name, "description": "first"} for name in (far, near)],
            "users": [{"name": name, "password": f"{name.split('-')[0]}-s3cret", "tags": [],
                       "limits": {"max-channels": 90}}
                      for name in (self.app, self.link, self.spare)],
            "permissions": [{"vhost": vhost, "user": user, **EVERYTHING} for vhost, user in (
                (near, self.app), (far, self.link), (near, self.spare))],
            "topic_permissions": [{"vhost": near, "user": self.app, "exchange": "amq.topic",
                                   "write": "^a", "read": ".*"}],
            "global_parameters": [{"name": far, "value": {"n": 1}}],
            "exchanges": [{"vhost": name, "name": "events", "type": "topic"}
                          for name in (far, near)],
            "queues": [{"vhost": vhost, "name": name} for vhost, name in (
                (near, "federated"), (near, "shovelled"), (far, "outbox"), (far, "parked"))],
            "bindings": [binding(near, "federated"), binding(far, "parked"),
                         *[binding(far, "outbox")] * ("src-queue" in source)],
            "policies": [{"vhost": near, "name": "federate", "pattern": "^events$", "priority": 0,
                          "apply-to": "exchanges", "definition": federation}],
            "parameters": [
                parameter(near, UPSTREAM, "up", {
                    "uri": uri, "prefetch-count": 1, "reconnect-delay": 1,
                    "resource-cleanup-mode": cleanup}),
                parameter(near, f"{UPSTREAM}-set", "some", [{"upstream": "up"}]),
                parameter(near, "shovel", "in", {
                    "src-uri": uri, **source, "src-prefetch-count": 1, "reconnect-delay": 1,
                    "dest-uri": f"amqp:///{near}", "dest-queue": "shovelled"}),
                parameter(near, "vhost-limits", "limits", {"max-queues": 50}),
                operator_policy(far, "roomy", 1, 1000), operator_policy(far, "tight", 0, 2),
                parameter(far, UPSTREAM, "up", {"uri": f"amqp:///{near}"})]}  # without a link

    def find(self, part, name):
        """Return the element of a list of the file that has the name."""
        return next(item for item in self.file[part] if item["name"] == name)

    def value(self, name):
        """Return the value of a parameter."""
        return self.find("parameters", name)["value"]

    def drop(self, *names):
        """Take out of the file all that has one of the names, or belongs to such a user."""
        for items in self.file.values():
            items[:] = [item for item in items if item.get("name", item.get("user")) not in names]

    def rewrite_uris(self, pattern, text):
        """Edit the URIs of the link and of the shovel, and make both differ besides."""
        for name, key in ("up", "uri"), ("in", "src-uri"):
            self.value(name).update({key: re.sub(pattern, text, self.value(name)[key]),
                                     "reconnect-delay": 2})


def binding(vhost, queue):
    return {"vhost": vhost, "source": "events", "destination": queue, "routing_key": "#"}


def parameter(vhost, component, name, value):
    return {"vhost": vhost, "component": component, "name": name, "value": value}


def operator_policy(vhost, name, priority, length):
    return parameter(vhost, "operator_policy", name, {
        "pattern": "^parked$", "apply-to": "queues", "priority": priority,
        "definition": {"max-length": length}})


def change(name, edit, command="apply", safe=False, ends=()):
    CHANGES.append(Change(name, edit, command, safe, ends))


def edit_harmless(site):
    site.find("vhosts", site.far).update(description="next")
    site.find("users", site.link).update(tags=["monitoring"], limits={"max-channels": 80})
    site.file["permissions"][0].update(configure="^(?!none)")
    site.file["topic_permissions"][0].update(write="^b")
    site.find("global_parameters", site.far).update(value={"n": 2})
    site.value("limits").update({"max-queues": 40})


def new_app_password(site):
    site.find("users", site.app)["password"] = site.passwords[site.app] = "next-s3cret"


def new_link_password(site):
    site.find("users", site.link)["password"] = "next-s3cret"
    site.rewrite_uris("link-s3cret", "next-s3cret")


def shovel_into_nothing(site):
    site.file["exchanges"].append({"vhost": site.near, "name": "void", "type": "fanout"})
    site.file["parameters"].append(parameter(site.near, "shovel", "move", {
        "src-uri": f"amqp:///{site.far}", "src-queue": "parked",
        "dest-uri": f"amqp:///{site.near}", "dest-exchange": "void"}))


def drop_federated_exchange(site):
    for part in "exchanges", "bindings":
        site.file[part] = [item for item in site.file[part] if item["vhost"] != site.near]


change("every record that no link or shovel depends on", edit_harmless, safe=True)
change("an application's password", new_app_password, safe=True)
change("a password that is a template",
       lambda site: site.find("users", site.app).update(password="${APP_PASSWORD}"))
change("an operator policy",
       lambda site: site.value("roomy")["definition"].update({"max-length": 5}))
change("an upstream", lambda site: site.value("up").update({"prefetch-count": 2}))
change("an upstream set", lambda site: site.value("some")[0].update({"max-hops": 2}))
change("an argument of the link's queue", lambda site: site.value("up").update(expires=900000))
change("an upstream of that name in another vhost",
       lambda site: site.file["parameters"][-1]["value"].update({"max-hops": 2}))
change("a shovel", lambda site: site.value("in").update({"src-prefetch-count": 2}))
change("the password of the link and the shovel", new_link_password)
change("URIs without their login", lambda site: site.rewrite_uris("//.*@", "//"))
change("the federation policy", lambda site: site.find("policies", "federate").update(priority=1))
change("a shovel into an unbound exchange", shovel_into_nothing)
change("no spare user, limit or outranked operator policy",
       lambda site: site.drop(site.spare, "limits", "tight"), "prune", safe=True)
change("no user for the link", lambda site: site.drop(site.link), "prune", safe=True)
change("no upstream", lambda site: site.drop("up"), "prune", safe=True, ends=["federated"])
change("no upstream of that name in another vhost", lambda site: site.file["parameters"].pop(),
       "prune", safe=True)
change("no upstream set", lambda site: site.drop("some"), "prune", safe=True, ends=["federated"])
change("no shovel, link or login", lambda site: site.drop("in", "up", site.link), "prune",
       safe=True, ends=["federated", "shovelled"])
change("no federation policy", lambda site: site.drop("federate"), "prune", ends=["federated"])
change("no federated exchange", drop_federated_exchange, "prune", ends=["federated"])
change("no roomy operator policy", lambda site: site.drop("roomy"), "prune")
change("the permission of the link and the shovel",
       lambda site: site.file["permissions"][1].update(configure="^(?!none)"))
