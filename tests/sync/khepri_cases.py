"""Deleting a binding beside another with the same ends and key. Prints TAP."""

from harness import broker, relay
from harness.fixture import entry, run_cases
from harness.migrations import binding, definitions, queue

from owner_cases import assert_advice_is_refused, deploy, keys_of, lilyq, user, words

HAS_BUG = broker.setting("VERSION").startswith(("4.0.", "4.1."))
OLD = {"x-team": "shop"}


def document(kind, key="jobs", **arguments):
    return definitions(queue("jobs"), bindings=[binding("shop", "jobs", key, **arguments)],
                       exchanges=[{"name": "shop", "type": kind, "durable": True}])


def arriving(test):
    """Return how many copies of a message reach the queue."""
    test.vhost.channel.basic_publish("shop", "jobs", "0")
    return test.vhost.channel.queue_purge("jobs").method.message_count


def changes_the_binding(test, kind, key="jobs"):
    deploy(test, document(kind, key, **OLD))
    deploy(test, document(kind))
    assert arriving(test) == 1


class HidesFlags(relay.Link):
    """Makes the API answer the request for its feature flags with 404."""

    def forward(self, side, data):
        super().forward(side, data.replace(b"/feature-flags", b"/feature-flagz"))


def refuses_only_while_the_store_is_unknown(test):
    deploy(test, document("direct", **OLD))
    with user(test, "policymaker", ".*", ".*", ".*") as login:
        with relay.Relay(broker.setting("API_PORT"), HidesFlags) as proxy:
            result = deploy(test, document("direct"), *login[:-1],
                            f"http://{broker.HOST}:{proxy.port}", status=4 * HAS_BUG)
        assert ("does not show this user whether" in words(result.stderr)) == HAS_BUG, result
        deploy(test, document("direct"), *login)


def the_broker_has_the_bug_with_khepri(test):
    broker.api("PUT", "feature-flags/khepri_db/enable", {})
    deploy(test, document("direct", **OLD))
    test.vhost.channel.queue_bind("jobs", "shop", "jobs")
    test.vhost.channel.queue_unbind("jobs", "shop", "jobs", OLD)
    assert arriving(test) == (0 if HAS_BUG else 1)


def follow_the_remedy(test, files):
    """Take the steps of lilyq-removal(7). After each, a message arrives once."""
    channel = test.vhost.channel
    channel.exchange_declare("spare", "fanout", durable=True)
    for step in (lambda: channel.queue_bind("jobs", "spare"),
                 lambda: channel.exchange_bind("spare", "shop", "jobs"),
                 lambda: channel.queue_unbind("jobs", "shop", "jobs", OLD),
                 lambda: channel.queue_unbind("jobs", "shop", "jobs"),
                 lambda: lilyq(test, files, "apply"),
                 lambda: channel.exchange_delete("spare")):
        step()
        assert arriving(test) == 1


def refuses_the_unbind(test, kind):
    files = entry() if kind == "entry" else document(kind)
    deploy(test, files if kind == "entry" else document(kind, **OLD))
    test.vhost.channel.queue_bind("jobs", "shop", "jobs", OLD)
    before = keys_of(test, "jobs")
    result = deploy(test, files, "--owns-vhost", status=4 * HAS_BUG)
    if HAS_BUG:
        assert "Khepri" in result.stderr and keys_of(test, "jobs") == before, result
        diff = lilyq(test, files, "diff", "--owns-vhost", status=3)
        assert_advice_is_refused(test, diff, "Khepri")
        if kind != "entry":
            lilyq(test, files, "apply")
            assert "Khepri" in lilyq(test, files, "prune", "--expect", "0", status=4).stderr
        follow_the_remedy(test, files)
    deploy(test, files)
    assert arriving(test) == 1


def replaces_a_queue_with_both_bindings(test):
    both = document("direct", **OLD)
    both["bindings"] += document("direct")["bindings"]
    deploy(test, both)
    deploy(test, both | {"queues": [queue("jobs", max_length=9)]})
    assert arriving(test) == 1


if __name__ == "__main__":
    raise SystemExit(run_cases(
        [(changes_the_binding, "direct"), (refuses_only_while_the_store_is_unknown,)],
        alone=[(the_broker_has_the_bug_with_khepri,),
               *((refuses_the_unbind, kind) for kind in ("direct", "fanout", "entry")),
               (changes_the_binding, "topic"), (changes_the_binding, "headers"),
               (changes_the_binding, "fanout", "other"), (replaces_a_queue_with_both_bindings,)]))
