"""Draws definitions files, and single changes to them."""

import copy

VALUES = ["text", "", "7", 7, -1, 2**53 + 1, 0.25, 1e3, True, [1, "a"], {"k": {"n": [2.5]}}]
SUFFIXES = ["", ".v1", " b", "/%2F", "'\"", "-ü"]
KEYS = ["", "a.*", "#", "k 1", "ключ"]
QUEUE_ARGUMENTS = {
    None: {"x-message-ttl": 60000, "x-max-priority": 5, "x-dead-letter-exchange": ""},
    "classic": {"x-max-length": 10, "x-overflow": "reject-publish", "x-expires": 2**32},
    "quorum": {"x-delivery-limit": 3, "x-single-active-consumer": True},
    "stream": {"x-max-age": "7D", "x-stream-max-segment-size-bytes": 10**6},
}


def some(rng, table):
    """Return a random part of a table, sometimes with a key that no broker knows."""
    table = {**table, "note": rng.choice(VALUES)}
    return {key: value for key, value in table.items() if rng.random() < 0.5}


def draw_queue(rng, name, kind):
    """Return a queue of a type; None leaves the type to the broker."""
    arguments = some(rng, QUEUE_ARGUMENTS[kind])
    return {"name": name, "durable": True, "auto_delete": not kind and rng.random() < 0.3,
            "arguments": {**arguments, "x-queue-type": kind} if kind else arguments}


def draw_binding(rng, source, kind, destination):
    """Return a binding that the type of its source accepts."""
    return {"source": source["name"], "destination": destination["name"],
            "destination_type": kind,
            "routing_key": "2" if source["type"] == "x-consistent-hash" else rng.choice(KEYS),
            "arguments": some(rng, {"x-match": "any"})}


def draw(rng, exchange_types):
    """Return definitions with every type of exchange and queue."""
    exchanges = [
        {"name": f"x{i}{rng.choice(SUFFIXES)}", "type": kind, "durable": rng.random() < 0.8,
         "auto_delete": rng.random() < 0.2, "internal": rng.random() < 0.3,
         "arguments": some(rng, {"alternate-exchange": "amq.fanout"})}
        for i, kind in enumerate(exchange_types)]
    queues = [draw_queue(rng, f"q{i}{rng.choice(SUFFIXES)}", kind)
              for i, kind in enumerate([*QUEUE_ARGUMENTS, None])]
    bindings = []
    for kind, ends in [("queue", queues)] * 12 + [("exchange", exchanges)] * 3:
        source = rng.choice(exchanges + [{"name": "amq.topic", "type": "topic"}])
        binding = draw_binding(rng, source, kind, rng.choice(ends))
        if binding not in bindings:
            bindings.append(binding)
    policies = [
        {"name": f"p{i}{rng.choice(SUFFIXES)}", "pattern": f"^q{i}", "priority": rng.randint(-2, 5),
         "apply-to": rng.choice(["all", "queues"]), "definition": {"max-length": 100 + i}}
        for i in range(2)]
    return {"exchanges": exchanges, "queues": queues, "bindings": bindings, "policies": policies}


def edits(part, item):
    """Yield (member, new value, the field that a finding must name)."""
    table = "definition" if part == "policies" else "arguments"
    if part == "exchanges":
        yield "type", "topic" if item["type"] == "direct" else "direct", "type"
        yield "internal", not item["internal"], "internal"
    if part == "policies":
        yield "pattern", "^other", "pattern"
        yield "priority", item["priority"] + 1, "priority"
        yield "apply-to", "exchanges", "apply-to"
    elif "x-queue-type" not in item[table]:
        yield "durable", not item["durable"], "durable"
        yield "auto_delete", not item["auto_delete"], "auto_delete"
    yield table, {**item[table], "note": "changed"}, "note"
    for key, value in item[table].items():
        if isinstance(value, int):
            yield table, {**item[table], key: False if value is True else value + 1}, key
        if part != "policies" and value != "classic":
            yield table, {k: v for k, v in item[table].items() if k != key}, key


def changes(document):
    """Yield (changed document, its findings as sorted (kind, name, field))."""
    for part, items in document.items():
        for index, item in enumerate(items):
            def changed(*new):
                result = copy.deepcopy(document)
                result[part][index:index + 1] = new
                return result

            if part == "bindings":
                old, new = (("unexpected", item["destination"], None),
                            ("missing", item["destination"], None))
                other = {**item, "routing_key": "9"}
                yield changed(item, other), [new]
                yield changed(other), [new, old]
                yield changed({**item, "arguments": {"other": 1}}), [new, old]
                yield changed(), [old]
                continue
            yield changed(item, {**item, "name": "new"}), [("missing", "new", None)]
            for member, value, field in edits(part, item):
                yield changed({**item, member: value}), [("different", item["name"], field)]
