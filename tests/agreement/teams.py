"""Two teams that meet at the exchange `events`: the neighbour's objects, our files and our edits.

Our files are a dictionary of sections, as in table.py: "broker", "events" for the settings of that
exchange, and our queues by their names. Our queue `mail` subscribes to the key `paid`.
"""

import json
from dataclasses import dataclass, field

from harness.fixture import entry

import table

THEIR_OWNER = "accounts"
DELAY = 100  # milliseconds: the shortest that an entry may have
PLAIN = {"type": "direct", "auto_delete": False, "arguments": {}}  # the exchange of an entry
HEADERS = {"region": "north"}  # of every event


def binding(source, destination, key="", kind="queue", **arguments):
    return {"source": source, "destination": destination, "destination_type": kind,
            "routing_key": key, "arguments": arguments}


@dataclass
class Neighbour:
    """What the other team has declared. Its queue is `ledger`."""

    events: dict = field(default_factory=dict)  # how that exchange differs from PLAIN
    bindings: list = field(default_factory=list)  # made by hand, as are both of their ends
    entries: str = ""  # a file that lilyq deploys
    types: tuple = ("direct", "topic")  # of `events`, with which `ledger` keeps its messages
    policy: dict = None  # the definition of a policy for `events`

    @property
    def exchange(self):
        return PLAIN | self.events


def with_entry(key, owner=None):
    return Neighbour(entries=f"[broker]\nowner = {owner}\n" * bool(owner) + entry(
        "ledger", exchange_name="events", routing_key=key, retry_attempts=1,
        retry_backoff_millis=DELAY))


def with_queue(kind, key, types=Neighbour.types, **arguments):
    return Neighbour({"type": kind}, [binding("events", "ledger", key, **arguments)], types=types)


def with_relay(kind, key, types=Neighbour.types):
    return Neighbour({"type": kind}, [binding("events", "relay", key, "exchange"), RELAYED],
                     types=types)


RELAYED = binding("relay", "ledger")  # from a fanout exchange
ALTERNATE = {"alternate-exchange": "relay"}
NEIGHBOURS = {
    "owned entry": with_entry("booked", THEIR_OWNER),
    "owned entry, same key": with_entry("paid", THEIR_OWNER),
    "entry": with_entry("booked"),
    "entry, same key": with_entry("paid"),
    "queue": with_queue("direct", "booked"),
    "queue, same key": with_queue("direct", "paid"),
    "exact topic": with_queue("topic", "booked"),
    "wildcard": with_queue("topic", "#", ("topic",)),
    "fanout": with_queue("fanout", "", ("fanout",)),
    "headers": with_queue("headers", "", ("headers",), **HEADERS),
    "bound exchange, same key": with_relay("direct", "paid"),
    "bound exchange, wildcard": with_relay("topic", "*", ("topic",)),
    "queue behind our exchange": Neighbour(
        bindings=[binding("events", "post", "booked", "exchange"),
                  binding("post", "ledger", "booked")]),
    "alternate exchange": Neighbour({"arguments": ALTERNATE}, [RELAYED]),
    "alternate exchange by policy": Neighbour(bindings=[RELAYED], policy=ALTERNATE),
    "only an exchange": Neighbour(),
    "only an auto-delete exchange": Neighbour({"auto_delete": True}),
}


@dataclass
class Form:
    """How our files subscribe to `events`."""

    has_entries: bool  # otherwise the definitions file has the queues
    binds: str = None  # what the files bind to `events`, if they do not declare that exchange
    by_hand: bool = False  # the files lack that binding
    in_section: bool = False  # [bindings:NAME] has that binding, and no definitions file


FORMS = {
    "entries": Form(True),
    "entries, bound by hand": Form(True, "queue", by_hand=True),
    "entries, bound by a section": Form(True, "queue", in_section=True),
    "definitions": Form(False),
    "definitions that only bind": Form(False, "queue"),
    "both, queue bound": Form(True, "queue"),
    "both, exchange bound": Form(True, "exchange"),
}


@dataclass
class Edit:
    """A change of our files."""

    change: dict
    given: dict = field(default_factory=dict)  # how the earlier files differ from the usual ones
    only_adds: bool = False  # so that apply can deploy it


MAIL = {"exchange_name": "events", "routing_key": "paid"}
NEWS = {"exchange_name": "shop", "routing_key": "news"}
EDITS = {
    "first deployment": Edit({"mail": MAIL, "news": NEWS}, {"mail": None, "news": None}, True),
    "add a subscriber": Edit({"mail": MAIL}, {"mail": None}, True),
    "remove": Edit({"mail": None}),
    "retire": Edit({"mail": None, "broker": {"retire": "mail"}}),
    "leave the key": Edit({"mail": {"routing_key": "sent"}}),
    "take the key": Edit({"mail": MAIL}, {"mail": {"routing_key": "sent"}}),
    "leave the exchange": Edit({"mail": {"exchange_name": "shop"}}),
    "join the exchange": Edit({"mail": MAIL}, {"mail": {"exchange_name": "shop"}}),
    "rename": Edit({"mail": None, "letters": MAIL | {"renamed_from": "mail"}}),
    "new delay": Edit({"mail": {"retry_backoff_millis": DELAY + 1}}, only_adds=True),
    "first retries": Edit({"mail": {"retry_attempts": 1}}, {"mail": {"retry_attempts": 0}}, True),
    "no more retries": Edit({"mail": {"retry_attempts": 0}}),
    "new argument": Edit({"mail": {"limit": 500}}),
    "plain direct exchange": Edit({"events": PLAIN}),
    "topic exchange": Edit({"events": {"type": "topic"}}),
}


def versions(neighbour, edit, owner):
    """Return our files before and after an edit."""
    old = table.changed({}, {"broker": {"owner": owner}, "events": neighbour.exchange,
                             "mail": MAIL, "news": NEWS}, edit.given)
    return old, table.changed(old, edit.change)


def queues(files):
    """Return the keys of each of our queues, by its name."""
    return {name: {"limit": 1000, "retry_attempts": 1, "retry_backoff_millis": DELAY} | keys
            for name, keys in files.items() if name not in ("broker", "events")}


def declared_events(files, form):
    """Return the settings with which the files declare `events`, or None if they do not."""
    if form.binds or all(keys["exchange_name"] != "events" for keys in queues(files).values()):
        return None
    return PLAIN if form.has_entries else files["events"]


def as_entries(files, form):
    """Return the text of the entries, and the definitions that bind them to `events`."""
    text = "[broker]\n" + "".join(f"{key} = {value}\n" for key, value in files["broker"].items())
    bindings = []
    for name, keys in queues(files).items():
        if form.binds and keys["exchange_name"] == "events":
            # `shop` stays when `mail` is removed, and `post` leaves the files with it.
            keys["exchange_name"] = "shop" if form.binds == "queue" else "post"
            bindings.append(binding("events", name if form.binds == "queue" else "post",
                                    keys["routing_key"], form.binds))
        text += entry(name, **keys)
    return text, {"exchanges": [{"name": "spare", "type": "topic"}], "bindings": bindings}


def as_definitions(files, form):
    """Return definitions whose retries return through the default exchange."""
    document = {f"lilyq_{key}": [value] if key == "retire" else value
                for key, value in files["broker"].items()}
    document |= {"exchanges": [{"name": "shop"} | PLAIN], "queues": [], "bindings": []}
    if events := declared_events(files, form):
        document["exchanges"].append({"name": "events"} | events)
    for name, keys in queues(files).items():
        document["queues"].append({"name": name, "arguments": {"x-max-length": keys["limit"]}}
                                  | {key: keys[key] for key in keys.keys() & {"renamed_from"}})
        document["bindings"].append(binding(keys["exchange_name"], name, keys["routing_key"]))
        if keys["retry_attempts"]:
            # A rename keeps the delay queue, which a run without an owner could not delete.
            stem, delay = keys.get("renamed_from", name), keys["retry_backoff_millis"]
            document["queues"].append({"name": f"{stem}.wait.{delay}", "arguments": {
                "x-message-ttl": delay, "x-dead-letter-exchange": "",
                "x-dead-letter-routing-key": name}})
    return document


def write(files, form, directory):
    """Write our files, and return their names."""
    if form.has_entries:
        text, routes = as_entries(files, form)
        texts = {"shop.ini": text}
        if form.in_section:
            texts["shop.ini"] += "".join(
                f"[bindings:{each['destination']}]\nexchange_name = {each['source']}\n"
                f"routing_keys = {each['routing_key']}\n" for each in routes["bindings"])
        elif form.binds and not form.by_hand:
            texts["routes.json"] = json.dumps(routes)
    else:
        texts = {"shop.json": json.dumps(as_definitions(files, form))}
    for name, text in texts.items():
        (directory / name).write_text(text)
    return list(texts)
