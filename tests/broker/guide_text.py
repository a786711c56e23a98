"""Finds the commands and the files that the README and lilyq-guide(7) show."""

import pathlib
import re
from dataclasses import dataclass, field

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclass(eq=False)
class Command:
    """A shell command of a document."""

    text: str
    shown: list = field(default_factory=list)  # the lines of output below it
    variables: dict | None = None  # of a workflow's step, which has no others


@dataclass
class Section:
    """What is shown under one heading."""

    commands: list = field(default_factory=list)
    files: list = field(default_factory=list)  # the texts of INI files


def readme_blocks():
    """Yield (heading, text) for each fenced block that names its language."""
    heading = ""
    for title, language, text in re.findall(r"^#+ ([^\n]*)$|^```(\w*)\n(.*?)^```$",
                                            (ROOT / "README.md").read_text(), re.M | re.S):
        heading = title or heading
        if language:
            yield heading, text


def guide_blocks():
    """Yield (heading, text) for each display."""
    heading = ""
    for title, line, block in re.findall(
            r"^\.S[hs] ([^\n]*)$|^\.Dl ([^\n]*\n)|^\.Bd [^\n]*\n(.*?)^\.Ed$",
            (ROOT / "man/lilyq-guide.7").read_text(), re.M | re.S):
        heading = title or heading
        if not title:
            yield heading, (line or block).replace("\\&", "").replace("\\e", "\\")


def workflow_commands(text):
    """Return the `run` steps of a workflow, each with its own and the workflow's variables."""
    def variables(part):
        return dict(re.findall(r"^ *(LILYQ_\w+): (.*)", part, re.M))

    head, *steps = re.split(r"^ *- (?=run:|uses:)", text, flags=re.M)
    script = re.compile(r"run: (?:\|\n)?(.*?)(?:^ *env:|\Z)", re.M | re.S)
    return [Command(script.match(step)[1].strip(), variables=variables(head) | variables(step))
            for step in steps if step.startswith("run:")]


def rights():
    """Return (tags, permission pattern) for each user of the guide's workflow."""
    rows = re.findall(r"^\.It (.*) Ta (\S+) Ta Li (\S+)$",
                      (ROOT / "man/lilyq-guide.7").read_text(), re.M)
    return {user: (tags, pattern) for user, tags, pattern in rows}


def shell_commands(text):
    """Return the commands of a script, or of a session whose commands begin with "$ "."""
    if text.startswith("$ "):
        return [Command(command, shown)
                for command, *shown in map(str.splitlines, re.split(r"^\$ ", text, flags=re.M)[1:])]
    return [Command(command.strip()) for command in re.findall(r"^[^#\s].*(?:\n .*)*", text, re.M)]


def sections():
    """Return the Section of each heading that shows a command or a file."""
    found = {}
    for heading, text in (*readme_blocks(), *guide_blocks()):
        section = found.setdefault(heading, Section())
        if text.startswith("["):
            section.files.append(text)
        elif re.match(r"(on|repos|- run):", text):
            section.commands += workflow_commands(text)
        else:
            section.commands += shell_commands(text)
    return found
