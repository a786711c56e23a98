"""What must hold after every scenario. Each check yields the problems that it finds."""

import collections
import re
import signal

from harness import plans
from harness.program import DONE, FAILED, PARTLY, REFUSED

from faults import LATE_BINDING
from publishers import EXTRA_KEY


def _reported(trial, pattern):
    return any(re.search(pattern, result.stderr) for result in trial.results)


def conservation(trial):
    """Every confirmed message is somewhere, unless the broker alone loses as many."""
    scenario = trial.scenario
    allowed = trial.control_losses.copy()
    if scenario.command == "migrate" and scenario.queue_type == "quorum":
        # The documented gap: a quorum queue cannot be deleted "if empty", so a message
        # sent to its name just before the deletion is lost.
        allowed["by-name"] = 1
    for group, count in collections.Counter(message.group for message in trial.lost).items():
        if count > allowed[group]:
            yield (f"lost {count} of {len(trial.site.ledger.confirmed(group))} confirmed "
                   f"'{group}' messages; the broker alone loses {allowed[group]}")


def content(trial):
    """Messages keep their body and headers, and a route back to their queue."""
    for delivery in trial.census.deliveries:
        message = trial.site.ledger.messages.get(delivery.id)
        if not message:
            yield f"queue {delivery.queue} has a message that no application published"
        elif (delivery.body != message.body
              or delivery.headers.get("trace") != message.shape.headers.get("trace")):
            yield f"a '{message.group}' message has changed"
        # Removing former routes is what prune is for.
        if delivery.queue == trial.site.old.name and trial.scenario.command != "prune":
            fanout = delivery.exchange.startswith(("lilyq.replay.", "lilyq.migrate."))
            route = delivery.exchange, "" if fanout else delivery.key
            by_name = route == ("", delivery.queue)
            if not by_name and (*route, delivery.queue) not in trial.after.bindings:
                yield f"messages name the route {route}, which does not lead to their queue"


def service(trial):
    """The main queue and its DLQ are bound, and have their messages."""
    site, after = trial.site, trial.after
    main, dlq = site.old.name, site.old.dlq
    if (*site.deployed.main_route, main) not in after.bindings:
        yield "the main queue is missing or unbound"
    for queue in (site.old.queues | site.new.queues) & after.queues.keys() - {dlq}:
        route = [after.queues[queue].get(f"x-dead-letter-{part}")
                 for part in ("exchange", "routing-key")]
        if (*route, main if plans.is_bucket(queue) else dlq) not in after.bindings:
            yield f"the dead-letter route of {queue} does not reach its target"
    for queue in after.queues.keys() - trial.before.queues.keys() - site.new.queues:
        if stranded := trial.census.ids_in(queue) - trial.census.ids_in(main, dlq):
            yield f"{len(stranded)} messages are stranded in {queue}"
    if trial.scenario.expiry != "queue" and site.ledger.ids("main") & trial.census.ids_in(dlq):
        yield "messages of the main queue are in the DLQ"
    dead = site.ledger.ids(*{"dlq", "held", "dead-letter"} - set(trial.command.moves_to_main))
    if dead & trial.census.ids_in(main):
        yield "dead letters are in the main queue"


def neighbours(trial):
    """What others declared and published is untouched."""
    site = trial.site
    bindings = {binding for binding in trial.before.bindings if binding[1] == EXTRA_KEY}
    if trial.fault == "binding":
        bindings.add(LATE_BINDING)
    if site.neighbour:
        bindings |= site.neighbour.bindings
        if trial.census.ids_in(*site.neighbour.queues) != site.ledger.ids("neighbour"):
            yield "the neighbour's queues have other messages than before"
    for binding in bindings - trial.after.bindings:
        yield f"somebody else's binding {binding} is gone"


def duplicates(trial):
    """Duplicates are reported, unless lilyq was killed."""
    if trial.killed or _reported(trial, "duplicat|twice"):
        return
    scenario = trial.scenario
    for message in trial.site.ledger.confirmed():
        dead_lettered = scenario.expiry == "queue" or any(
            delivery.id == message.id and "x-death" in delivery.headers
            for delivery in trial.census.deliveries)
        # At-least-once dead-lettering makes duplicates of its own.
        if trial.census.copies[message.id] > message.shape.copies and not dead_lettered:
            yield f"'{message.group}' messages were duplicated without a report"


def order(trial):
    """The backlog of the main queue keeps its order, or the change is reported."""
    requeued = trial.scenario.unacked == "main" or trial.fault == "consumer"
    if requeued or _reported(trial, r"\b(re)?order(ed)?\b"):
        return
    backlog = trial.site.ledger.ids("main")
    arrived = list(dict.fromkeys(
        delivery.id for delivery in trial.census.deliveries
        if delivery.id in backlog and delivery.queue == trial.site.old.name))
    if arrived != sorted(arrived):
        yield "the main queue was reordered without a report"


def exit_status(trial):
    """The exit status is a documented one, and success means that the work is done."""
    signalled = {"kill": -signal.SIGKILL, "interrupt": -signal.SIGINT}.get(trial.fault, DONE)
    for result in trial.results:
        if result.status not in (DONE, FAILED, REFUSED, PARTLY, signalled):
            yield "it hung" if result.status is None else f"it ended with {result.status}"
    if trial.result.status == DONE:
        for problem in trial.command.check_success(trial):
            yield f"it exited with 0, but {problem}"


def last_line(trial):
    """The last line agrees with the exit status, and "nothing was changed" is true."""
    result = trial.result
    if result.status == DONE and re.search("partly|then stopped|interrupted", result.last_line):
        yield "it exited with 0, but says that it did not finish"
    if result.status in (FAILED, REFUSED, PARTLY) and not result.last_line:
        yield f"it exited with {result.status} without a message"
    claims_unchanged = result.status == REFUSED or re.search(
        "nothing (was )?(changed|written|replayed|discarded|restored)", result.last_line)
    if claims_unchanged and not trial.killed:
        for part in _changed_parts(trial):
            yield f"it claims to have changed nothing, but the {part} differ"


def _changed_parts(trial):
    for part in "exchanges", "queues", "policies":
        if getattr(trial.before, part) != getattr(trial.after, part):
            yield part
    if trial.before.bindings != trial.after.bindings - {LATE_BINDING}:
        yield "bindings"
    ledger, in_dlq = trial.site.ledger, trial.census.ids_in(trial.site.old.dlq)
    if ledger.ids("dlq") - in_dlq or ledger.ids("exported") & in_dlq:
        yield "dead letters"


def progress(trial):
    """What is safe succeeds: refusing everything would pass all other checks."""
    scenario = trial.scenario
    hindered = (trial.fault and not trial.killed) or scenario.unacked
    if scenario.event == "down" and scenario.command not in ("migrate", "prune"):
        hindered = False  # it deletes no queue
    unmovable = trial.command.republishes and "big-header" in scenario.odd
    if trial.command.is_safe(scenario) and not hindered and not unmovable:
        if trial.result.status != DONE:
            yield f"nothing is in its way, but it exited with {trial.result.status}"


def members(trial):
    """No replicated queue is deleted or replaced while a node is down."""
    scenario = trial.scenario
    if scenario.event == "down" and (scenario.mirrored or scenario.queue_type == "quorum"):
        for queue in scenario.old.queues:
            if trial.after.queues.get(queue) != trial.before.queues[queue]:
                yield f"queue {queue} was deleted while a member was offline"


CHECKS = (conservation, content, service, neighbours, duplicates, order, exit_status, last_line,
          progress, members)


def problems(trial):
    """Return the distinct problems of a trial, as pairs of check name and text."""
    found = {(check.__name__, text) for check in CHECKS for text in check(trial)}
    return sorted(found.union(trial.site.lilyq.problems))
