"""Writes the files of a topology, and asks lilyq about them without a broker."""

import json
import os
import subprocess
from collections import Counter
from dataclasses import dataclass, replace
from pathlib import Path

from harness import broker, program

INVALID = 2  # the exit status for a file that lilyq refuses
SEVERITIES = ("error", "warning", "note")  # the highest first


@dataclass
class Report:
    """What lilyq says about the files of a topology."""

    findings: Counter  # of (severity, code); without names, which a slip may have changed
    errors: list  # of (code, queue)
    text: str
    faults: list  # where lilyq contradicts itself

    def fails_on(self, threshold):
        """Return whether a finding has that severity or a higher one."""
        return any(SEVERITIES.index(severity) <= SEVERITIES.index(threshold)
                   for severity, _ in self.findings)


def write(topology, directory):
    """Write the files into a directory."""
    Path(directory, "definitions.json").write_text(json.dumps(topology.definitions, indent=1),
                                                   encoding="utf-8")
    lines = []
    for name, entry in topology.entries.items():
        lines += ["; lilyq:ignore LQ001 the queue stays far from its bounds", f"[queue:{name}]"]
        lines += [f"{key} = {value}" for key, value in entry.items()]
    if lines:
        Path(directory, "lilyq.ini").write_text("\n".join(lines) + "\n", encoding="utf-8")


def _run(directory, *arguments):
    return subprocess.run([os.environ["LILYQ"], *arguments], cwd=directory, check=False,
                          capture_output=True, encoding="utf-8", timeout=broker.PATIENCE)


def to_import(topology, directory):
    """Return the definitions as they are written, with the objects of the entries."""
    if not topology.entries:
        return topology.definitions
    planned = json.loads(_run(directory, "plan", "-o", "definitions", "lilyq.ini").stdout)
    return {section: planned.get(section, []) + objects
            for section, objects in topology.definitions.items()}


def _findings(lint):
    return [each for each in json.loads(lint.stdout)["findings"] if not each["ignored"]]


def _highest_severity(topology, directory, policy_lists):
    """Return the highest severity that lint gives to a topology with any of these policies."""
    severities = []
    for policies in policy_lists:
        write(replace(topology, definitions={**topology.definitions, "policies": policies}),
              directory)
        lint = _run(directory, "lint", "-o", "json", ".")
        severities += [each["severity"] for each in _findings(lint)]
    return min(severities, key=SEVERITIES.index, default="none")


def tie_faults(topology, directory, tie_breaks):
    """Check that a tie has the severity of its worst winner. This overwrites the files."""
    if len(tie_breaks) == 1:
        return []
    tied = _highest_severity(topology, directory, [topology.definitions["policies"]])
    broken = _highest_severity(topology, directory, tie_breaks)
    if tied == broken:
        return []
    return [f"the highest severity is {tied} with the tie, but {broken} with its worst winner"]


def report(directory):
    """Return the findings of lint, and check that plan fails for them and prints their codes."""
    lint = _run(directory, "lint", "-o", "json", ".")
    if lint.returncode == INVALID:
        refused = _run(directory, "plan", ".").returncode == INVALID
        return Report(Counter([("error", "invalid")]), [("invalid", None)], lint.stderr,
                      [] if refused else ["plan accepts files that lint refuses"])

    found = _findings(lint)
    findings = Counter((each["severity"], each["code"]) for each in found)
    errors = [(each["code"], each["queue"]) for each in found if each["severity"] == "error"]
    faults, codes = [], set()
    for threshold in SEVERITIES:
        codes |= {code for severity, code in findings if severity == threshold}
        plan = _run(directory, "plan", "--fail-on", threshold, ".")
        if plan.returncode != (program.DRIFT if codes else program.DONE):
            faults.append(f"plan --fail-on {threshold} exits with {plan.returncode}")
        faults += [f"plan --fail-on {threshold} does not print {code}"
                   for code in sorted(codes) if code not in plan.stderr]
    return Report(findings, errors, plan.stderr, faults)
