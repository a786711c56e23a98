"""Checks that a JSON or JSON Lines file has every value of an older one.

    contains.py OLD NEW [--sort-headers]

Objects may have gained members. Numbers are compared as they are written,
since 12300e-2 and -0 mean other AMQP values than 123 and 0.
"""

import json
import sys


def number(text):
    return ("number", text)


def sort_headers(members):
    """Newer brokers deliver headers sorted, and only the first of each name."""
    if isinstance(members.get("headers"), list):
        by_name = {header["name"]: header for header in reversed(members["headers"])}
        members["headers"] = [by_name[name] for name in sorted(by_name)]
    return members


def load(path):
    with open(path, encoding="utf-8") as file:
        texts = list(file) if path.endswith(".jsonl") else [file.read()]
    hook = sort_headers if "--sort-headers" in sys.argv else None
    decoder = json.JSONDecoder(parse_int=number, parse_float=number, object_hook=hook)
    return [decoder.decode(text) for text in texts]


def differences(old, new, path):
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in new:
                yield from differences(value, new[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is missing"
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new)):
            yield from differences(*pair, f"{path}[{index}]")
    elif old != new:
        yield f"{path} was {old!a:.200} and is {new!a:.200}"


if __name__ == "__main__":
    sys.exit("\n".join(differences(load(sys.argv[1]), load(sys.argv[2]), "")) or 0)
