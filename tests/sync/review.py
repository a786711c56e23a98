"""Plays the seeds of review.t side by side. Prints TAP.

The broker's import makes the first state, and its API shows both states, so lilyq's own
comparison has no say in what has changed.
"""

import collections
import contextlib
import copy
import json
import random
import re
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor

from harness import broker, tap
from harness.edits import binding, exchange, policy, queue
from harness.fixture import fixture
from harness.seeded import Verdict, parse_arguments, report, summarize

import views

VHOST = "VHOST"  # stands for the seed's virtual host, also in the names of users
PASSWORD = "drawn-secret"
PARTS = {"exchange": "exchanges", "queue": "queues", "binding": "bindings", "policy": "policies"}
SUFFIXES = ["", "", ".v1", " b", "-ü", "*c*", "<i>", "|`d"]
# No value drops a message, and none is that of two keys.
ARGUMENTS = {"x-queue-type": ["classic", "quorum"], "x-max-length": [50001, 50002],
             "x-max-length-bytes": [100000001, 100000002], "x-message-ttl": [86400001, 86400002],
             "x-overflow": ["drop-head", "reject-publish"], "x-dead-letter-exchange": ["dlx"],
             "x-single-active-consumer": [True], "note": ["blue", 77]}
KEYS = {"max-length": [70001, 70002], "max-length-bytes": [200000001, 200000002],
        "expires": [172800001, 172800002], "delivery-limit": [31, 32]}
# What a new object need not show.
DEFAULTS = {"durable": True, "auto_delete": False, "internal": False, "type": "direct",
            "x-queue-type": "classic", "apply-to": "all", "priority": 0}
MESSAGES = 3


class Scenario:
    """A file, its edit, and the options of sync. Every third seed has a whole file."""

    def __init__(self, seed):
        self.seed, self.rng = seed, random.Random(f"review {seed}")
        self.is_whole = seed % 3 == 0
        self.work = [f"work{number}{self.rng.choice(SUFFIXES)}" for number in range(3)]
        self.old = {
            "exchanges": [exchange("inbound", "topic"), exchange("dlx", "fanout"),
                          exchange("events", "direct"), exchange("spare", "topic")],
            "queues": [queue("parked", "classic"), queue("retired", "classic"), *(
                queue(name, None, **self.some(ARGUMENTS)) for name in (*self.work, "mail"))],
            "bindings": [binding("dlx", "parked"), binding("inbound", "retired", "rk.retired"),
                         binding("inbound", "spare", "rk.spare", kind="exchange"),
                         binding("events", self.work[0], "rk.event"),
                         *(binding("inbound", name, f"rk_{name[:5]}.{end}")
                           for name in (*self.work, "mail") for end in ("kept", "former"))],
            "policies": [policy("caps", "^parked$", {"max-length": 70001, **self.some(KEYS)}),
                         policy("unused", "^nothing$", {"max-length": 70003})]}
        self.named(self.old, "queues", self.work[0])["arguments"]["x-dead-letter-exchange"] = "dlx"
        self.options = ["--owns-vhost"] if seed % 3 == 1 else ["--against", "old.json"]
        self.options.append("--expect=0-99")  # an edit may take a backlog's dead-letter route
        self.options.append("--ignore=LQ040:parked")  # or let its dead-letter queue expire
        self.present_options = []  # that a steps file cannot give
        self.renames = {}
        if self.is_whole:
            self.options.append("--whole-file")
            self.old |= {"vhosts": [{"name": VHOST}], "users": [], "permissions": []}
            self.old["parameters"] = [
                {"component": "vhost-limits", "name": "limits", "value": {"max-queues": 901}}]
            for name in "app", "former":
                self.add_user(self.old, name, "management")
        self.new = copy.deepcopy(self.old)
        self.edits = self.rng.sample(EDITS, self.rng.randint(3, 7))
        self.edits += self.rng.sample(RECORD_EDITS, self.rng.randint(2, 4)) * self.is_whole
        for edit in self.edits:
            edit(self, self.new)

    def __str__(self):
        words = [edit.__name__.replace("_", " ") for edit in self.edits]
        return f"seed {self.seed}: {', '.join(words)}; {' '.join(self.options)}"

    def some(self, choices):
        return {key: self.rng.choice(values) for key, values in choices.items()
                if self.rng.random() < 0.4}

    def vary(self, table, choices):
        """Set, change or remove several keys."""
        for key in self.rng.sample(list(choices), self.rng.randint(2, 3)):
            others = [value for value in choices[key] if value != table.get(key)]
            table.pop(key, None)
            if others and self.rng.random() < 0.7:
                table[key] = self.rng.choice(others)

    @staticmethod
    def named(document, part, name):
        return next(item for item in document[part] if item["name"] == name)

    @staticmethod
    def add_user(document, name, tag):
        document["users"].append({"name": f"{VHOST}-{name}", "password": PASSWORD, "tags": [tag]})
        document["permissions"].append({"user": f"{VHOST}-{name}", **{
            right: f"^{name}_{right}" for right in ("configure", "write", "read")}})

    def text(self, document, vhost):
        return json.dumps({
            part: items if part in ("users", "vhosts") else [
                {**item, "vhost": VHOST} for item in items]
            for part, items in document.items()}).replace(VHOST, vhost)


def drop(document, word):
    """Remove every object that has the word in a name or key."""
    for part, items in document.items():
        document[part] = [item for item in items if word not in str(item)]


def change_queues(scenario, new):
    for name in scenario.rng.sample(scenario.work, 2):
        scenario.vary(scenario.named(new, "queues", name)["arguments"], ARGUMENTS)


def remove_dead_letter_exchange(scenario, new):
    arguments = scenario.named(new, "queues", scenario.work[0])["arguments"]
    arguments.pop("x-dead-letter-exchange", None)
    arguments["x-max-length"] = 50003


def add_objects(scenario, new):
    name = f"added{scenario.rng.choice(SUFFIXES)}"
    new["exchanges"].append({**exchange("sorter", "headers"),
                             "arguments": {"alternate-exchange": "dlx"}})
    new["queues"].append(queue(name, None, **scenario.some(ARGUMENTS)))
    new["bindings"] += [binding("sorter", name, "", {"x-match": "any", "region": "north"}),
                        binding("inbound", "sorter", "rk.sorted", kind="exchange")]


def move_bindings(scenario, new):
    for item in new["bindings"]:
        if item["routing_key"].endswith("former") and scenario.rng.random() < 0.7:
            item["routing_key"] = item["routing_key"].replace("former", "later")


def remove_objects(scenario, new):
    for name in scenario.rng.sample(["retired", "spare", "unused"], 2):
        drop(new, name)


def change_policy(scenario, new):
    item = scenario.named(new, "policies", "caps")
    scenario.vary(item["definition"], KEYS)
    item["definition"].setdefault("max-length", 70004)
    item |= scenario.some({"priority": [13], "pattern": ["^parked"], "apply-to": ["all"]})


def add_policy(scenario, new):
    new["policies"].append({**policy("bounds", "^(added|idle)", {
        "max-length": 70005, **scenario.some(KEYS)}), "priority": 14})


def rename_queue(scenario, new):
    item = scenario.named(new, "queues", "mail")
    scenario.renames["mail"] = item["name"] = f"post{scenario.rng.choice(SUFFIXES)}"
    scenario.vary(item["arguments"], ARGUMENTS)
    for each in new["bindings"]:
        if each["destination"] == "mail":
            each["destination"] = item["name"]
    scenario.options.append(f"--rename=mail={item['name']}")


def replace_exchange(scenario, new):
    scenario.named(new, "exchanges", "events").update(
        type="topic", **scenario.some({"internal": [True], "arguments": [{"note": "green"}]}))
    scenario.present_options.append("--publishers-stopped")


def add_administrator(scenario, new):
    scenario.add_user(new, "root", "administrator")


def change_tags(_, new):
    new["users"][0]["tags"] = ["monitoring", "policymaker"]


def change_permission(_, new):
    new["permissions"][0] |= {"write": "^more_written", "read": "^more_seen"}


def change_limits(_, new):
    new["parameters"][0]["value"] = {"max-queues": 902, "max-connections": 903}


def remove_user(_, new):
    drop(new, f"{VHOST}-former")


EDITS = [change_queues, remove_dead_letter_exchange, add_objects, move_bindings, remove_objects,
         change_policy, add_policy, rename_queue, replace_exchange]
RECORD_EDITS = [add_administrator, change_tags, change_permission, change_limits, remove_user]


def flat(item):
    """Return an object's members, with those of its tables among them."""
    values = {}
    for key, value in (item or {}).items():
        values |= flat(value) if isinstance(value, dict) else {key: value}
    return values


def described(kind, item):
    """Return the (kind, names...) of an object of the definitions format, and its values."""
    values = flat(item)
    for key in "vhost", "type" * (kind == "queue"):  # 4.3 has the type of a queue twice
        values.pop(key, None)
    if kind == "binding":
        del values["destination_type"]
        ends = [values.pop(key) for key in ("destination", "source", "routing_key")]
        return (kind, *ends), values
    implied = {"queue": {"x-queue-type": "classic"}, "exchange": {"internal": False}}
    return (kind, values.pop("name")), {**implied.get(kind, {}), **values}


def snapshot(vhost):
    found = broker.api("GET", f"definitions/{vhost}")
    state = dict(described(kind, item) for kind, part in PARTS.items() for item in found[part]
                 if not (kind != "policy" and re.fullmatch(
                     r"lilyq\.migrate\.[0-9a-f]+", item.get("source", item.get("name")))))
    for user in broker.api("GET", "users"):
        if user["name"].startswith(vhost):
            state["record", "user", user["name"]] = {"tags": user["tags"]}
    for item in broker.api("GET", f"vhosts/{vhost}/permissions"):
        state["record", "permission", item["user"]] = {
            right: item[right] for right in ("configure", "write", "read")}
    for item in broker.api("GET", f"vhost-limits/{vhost}"):
        state |= {
            ("record", "limit", key): {"value": count} for key, count in item["value"].items()}
    return state


def differences(before, after, renames):
    """Return (identity, values before, values after) for each object that has changed."""
    found = {name: (before.get(name), after.get(name)) for name in {*before, *after}
             if before.get(name) != after.get(name)}
    for old, new in renames.items():
        found["queue", old, new] = found.pop(("queue", old))[0], found.pop(("queue", new))[1]
    return [(identity, *found[identity]) for identity in sorted(found)]


def facts(old, new):
    """Return the series of words that a reviewer must see: a key, and its values."""
    if old is None:
        return [(key, value) for key, value in new.items() if DEFAULTS.get(key) != value]
    # A classic queue may have no type.
    return [(key, *(side[key] for side in (old, new) if side.get(key, "classic") != "classic"))
            for key in {**old, **new} if old.get(key) != new.get(key)] if new else []


def is_about(passage, identity):
    kind, *names = identity
    if kind == "record":
        return re.search(names.pop(0), passage) and views.shows(passage, *names)
    return all(views.shows(passage, name) for name in names)


def hidden(changed, passages, is_ordered=True):
    """Yield what no single passage about the object shows."""
    for identity, old, new in changed:
        # A limit is a number, whose member needs no name.
        series = [(key.removeprefix("x-") * (key != "value"), *values)
                  for key, *values in facts(old, new)]
        if not is_ordered:
            series = [(word,) for words in series for word in words]
        lacks = [[words for words in series if not views.shows(passage, *words)]
                 for passage in passages if is_about(passage, identity)]
        if not lacks or all(lacks):
            yield f"{identity}: {min(lacks, key=len) if lacks else 'it is not named'}"


def untrue(changes, changed, before, after):
    """Yield where the "changes" of the JSON are not exactly the broker's."""
    def count(states, sign):
        balance.update({json.dumps(state, sort_keys=True): sign for state in states})

    balance = collections.Counter()
    count(before.items(), 1)
    count(after.items(), -1)
    records = [each for each in changed if each[0][0] == "record"]
    for identity, old, new in records:
        count([(identity, old)] * bool(old), -1)
        count([(identity, new)] * bool(new), 1)
    for change in changes:
        kind, sides = change["kind"], (change["before"], change["after"])
        if change["action"] == "keep":
            yield f"the run was to leave nothing behind: {change}"
        elif kind == "record":
            matches = [each for each in records if is_about(change["name"], each[0]) and all(
                bool(real) == bool(listed) and (real or {}).items() <= flat(listed).items()
                for real, listed in zip(each[1:], sides))]
            records = [each for each in records if each not in matches[:1]]
            yield from [f"it has not happened: {change}"] * (not matches)
        else:
            old, new = ([described(kind, side)] if side else [] for side in sides)
            count(old, -1)
            count(new, 1)
            if (old == new or change["name"] != (new or old)[0][0][1] or (not old, not new)
                    != (change["action"] == "create", change["action"] == "delete")):
                yield f"its action, name and states disagree: {change}"
    yield from (f"it is not listed: {each}" for each in records)
    yield from (f"the list is off by {number:+} for {state}"
                for state, number in balance.items() if number)


def play(scenario, test):
    """Yield (check, problem)."""
    vhost = test.vhost.name
    for name, document in ("old.json", scenario.old), ("new.json", scenario.new):
        test.file.with_name(name).write_text(scenario.text(document, vhost))
    broker.api("POST", "definitions", json.loads(scenario.text(scenario.old, vhost)))
    # Messages that can expire must keep their dead-letter route, or sync refuses.
    filled = [name for name in (*scenario.work, "mail")
              if "x-message-ttl" not in scenario.named(scenario.old, "queues", name)["arguments"]]
    for name in filled:
        test.fill(range(MESSAGES), "", name)
    before = snapshot(vhost)
    arguments = [*scenario.options, *scenario.present_options, "new.json"]
    dry = {form: test.lilyq.run("sync", "-n", "-o", form, *arguments)
           for form in ("text", "markdown", "json")}
    yield from ((f"{form} status", result) for form, result in dry.items() if result.status != 3)
    if snapshot(vhost) != before:
        yield "dry run", "it has changed the broker"
    if dry["json"].status != 3:
        return
    test.file.with_name("steps.json").write_text(dry["json"].stdout)
    command = ("sync", "--steps", "steps.json", *arguments)
    if (result := test.lilyq.run(*command)).status != 0:
        yield "run", result
        return
    after = snapshot(vhost)
    changed = differences(before, after, scenario.renames)

    yield from ((f"{form} notes", each) for form in ("text", "markdown")
                for each in views.unreadable(dry[form].stdout))
    listed = views.blocks(dry["text"].stdout)
    yield from (("text hides", each) for each in hidden(changed, listed))
    yield from (("text invents", block) for block in listed
                if not any(is_about(block, identity) for identity, *_ in changed))
    if dry["markdown"].status == 3:
        # Whatever the layout is, an object's values are near its name.
        text = views.rendered(dry["markdown"].stdout)
        passages = [text[at:at + 800] for at in range(0, len(text), 100)]
        yield from (("markdown hides", each) for each in hidden(changed, passages))
    document = json.loads(dry["json"].stdout)
    by_name = collections.defaultdict(str)
    for item in document["steps"] + document.get("changes", []):
        by_name[item["name"]] += json.dumps(item, ensure_ascii=False)
    yield from (("json hides", each) for each in hidden(changed, by_name.values(), False))
    if "changes" not in document:
        yield "json changes", "the member is missing"
    else:
        yield from (("json changes", each)
                    for each in untrue(document["changes"], changed, before, after))
    yield from (("password", form) for form in dry if PASSWORD in dry[form].stdout)

    result, written = views.recorded(test, *command)
    if result.status != 0 or written or snapshot(vhost) != after:
        yield "second run", f"{result}\n{written}"
    for name in filled:
        if (numbers := test.take(scenario.renames.get(name, name))) != list(range(MESSAGES)):
            yield "messages", f"{name} has {numbers}"


def judge(scenario):
    try:
        with fixture() as test:
            try:
                problems = list(play(scenario, test))
            finally:
                for name in "app", "former", "root":
                    with contextlib.suppress(broker.SetupError):
                        broker.api("DELETE", f"users/{test.vhost.name}-{name}")
    except Exception:  # fails this seed, and lets the others finish
        problems = [("harness", traceback.format_exc())]
    return Verdict(scenario, "not as reviewed" if problems else "as reviewed", problems, [])


def main():
    options = parse_arguments(jobs=4)
    scenarios = [Scenario(seed) for seeds in options.seeds or [range(1, 9)] for seed in seeds]
    if options.list:
        print(*scenarios, sep="\n")
        return 0
    tap.plan(len(scenarios))
    verdicts = []
    with ThreadPoolExecutor(options.jobs) as pool:
        for verdict in pool.map(judge, scenarios):
            verdicts.append(verdict)
            report(verdict, options.verbose)
    summarize(verdicts, outcomes=())
    return int(any(verdict.problems for verdict in verdicts))


if __name__ == "__main__":
    sys.exit(main())
