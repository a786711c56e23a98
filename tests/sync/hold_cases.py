"""Queues and exchanges that are replaced while a command holds their publishers. Prints TAP."""

import concurrent.futures
import contextlib
import fcntl
import itertools
import json
import pathlib
import re
import signal
import subprocess
import threading

from harness import broker, relay
from harness.fixture import publish, run_cases
from harness.migrations import TEMPORARY, definitions, queue, run, type_of

from live_cases import HASTY, PATIENT, Worker, declaring, listed

PAGE = pathlib.Path(__file__).parents[2] / "man/lilyq-hold.7"
# Pauses the publishers below, which take the same lock for each message.
PAUSE = "echo >>holds; flock gate sh -c 'echo held; cat; echo >released'"


def unbound(kind, *names, **arguments):
    return definitions(*(queue(name, queue_type=kind, **arguments) for name in names or ["jobs"]),
                       bindings=[])


def path(test, name):
    return test.file.with_name(name)


def holds(test):
    return len(path(test, "holds").read_text()) if path(test, "holds").exists() else 0


def sync(test, document, command, *options, status=0):
    return run(test, document, "sync", "--yes", "--hold-publishers", command, *options,
               status=status)


@contextlib.contextmanager
def publisher(test, key="jobs", exchange="", first=0, node=1):
    """Publish during a `with` block, which must not fail; yields the confirmed numbers."""
    channel, confirmed, stop = test.vhost.connect(node), [], threading.Event()

    def loop():
        with open(path(test, "gate"), "w", encoding="utf-8") as gate:
            for number in itertools.count(first):
                fcntl.flock(gate, fcntl.LOCK_SH)
                publish(channel, number, exchange, key)
                fcntl.flock(gate, fcntl.LOCK_UN)
                confirmed.append(number)
                if stop.wait(0.05):
                    return

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(loop)
        try:
            yield confirmed
        finally:
            stop.set()
        running.result()


def assert_has(test, numbers, name="jobs", kind="quorum"):
    """Check the type of a queue, and that it has each message once."""
    assert type_of(test, name) == kind
    assert TEMPORARY not in test.vhost.topology().queues
    found = test.take(name)
    assert sorted(found) == sorted(numbers), (found, numbers)
    return found


def replaces_a_queue_that_is_fed_by_name(test, before, after):
    run(test, unbound(before), "apply")
    test.fill(range(300), exchange="")
    assert "'--hold-publishers COMMAND'" in run(test, unbound(after), "sync", "-y", status=4).stderr
    with publisher(test, first=300) as confirmed:
        result = sync(test, unbound(after), PAUSE)
    found = assert_has(test, [*range(300), *confirmed], kind=after)
    # Only what was sent after the hold may overtake, so there are two ascending series.
    older = found[found.index(0):]
    older = [number for number in older if number < (found[0] or 300)]
    assert older == sorted(older), found
    assert found == sorted(found) or "another order" in result.stderr, result
    assert holds(test) == 1 and "duplicated" not in result.stderr and not result.stdout, result


def holds_once_for_several_queues(test):
    names = ("jobs", "mail", "idle")
    run(test, unbound("classic", *names), "apply")
    with publisher(test) as jobs, publisher(test, "mail") as mail:
        sync(test, unbound("quorum", *names), PAUSE)
    assert_has(test, jobs)
    assert_has(test, mail, "mail")
    assert holds(test) == 1


def replaces_an_exchange(test):
    document = definitions(queue("jobs"))
    run(test, document, "apply")
    document["exchanges"][0]["type"] = "direct"
    assert "'--hold-publishers COMMAND'" in run(test, document, "sync", "-y", status=4).stderr
    with publisher(test, exchange="shop") as confirmed:
        sync(test, document, PAUSE)
    assert (test.take(), holds(test)) == (confirmed, 1)


def starts_no_command_without_a_replacement(test):
    sync(test, unbound("classic"), PAUSE)
    secret = PAUSE + " # s3cret"
    saved = run(test, unbound("quorum"), "sync", "-n", "-o", "json", "--hold-publishers", secret,
                status=3)
    assert "s3cret" not in saved.stdout + saved.stderr
    run(test, unbound("quorum"), "sync", "--preview", "--hold-publishers", PAUSE, status=3)
    steps = json.loads(saved.stdout)
    steps["options"]["hold-publishers"] = PAUSE
    path(test, "steps.json").write_text(json.dumps(steps))
    result = run(test, unbound("quorum"), "sync", "--steps", "steps.json", "--publishers-stopped",
                 status=4)
    assert "saved with '--hold-publishers'" in result.stderr and holds(test) == 0, result
    run(test, unbound("quorum"), "sync", "--steps", "steps.json", "--hold-publishers", PAUSE)
    assert (type_of(test), holds(test)) == ("quorum", 1)


def still_refuses_dead_letters_by_name_and_a_rename(test):
    def document(kind):
        return definitions(queue("jobs", queue_type=kind), queue(
            "source", dead_letter_exchange="", dead_letter_routing_key="jobs"), bindings=[])

    run(test, document("classic"), "apply")
    renamed = document("classic")
    renamed["queues"][1]["name"] = "origin"
    for result in (sync(test, document("quorum"), PAUSE, status=4),
                   sync(test, renamed, PAUSE, "--rename", "source=origin", status=4)):
        assert "add '--publishers-stopped'" in result.stderr, result
        assert "--hold-publishers" not in result.stderr, result


def rolls_back(test, command, words, kind="classic", publishing=publisher):
    run(test, unbound("classic"), "apply")
    with publishing(test) as confirmed:
        result = sync(test, unbound("quorum"), command, status=5)
    assert words in result.stderr and "every queue is in service" in result.last_line, result
    assert "s3cret" not in result.stderr, result
    assert_has(test, confirmed, kind=kind)


def rolls_back_for_a_publisher_that_is_not_held(test):
    """A stalled publisher would seem held, so each count during the hold waits for a message."""
    @contextlib.contextmanager
    def publishing(_test):
        def await_a_message(data):
            if broker.TOTALS_PARAMETER.encode() in data and path(test, "held").exists():
                sent = len(confirmed) + 1  # one may be on its way
                broker.wait_until(lambda: len(confirmed) > sent, "a further message is sent")

        with (publisher(test) as confirmed,
              relay.Relay(broker.setting("API_PORT"), relay.Watch, await_a_message) as api):
            test.lilyq.ports["API_PORT"] = api.port
            yield confirmed

    rolls_back(test, "touch held; echo held; cat; rm held", "got a message by name during the hold",
               publishing=publishing)


def gives_up_on(test, command, words, kind):
    """The command waits for the end of this test."""
    try:
        rolls_back(test, f"{command} until [ -e over ] || [ ! -e d.json ]; do sleep 1; done; cat",
                   words, kind)
    finally:
        path(test, "over").touch()


def signal_during_the_hold(test, number, command):
    """Signal lilyq's process group while the command holds, and return how the run ends."""
    run(test, unbound("classic"), "apply")
    test.fill(range(5), exchange="")
    path(test, "d.json").write_text(json.dumps(unbound("quorum")))
    path(test, "inner").write_text(command)
    # lilyq leads a group of its own, as in a terminal
    path(test, "leader").write_text(f'#!/bin/sh\nexec setsid "{test.lilyq.program}" "$@"\n')
    path(test, "leader").chmod(0o700)
    program, test.lilyq.program = test.lilyq.program, path(test, "leader")
    result = test.lilyq.run(
        "sync", "--yes", "d.json", "--hold-publishers",
        f'sh inner | {{ read -r line; echo "$line"; kill -{int(number)} -$PPID; cat; }}')
    test.lilyq.program = program
    return result


def releases_after(test, number):
    # It ends well only if it can still write more than a pipe holds.
    result = signal_during_the_hold(
        test, number, "set -e; echo held; cat; seq 99999; seq 99999 >&2; echo >released")
    assert result.status == (-number if number == signal.SIGKILL else 5), result
    if number == signal.SIGKILL:
        broker.wait_until(path(test, "released").exists, "the command has released")
        test.vhost.await_no_locks()
    assert path(test, "released").exists()
    sync(test, unbound("quorum"), PAUSE)
    assert assert_has(test, range(5)) == [*range(5)]


def inherits_nothing(test):
    run(test, unbound("classic"), "apply")
    sync(test, unbound("quorum"),
         "ls -l /proc/self/fd/ >files; grep ^Sig[BI] /proc/self/status >signals; echo; cat")
    files = path(test, "files").read_text()
    assert "socket:" not in files and files.count("pipe:") == 1, files
    # the C library keeps signals 32 and 33 to itself
    assert not any(int(mask, 16) & 0x7fffffff
                   for mask in path(test, "signals").read_text().split()[1::2])


def switches_a_consumed_queue(test, trial):
    passes = trial == "passed"
    run(test, unbound("classic"), "apply")
    worker = Worker(test, None if passes else declaring("jobs"))
    bodies = set()
    worker.handle = lambda _, channel, method, __, body: (
        bodies.add(int(body)), channel.basic_ack(method.delivery_tag))
    with listed(test, worker):
        with publisher(test) as confirmed:
            sync(test, unbound("quorum"), PAUSE, "--live", *(PATIENT if passes else HASTY),
                 status=0 if passes else 5)
        broker.wait_until(lambda: bodies >= set(confirmed), "every message is handled")
    assert type_of(test) == ("quorum" if passes else "classic")
    assert holds(test) >= (1 if passes else 2)


def script_of_the_manual():
    text = re.search(r"^#!/bin/sh\n.*?(?=^\.Ed)", PAGE.read_text(), re.S | re.M)[0]
    return text.replace(r"\(aq", "'").replace(r"\e", "\\")


def evaluate(expression):
    return subprocess.check_output(["rabbitmqctl", "eval", expression], text=True).strip()


def disk_limit():
    return evaluate("rabbit_disk_monitor:get_disk_free_limit().")


def holds_by_the_alarm_of_the_manual(test):
    subprocess.run(["rabbitmqctl", "-q", "set_disk_free_limit", "12345678"], check=True)
    path(test, "hold-publishers").write_text(script_of_the_manual())
    path(test, "hold-publishers").chmod(0o700)
    run(test, unbound("classic"), "apply")
    with contextlib.ExitStack() as running:
        confirmed = [running.enter_context(publisher(test, first=node * 10**6, node=node))
                     for node in broker.nodes() or (1,)]
        result = sync(test, unbound("quorum"), "./hold-publishers")
    assert_has(test, sum(confirmed, []))
    assert disk_limit() == "12345678" and "duplicated" not in result.stderr, result


def has_alarm():
    return "disk" in evaluate("rabbit_alarm:get_alarms().")


@contextlib.contextmanager
def holding(text):
    """Yield the process of a script once it holds. Its pipes are closed afterwards."""
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with broker.Process(["sh", "-c", text], **pipes) as script:
        assert script.stdout.readline() == b"held\n"
        yield script


def restores_the_limit_when_its_output_is_closed(_test):
    """As when the ssh client that has started the script is killed."""
    with holding(script_of_the_manual()) as script:
        pass
    assert broker.api("GET", "health/checks/alarms")["status"] == "ok"
    assert script.returncode == 0


def refuses_a_second_alarm(_test):
    former = disk_limit()
    with holding(script_of_the_manual()):
        second = subprocess.run(["sh", "-c", script_of_the_manual()], input="", text=True,
                                capture_output=True, check=False)
        assert (second.returncode, second.stdout) == (1, ""), second
        assert "another hold is on" in second.stderr and has_alarm(), second
    assert disk_limit() == former


def ends_the_alarm_of_a_killed_script(_test):
    """The input stays open and the script's children live on, but none may renew the alarm."""
    former = disk_limit()
    try:
        with holding(script_of_the_manual().replace("after 45000", "after 5000")
                     .replace("sleep 15", "sleep 3")) as script:
            script.kill()
            broker.wait_until(lambda: not has_alarm(), "the alarm has ended")
        assert disk_limit() == former
    finally:
        evaluate(f"rabbit_disk_monitor:set_disk_free_limit({former}).")


def renews_the_alarm_while_the_script_runs(test):
    """The node notes each renewal, so the test need not outwait the timer."""
    renewed = path(test, "renewed")
    with holding(script_of_the_manual().replace("sleep 15", "sleep 3").replace(
            "renew ->", f"renew -> file:write_file('{renewed}', [0], [append]),")):
        broker.wait_until(lambda: renewed.exists() and renewed.stat().st_size >= 2,
                          "the alarm is renewed twice")
        assert has_alarm()


def holds_again_if_the_alarm_catches_a_message(test):
    def send():
        broker.wait_until(path(test, "stopped").exists, "lilyq is stopped")
        publish(test.vhost.connect(), 0, "")
        path(test, "sent").touch()

    run(test, unbound("classic"), "apply")
    threading.Thread(target=send, daemon=True).start()
    result = sync(test, unbound("quorum"), """
        echo >>holds
        [ -e sent ] && echo && exec cat
        kill -STOP $PPID; touch stopped
        until [ -e sent ]; do sleep 0.1; done
        rabbitmqctl -q set_disk_free_limit 1000000GB; kill -CONT $PPID
        echo; cat; rabbitmqctl -q set_disk_free_limit 1000000""")
    assert_has(test, [0])
    assert holds(test) == 2 and "duplicated" not in result.stderr, result


def resumes_once_a_forgotten_alarm_is_cleared(test):
    run(test, unbound("classic"), "apply")
    test.fill(range(5), exchange="")
    try:
        result = sync(test, unbound("quorum"),
                      "rabbitmqctl -q set_disk_free_limit 1000000GB; echo; cat; exit 1", status=5)
    finally:
        subprocess.run(["rabbitmqctl", "-q", "set_disk_free_limit", "1000000"], check=True)
    assert "still has an alarm" in result.stderr and "duplicated" not in result.stderr, result
    sync(test, unbound("quorum"), PAUSE)
    assert_has(test, range(5))


CASES = [
    (gives_up_on, "", "has printed no line within", "classic"),
    (gives_up_on, "flock gate sh -c 'echo; cat';", "has not released", "quorum"),
    (replaces_a_queue_that_is_fed_by_name, "classic", "quorum"),
    (replaces_a_queue_that_is_fed_by_name, "quorum", "classic"),
    (holds_once_for_several_queues,),
    (replaces_an_exchange,),
    (starts_no_command_without_a_replacement,),
    (still_refuses_dead_letters_by_name_and_a_rename,),
    (rolls_back, "KEY=s3cret; echo no node >&2; exit 3", "status 3 before it printed a line (it "
     "said: no node)"),
    (rolls_back, "echo held", "while it was to hold"),
    (rolls_back_for_a_publisher_that_is_not_held,),
    (rolls_back, PAUSE + "; exit 1", "when it was to release", "quorum"),
    (releases_after, signal.SIGINT),
    (releases_after, signal.SIGKILL),
    (inherits_nothing,),
    (switches_a_consumed_queue, "passed"),
    (switches_a_consumed_queue, "failed"),
]
# An alarm blocks the publishers of all cases.
ALONE = [(holds_by_the_alarm_of_the_manual,), (restores_the_limit_when_its_output_is_closed,),
         (refuses_a_second_alarm,), (ends_the_alarm_of_a_killed_script,),
         (renews_the_alarm_while_the_script_runs,), (holds_again_if_the_alarm_catches_a_message,),
         (resumes_once_a_forgotten_alarm_is_cleared,)]

if __name__ == "__main__":
    raise SystemExit(run_cases(CASES, alone=ALONE))
