"""Finds the commands and the files that the README and the guides show."""

import pathlib
import re
import shlex
from dataclasses import dataclass, field

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
GUIDES = ["lilyq-guide.7", "lilyq-lily.7", "lilyq-deploy.7", "lilyq-incident.7"]
# The recipes of lilyq-apply(1) that are followed like those of the guides.
APPLY_RECIPES = {"Applying only what was reviewed", "Other retry delays"}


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
    files: list = field(default_factory=list)  # INI files, JSON, Dockerfiles and Python
    documents: list = field(default_factory=list)  # parsed YAML


def readme_blocks():
    """Yield (heading, text) for each fenced block that names its language."""
    heading = ""
    for title, language, text in re.findall(r"^#+ ([^\n]*)$|^```(\w*)\n(.*?)^```$",
                                            (ROOT / "README.md").read_text(), re.M | re.S):
        heading = title or heading
        if language:
            yield heading, text


def page_blocks(page):
    """Yield (heading, text) for each display of a manual page."""
    heading = ""
    for title, line, block in re.findall(
            r"^\.S[hs] ([^\n]*)$|^\.Dl ([^\n]*\n)|^\.Bd [^\n]*\n(.*?)^\.Ed$",
            (ROOT / "man" / page).read_text(), re.M | re.S):
        heading = title or heading
        if not title:
            text = (line or block).replace("\\&", "").replace("\\(dq", '"')
            yield heading, text.replace("\\e", "\\")


def commands_in(node):
    """Return the commands of a YAML document: of a workflow's steps, and of containers."""
    if isinstance(node, list):
        return [command for item in node for command in commands_in(item)]
    if not isinstance(node, dict):
        return []
    if "run" in node:
        return [Command(node["run"].strip(), variables=node.get("env", {}))]
    if "command" in node:
        return [Command(shlex.join(container_words(node)))]
    return commands_in(list(node.values()))


def container_words(container):
    """Return the arguments with which a compose service or a pod's container starts."""
    command = container["command"]
    return (shlex.split(command) if isinstance(command, str) else command) + container.get(
        "args", [])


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
    recipes = [block for block in page_blocks("lilyq-apply.1") if block[0] in APPLY_RECIPES]
    guides = [block for page in GUIDES for block in page_blocks(page)]
    for heading, text in (*readme_blocks(), *guides, *recipes):
        section = found.setdefault(heading, Section())
        if text.startswith(("[", ";", "# lilyq:ignore", "{", '"', "FROM ", "import ")):
            section.files.append(text)
        elif re.match(r"(- )?\w+:\s", text):
            # BaseLoader leaves every scalar a string, also the key "on".
            section.documents.append(yaml.load(text, yaml.BaseLoader))
            section.commands += commands_in(section.documents[-1])
        else:
            section.commands += shell_commands(text)
    return found
