"""Cases of repeat.t. Arguments select cases by name."""

import json
import sys

import pika

from harness import broker
from harness.election import without_leader
from harness.shop import AMQP, API, BOTH, run_cases, validate

DISCARD = "dlq discard --dlq dead"
REPLAY = "dlq replay --dlq dead --allow-no-consumer"


def put_with_ids(shop, ids):
    for each in ids:
        shop.channel.basic_publish("", "dead", f"secret {each}",
                                   pika.BasicProperties(message_id=each))


def take_ids(shop, queue):
    return "".join(properties.message_id for _, properties, _ in shop.take(queue))


def exports_all_of_a_queue_that_had_no_leader(shop):
    shop.declare("parked", queue_type="quorum")
    shop.put(10, "parked")
    for saved_count in 3, 1000:
        with without_leader("parked", saved_count) as link:
            url = f"amqp://{broker.setting('USER')}@{broker.HOST}:{link.port}/{shop.vhost.name}"
            shop.run(f"dlq export --dlq parked --url {url} --spend-delivery",
                     says="10 of 10 messages")


def discards_a_selection_once(shop):
    shop.put(5)
    shop.run(f"{DISCARD} -n --limit 3 --save-selection saved", 3, "use '--selection saved'")
    shop.put(2)
    shop.run(f"{DISCARD} --selection saved --expect 3 --journal first")
    for options in "", "--expect 3", "--journal first", "--journal second":
        shop.run(f"{DISCARD} --selection saved {options}", says="already discarded 3 messages")
    assert shop.counts("dead") == [4]
    shop.run("dlq restore first -n --save-selection saved", 3)
    for _ in range(2):
        shop.run("dlq restore first --selection saved")
        assert shop.counts("dead") == [7]


def replays_with_the_saved_options(shop):
    put_with_ids(shop, "abc")
    shop.replay("-n --to-queue mail --allow-unroutable --set-header by=me --rate 900/m "
                "--save-selection saved", 3)
    assert "secret" not in (shop.directory / "saved").read_text()
    shop.run(f"{REPLAY} --selection saved --to-queue billing", 2, "'--to-queue' differs")
    put_with_ids(shop, "abd")
    shop.run("dlq replay --dlq dead --selection saved")
    shop.run("dlq show --dlq dead")
    assert shop.replay("--selection saved")["selection"]["done_before"] == len("abc")
    assert [each.headers["by"] for _, each, _ in shop.take("mail")] == ["me"] * 3
    assert take_ids(shop, "dead") == "abd"


def counts_what_is_present(shop):
    put_with_ids(shop, "abc")
    shop.replay("-n --to-queue mail --save-selection saved", 3)
    held = shop.channel.basic_get("dead")[0]
    report = shop.replay("--selection saved --expect 3", 4)
    assert (report["letters"]["chosen"], report["selection"]["missing"]) == (2, 1)
    assert "found 2 messages instead of 3" in report["errors"][0]
    shop.replay("--selection saved", says="1 message of the selection not found")
    shop.channel.basic_nack(held.delivery_tag)
    shop.wait_for(1)
    journal = shop.replay("--selection saved --expect 3")["journal"]
    assert take_ids(shop, "mail") == "bca"
    shop.run(f"dlq restore --expect 3 {journal}")
    assert take_ids(shop, "dead") == "bca"
    put_with_ids(shop, "d")
    shop.replay("-n --to-queue mail --save-selection saved", 3)
    shop.take("dead")
    shop.replay("--selection saved", 4, "none of the selected messages")


def continues_with_the_same_command(shop):
    for stop in "terminate", "kill":
        put_with_ids(shop, "abcde")
        shop.replay("-n --to-queue mail --canary 3 --canary-wait 10m --save-selection saved", 3)
        with shop.start(f"{REPLAY} --selection saved --expect 5 -o json") as process:
            assert any("waiting" in line for line in process.stderr)
            getattr(process, stop)()
            output = process.stdout.read()
        if stop == "terminate":
            report = validate(json.loads(output), "report")
            assert (process.returncode, report["letters"]["done"], report["left"]) == (5, 3, 2)
        shop.wait_for(2)
        put_with_ids(shop, "ae")
        shop.replay("--selection saved --expect 5")
        assert (take_ids(shop, "mail"), take_ids(shop, "dead")) == ("abcde", "ae")


def selects_the_copies_of_its_dry_run(shop):
    """Before RabbitMQ 4.3, the dry run replaces the message by one without the user id."""
    shop.declare("worn", queue_type="quorum", delivery_limit=1)
    shop.channel.basic_publish("", "worn", "body", pika.BasicProperties(user_id=shop.user))
    shop.restrict()
    shop.run("dlq discard --dlq worn -n --save-selection saved", 3)
    shop.run("dlq discard --dlq worn --selection saved --expect 1", says="discarded 1 message")


def warns_of_a_read_beside_another_run(shop):
    shop.declare("shared", queue_type="quorum")
    shop.put(2, "shared")
    shop.channel.queue_declare("lilyq.lock.shared", exclusive=True)
    shop.run("dlq show --dlq shared --spend-delivery", says="may have changed")


def rejects_a_selection_for_something_else(shop):
    put_with_ids(shop, "ab")
    shop.run(f"{DISCARD} --save-selection saved", 2, "needs '--dry-run'")
    shop.run(f"{DISCARD} -n --save-selection saved", 3)
    shop.run(f"{REPLAY} --selection saved", 2, "the selection of a discard")
    shop.run("dlq discard --dlq mail --selection saved", 2, "a run on '--dlq dead'")
    shop.run(f"{DISCARD} --selection saved --limit 1", 2, "--limit")
    text = (shop.directory / "saved").read_text()
    edited = shop.directory / "edited"
    for content, status, says in (
        (text[:-20], 2, "cut or edited"),
        (text.replace('"digest":"', '"digest":"x'), 2, "edited:2"),
        (text.replace('"run":"', '"run":"../'), 2, "must be a UUID"),
        (text.replace('"options":{', '"options":{"force":1'), 2, "unknown option 'force'"),
        (text.replace('"options":{', '"options":{"window":"1"'), 2, "invalid value"),
        (text.replace(shop.vhost.name, "other"), 4, "on vhost 'other'"),
        (text.replace(broker.HOST, "other"), 4, "of broker other"),
        ("notes\n", 2, "not a selection"),
    ):
        edited.write_text(content)
        shop.run(f"{DISCARD} --selection edited", status, says)
    shop.run(f"{DISCARD} -n --save-selection edited", 2, "is not a selection")
    assert (edited.read_text(), shop.counts("dead")) == ("notes\n", [2])
    edited.write_text("\n" + text.replace("\n", "\r\n").strip(), encoding="utf-16")
    shop.run(f"{DISCARD} --selection edited --expect 2")


def restores_a_replay_from_its_copy(shop):
    put_with_ids(shop, "ab")
    shop.fail("mail")
    before = [json.loads(line)["digest"] for line in shop.run("dlq export --dlq dead").splitlines()]
    report = shop.replay("--expect 3 --to-queue mail --journal j", says=".copy; journal j")
    copy = shop.directory / report["copy"]
    assert oct(copy.stat().st_mode) == "0o100600"
    assert not any("message" in line for line in shop.lines("j"))
    assert [validate(line, "letter")["digest"] for line in shop.lines(copy)] == before
    shop.run("dlq restore --expect 3 j", says="makes duplicates")
    after = [json.loads(line)["digest"] for line in shop.run("dlq export --dlq dead").splitlines()]
    assert after == before

    copy.write_text(copy.read_text()[5:])
    shop.run("dlq restore -n j", 2, f"{copy.name}:1")
    copy.write_text("")
    shop.run("dlq restore -n j", 2, "lacks 3 replayed messages")
    shop.take("mail")
    assert shop.replay("--expect 1 --no-copy --journal k")["copy"] is None
    shop.run("dlq restore -n k", 2, ".copy' is not there")


def restores_only_what_was_replayed(shop):
    put_with_ids(shop, "aabc")
    command = f"{REPLAY} --to-queue mail --expect 4 --journal j --canary 1 --canary-wait 10m"
    with shop.start(command) as process:
        assert any("waiting" in line for line in process.stderr)
        process.terminate()
        process.communicate()
    shop.run("dlq restore --expect 1 j")
    copy = shop.replay("--resume j")["copy"]
    assert take_ids(shop, "dead") == "a", "the restored message stays"
    assert len(shop.lines(copy)) == len("aabc")
    shop.run("dlq restore --expect 4 j")
    assert take_ids(shop, "dead") == "aabc"


def warns_of_restoring_a_killed_discard(shop):
    put_with_ids(shop, "abc")
    shop.run(f"{DISCARD} --expect 3 --window 2 --journal j")
    journal = shop.directory / "j"
    *lines, last = journal.read_text().splitlines(keepends=True)
    assert json.loads(last)["fate"] == "confirmed"
    journal.write_text("".join(lines))
    shop.run("dlq restore --expect 3 j", says="left 1 message in doubt")


def moves_nothing_without_room_for_the_copy(shop):
    shop.channel.basic_publish("", "dead", "large" * 100000)
    small_files = ["bash", "-c", 'trap "" XFSZ; ulimit -f 64; exec "$@"', "-"]
    command = f"{REPLAY} --to-queue mail --expect 1 --journal j"
    shop.run(command, 1, "use '--no-copy'", small_files)
    assert shop.counts() == [1, 0, 0]
    assert [each.name for each in shop.directory.iterdir()] == ["lilyq-audit.jsonl"]
    shop.run(f"{command} --no-copy", wrapper=small_files)
    assert shop.counts() == [0, 0, 1]


CASES = {
    discards_a_selection_once: AMQP,
    replays_with_the_saved_options: BOTH,
    counts_what_is_present: AMQP,
    continues_with_the_same_command: AMQP,
    selects_the_copies_of_its_dry_run: API,
    warns_of_a_read_beside_another_run: AMQP,
    rejects_a_selection_for_something_else: AMQP,
    exports_all_of_a_queue_that_had_no_leader: AMQP,
    restores_a_replay_from_its_copy: AMQP,
    restores_only_what_was_replayed: AMQP,
    warns_of_restoring_a_killed_discard: AMQP,
    moves_nothing_without_room_for_the_copy: AMQP,
}

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, sys.argv[1:]))
