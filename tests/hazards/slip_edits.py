"""Derives the slips of a topology: each single mistake that an editor of its files may make."""

import copy
import re
from dataclasses import dataclass

from slip_topologies import ALTERNATE, DLK, DLX, TTL, Topology, policy

SECTIONS = {"exchanges": "exchange", "queues": "queue", "bindings": "binding", "policies": "policy"}

# Definitions of a policy for ".*". The first harms only by displacing another policy.
CATCH_ALL = ({"overflow": "reject-publish"}, {DLX: "nowhere"}, {DLK: "nowhere"}, {TTL: 0})


@dataclass
class Slip:
    """A topology with one mistake."""

    kind: str
    subject: dict  # the edited object as it was, or the added policy
    detail: str  # the edited setting, or the new value
    topology: Topology

    def __str__(self):
        subject = self.subject.get("name") or "{source} to {destination}".format(**self.subject)
        return f"{self.topology.name}: {self.kind} {subject} {self.detail}".rstrip()


def misspelt(text):
    """Double the first letter of a name, key or pattern, or add a letter if there is none."""
    edited, count = re.subn("[a-wyz]", r"\g<0>\g<0>", text, count=1)  # "x-" stays
    return edited if count else f"{text}a"


def _settings_member(subject):
    return "definition" if "definition" in subject else "arguments"


def _setting_edits(subject):
    """Yield (kind, detail, changed members) for the arguments or the definition of an object."""
    member = _settings_member(subject)
    settings = subject[member]
    for key, value in settings.items():
        others = {other: settings[other] for other in settings if other != key}
        yield "drop setting", key, {member: others}
        yield "misspell setting", key, {member: {**others, misspelt(key): value}}
        if isinstance(value, str):
            yield "misspell value", key, {member: {**others, key: misspelt(value)}}
        if key == ALTERNATE:
            yield "empty alternate", "", {member: {**others, key: ""}}


def _neighbours(subject, siblings):
    """Return the objects just before and after one of the siblings."""
    index = siblings.index(subject)
    return siblings[:index][-1:] + siblings[index + 1:][:1]


def _pasted_edits(subject, objects):
    """Yield (kind, detail, changed members) for an object that keeps a value of its neighbour.

    Siblings have the same setting, or are bindings of the same exchange.
    """
    member = _settings_member(subject)
    for key in subject[member]:
        if key.endswith((DLX, DLK)):
            siblings = [each for each in objects if key in each[member]]
            for value in sorted({each[member][key] for each in _neighbours(subject, siblings)}):
                yield "paste value", f"{key} '{value}'", {member: {**subject[member], key: value}}
    for key in ("routing_key", "pattern"):
        if key in subject:
            siblings = [each for each in objects if each.get("source") == subject.get("source")]
            for each in _neighbours(subject, siblings):
                yield f"paste {key}", f"'{each[key]}'", {key: each[key]}


def _member_edits(section, subject, definitions):
    """Yield (kind, detail, changed members) for the other members of an object."""
    for member in ("name", "source", "destination", "routing_key", "pattern"):
        if member in subject:
            detail = f"({SECTIONS[section]})" if member == "name" else ""
            yield f"misspell {member}", detail, {member: misspelt(subject[member])}
    if section == "exchanges":
        for kind in ("direct", "topic", "fanout", "headers"):
            yield "change type", kind, {"type": kind}
    if section == "bindings":
        for queue in definitions["queues"]:
            yield "rebind", queue["name"], {"destination": queue["name"],
                                            "destination_type": "queue"}
    if section == "policies":
        yield "widen pattern", "", {"pattern": subject["pattern"].rstrip("$")}
        for kind in ("queues", "exchanges", "all", "classic_queues", "quorum_queues"):
            yield "change apply-to", kind, {"apply-to": kind}
        for priority in _priorities(definitions):
            yield "change priority", str(priority), {"priority": priority}


def _priorities(definitions):
    """Return the default priority, each priority in use, and a higher one than those in use."""
    used = {each["priority"] for each in definitions["policies"]}
    return sorted({0, *used, max(used, default=-1) + 1})


def _without(right, section, index):
    """Return a topology without an object and its bindings. A misspelt name leaves the bindings."""
    edited = copy.deepcopy(right)
    dropped = SECTIONS[section], edited.definitions[section].pop(index).get("name")
    edited.definitions["bindings"] = [
        each for each in edited.definitions["bindings"]
        if dropped not in (("exchange", each["source"]),
                           (each["destination_type"], each["destination"]))]
    return edited


def derive(right):
    """Yield every slip of a topology."""
    for section, noun in SECTIONS.items():
        for index, subject in enumerate(right.definitions[section]):
            yield Slip(f"drop {noun}", subject, "", _without(right, section, index))
            for kind, detail, members in (*_setting_edits(subject),
                                          *_pasted_edits(subject, right.definitions[section]),
                                          *_member_edits(section, subject, right.definitions)):
                edited = copy.deepcopy(right)
                edited.definitions[section][index].update(members)
                if edited != right:
                    yield Slip(kind, subject, detail, edited)

    for priority in _priorities(right.definitions):
        for definition in CATCH_ALL:
            added = policy("everything", ".*", priority, definition, "all")
            edited = copy.deepcopy(right)
            edited.definitions["policies"].append(added)
            yield Slip("add policy", added, f"{', '.join(definition)} at {priority}", edited)

    for name, entry in right.entries.items():
        for key in ("exchange_name", "routing_key"):
            edited = copy.deepcopy(right)
            edited.entries[name][key] = misspelt(entry[key])
            yield Slip("misspell entry", {"name": name}, key, edited)
