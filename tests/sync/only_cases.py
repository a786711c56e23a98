"""What a run with --only deletes beside another team. teams_cases.py runs these cases."""

from harness.fixture import entry
from harness.migrations import binding, definitions, policy, queue

from owner_cases import keys_of, lilyq, queues
from sync_cases import save

KINDS = ("entries", "definitions", "both")
OWNER = ("--owner", "shop")
# The options by which a run knows what is its own.
CLAIMS = {"owns-vhost": ("--owns-vhost",), "owner": OWNER,
          "owner and owns-vhost": (*OWNER, "--owns-vhost")}
CAP = {"policies": [policy("cap", "^mail$", max_length=5000)]}


def files(test, kind, **keys):
    """Write files with a queue for each name and routing key, and return their names."""
    if kind == "definitions":
        save(test, "ours.json", definitions(
            *map(queue, keys), bindings=[binding("shop", *item) for item in keys.items()],
            exchanges=[{"name": "shop", "type": "direct"}]))
        return ["ours.json"]
    save(test, "ours.ini", "".join(entry(name, routing_key=key) for name, key in keys.items()))
    save(test, "ours.json", CAP)
    return ["ours.ini"] + ["ours.json"] * (kind == "both")


def run(test, *arguments):
    result = test.lilyq.run(*arguments)
    assert result.status == 0, (result.stdout, str(result))


def deletes_only_what_is_named(test, kind, claim):
    options = CLAIMS[claim]
    lilyq(test, entry("ledger", retry_attempts=1), "apply", "--policies", "--dlq-retention", "1d",
          owner=None)
    test.vhost.channel.exchange_declare("bank", durable=True)
    test.vhost.channel.exchange_bind("shop", "bank", "ledger")
    run(test, "apply", *OWNER * ("--owner" in options),
        *files(test, kind, mail="paid", old="old", spare="spare"))
    before = queues(test)
    edited = files(test, kind, mail="sent")

    run(test, "sync", "--yes", "--only", "mail", *options, *edited)
    run(test, "diff", "--only", "mail", *options, *edited)
    assert keys_of(test, "mail") == {("shop", "sent")} and queues(test) == before

    run(test, "sync", "--yes", "--only", "old", *options, *edited)
    assert queues(test) == {name for name in before if not name.startswith("old")}
    assert keys_of(test, "spare")
    test.fill([0], "bank", "ledger")
    assert test.take("ledger") == [0]
    lilyq(test, entry("ledger", retry_attempts=1), "diff", "--policies", "--dlq-retention", "1d",
          owner=None)


def deletes_a_named_exchange_and_policy(test):
    ours = definitions(queue("mail"))
    lilyq(test, {**ours, **CAP}, "apply", owner=None)
    for name in "bank", "post":
        test.vhost.channel.exchange_declare(name, durable=True)
        test.vhost.channel.exchange_bind("shop", name, "mail")
    said = lilyq(test, ours, "sync", "--yes", "--owns-vhost", "--only", "bank", "--only", "cap",
                 owner=None).stderr
    assert "- delete exchange 'bank'" in said and "- delete policy 'cap'" in said, said
    test.fill([0], "post", "mail")


def deletes_the_buckets_of_a_named_entrys_former_name(test):
    lilyq(test, entry("post", retry_attempts=1), "apply", owner=None)
    save(test, "cap.json", CAP)
    renamed = entry("mail", routing_key="post", retry_attempts=1, renamed_from="post")
    lilyq(test, renamed, "sync", "--yes", "--owns-vhost", "--only", "mail", "cap.json", owner=None)
    assert not any(name.startswith("post") for name in queues(test))


CASES = [*((deletes_only_what_is_named, kind, claim) for kind in KINDS for claim in CLAIMS),
         (deletes_a_named_exchange_and_policy,),
         (deletes_the_buckets_of_a_named_entrys_former_name,)]
