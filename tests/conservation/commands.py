"""The commands under test. To add one, subclass Command and add a row to COMMANDS."""

import json
import re
from dataclasses import replace

from harness import broker, plans
from harness.messages import ORDINARY, REJECTION_CODE, ids_in

JOURNAL = "journal.jsonl"
EXPORT = "export.jsonl"


class Command:
    """How to run a command, and what its exit status 0 promises."""

    weight = 1  # how often it is drawn
    changes = plans.UNCHANGED
    variants = ("",)
    requests = 10  # roughly how many AMQP requests it makes; faults are spread over them
    republishes = False  # which a header larger than a frame makes impossible
    moves_to_main = ()  # the groups of messages that it may move to the main queue
    dry_run = ()  # the command line to look with first, unless `arguments` does so

    def before_fill(self, site):
        """Prepare while the queues are still empty."""

    def after_fill(self, site):
        """Prepare once the queues have their messages."""

    def arguments(self, site):
        """Return the command line."""
        raise NotImplementedError

    def resume_arguments(self, site):
        """Return the command line that finishes a killed run."""
        return self.arguments(site)

    def repetitions(self, scenario):
        return 1

    def is_safe(self, scenario):
        """Whether it has to succeed, provided that nobody interferes."""
        return True

    def saved_ids(self, site):
        """Return the messages that may be in a file instead of a queue."""
        return set()

    def check_success(self, trial):
        """Yield what is untrue about exit status 0."""
        raise NotImplementedError


def _with_expect(site, arguments):
    """Add the --expect that a dry run suggests."""
    found = re.search(r"--expect\s+(\d+)", site.lilyq.run(*arguments, "--dry-run").stderr)
    return [*arguments, "--expect", found[1] if found else "0"]


def _has_room(scenario):
    """Whether no queue can reach its bound."""
    levels = {scenario.main, scenario.dlq, scenario.bucket}
    return levels <= {"empty", "some"} and not scenario.publishers


def _drain_timeout(command, scenario):
    """Keep a wait short that may never end."""
    return [] if command.is_safe(scenario) else ["--drain-timeout", "25s"]


def _check_planned(trial):
    plan = json.loads(trial.site.lilyq.require("plan", "-o", "definitions").stdout)
    for queue in plan["queues"]:
        if trial.after.queues.get(queue["name"]) != queue["arguments"]:
            yield f"queue {queue['name']} is not as planned"
    for binding in trial.site.new.bindings - trial.after.bindings:
        yield f"binding {binding} is missing"


def _check_protected(trial):
    entry = trial.site.new
    patterns = [pattern.replace(r"\z", r"\Z")  # from PCRE to Python
                for pattern, definition in trial.after.policies.values()
                if definition.get("dead-letter-strategy") == "at-least-once"]
    if entry.queue_type == "quorum":
        for queue in entry.queues - {entry.dlq}:
            if not any(re.search(pattern, queue) for pattern in patterns):
                yield f"queue {queue} has no at-least-once policy"


class Migrate(Command):
    weight = 10
    changes = plans.REPLACING
    requests = 150
    dry_run = ("migrate",)
    republishes = True

    def arguments(self, site):
        return ["migrate", *_drain_timeout(self, site.scenario)]

    def is_safe(self, scenario):
        if scenario.change.startswith("raise-bounds"):
            return set(scenario.publishers) <= {"exchange", "retry", "dead-letter"}
        return _has_room(scenario) and not scenario.change.startswith("lower")

    def check_success(self, trial):
        site = trial.site
        yield from _check_planned(trial)
        if site.scenario.policies:
            yield from _check_protected(trial)
        for queue in trial.after.queues.keys() - trial.before.queues.keys() - site.new.queues:
            yield f"queue {queue} is left behind"
        moved = re.search(r"(\d+) messages? moved", trial.result.stderr)
        existing = len(trial.census.deliveries) + len(trial.lost)
        # A message that expires may be moved with the main queue and again with the DLQ.
        if moved and int(moved[1]) > existing and not (site.scenario.expiry or trial.fault):
            yield f"it reports {moved[0]}, but there are only {existing}"


class Prune(Command):
    weight = 4
    changes = plans.ADDITIVE
    variants = ("", "against")
    requests = 25

    def after_fill(self, site):
        site.lilyq.require("apply")
        if site.scenario.variant == "against":
            # Naming the old plan says that publishers no longer use its key.
            site.deployed = replace(site.old, key=site.new.key)

    def arguments(self, site):
        against = ["--against", "old.ini"] if site.scenario.variant else []
        return _with_expect(site, ["prune", *against, *_drain_timeout(self, site.scenario)])

    def is_safe(self, scenario):
        return _has_room(scenario)

    def check_success(self, trial):
        site = trial.site
        yield from _check_planned(trial)
        former = site.old.queues - site.new.queues
        if site.retired and site.scenario.variant == "against":
            former |= plans.RETIRED.queues
        deleted = trial.before.queues.keys() - trial.after.queues.keys()
        if deleted != former:
            yield f"it deleted {sorted(deleted)} instead of {sorted(former)}"


class ApplyPolicies(Command):
    weight = 2
    changes = plans.ADDITIVE
    requests = 5
    dry_run = ("apply", "--policies")

    def arguments(self, site):
        return ["apply", "--policies"]

    def check_success(self, trial):
        yield from _check_planned(trial)
        yield from _check_protected(trial)


class DlqCommand(Command):
    """A command on a dead-letter queue."""

    def target(self, site):
        """Return the arguments that name the queue."""
        return [site.old.name]

    def is_safe(self, scenario):
        # On these versions every read counts towards a default delivery limit.
        reading_costs = (4, 0) <= broker.version() < (4, 3) and scenario.queue_type == "quorum"
        return scenario.policies or not reading_costs

    def check_all(self, trial, found, where):
        """Yield a problem unless every dead letter that it must handle is among `found`."""
        absent = {message.id for message in trial.site.ledger.confirmed("dlq")
                  if self.handles(message)} - found
        if absent and trial.site.scenario.unacked != "dlq":
            yield f"{len(absent)} dead letters are not {where}"

    def handles(self, message):
        return True


class Show(DlqCommand):
    variants = ("", "cron")

    def arguments(self, site):
        return ["dlq", "show", "--limit", "0", "-o", "json", *self.target(site)]

    def repetitions(self, scenario):
        return 22 if scenario.variant == "cron" else 1  # the default delivery limit is 20

    def check_success(self, trial):
        yield from self.check_all(trial, ids_in(trial.result.stdout), "shown")


class Export(DlqCommand):
    def arguments(self, site):
        return ["dlq", "export", "--output-file", EXPORT, *self.target(site)]

    def check_success(self, trial):
        yield from self.check_all(trial, ids_in(trial.site.read(EXPORT)), "exported")


class JournaledCommand(DlqCommand):
    """A command that moves or deletes dead letters, and resumes from its journal."""

    requests = 20
    selection = ("--code", REJECTION_CODE)

    def common_arguments(self, site):
        """Return the arguments that a first and a resumed run share."""
        raise NotImplementedError

    def arguments(self, site):
        arguments = _with_expect(site, [*self.common_arguments(site), *self.selection])
        return [*arguments, "--window", "4", "--journal", JOURNAL]

    def resume_arguments(self, site):
        if "\n" in site.read(JOURNAL):
            return [*self.common_arguments(site), "--resume", JOURNAL]
        (site.directory / JOURNAL).unlink(missing_ok=True)
        return self.arguments(site)

    def check_count(self, trial, verb, ids):
        """Yield a problem unless the summary counts exactly these messages."""
        count = sum(trial.site.ledger.messages[each].confirmed for each in ids)
        said = re.search(rf"{verb} (\d+)", trial.result.stderr)
        if not trial.fault and (int(said[1]) if said else 0) != count:
            yield f"it {verb} {count} messages, but reports otherwise"


class Replay(JournaledCommand):
    weight = 2
    republishes = True
    moves_to_main = ("dlq",)

    def common_arguments(self, site):
        return ["dlq", "replay", "--rate", "max", "--allow-no-consumer", "--skip-refused",
                *self.target(site)]

    def is_safe(self, scenario):
        return super().is_safe(scenario) and _has_room(scenario) and not scenario.expiry

    def handles(self, message):
        return message.shape is ORDINARY  # the consumer would refuse some odd ones

    def check_success(self, trial):
        site = trial.site
        if site.scenario.expiry != "queue":
            replayed = trial.census.ids_in(site.old.name) & site.ledger.ids("dlq")
            yield from self.check_all(trial, replayed, "in the main queue")
            yield from self.check_count(trial, "replayed", replayed)


class Discard(JournaledCommand):
    def common_arguments(self, site):
        return ["dlq", "discard", *self.target(site)]

    def saved_ids(self, site):
        return ids_in(site.read(JOURNAL)) & site.ledger.ids("dlq")

    def check_success(self, trial):
        discarded = trial.site.ledger.ids("dlq") - trial.census.copies.keys()
        yield from self.check_all(trial, discarded, "discarded")
        yield from self.check_count(trial, "discarded", discarded)


class Restore(JournaledCommand):
    variants = ("", "no-last-newline")
    requests = 10
    republishes = True
    selection = ()

    def before_fill(self, site):
        site.publish_odd(site.old.dlq_route, "exported")
        site.publish(site.old.dlq_route, "exported", 8)
        text = site.lilyq.require("dlq", "export", "--spend-delivery", *self.target(site)).stdout
        (site.directory / EXPORT).write_text(
            text.rstrip("\n") if site.scenario.variant else text, "utf-8")
        broker.wait_until(lambda: site.vhost.ready(site.old.dlq) >= text.count("\n"),
                          "the exported messages are requeued")
        site.vhost.channel.queue_purge(site.old.dlq)

    def common_arguments(self, site):
        return ["dlq", "restore", EXPORT]

    def is_safe(self, scenario):
        return _has_room(scenario)

    def saved_ids(self, site):
        return ids_in(site.read(EXPORT))

    def check_success(self, trial):
        exported = trial.site.ledger.ids("exported")
        absent = exported - trial.census.ids_in(trial.site.old.dlq)
        if absent:
            yield f"{len(absent)} of {len(exported)} messages are not restored"
        yield from self.check_count(trial, "restored", exported - absent)


class ByName:
    """Makes a DlqCommand name its queue with --dlq."""

    weight = 1

    def target(self, site):
        return ["--dlq", site.old.dlq]


class ExportByName(ByName, Export):
    pass


class ReplayByName(ByName, Replay):
    variants = ("", "to-queue")
    requests = 35

    def before_fill(self, site):
        site.ledger.origin = "deleted" if site.scenario.variant else site.old.name

    def common_arguments(self, site):
        destination = ["--to-queue", site.old.name] if site.scenario.variant else []
        return [*super().common_arguments(site), *destination]

    def handles(self, message):
        return True


class DiscardByName(ByName, Discard):
    pass


class RestoreByName(ByName, Restore):
    requests = 20


COMMANDS = {
    "migrate": Migrate(),
    "prune": Prune(),
    "apply-policies": ApplyPolicies(),
    "dlq-show": Show(),
    "dlq-export": Export(),
    "dlq-replay": Replay(),
    "dlq-discard": Discard(),
    "dlq-restore": Restore(),
    "named-export": ExportByName(),
    "named-replay": ReplayByName(),
    "named-discard": DiscardByName(),
    "named-restore": RestoreByName(),
}
