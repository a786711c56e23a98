"""A client of `lilyq mcp` for a Shop."""

import json
import os
import re
import subprocess

from harness import broker

SHELL_TEXT = re.compile(
    r"(^|[\s'(])(--[a-z]|-[a-z]\b)|'lilyq |lilyq dlq|rabbitmq(ctl|admin|-queues)")

# The members that programs index in the rows under "untrusted". They stay, even when null.
MESSAGE = {"event_id", "died_at", "died_at_source", "reason", "code", "attempt", "schema_version",
           "content_kind", "bytes", "replays", "verdict", "message_id", "origin", "digest"}
ORIGIN = {"source", "queue", "exchange", "routing_key", "error_type"}
MEMBERS = {
    "queues": {"queue", "ready", "unacknowledged", "held", "missing"},
    "messages": MESSAGE,
    "summary": MESSAGE,
    "groups": {"key", "messages", "oldest", "newest"},
    "reasons": {"reason", "messages"},
    "destinations": {"queue", "messages", "consumers", "routing_key_changed", "replay_exchange"},
    "notReturned": {"queue", "messages", "reason"},
    "notReturnedMessages": {"digest", "id", "queue", "reason"},
}


def check_members(result):
    """Every row of every answer has all of its members."""
    for name, members in MEMBERS.items():
        rows = result.get("untrusted", {}).get(name) or []
        for row in rows if isinstance(rows, list) else [rows]:
            assert members <= row.keys(), (name, members - row.keys())
            assert "origin" not in members or ORIGIN <= row["origin"].keys(), row


def check_wording(result):
    """Every answer is for a model: it has no commands or options."""
    notes = result.get("untrusted", {}).get("notes", "")
    assert "warning:" not in notes, result
    texts = [each for each in result.values() if isinstance(each, str)]
    for text in texts + [notes] + result.get("warnings", []):
        assert not SHELL_TEXT.search(text.replace(result.get("queue", "NAME"), "NAME")), result


def environment_of(shop):
    """Return the variables that lead a server to the shop."""
    address = f"{broker.HOST}:{broker.setting('PORT')}"
    return {**os.environ, "XDG_STATE_HOME": str(shop.directory / "state"),
            "LILYQ_PASSWORD": broker.setting("PASSWORD"),
            "LILYQ_URL": f"amqp://{shop.user}@{address}/{shop.vhost.name}",
            "LILYQ_MANAGEMENT_URL": f"http://{broker.HOST}:{broker.setting('API_PORT')}"}


class Server(broker.Process):
    """A running server, which ends with its `with` block."""

    checks = (check_members, check_wording)  # of every result

    def __init__(self, shop, *options):
        environment = environment_of(shop)
        if not shop.managed:
            del environment["LILYQ_MANAGEMENT_URL"]
        super().__init__(
            [os.environ["LILYQ"], "mcp", "--allow-writes", f"--call-timeout={broker.PATIENCE}",
             f"--connect-timeout={broker.PATIENCE}", *options],
            cwd=shop.directory, env=environment, start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.last_id = 0

    def send(self, **message):
        self.stdin.write(json.dumps({"jsonrpc": "2.0", **message}).encode() + b"\n")
        self.stdin.flush()

    def begin(self, verb, **arguments):
        name = "inspect_dead_letter" if verb == "inspect" else f"{verb}_dead_letters"
        self.last_id += 1
        self.send(id=self.last_id, method="tools/call",
                  params={"name": name, "arguments": arguments})

    def result(self, request_id=None):
        """Read the next answer, which must be that of the last call or of this one."""
        line = self.stdout.readline()
        answer = json.loads(line)
        assert len(line) <= 100 * 1024 and answer["id"] == (request_id or self.last_id), line[:200]
        result = answer["result"]["structuredContent"]
        assert json.loads(answer["result"]["content"][0]["text"]) == result
        assert answer["result"]["isError"] == ("error" in result)
        for check in self.checks:
            check(result)
        return result

    def call(self, verb, refused=None, **arguments):
        """Call a tool, which must succeed unless `refused` is a part of its reason."""
        self.begin(verb, **arguments)
        result = self.result()
        assert refused in result.get("error", "") if refused else "error" not in result, result
        return result

    def preview(self, verb, queue="dead", **arguments):
        """Return the arguments that act on a new preview."""
        result = self.call(verb, queue=queue, **arguments)
        return {"handle": result["handle"], "expectedCount": result["count"]}
