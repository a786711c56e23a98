"""Judges lilyq's findings for a slip by what the broker did, and says what no file can show.

A harmful slip must give a finding that the right topology lacks, or have a reason for each harmed
message. A harmless slip must give no error. A tie counts as its worst winner.
"""

import json
from dataclasses import dataclass

from slip_files import Report
from slip_topologies import ALTERNATE, DLX, NEUTRAL, TTL, UNROUTABLE
from slip_trial import HARMLESS, HARMS, MISDELIVERED, STRANDED, worst

FOUND, EXPLAINED, MISSED = "with a new finding", "with a stated reason", "missed"


def _drops(slip, setting):
    """Return whether a slip removes a setting, alone or with its policy."""
    if slip.kind == "drop policy":
        return setting in slip.subject["definition"]
    return slip.kind == "drop setting" and slip.detail == setting


def _publishers_exchange(slip, trace):
    return slip.kind == "drop exchange" and slip.subject["name"] == trace.message.exchange


def _publishers_key(slip, trace):
    message = trace.message
    if trace.delivered or message.key == UNROUTABLE:
        return False
    if json.dumps(message.key) in json.dumps([slip.topology.definitions, slip.topology.entries]):
        return False
    if slip.kind == "misspell name":
        return not message.exchange and slip.subject["name"] == message.key
    return slip.kind == "misspell routing_key" and slip.subject["source"] == message.exchange


def _subscription(slip, trace):
    if trace.delivered or trace.message.key == UNROUTABLE:
        return False
    if slip.kind == "drop queue":
        return slip.subject["name"] == (*trace.awaited.delays, trace.awaited.queue)[0]
    return slip.kind == "drop binding" and slip.subject["source"] == trace.message.exchange


def _shared_subscription(slip, trace):
    """A file does show a key that two delay queues share, or an old key that a DLQ still awaits."""
    if slip.kind != "paste routing_key" or slip.subject["source"] != trace.message.exchange:
        return False
    old_word = slip.subject["routing_key"].split(".")[0]
    return not (any(each.delays for each in trace.message.deliveries)
                or any(each["routing_key"].startswith(old_word)
                       for each in slip.topology.definitions["bindings"]))


def _meant_queue(slip, trace):
    return slip.kind in ("rebind", "drop policy") and trace.outcome == MISDELIVERED


def _meant_alternate(slip, trace):
    return _drops(slip, ALTERNATE) and trace.message.key == UNROUTABLE


def _meant_delay(slip, trace):
    return (slip.topology.name == NEUTRAL.name and _drops(slip, TTL) and _drops(slip, DLX)
            and trace.outcome == STRANDED)


# Each function tells whether its reason holds for a slip and the trace of a harmed message.
REASONS = {
    "the exchange that publishers use is in no file": _publishers_exchange,
    "the key that publishers use is in no file": _publishers_key,
    "no file says which published messages need a queue": _subscription,
    "two consumers may be meant to get the same published messages": _shared_subscription,
    "the message reaches a consumer, and no file says which route was meant": _meant_queue,
    "no file says that an exchange needs an alternate exchange": _meant_alternate,
    "a delay queue with a neutral name and no settings looks like a DLQ": _meant_delay,
}


@dataclass
class Verdict:
    """The judgement of one slip."""

    outcome: str
    report: Report
    faults: list
    false_error: bool = False
    coverage: str = ""  # of a harmful slip: FOUND, EXPLAINED or MISSED
    reasons: tuple = ()  # that the slip needs


def reasons_for(slip, traces):
    """Return the reasons for the harmed messages; none unless each message has a reason."""
    reasons = {next((text for text, holds in REASONS.items() if holds(slip, trace)), None)
               for trace in traces}
    return () if None in reasons else tuple(sorted(reasons))


def _is_untried(slip, code, queue):
    """Return whether an error is true of dead letters that the trial does not make.

    A policy for ".*" also gives its missing dead-letter exchange to the queue of an alternate
    exchange, where no message is rejected.
    """
    return (code == "LQ047" and slip.kind == "add policy" and DLX in slip.subject["definition"]
            and any(delivery.queue == queue for message in slip.topology.messages
                    if message.key == UNROUTABLE for delivery in message.deliveries))


def judge_right(trials, report):
    """Return the faults of a topology without a slip."""
    faults = [f"it is {trial.outcome}" for trial in trials if trial.outcome != HARMLESS]
    faults += [f"it has the {severity} {code}"
               for severity, code in report.findings if severity != "note"]
    return faults + report.faults


def judge(slip, trials, report, right_report):
    """Return the Verdict of a slip, given a trial for each winner of a tie."""
    verdict = Verdict(worst(trials), report, list(report.faults))
    if verdict.outcome == HARMLESS and not all(_is_untried(slip, *each) for each in report.errors):
        verdict.false_error = True
        verdict.faults.append("it has an error, but does no harm")
    if verdict.outcome not in HARMS:
        return verdict
    if report.findings - right_report.findings:
        verdict.coverage = FOUND
        return verdict

    verdict.reasons = reasons_for(slip, [trace for trial in trials for trace in trial.harmed])
    if verdict.reasons:
        verdict.coverage = EXPLAINED
        return verdict
    verdict.coverage = MISSED
    verdict.faults.append("it does harm, and has neither a new finding nor a stated reason")
    return verdict
