"""Reads the text and the Markdown of a dry run as a reviewer does, and records a run's writes."""

import html
import json
import re

from markdown_it import MarkdownIt

from harness import broker, relay, writes

# A message that is routed nowhere tests the limit on sizes, and a read requeues.
PROBE = re.compile(r'lilyq\.lock\.|amq\.lilyq-size-probe|^(properties|body) |"requeue": true')


def blocks(text):
    """Return each change of a list, with its indented lines, as one line."""
    return [" ".join(block.split()) for block in re.findall(r"(?m)^[+~-] .*(?:\n +\S.*)*", text)]


def notes(text):
    """Return the items under "What to know" in text or Markdown, with their line breaks."""
    return re.findall(r"(?m)^ *! (.*(?:\n    .*)*)", text.partition("What to know")[2])


def unreadable(text):
    """Yield each rule that these items break."""
    items = notes(text)
    yield from (f"over two lines: {item}" for item in items if item.count("\n") > 1)
    yield from (f"no object: {item}" for item in items if not re.search("'[^']*'", item))
    yield from (f"twice: {item}" for item in set(items) if items.count(item) > 1)


def page(markdown):
    return MarkdownIt("commonmark").enable(["table", "strikethrough"]).render(markdown)


def rendered(markdown):
    """Return what a browser shows, as one line."""
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", page(markdown))).split())


def shows(text, *values):
    """Return whether the text has these values, as whole words and in this order."""
    words = [word if isinstance(word, str) else json.dumps(word)
             for value in values for word in (value if isinstance(value, list) else [value])]
    at = 0
    for word in filter(None, words):
        if not (found := re.compile(rf"(?<!\w){re.escape(word)}(?!\w)").search(text, at)):
            return False
        at = found.end()
    return True


def recorded(test, *arguments):
    """Run lilyq. Return its result, and its writes apart from locks and probes."""
    lines = []
    with relay.Relay(broker.setting("PORT"), writes.Amqp, lines) as amqp, \
            relay.Relay(broker.setting("API_PORT"), writes.Http, lines) as http:
        test.lilyq.ports = {"PORT": amqp.port, "API_PORT": http.port}
        result = test.lilyq.run(*arguments)
        test.lilyq.ports = {}
    return result, [line for line in lines
                    if not PROBE.search(line) and not writes.CHECK.search(line)]
