"""Runs commands on the nodes of the test cluster, and disturbs the last node."""

import contextlib
import os
import pathlib
import re
import subprocess

from harness import broker

VICTIM = 3
LOG_ENTRIES = 200  # more than a replacement writes, so that an old member can win an election
LAG_MILLIS = 100
# Khepri's leader does not lag, so another node takes that role first.
METADATA_WRITER = """Store = {rabbitmq_metadata, node()},
    Process = case catch rabbit_khepri:is_enabled() of
        true -> [Peer | _] = rabbit_nodes:list_members() -- [node()],
                ra_leaderboard:lookup_leader(rabbitmq_metadata) == Store andalso
                    ra:transfer_leadership(Store, {rabbitmq_metadata, Peer}),
                rabbitmq_metadata;
        _ -> mnesia_tm end,
    [Process]"""
# Through these processes, other nodes send messages and acknowledgements to classic queues.
DELEGATES = """[Name || Name <- registered(),
    re:run(atom_to_list(Name), "^delegate_[0-9]+$") /= nomatch]"""
SLOW = """[_ | _] = Names = begin {names} end,
    register({label}, spawn(fun Slow() ->
        [erlang:suspend_process(whereis(Each)) || Each <- Names], timer:sleep({millis}),
        [erlang:resume_process(whereis(Each)) || Each <- Names],
        receive stop -> ok after {running_millis} -> Slow() end end))."""
# With another cookie for its peers, neither side can connect again.
CUT_OFF = """persistent_term:put(peers, nodes()),
    [{erlang:set_cookie(Peer, cut), erlang:disconnect_node(Peer)}
     || Peer <- persistent_term:get(peers)]"""
RECONNECT = """[{erlang:set_cookie(Peer, erlang:get_cookie()), net_adm:ping(Peer)}
     || Peer <- persistent_term:get(peers)]"""


def on_node(node, script, *arguments):
    """Run shell code that has the functions of node.sh and the settings of a node."""
    functions = pathlib.Path(__file__).parent.parent / "broker" / "node.sh"
    subprocess.run(
        ["bash", "-c", f'. "$0" && node_use "$1" && shift && {script}', functions,
         broker.setting("DIR", node), *arguments],
        check=True, stdout=subprocess.DEVNULL, timeout=4 * broker.PATIENCE)


def evaluate(node, expression):
    """Have a node evaluate Erlang code."""
    on_node(node, 'node_ctl eval "$1"', expression)


def has_khepri():
    """Whether the test cluster keeps its metadata in Khepri, not in Mnesia."""
    return broker.version() >= (4, 2)


@contextlib.contextmanager
def slowed(node, label, names, millis, running_millis):
    """Suspend the processes that the Erlang code `names` lists for `millis`, again and again."""
    evaluate(node, SLOW.format(label=label, names=names, millis=millis,
                               running_millis=running_millis))
    try:
        yield
    finally:
        evaluate(node, f"{label} ! stop.")


def lagging(millis=LAG_MILLIS):
    """Let the last node apply changes of metadata up to so much later, as a busy one does."""
    return slowed(VICTIM, "lag", METADATA_WRITER, millis, 20)


def late_acknowledgements(node):
    """Let a node's classic queues get acknowledgements from other nodes late."""
    return slowed(node, "slow", DELEGATES, LAG_MILLIS, 1)


def await_whole():
    """Wait until every node sees all the others run."""
    def is_whole(node):
        with contextlib.suppress(broker.SetupError, OSError):
            return all(each["running"] and not each.get("partitions")
                       for each in broker.api("GET", "nodes", node=node))
        return False

    broker.wait_until(lambda: all(map(is_whole, broker.nodes())), "the cluster is whole")


def follow_advice(vhost, result):
    """Replace the member that a refusal says to replace; return whether it did say so."""
    found = re.search("queue '([^']+)'.* on node '([^']+)'.*delete_member", result.stderr)
    for command in ("delete_member", "add_member") if found else ():
        on_node(1, 'node_env "$BROKER_DIR" rabbitmq-queues "$@"',
                command, "-p", vhost.name, *found.groups())
    return bool(found)


def signal_victim(number):
    """Send a signal to the last node."""
    os.kill(int(pathlib.Path(broker.setting("DIR", VICTIM), "server").read_text("ascii")), number)
