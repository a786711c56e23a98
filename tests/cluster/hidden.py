"""A case of members.py: the bindings of a classic queue whose node is stopped."""

import json

from harness import broker
from harness.fixture import fixture
from harness.nodes import VICTIM, on_node

from before import before

# The row HIDES_BINDINGS_OF_DOWN_QUEUES of lib/base/behaviours.def.
HIDES = broker.version() < (3, 12)
AUDIT = ("audit", "all", "mail")
UNBIND_BILL = b"\x00\x32\x00\x32\x00\x00\x04bill\x05audit\x03all"


def sync(test, audit, queue="bill", bound=True, **expected):
    """Deploy a queue and, unless `audit` is None, an exchange of that type."""
    test.file = test.file.with_name("shop.json")
    binding = {"source": "audit", "destination": queue, "routing_key": "all"}
    plan = {"lilyq_owner": "shop", "queues": [{"name": queue}],
            "exchanges": [{"name": "audit", "type": audit}] if audit else [],
            "bindings": [binding] if audit and bound else []}
    return test.run(json.dumps(plan), "sync", "--yes", "--publishers-stopped", "shop.json",
                    **expected).stderr


def takes_no_hidden_binding_for_gone(theirs):
    def bind_and_stop():
        theirs.vhost.channel.queue_bind("mail", "audit", "all")
        on_node(VICTIM, "node_ctl stop_app")
        broker.wait_until(lambda: (AUDIT in theirs.vhost.topology().bindings) != HIDES,
                          "the broker behaves as the table says")

    with fixture() as own, fixture() as unbound, fixture() as elsewhere:
        for test in own, theirs, unbound:
            channel = test.vhost.connect(VICTIM)
            channel.queue_declare("mail", durable=True)
            broker.disconnect(channel)
        sync(own, "direct", "mail")
        for test in theirs, unbound, elsewhere:
            sync(test, "direct")
        try:
            with before(UNBIND_BILL, bind_and_stop) as relay:
                said = sync(theirs, None, status=5, port=relay.port)
            assert ("hides the bindings" if HIDES else "begun to use") in said, said
            sync(theirs, None, status=4 if HIDES else 0)
            if HIDES:
                assert "hides the bindings of queue 'mail'" in sync(theirs, "topic", status=4)
            sync(unbound, None, status=4 if HIDES else 0)
            assert ("audit" in unbound.vhost.topology().exchanges) == HIDES
            # a run that sees the binding cannot count its queue
            sync(own, "direct", "mail", bound=False, status=0 if HIDES else 4)
            # no queue of this virtual host is on that node
            sync(elsewhere, "topic")
            sync(elsewhere, None)
            assert "audit" not in elsewhere.vhost.topology().exchanges
        finally:
            on_node(VICTIM, "node_ctl start_app")
        assert AUDIT in theirs.vhost.topology().bindings
        sync(own, "direct", "mail", bound=False)
        assert AUDIT not in own.vhost.topology().bindings
