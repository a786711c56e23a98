"""The documented pipelines of the last release run unchanged on the file of its `init`.

They give the release's statuses and queues with this build alone, and with both programs in
one virtual host. The release does not know the policies of single entries, which sets the
limits of the latter that lilyq-upgrading(7) states. These are scenarios of online.py.
"""

import contextlib
import json
import re
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from harness import broker

import outcomes
from copies import Copy

PLAN = "monitor: plan topology -o tree"
# The jobs of each pipeline. A job is its commands, each after its user.
JOBS = {
    "of the README": [["admin: plan", "admin: apply"], ["admin: diff"]],
    "for entries": [[PLAN], ["deployer: apply topology"], ["monitor: diff topology -o github"]],
    "that also replaces and removes": [
        [PLAN, "monitor: sync topology --preview --live --create-vhost --fail-on invalid "
               "-o markdown"],
        ["admin: sync topology --dry-run --live --create-vhost --fail-on invalid -o json "
         "> steps.json",
         "admin: sync topology --dry-run --steps steps.json --fail-on invalid -o markdown"],
        ["admin: sync topology --steps steps.json --wait 5m"]],
    "of a Job and an init container": [
        ["admin: sync --yes --live --create-vhost --wait 2m"],
        ["admin: apply --no-policies --wait 2m"], ["admin: diff"]],
    "of Kubernetes hooks": [
        ["admin: migrate --yes --live --wait 2m"], ["admin: sync --yes --create-vhost --wait 2m"]],
    "for a managed broker": [["deployer: sync --yes"], ["deployer: diff"]],
}
# The tags and permissions of "Users and their rights" in lilyq-guide(7).
USERS = {"monitor": ("monitoring", "^$"), "deployer": ("policymaker,monitoring", ".*"),
         "admin": ("administrator", ".*")}

ENTRY = "[queue:mail]\nexchange_name = orders\nrouting_key = mail\nretry_attempts = 1\n\n"
SECTION = "[bindings:orders.created]\nexchange_name = amq.topic\nrouting_keys = order.*\n\n"
# Each replaces a text in the file that the former edit has left.
EDITS = {
    "a further entry": ("[defaults]\n", f"{ENTRY}[defaults]\n"),
    "a further retry": ("retry_attempts = 3", "retry_attempts = 4"),
    "a further key": ("[defaults]\n", f"{SECTION}[defaults]\n"),
    "fewer retries": ("retry_attempts = 4", "retry_attempts = 2"),
    "another routing key": ("routing_key = mail", "routing_key = post"),
    "a greater bound": ("main_max_messages = 100000", "main_max_messages = 200000"),
    "a removed entry": (ENTRY.replace("= mail", "= post"), ""),
}
# These follow. The release cannot change a retention that this build has set.
RETENTIONS = {
    "a retention": ("[broker]\n", "[broker]\ndlq_retention = 14d\n"),
    "a longer retention": ("= 14d", "= 30d"),
    "no retention": ("dlq_retention = 30d\n", ""),
}
# Whether this build runs a job. Each deployment is repeated, by the other program if both run.
TURNS = {
    "this build alone": lambda *_: True,
    "this build after the release's first deployment": lambda number, *_: number > 0,
    "deployments in turn, the release first": lambda number, _, again: (number + again) % 2,
    "deployments in turn, this build first": lambda number, _, again: (number + again + 1) % 2,
    "jobs in turn, the release first": lambda _, job, again: (job + again) % 2,
    "jobs in turn, this build first": lambda _, job, again: (job + again + 1) % 2,
}


@dataclass
class Deployment:
    """What two runs of a pipeline on the same file did."""

    runs: list  # (the command and its program, its outcome)
    effects: list  # for each run, a line for each exchange, queue and binding that it leaves
    deleted: set  # the policies that the first run has left, and the second has deleted


class Site(Copy):
    """A virtual host with the documented users, and a directory with the file."""

    def __init__(self, stack):
        super().__init__(stack)
        for user, (tags, pattern) in USERS.items():
            name = f"{self.vhost.name}-{user}"
            self.vhost.put_user(name, broker.setting("PASSWORD"), tags)
            broker.api("PUT", f"permissions/{self.vhost.name}/{name}",
                       dict.fromkeys(("configure", "write", "read"), pattern))

    def run_line(self, program, line):
        user, command, output = re.fullmatch(r"(\w+): (.*?)(?: > (\S+))?", line).groups()
        outcome = outcomes.run_as_written(program, command, self.directory, {
            "LILYQ_URL": f"amqp://{self.vhost.name}-{user}@{broker.HOST}:"
                         f"{broker.setting('PORT')}/{self.vhost.name}",
            "LILYQ_MANAGEMENT_URL": f"http://{broker.HOST}:{broker.setting('API_PORT')}",
            "LILYQ_PASSWORD": broker.setting("PASSWORD")})
        if output:
            (self.directory / output).write_text(outcome.stdout)
        return f"{line} by {outcomes.VERSIONS[program]}", outcome

    def effect(self, found):
        """Return the topology without lilyq's own objects, and what policies give each queue."""
        for queue in found["queues"]:
            matching = [each for each in found["policies"]
                        if re.search(each["pattern"].replace(r"\z", r"\Z"), queue["name"])]
            highest = max((each["priority"] for each in matching), default=None)
            queue["in force"] = sorted({json.dumps(each["definition"], sort_keys=True)
                                        for each in matching if each["priority"] == highest})
        return sorted(self.normalised(json.dumps(item, sort_keys=True))
                      for part in ("exchanges", "queues", "bindings") for item in found[part]
                      if not item.get("source", item.get("name")).startswith("lilyq."))

    def deploy(self, jobs, number, is_new):
        runs, effects, policies = [], [], []
        for again in 0, 1:
            self.vhost.reconnect()
            broker.wait_until(lambda: self.statistics() is not None, "the statistics settle")
            for at, job in enumerate(jobs):
                program = outcomes.NEW if is_new(number, at, again) else outcomes.RELEASED
                runs += [self.run_line(program, line) for line in job]
            self.vhost.await_no_locks()
            found = broker.api("GET", f"definitions/{self.vhost.name}")
            effects.append(self.effect(found))
            policies.append({each["name"] for each in found["policies"]})
        return Deployment(runs, effects, policies[0] - policies[1])


def versions(directory):
    """Return the file of the release's `init`, and what each edit makes of it, by name."""
    directory.mkdir()
    text = outcomes.run_as_written(outcomes.RELEASED, "init", directory, {}).stdout
    files = {"the first deployment": text}
    for name, (former, new) in {**EDITS, **RETENTIONS}.items():
        assert former in text, f"{name}: the file lacks {former!r}"
        files[name] = text = text.replace(former, new, 1)
    return files


def history(jobs, turns):
    """Return what the pipeline does for each version of the file. No `turns`: the release's."""
    is_new = TURNS[turns] if turns else lambda *_: False
    deployments = {}
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        folder = site.directory / ("topology" if " topology" in jobs[0][0] else "")
        folder.mkdir(exist_ok=True)
        for number, (name, text) in enumerate(versions(site.directory / "shop").items()):
            if name in RETENTIONS and turns.startswith("jobs"):
                break
            (folder / "lilyq.ini").write_text(text)
            deployments[name] = site.deploy(jobs, number, is_new)
            if number == 0:
                for queue in "orders.created", "orders.created.dlq.v2":
                    site.vhost.channel.basic_publish("", queue, "kept", mandatory=True)
    return deployments


def needs_shared_policies(command):
    """Whether the release runs a command that compares or sets the policies."""
    return (command.endswith(f"by {outcomes.VERSIONS[outcomes.RELEASED]}")
            and not re.search(r": plan |--no-policies", command))


def differences(old, new, is_limited):
    """With `is_limited`, the release may report drift in the policies, or refuse its run."""
    found = []
    for (_, former), (command, outcome) in zip(old.runs, new.runs):
        is_stated = is_limited and needs_shared_policies(command) and outcome.status in (3, 4)
        if outcome.status != former.status and not is_stated:
            found += [f"{command}: status was {former.status} and is {outcome.status}",
                      *outcome.stderr.splitlines()[-4:]]
    if is_limited:
        return found
    for label, *effects in zip(("first run:", "second run:"), old.effects, new.effects):
        found += outcomes.changed_lines(label, *effects)
    # A shared policy, which has no ':', may go once the entries' own give the same settings.
    return found + [f"the second run deletes policy '{name}'"
                    for name in sorted(new.deleted - old.deleted) if ":" in name]


def compare(_, jobs):
    """A scenario of outcomes.report(). meant.ini excuses nothing here."""
    if not any(outcomes.is_chosen(line.split(": ")[1]) for job in jobs for line in job):
        return
    with ThreadPoolExecutor(2) as pool:
        released, *others = pool.map(lambda turns: history(jobs, turns), ["", *TURNS])
    for turns, deployments in zip(TURNS, others):
        for name, new in deployments.items():
            old = released[name]
            is_limited = turns.startswith("jobs") or ("in turn" in turns and name in RETENTIONS)
            statuses = " ".join(str(outcome.status) for _, outcome in old.runs)
            yield f"{turns}, {name}", statuses, differences(old, new, is_limited)
