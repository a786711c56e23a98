"""Cases of members.py in which a node is cut off, or short of disk space."""

import contextlib
import json
import pathlib
import re
import shlex

from harness import broker
from harness.fixture import entry
from harness.nodes import VICTIM, on_node

from before import before

NODE = broker.setting("NAME", VICTIM)
PEERS = [broker.setting("NAME", node) for node in (1, 2)]
HAS_MNESIA = broker.version() < (4, 2)
SHOWS_SPLIT = broker.version() >= (3, 13)  # before, a node that is split off looks stopped
MINORITY = f"minority of the cluster, node '{NODE}', cut off"
OLD, NEW = entry(), entry(limit=2000)
NUMBERS = list(range(30))
DELETE_JOBS = b"\x00\x32\x00\x28\x00\x00\x04jobs"


def evaluate(node, code):
    on_node(node, 'node_ctl eval "$1"', code)


def running_nodes():
    return sum(each["running"] for each in broker.api("GET", "nodes?disable_stats=true"))


def cut_off():
    """Keep the last node from its peers, by a wrong cookie."""
    evaluate(VICTIM, f"[{{erlang:set_cookie(N, cut), erlang:disconnect_node(N)}} || N <- {PEERS}].")
    broker.wait_until(lambda: running_nodes() == 2, "the others miss the node")


def reconnect():
    """Khepri heals by this, but Mnesia stays split."""
    # A ping can meet a connection attempt that still has the wrong cookie.
    evaluate(VICTIM, f"[erlang:set_cookie(N, erlang:get_cookie()) || N <- {PEERS}], "
                     "[true = lists:any(fun(_) -> timer:sleep(200), net_adm:ping(N) == pong end,"
                     f" lists:seq(1, 100)) || N <- {PEERS}].")


@contextlib.contextmanager
def partition_ends():
    try:
        yield
    finally:
        reconnect()
        if HAS_MNESIA:
            on_node(VICTIM, "node_ctl stop_app && node_ctl start_app")
        broker.wait_until(lambda: running_nodes() == 3, "the cluster is whole")


def account(test, tags, node=1):
    """Return the options that connect to a node as a user with these tags."""
    broker.api("PUT", f"users/{tags}", {"password": broker.setting("PASSWORD"), "tags": tags})
    broker.api("PUT", f"permissions/{test.vhost.name}/{tags}",
               dict.fromkeys(("configure", "write", "read"), ".*"))
    address = f"{broker.HOST}:{broker.setting('PORT', node)}"
    return ("--url", f"amqp://{tags}@{address}/{test.vhost.name}",
            "--management-url", f"http://{broker.HOST}:{broker.setting('API_PORT', node)}")


def copies(test):
    return list(pathlib.Path(test.lilyq.directory).glob("lilyq-rescue-*"))


def assert_no_witness(test, user):
    replay = ("dlq", "replay", "jobs", "--expect", "1", "--allow-no-consumer")
    for plan, command, status in ((OLD, ("diff",), 1), (OLD, ("apply",), 1), (NEW, ("migrate",), 4),
                                  (OLD, ("prune", "--dry-run"), 4), (OLD, ("export",), 1),
                                  (OLD, replay, 4)):
        said = test.run(plan, *command, *user, status=status).stderr
        assert MINORITY in said and not re.search(r"\bstart\b", said), said


def await_split(test, user):
    def is_noticed():
        if SHOWS_SPLIT:
            return "partitioned" in test.run(OLD, "diff", *user).stderr
        return any(each.get("partitions") for each in broker.api("GET", "nodes"))

    broker.wait_until(is_noticed, "the nodes have noticed the split")


def trusts_no_node_that_is_cut_off(test):
    users = [(account(test, tags), account(test, tags, VICTIM))
             for tags in ("monitoring", "management")]
    test.run(OLD, "apply")
    test.fill(NUMBERS)
    test.fill([0], exchange="shop.dlx.v2")
    declared = test.vhost.topology()
    with partition_ends():
        cut_off()
        for _, in_minority in users:
            assert_no_witness(test, in_minority)
        assert NODE in test.run(OLD, "diff").stderr
        apis = ",".join(f"http://{broker.HOST}:{broker.setting('API_PORT', node)}"
                        for node in (VICTIM, 1))
        for command in "diff", "apply":
            assert "next management URL" in test.run(OLD, command, "--management-url", apis).stderr
        assert NODE in test.run(NEW, "migrate", status=4).stderr
        reconnect()
        for in_majority, in_minority in users if HAS_MNESIA else ():
            await_split(test, in_majority)
            assert_no_witness(test, in_minority)
            for plan, command, status in (OLD, "apply", 0), (NEW, "migrate", 4):
                said = test.run(plan, command, *in_majority, status=status).stderr
                assert (f"restarting node '{NODE}'" if SHOWS_SPLIT else NODE) in said, said
    assert test.vhost.topology() == declared
    test.run(NEW, "migrate")
    assert not copies(test)
    assert test.take() == NUMBERS


def moves_nothing_to_a_queue_that_only_a_minority_knows(test):
    """With Khepri, a minority cannot declare one."""
    if not HAS_MNESIA:
        return
    test.lilyq.node = VICTIM
    test.run(OLD, "apply")
    test.fill(NUMBERS)
    with partition_ends(), before(DELETE_JOBS, cut_off, node=VICTIM) as link:
        result = test.run(NEW, "migrate", status=5, port=link.port)
        assert MINORITY in result.stderr, result
        replacement = test.vhost.connect(VICTIM).queue_declare("jobs", passive=True)
        assert replacement.method.message_count == 0
    test.lilyq.node = 1
    test.run(NEW, "migrate")
    assert test.take() == NUMBERS


def keeps_a_copy_when_the_user_cannot_list_the_nodes(test):
    user = account(test, "management")
    test.run(OLD, "apply")
    test.fill(NUMBERS)
    assert "'monitoring'" in test.run(NEW, "migrate", "--dry-run", *user, status=3).stderr
    assert not copies(test)
    result = test.run(NEW, "migrate", "-o", "json", *user)
    [copy], [listed] = copies(test), json.loads(result.stdout)["copies"]
    assert listed == {"queue": "jobs", "file": f"./{copy.name}", "messages": len(NUMBERS)}, listed
    assert copy.stat().st_mode & 0o777 == 0o600
    assert test.take() == NUMBERS
    test.vhost.reconnect()  # ends that consumer
    advice = re.search("lilyq (dlq restore .*)", result.stderr)[1]
    test.run(NEW, *shlex.split(advice), *user)
    assert test.take() == NUMBERS


def refuses_to_migrate_without_disk_space(test):
    quorum = entry(queue_type="quorum")
    test.run(OLD, "apply")
    test.fill(NUMBERS)
    broker.wait_until(lambda: all("disk_free" in each for each in broker.api("GET", "nodes")),
                      "the API has the figures of all nodes")
    steps = json.loads(test.run(quorum, "migrate", "-n", "-o", "json", status=3).stdout)
    nodes = steps["disk"]["nodes"]
    assert len(nodes) == 3 and all(0 < each["needed_bytes"] < each["free_bytes"] for each in nodes)
    declared = test.vhost.topology()
    # A real limit would raise the alarm whenever somebody else writes to the disk.
    evaluate(VICTIM, """rabbit_disk_monitor:set_enabled(false),
        sys:replace_state(rabbit_disk_monitor, fun(State) -> ets:insert(rabbit_disk_monitor,
            {disk_free, rabbit_disk_monitor:get_disk_free_limit() + 1000}), State end).""")
    try:
        broker.wait_until(lambda: test.lilyq.run("migrate", "-n").status == 4, "the API shows it")
        said = test.run(quorum, "migrate", status=4).stderr
        assert f"on node '{NODE}' (0 MiB are free" in said and PEERS[0] not in said, said
    finally:
        evaluate(VICTIM, "rabbit_disk_monitor:set_enabled(true).")
    assert test.vhost.topology() == declared
    broker.wait_until(lambda: test.lilyq.run("migrate", "-n").status == 3, "there is room again")
