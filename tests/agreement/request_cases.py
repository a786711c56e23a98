"""Limits the management requests of runs with drift by those without. Prints TAP."""

import collections
import json
import re
import sys
import time

from harness import broker, relay
from harness.fixture import entry, run_cases
from harness.migrations import definitions, queue
from harness.program import DONE, DRIFT, REFUSED

NAMES = [f"q{number}" for number in range(40)]
# The messages and the consumers of the queues that have any.
COUNTS = {"q1": (2, 0), "q2": (3, 0), "q3": (4, 1)}

# `counted` is how many of the names may need counts.
Drift = collections.namedtuple("Drift", "counted added changed removed strays", defaults=[()] * 4)
DRIFTS = {"added": Drift(0, added=["new"]),
          "changed": Drift(1, changed=["q1"]),
          "removed": Drift(1, removed=["q2"]),
          "removed and busy": Drift(1, removed=["q3"]),
          "stray binding": Drift(1, strays=["q4"]),
          "together": Drift(3, ["new"], ["q1"], ["q2"], ["q4"])}

TOPOLOGY, COUNT_LIST, ONE_QUEUE, OTHER = "topology", "list with counts", "one queue", "other"
MORE_OTHERS = 3  # the shovels, the number of queues, and the default queue type


def kind_of(path):
    if path.endswith("page_size=1"):
        return OTHER
    if re.match(r"queues/[^/?]+/", path):
        return ONE_QUEUE
    has_counts = "disable_stats" not in path or broker.TOTALS_PARAMETER in path
    if path.startswith("queues") and has_counts:
        return COUNT_LIST
    if re.match(r"definitions|exchanges|queues|bindings|(operator-)?policies", path):
        return TOPOLOGY
    return OTHER


class Shop:
    """A deployed topology with backlogs and a consumer, and a user who compares it."""

    def __init__(self, test, form, tag, more_queues=()):
        self.test = test
        self.more_queues = more_queues
        self.has_entries = form == "entries"
        self.user = f"{test.vhost.name}-user"
        test.vhost.put_user(self.user, broker.setting("PASSWORD"), tag)
        broker.api("PUT", f"permissions/{test.vhost.name}/{self.user}",
                   dict.fromkeys(("configure", "write", "read"), ".*"))
        accepted = (f"--ignore=LQ047:{each['name']}" for each in more_queues)
        test.lilyq.require("apply", "--owner", "shop", *accepted, self.write(Drift(0)))
        for name, (messages, _) in COUNTS.items():
            test.fill(range(messages), key=name)
        test.vhost.channel.basic_qos(prefetch_count=1)
        test.vhost.channel.basic_consume("q3", lambda *_: None)
        broker.wait_until(self.has_statistics, "the API has all counts")

    def has_statistics(self):
        vhost = self.test.vhost.name
        return (all((each.get("messages"), each.get("consumers"))
                    == COUNTS.get(each["name"], (0, 0))
                    for each in broker.api("GET", f"queues/{vhost}"))
                and broker.api("GET", f"consumers/{vhost}")
                and broker.api("GET", f"vhosts/{vhost}").get("messages")
                == sum(messages for messages, _ in COUNTS.values()))

    def write(self, drift):
        """Write the file that has drifted so, and return its name."""
        names = [name for name in (*NAMES, *drift.added) if name not in drift.removed]
        if self.has_entries:
            file, text = "shop.ini", "".join(
                entry(name, message_ttl_ms="2d" if name in drift.changed else "1d")
                for name in names)
        else:
            file, text = "shop.json", json.dumps(definitions(
                *self.more_queues,
                *(queue(name, message_ttl=86400000 + (name in drift.changed)) for name in names)))
        self.test.file.with_name(file).write_text(text)
        return file

    def run(self, command, drift, status):
        """Return the JSON of a run, and the paths that it has asked for by their kind."""
        lilyq, channel, sent = self.test.lilyq, self.test.vhost.channel, []
        for name in drift.strays:
            channel.queue_bind(name, "shop", "stray")
        with relay.Relay(broker.setting("API_PORT"), relay.Watch, sent.append) as api:
            lilyq.ports["API_PORT"] = api.port
            result = lilyq.run(command, "-o", "json", "--owner", "shop", "--username", self.user,
                               self.write(drift))
        for name in drift.strays:
            channel.queue_unbind(name, "shop", "stray")
        assert result.status == status, result
        paths = collections.defaultdict(list)
        for path in re.findall(r"[A-Z]+ /api/(\S+) HTTP", b"".join(sent).decode()):
            # lilyq polls until the API shows its AMQP connection, so timing decides on these.
            if not path.startswith("connections"):
                paths[kind_of(path)].append(path)
        return json.loads(result.stdout), paths


def assert_few_more(label, paths, idle, queues=0, lists=0):
    """Beyond the `idle` requests, a run may count so many queues, or read so many lists."""
    assert idle[TOPOLOGY] and sorted(paths[TOPOLOGY]) == sorted(idle[TOPOLOGY]), (label, paths)
    assert len(set(paths[TOPOLOGY])) == len(paths[TOPOLOGY]), (label, paths[TOPOLOGY])
    for kind, limit in ((COUNT_LIST, max(lists, len(idle[COUNT_LIST]))), (ONE_QUEUE, 2 * queues),
                        (OTHER, len(idle[OTHER]) + MORE_OTHERS)):
        assert len(paths[kind]) <= limit, (label, f"{kind}: over {limit}", paths[kind])


def assert_counts(document, drift):
    """Each removed queue has its counts, and no finding has wrong ones."""
    found = {each["name"]: (each["messages"], each.get("consumers"))
             for each in document["findings"] if each["resource"] == "queue" and "messages" in each}
    wanted = {name: COUNTS.get(name, (0, 0)) for name in (*found, *drift.removed)}
    assert found == wanted, f"the findings have the counts {found}, not {wanted}"


def drift_costs_few_requests(test, form, tag):
    shop = Shop(test, form, tag)
    _, in_sync = shop.run("diff", Drift(0), DONE)
    _, idle = shop.run("apply", Drift(0), DONE)
    assert not idle[COUNT_LIST], idle
    # Only the sums of the virtual host, which this tag does not show, spare entries the lists.
    assert not in_sync[COUNT_LIST] or (form, tag) == ("entries", "management"), in_sync
    for label, drift in DRIFTS.items():
        document, paths = shop.run("diff", drift, DRIFT)
        assert_counts(document, drift)
        assert_few_more(f"diff, {label}", paths, in_sync,
                        queues=drift.counted * (2 if shop.has_entries else 1))
        if drift.changed:
            _, paths = shop.run("apply", drift, REFUSED)
            # It may list the queues last, to find the lock of a run that causes the conflict.
            if paths[TOPOLOGY][-1].startswith("queues/"):
                paths[TOPOLOGY].pop()
            assert_few_more(f"apply, {label}", paths, idle)
    many = Drift(20, removed=NAMES[:20])
    document, paths = shop.run("diff", many, DRIFT)
    assert_counts(document, many)
    assert_few_more("diff, half removed", paths, in_sync, lists=2)


def sources_of_dead_letters_are_counted(test):
    """Whether a leftover binding may go depends on the messages that can still need it."""
    sources = [queue("near", dead_letter_exchange="shop", dead_letter_routing_key="stray"),
               queue("far", dead_letter_exchange="", dead_letter_routing_key="near"),
               queue("keyless", dead_letter_exchange="shop"),
               queue("unrelated", dead_letter_exchange="", dead_letter_routing_key="q9")]
    shop = Shop(test, "definitions", "administrator", sources)
    _, paths = shop.run("diff", DRIFTS["stray binding"], DRIFT)
    counted = {re.split("[/?]", path)[2] for path in paths[ONE_QUEUE]}
    assert counted == {"q4", "near", "far", "keyless"}, paths


def quorum_queues_are_listed_twice(test):
    """One list has the statistics and limits, and the other the states and totals."""
    test.file.write_text("".join(entry(name, queue_type="quorum") for name in NAMES[:2]))
    test.lilyq.require("apply", "--policies", test.file)
    sent = []

    def lists_of_diff():
        sent.clear()
        with relay.Relay(broker.setting("API_PORT"), relay.Watch, sent.append) as api:
            test.lilyq.ports["API_PORT"] = api.port
            test.lilyq.require("diff", "--policies", test.file)
        paths = re.findall(r"GET /api/(\S+) HTTP", b"".join(sent).decode())
        return [path for path in paths if kind_of(path) == COUNT_LIST]

    # The first run is before the new queues have statistics, unless the machine is slow.
    for lists in lists_of_diff(), lists_of_diff():
        assert len(lists) == 2, lists


def many_new_policies_are_all_set(test, loses_a_write):
    """A policymaker sets each policy once, and repeats a write that has not arrived."""
    user, puts, lost = f"{test.vhost.name}-user", [], []
    test.vhost.put_user(user, broker.setting("PASSWORD"), "policymaker")
    broker.api("PUT", f"permissions/{test.vhost.name}/{user}",
               dict.fromkeys(("configure", "write", "read"), ".*"))
    test.file.write_text("".join(entry(name, queue_type="quorum") for name in NAMES[:16]))

    class Counting(relay.Link):
        def forward(self, side, data):
            if data.startswith(b"PUT /api/policies/"):
                puts.append(self)
                if loses_a_write and data.split()[1].endswith(b"once%3Aq3") and not lost:
                    lost.append(self)
                    data = b"no request\r\n\r\n"
            return super().forward(side, data)

    with relay.Relay(broker.setting("API_PORT"), Counting) as api:
        test.lilyq.ports["API_PORT"] = api.port
        test.lilyq.require("apply", "--policies", "--username", user, test.file)
    names = {each["name"] for each in broker.api("GET", f"policies/{test.vhost.name}")}
    assert names >= {f"lilyq-at-least-once:{name}" for name in NAMES[:16]}, names
    assert len(lost) == loses_a_write
    assert len(puts) > len(names) if loses_a_write else len(puts) == len(names), len(puts)


def slow_policies_show_their_progress(test):
    test.file.write_text("".join(entry(name, queue_type="quorum") for name in NAMES[:16]))
    at_terminal = test.file.with_name("at-terminal")
    at_terminal.write_text(f"""#!{sys.executable}
import os, pty, sys
os.environ["TERM"] = "xterm"
sys.exit(os.waitstatus_to_exitcode(pty.spawn([os.environ["LILYQ"], *sys.argv[1:]])))
""")
    at_terminal.chmod(0o755)
    test.lilyq.program = at_terminal

    class Slow(relay.Link):
        def forward(self, side, data):
            if data.startswith(b"PUT /api/policies/") and data.split()[1].endswith(b"%3Aq0"):
                time.sleep(1.1)  # lilyq shows nothing in its first second
            return super().forward(side, data)

    with relay.Relay(broker.setting("API_PORT"), Slow) as api:
        test.lilyq.ports["API_PORT"] = api.port
        screen = test.lilyq.require("apply", test.file).stdout
    count = len(broker.api("GET", f"policies/{test.vhost.name}"))
    shares = [int(each) for each in re.findall(rf"(\d+) % of {count}\b", screen)]
    assert len(shares) > 1 and shares == sorted(shares) and shares[-1] == 100, screen


if __name__ == "__main__":
    sys.exit(run_cases([(drift_costs_few_requests, form, tag)
                        for form in ("entries", "definitions")
                        for tag in ("administrator", "management")]
                       + [(sources_of_dead_letters_are_counted,),
                          (quorum_queues_are_listed_twice,),
                          (slow_policies_show_their_progress,),
                          (many_new_policies_are_all_set, False),
                          (many_new_policies_are_all_set, True)]))
