"""Cases of guide.t. Arguments select cases by name.

Only the URLs in a command are changed, so that they lead to the test's broker.
"""

import contextlib
import json
import os
import pathlib
import pty
import re
import shlex
import subprocess
import sys
import threading
import uuid

import pika

import broker
import guide_text
from shop import run_cases

COUNT = 12  # dead letters: more than the guide's canary
MONITOR_PASSWORD = "m0nitor-secret"
SECTIONS = guide_text.sections()
OWNED_ENTRY = SECTIONS["Entries"].files[0]
ENTRY = OWNED_ENTRY.partition("[broker]")[0]
PROGRAMS = {"export", "git", "lilyq", "sed"}
# The commands that install or build, and what runs or checks each.
ELSEWHERE = {
    ".mk/packages make && make demo": "tests/build/demo.t",
    ".mk/packages make && make check": ".ci/run",
    "sha256sum -c": "tests/dist/archive.t",
    "mkdir -p ~/.local && tar": "tests/dist/archive.t",
    "apt-get install": "tests/api/install.t",
    "docker build": "nothing: it needs Docker and a registry",
}
ANSWERS = {b"type yes; to cancel, press Enter: ": b"yes\n",
           b"messages; to cancel, press Enter: ": b"%d\n" % COUNT}
followed = set()  # the commands that have run


def comparable(text):
    """Return output without what differs between brokers, terminals and runs."""
    text = re.sub(r"\S+:\d+ vhost '[^']*'( as \S+)?", "BROKER", " ".join(text.split()))
    return re.sub(r"vhost '[^']*'|user '[^']*' from [\d.:]+|\b\d+ s\b", "", text)


class Reader:
    """Somebody who follows the documents in one directory, as the user `deployer`."""

    def __init__(self, shop):
        self.shop = shop
        self.channel = shop.channel
        for name in "billing", "mail", "dead":
            self.channel.queue_delete(name)
        for name in "events", "dlx":
            self.channel.exchange_delete(name)
        shop.restrict()
        self.grant("deployer", shop.user, broker.setting("PASSWORD"))
        self.variables = shop.environment()
        self.adapted = {}  # parts of commands, and what the reader writes instead

    def grant(self, role, user, password):
        """Give a user exactly the rights that the guide's table states for `role`."""
        tags, pattern = guide_text.rights()[role]
        broker.api("PUT", f"users/{user}", {"password": password, "tags": tags})
        broker.api("PUT", f"permissions/{self.shop.vhost.name}/{user}",
                   dict.fromkeys(("configure", "write", "read"), pattern))

    def monitor_url(self):
        """Create the guide's user `monitor`, who has a password of its own; return its URL."""
        self.grant("monitor", f"monitor-{self.shop.user}", MONITOR_PASSWORD)
        return self.shop.environment()["LILYQ_URL"].replace("//", "//monitor-")

    def localized(self, text):
        """Return a text in which every URL leads to the test's broker."""
        urls = self.shop.environment()
        url = self.monitor_url() if "//monitor@" in text else urls["LILYQ_URL"]
        text = re.sub(r"amqps?://\S+", url, text)
        return re.sub(r"https?://\S+", urls["LILYQ_MANAGEMENT_URL"], text)

    def write(self, name, text):
        (self.shop.directory / name).write_text(self.localized(text))

    def edit(self, name, old, new):
        text = (self.shop.directory / name).read_text()
        assert old in text, text
        self.write(name, text.replace(old, new))

    def at_terminal(self, script):
        """Run a script, agree to its question, and return its status and screen."""
        terminal, device = pty.openpty()
        process = broker.Process(["setsid", "--ctty", "--wait", "bash", "-c", script],
                                 cwd=self.shop.directory, env={**self.variables, "NO_COLOR": "1"},
                                 stdin=device, stdout=device, stderr=device)
        os.close(device)
        screen = b""
        try:
            while chunk := os.read(terminal, 65536):
                screen += chunk
                if screen.endswith(b"press Enter: "):
                    os.write(terminal, next((answer for question, answer in ANSWERS.items()
                                             if screen.endswith(question)), b"\n"))
        except OSError:  # the script has closed the terminal
            pass
        status = process.wait()  # first, or the hangup kills a program that is just exiting
        os.close(terminal)
        return status, screen.decode()

    def in_workflow(self, script, variables):
        """Run a step without a terminal, and with no variable of lilyq but its own."""
        secrets = {"${{ secrets.RABBITMQ_PASSWORD }}": broker.setting("PASSWORD"),
                   "${{ secrets.MONITOR_PASSWORD }}": MONITOR_PASSWORD}
        own = {name: secrets.get(value) or self.localized(value)
               for name, value in variables.items()}
        assert "LILYQ_URL" in own, "the step would connect to the default broker"
        summary = pathlib.Path(self.shop.directory, "summary.md")
        summary.write_text("")
        own["GITHUB_STEP_SUMMARY"] = str(summary)
        process = broker.Process(["sh", "-ec", script], cwd=self.shop.directory,
                                 env=os.environ | own, stdin=subprocess.DEVNULL,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        output = process.communicate()[0]
        return process.returncode, output + summary.read_text()

    def prepare(self, script):
        """Run a script that the documents take for granted."""
        status, screen = self.at_terminal(script)
        assert status == 0, (script, screen)

    def follow(self, heading, *expected, part=slice(None), compares=True):
        """Run a section's commands. Each has an exit status and a part of its output.

        With `compares`, the output also has the lines that the document shows.
        """
        commands = [command for command in SECTIONS[heading].commands
                    if not command.text.startswith(tuple(ELSEWHERE))][part]
        assert len(commands) == len(expected), [command.text for command in commands]
        for command, (status, says) in zip(commands, expected):
            script = self.localized(command.text)
            for old, new in self.adapted.items():
                script = script.replace(old, new)
            assert script.split()[0] in PROGRAMS, script
            if script.startswith("export "):
                self.variables |= dict(word.split("=", 1) for word in shlex.split(script)[1:])
            code, output = (self.at_terminal(script) if command.variables is None
                            else self.in_workflow(script, command.variables))
            assert code == status, (script, code, output)
            for line in [says, *command.shown] if compares else [says]:
                assert line.strip() == "..." or comparable(line) in comparable(output), (
                    script, line, output)
            followed.add(command)

    def commit(self):
        self.prepare("git init -q && git config user.name a && git config user.email a@example.org"
                     " && git add definitions.json && git commit -qm topology")

    def publish(self, count, exchange, key):
        for number in range(count):
            self.channel.basic_publish(exchange, key, str(number))

    def holds(self, queue):
        """Consume a queue that may have been replaced, and return its bodies as numbers."""
        self.shop.vhost.reconnect()
        self.channel = self.shop.channel = self.shop.vhost.channel
        return [int(body) for _, _, body in self.shop.take(queue)]

    def queues(self):
        return self.shop.vhost.topology().queues


DONE, FOUND, IN_SYNC = (0, ""), (3, ""), (0, "in sync")


def write_definitions(reader, owner=None, **members):
    """Write a topology with a policy; `members` go into each of its objects."""
    reader.write("definitions.json", json.dumps(({"lilyq_owner": owner} if owner else {}) | {
        kind: [item | members for item in items] for kind, items in {
            "exchanges": [{"name": "shop", "type": "topic"}, {"name": "dlx", "type": "fanout"}],
            "queues": [{"name": "orders", "arguments": {"x-queue-type": "classic"}},
                       {"name": "dead"}],
            "bindings": [{"source": "shop", "destination": "orders", "routing_key": "order.*"},
                         {"source": "dlx", "destination": "dead"}],
            "policies": [{"name": "dead", "pattern": "^orders([.]new)?$", "apply-to": "queues",
                          "definition": {"dead-letter-exchange": "dlx"}}]}.items()}))


def remove_subscriber(reader):
    """Deploy a queue `mail` with five messages, and commit a file without it."""
    path = reader.shop.directory / "definitions.json"
    without = path.read_text()
    topology = json.loads(without)
    topology["queues"].append({"name": "mail"})
    topology["bindings"].append({"source": "shop", "destination": "mail", "routing_key": "order.*"})
    path.write_text(json.dumps(topology))
    reader.commit()
    reader.prepare("lilyq sync --yes")
    reader.publish(5, "shop", "order.new")
    path.write_text(without)
    reader.commit()


def check_subscriber_is_back(reader):
    """It has kept its five messages, and gets new messages again."""
    reader.publish(1, "shop", "order.new")
    assert reader.holds("mail") == [*range(5), 0]


def consume_orders(shop, handled, done):
    """Be an application that reconnects, and does not declare its queue."""
    def handle(channel, method, _properties, body):
        handled.append(int(body))
        channel.basic_ack(method.delivery_tag)

    while not done.wait(0.2):
        try:
            channel = shop.vhost.connect(name="billing")
            channel.basic_consume("orders", handle)
            while not done.is_set():
                channel.connection.sleep(0.1)
            channel.connection.close()
        except pika.exceptions.AMQPError:
            pass


@contextlib.contextmanager
def switched_live(reader):
    """Run another user's consumer, while the caller makes `orders` a quorum queue."""
    shop, handled, done = reader.shop, [], threading.Event()
    reader.grant("deployer --live", shop.user, broker.setting("PASSWORD"))
    write_definitions(reader, "shop")
    reader.prepare("lilyq apply")
    reader.publish(5, "shop", "order.new")
    consumer = threading.Thread(target=consume_orders, args=(shop, handled, done))
    consumer.start()
    try:
        broker.wait_until(lambda: broker.api("GET", f"consumers/{shop.vhost.name}"),
                          "the API shows the consumer")
        yield
        reader.publish(1, "shop", "order.new")
        broker.wait_until(lambda: len(handled) == 6, "the consumer is back")
    finally:
        done.set()
        consumer.join()
    assert reader.queues()["orders"]["x-queue-type"] == "quorum"
    assert handled == [*range(5), 0], handled


def the_first_screen(shop):
    reader = Reader(shop)
    with switched_live(reader):
        reader.follow("lilyq", DONE, IN_SYNC)


def the_readme_for_definitions(shop):
    reader, heading = Reader(shop), "A definitions file"
    write_definitions(reader)
    reader.prepare("lilyq apply && rm definitions.json")
    reader.follow(heading, DONE, DONE, IN_SYNC, part=slice(3))
    reader.edit("definitions.json", "order.*", "order.#")
    reader.follow(heading, (0, "orders"), (3, "order.#"), IN_SYNC, part=slice(3, 6))
    remove_subscriber(reader)
    reader.follow(heading, IN_SYNC, DONE, IN_SYNC, DONE, DONE, DONE, part=slice(6, None))
    check_subscriber_is_back(reader)


def the_cycle(shop):
    reader = Reader(shop)
    write_definitions(reader)
    reader.prepare("lilyq apply && rm definitions.json")
    reader.follow("THE CYCLE", DONE, part=slice(1))
    reader.edit("definitions.json", "order.*", "order.#")
    reader.follow("THE CYCLE", (0, "orders"), (3, "order.#"), IN_SYNC, part=slice(1, None))
    remove_subscriber(reader)
    reader.follow("Removing a subscriber", IN_SYNC)
    reader.publish(3, "shop", "order.new")
    reader.follow("Undoing a deployment", DONE, IN_SYNC)
    check_subscriber_is_back(reader)
    reader.prepare("git revert --no-edit HEAD && lilyq sync")
    assert "mail" not in reader.queues()


def the_readme_for_entries(shop):
    reader = Reader(shop)
    reader.follow("Entries", DONE, DONE, DONE, part=slice(3))
    reader.prepare("""lilyq export | jq '
        (.queues[] | select(.name == "orders.created")).arguments["x-max-length"] = 5000
        | del(.queues[], .bindings[] | select(.name // .destination | endswith(".4000ms")))
        | del(.. | .vhost?) | .parameters = []' > export.json""")
    del reader.variables["LILYQ_URL"], reader.variables["LILYQ_MANAGEMENT_URL"]
    reader.follow("Entries", FOUND, part=slice(3, None))


def deploy_by_pipeline(reader, change):
    """Deploy the file, then `change` it and deploy again; each must end in sync."""
    heading, merged = "CONTINUOUS INTEGRATION", slice(2, None)
    review = (0, "**Changes**")
    reader.follow(heading, DONE, review, DONE, review, IN_SYNC)
    change()
    reader.follow("Check for drift each night", (3, "::error"))
    reader.follow(heading, DONE, review, DONE, review, IN_SYNC)
    reader.follow(heading, DONE, (0, "sync: nothing to do"), IN_SYNC, part=merged)
    reader.follow("A deployment that only adds", DONE, DONE)
    reader.follow("Check for drift each night", DONE)


def a_pipeline_for_entries(shop):
    reader = Reader(shop)
    reader.write("lilyq.ini", OWNED_ENTRY)
    reader.adapted = {"definitions.json": "lilyq.ini"}
    deploy_by_pipeline(reader, lambda: reader.edit("lilyq.ini", "attempts = 3", "attempts = 2"))
    assert "orders.created.retry.v2.4000ms" not in reader.queues()


def a_pipeline_for_definitions(shop):
    def change():
        reader.publish(5, "shop", "order.new")
        reader.edit("definitions.json", '"classic"', '"classic", "x-max-length": 100')
        reader.edit("definitions.json", '"dlx"}}', '"dlx", "max-length-bytes": 100000}}')
        reader.edit("definitions.json", "order.*", "order.#")

    reader = Reader(shop)
    write_definitions(reader, "shop")
    deploy_by_pipeline(reader, change)
    assert reader.holds("orders") == list(range(5))


def a_pipeline_removes_and_reverts(shop):
    reader, heading, merged = Reader(shop), "CONTINUOUS INTEGRATION", slice(2, None)
    write_definitions(reader, "shop")
    remove_subscriber(reader)
    reader.follow(heading, DONE, (0, "retired"), IN_SYNC, part=merged)
    reader.follow("Check for drift each night", DONE)
    reader.prepare("git revert --no-edit HEAD")
    reader.follow(heading, DONE, (0, "bind"), IN_SYNC, part=merged)
    check_subscriber_is_back(reader)


def a_pull_request_that_loses_messages(shop):
    """The broker is sound, so only a step that reads the file can fail."""
    reader, heading = Reader(shop), "CONTINUOUS INTEGRATION"
    write_definitions(reader, "shop")
    reader.prepare("lilyq apply")
    reader.edit("definitions.json", '"dlx"}}', '"nowhere"}}')
    reader.follow(heading, (3, "::error file=definitions.json"), part=slice(1))


def a_review_while_consumers_run(shop):
    """The steps cannot be taken yet, and both summaries show them all the same."""
    reader, review = Reader(shop), (0, "x-max-length")
    write_definitions(reader, "shop")
    reader.prepare("lilyq apply")
    shop.channel.basic_consume("orders", print)
    reader.edit("definitions.json", '"classic"', '"classic", "x-max-length": 100')
    reader.follow("CONTINUOUS INTEGRATION", DONE, review, DONE, review, part=slice(4))


def a_pipeline_with_live(shop):
    reader, review = Reader(shop), (0, "quorum")
    reader.adapted = {part: f"--live {part}" for part in ("--preview", "-n -o json")}
    with switched_live(reader):
        reader.edit("definitions.json", "classic", "quorum")
        reader.follow("CONTINUOUS INTEGRATION", DONE, review, DONE, review, IN_SYNC)


def only_protected_jobs_can_write(shop):
    heading = "CONTINUOUS INTEGRATION"
    workflow = next(text for title, text in guide_text.guide_blocks() if title == heading)
    for part in re.split(r"^  \w+:$", workflow, flags=re.M):
        assert ("RABBITMQ_PASSWORD" in part) == ("environment:" in part), part
    reader = Reader(shop)
    write_definitions(reader, "shop")
    reader.adapted = {"--preview": "--yes"}
    reader.follow(heading, DONE, (0, "needs the tag policymaker"), part=slice(2))
    assert "orders" not in reader.queues()


def environments(shop):
    reader = Reader(shop)
    brokers = SECTIONS["SEVERAL ENVIRONMENTS"].files[0].replace("deployer", shop.user)
    write_definitions(reader, vhost="shop")
    reader.follow("Another virtual host in staging", IN_SYNC)
    write_definitions(reader)
    del reader.variables["LILYQ_URL"], reader.variables["LILYQ_MANAGEMENT_URL"]
    reader.write("lilyq.ini", brokers + ENTRY)
    reader.follow("SEVERAL ENVIRONMENTS", (0, "orders.created"), IN_SYNC)
    heading = "Other bounds or queue types in staging"
    entry = ENTRY.replace("orders.created", "orders.paid")
    entry = entry.replace("retention", "[defaults]\nretention", 1)
    reader.write("lilyq.ini", brokers + entry + SECTIONS[heading].files[0])
    reader.prepare("lilyq sync --env staging -n -o json > steps.json; test $? = 3")
    reader.prepare("lilyq sync --env production --steps steps.json; test $? = 4")
    reader.follow(heading, (0, ": 1000,"), (0, "type yes"), (0, "orders.paid"))
    assert reader.queues()["orders.paid"]["x-queue-type"] == "quorum"


def new_delays(shop):
    reader = Reader(shop)
    reader.write("lilyq.ini", OWNED_ENTRY)
    reader.prepare("lilyq apply")
    reader.edit("lilyq.ini", "attempts = 3", "attempts = 5\nretry_backoff_millis = 3000")
    reader.follow("New delays", DONE, part=slice(1))
    assert "orders.created.retry.v2.1000ms" in reader.queues()
    reader.follow("New delays", IN_SYNC, part=slice(1, None))
    assert "orders.created.retry.v2.1000ms" not in reader.queues()


def new_bounds(shop):
    reader = Reader(shop)
    reader.write("lilyq.ini", ENTRY)
    reader.prepare("lilyq apply")
    reader.publish(5, "orders", "orders.created")
    reader.edit("lilyq.ini", "main_max_messages = 100000", "main_max_messages = 50000")
    reader.follow("New bounds, or another queue type", (3, "5 messages"), IN_SYNC)
    assert reader.holds("orders.created") == list(range(5))


def a_new_name(shop):
    reader = Reader(shop)
    write_definitions(reader, "shop")
    reader.prepare("lilyq apply")
    reader.publish(5, "shop", "order.new")
    reader.edit("definitions.json", '"orders"', '"orders.new"')
    reader.follow("Another name for a queue", IN_SYNC)
    assert "orders" not in reader.queues() and reader.holds("orders.new") == list(range(5))


def quorum_queues(shop):
    """Mirrors on three nodes are in tests/cluster/mirrored.t."""
    reader = Reader(shop)
    write_definitions(reader)
    reader.prepare("lilyq apply")
    has_mirrors = broker.version() < (4, 0)
    shop.declare("lazy", queue_mode="lazy", queue_version=2, max_length=9,
                 overflow="reject-publish-dlx")
    shop.declare("urgent", max_priority=5)
    shop.declare("log", queue_type="stream")
    keys = {"dead-letter-exchange": "dlx", "queue-version": 2, "overflow": "reject-publish-dlx"}
    broker.api("PUT", f"policies/{shop.vhost.name}/dead", {
        "pattern": "^(orders|lazy)$", "apply-to": "queues",
        "definition": keys | ({"ha-mode": "all"} if has_mirrors else {})})
    reader.publish(5, "", "lazy")
    before = reader.queues()
    reader.follow("FROM MIRRORED TO QUORUM QUEUES", DONE, IN_SYNC, DONE, DONE, FOUND, IN_SYNC)
    after = shop.vhost.topology()
    assert after.queues == before | {
        "orders": {"x-queue-type": "quorum"}, "dead": {"x-queue-type": "quorum"},
        "lazy": {"x-queue-type": "quorum", "x-max-length": 9, "x-overflow": "reject-publish"}}
    _, keys = after.policies["dead"]
    assert keys == {"dead-letter-exchange": "dlx", "overflow": "reject-publish"}, keys
    assert reader.holds("lazy") == list(range(5))


def fail_orders(shop, exchange, queue, dead):
    for _ in range(COUNT):
        shop.channel.basic_publish(exchange, queue, "{}", pika.BasicProperties(headers={
            "x-lily-event-id": str(uuid.uuid4()), "x-lily-schema-version": "1",
            "x-lily-content-kind": "json"} if exchange else None))
        shop.reject(queue)
    shop.wait_for(COUNT, dead)
    # RabbitMQ 3.10 gives totals only in the list of queues.
    totals = f"queues/{shop.vhost.name}?disable_stats=true&enable_queue_totals=true"
    broker.wait_until(
        lambda: any(row["name"] == dead and "messages" in row for row in broker.api("GET", totals)),
        "the new queue has statistics")


def incident_without_a_file(shop, kind):
    reader = Reader(shop)
    shop.declare("orders.dead", queue_type=kind)
    shop.declare("orders", queue_type=kind, dead_letter_exchange="",
                 dead_letter_routing_key="orders.dead")
    fail_orders(shop, "", "orders", "orders.dead")
    lint, listing = (0, "0 errors"), (0, "orders.dead")
    reader.follow("Dead-letter queues", listing, (0, "rejected"), (0, f"replayed {COUNT}"), lint)
    assert [len(shop.take(queue)) for queue in ("orders.dead", "orders")] == [0, COUNT]


def incident_with_an_entry(shop, kind):
    reader = Reader(shop)
    reader.write("lilyq.ini", f"{ENTRY}queue_type = {kind}\n")
    reader.prepare("lilyq apply")
    queues, replayed = ("orders.created", "orders.created.dlq.v2"), (0, f"replayed {COUNT}")
    for part, expected in ((slice(3), [(0, "orders.created"), (0, "rejected"), replayed]),
                           (slice(3, None), [(3, f"would replay {COUNT}"), replayed])):
        fail_orders(shop, "orders", *queues)
        # the guide shows another number of messages
        reader.follow("AN INCIDENT", *expected, part=part, compares=False)
        assert [len(shop.take(queue)) for queue in queues] == [COUNT, 0]


def an_incident_with_classic_queues(shop):
    incident_without_a_file(shop, "classic")


def an_incident_with_quorum_queues(shop):
    incident_without_a_file(shop, "quorum")


def an_incident_with_a_classic_entry(shop):
    incident_with_an_entry(shop, "classic")


def an_incident_with_a_quorum_entry(shop):
    incident_with_an_entry(shop, "quorum")


CASES = [an_incident_with_a_quorum_entry, an_incident_with_a_classic_entry, the_first_screen,
         quorum_queues, a_pipeline_for_definitions, a_pipeline_for_entries, new_bounds,
         new_delays, a_new_name, environments, the_readme_for_definitions, the_readme_for_entries,
         an_incident_with_classic_queues, an_incident_with_quorum_queues, the_cycle,
         a_pipeline_removes_and_reverts, a_pull_request_that_loses_messages,
         a_review_while_consumers_run, a_pipeline_with_live, only_protected_jobs_can_write]


def main(names):
    """Run the cases. Without `names`, a command that no case has run is a failure too."""
    failed = run_cases(dict.fromkeys(CASES, [True]), names)
    left = [command.text for section in SECTIONS.values() for command in section.commands
            if not (names or command in followed or command.text.startswith(tuple(ELSEWHERE)))]
    for text in left:
        print("# no case has run:", text.splitlines()[0])
    return failed or bool(left)


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
