"""Migrations of so many queues that they are deleted in several groups. Prints TAP."""

import struct

from harness import broker, relay
from harness.fixture import run_cases
from harness.migrations import DELETE, definitions, queue, run, type_of

NAMES = [f"jobs{number:02}" for number in range(27)]
CONFIRM_SELECT = struct.pack(">IHH", 5, 85, 10)  # with the size of its frame


def typed(kind):
    return definitions(*(queue(name, queue_type=kind) for name in NAMES))


def backlog_of(name):
    """Each queue has its own numbers, and its own count of them."""
    index = NAMES.index(name)
    return list(range(100 * index, 101 * index + 1))


def migrate(test, action, status):
    run(test, typed("classic"), "apply")
    for name in NAMES:
        test.fill(backlog_of(name), key=name)
    with relay.Relay(broker.setting("PORT"), relay.Watch, action) as proxy:
        run(test, typed("quorum"), "migrate", status=status, port=proxy.port)
    test.vhost.reconnect()
    assert sorted(test.vhost.topology().queues) == NAMES
    for name in NAMES:
        assert test.take(name) == backlog_of(name), name


def moves_share_a_publisher(test):
    sent = []
    migrate(test, sent.append, 0)
    assert {type_of(test, name) for name in NAMES} == {"quorum"}
    assert 0 < sum(data.count(CONFIRM_SELECT) for data in sent) < len(NAMES)


def rolls_back_after_the_first_deletions(test):
    def interrupt(data):
        if DELETE + b"\6jobs12" in data:
            test.lilyq.process.terminate()

    migrate(test, interrupt, 5)
    assert (type_of(test, NAMES[0]), type_of(test, NAMES[-1])) == ("quorum", "classic")


if __name__ == "__main__":
    raise SystemExit(run_cases([(moves_share_a_publisher,),
                                (rolls_back_after_the_first_deletions,)]))
