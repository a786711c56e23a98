"""Lists the interface of a lilyq program, one fact in each line.

    interface.py flags PROGRAM       commands, flags and choices, from its help
    interface.py keys PROGRAM        keys of the configuration
    interface.py schemas DIRECTORY   fields, types and values of JSON Schemas
    interface.py tools FILE          MCP tools and their arguments, from a tools/list result
    interface.py fields FILE...      fields and types of JSON documents
"""

import json
import pathlib
import re
import subprocess
import sys

# A valid value for each placeholder of the help for which "1" is not one.
SAMPLES = {"DURATION": "1s", "RATE": "1/s", "TIME": "1h", "VERSION": "4.0",
           "CONDITION": "/a=b", "HEADER": "a=b", "URL": "amqp://localhost"}
OPTION = re.compile(r"(?:(-\w), )?(--[\w-]+)(?: ([A-Z]+)\b)?(.*)")
CHOICES = re.compile(r": ((?:\w+, )*(?:\w+ or )?\w+)(?: \(default|$)")
TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number",
         float: "number"}


def output(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def options(text):
    """Returns the entry of each option, under whichever heading."""
    groups = re.findall(r"\n\n[A-Z].*:(\n +-.*(?:\n .*)*)", text)
    return [entry for entry in re.split(r"\n {2,6}(?=-)", "".join(groups))
            if OPTION.match(entry)]


def commands(program, *command):
    """Returns the words that start a line of the help and have a help of their own."""
    words = set(re.findall(r"^  ([a-z]+)  ", output(program, *command, "--help"), re.M))
    return [word for word in words if " ".join(["usage: lilyq", *command, word]) in subprocess.run(
        [program, *command, word, "--help"], capture_output=True, text=True).stdout]


def flags(program, *command):
    """Yields command lines. The n-th of a command gives each flag its n-th choice."""
    text = output(program, *command, "--help")
    lines = {}
    for entry in options(text):
        short, long, placeholder, meaning = OPTION.match(" ".join(entry.split())).groups()
        if long in ("--help", "--version"):
            continue
        choices = CHOICES.search(meaning)
        values = re.split(", | or ", choices[1]) if choices else [SAMPLES.get(placeholder, "1")]
        forms = [[long, value] for value in values] + ([[short, values[0]]] if short else [])
        # These exclude other flags, so they start in a later line.
        first = 3 if long.startswith(("--verbose", "--no-")) else 0
        for index, form in enumerate(forms, first):
            lines.setdefault(index, list(command)).extend(form if placeholder else form[:1])
    yield from map(" ".join, lines.values())
    for name in commands(program, *command):
        yield from flags(program, *command, name)


def keys(program):
    text = output(program, "keys")
    for name, body in re.findall(r"^\[(\w+).*\n((?:[^[\n].*\n|\n)*)", text, re.M):
        for key in re.findall(r"^  ([a-z][\w.]*)", body, re.M):
            yield f"{name} {key}"


def schema_facts(node, root, path, parents=()):
    if not isinstance(node, dict) or id(node) in parents:
        return
    parents += (id(node),)
    yield path
    types = node.get("type", [])
    for name in [types] if isinstance(types, str) else types:
        yield f"{path} {name}"
    for value in [node["const"]] if "const" in node else node.get("enum", []):
        yield f"{path} = {json.dumps(value)}"
    children = [(f".{name}", child) for name, child in node.get("properties", {}).items()]
    children += [("[]", node.get("items")), (".*", node.get("additionalProperties"))]
    children += [("", child) for key in ("allOf", "anyOf", "oneOf") for child in node.get(key, [])]
    if "$ref" in node:
        target = root
        for name in node["$ref"].split("/")[1:]:
            target = target[name]
        children.append(("", target))
    for step, child in children:
        yield from schema_facts(child, root, path + step, parents)


def schemas(directory):
    for path in pathlib.Path(directory).glob("lilyq-*.schema.json"):
        root = json.loads(path.read_bytes())
        yield from schema_facts(root, root, path.name.split(".")[0].removeprefix("lilyq-"))


def tools(path):
    for tool in json.loads(pathlib.Path(path).read_bytes())["tools"]:
        schema = tool["inputSchema"]
        yield from schema_facts(schema, schema, tool["name"])
        yield f"{tool['name']} requires {schema.get('required', [])}"
        for name, argument in schema["properties"].items():
            for limit in {"minimum", "maximum", "maxItems"} & set(argument):
                yield f"{tool['name']}.{name} {limit} {argument[limit]}"


def value_facts(value, path):
    yield path
    if value is not None:
        yield f"{path} {TYPES[type(value)]}"
    if isinstance(value, dict):
        for name, member in value.items():
            yield from value_facts(member, f"{path}.{name}")
    elif isinstance(value, list):
        for item in value:
            yield from value_facts(item, f"{path}[]")


def fields(*paths):
    for path in map(pathlib.Path, paths):
        yield from value_facts(json.loads(path.read_bytes() or "null"), path.stem)


if __name__ == "__main__":
    listing = {"flags": flags, "keys": keys, "schemas": schemas, "tools": tools,
               "fields": fields}[sys.argv[1]]
    print(*sorted(set(listing(*sys.argv[2:]))), sep="\n")
