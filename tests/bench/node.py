"""The throwaway broker of the benchmarks."""

import atexit
import contextlib
import os
import subprocess
import time
from collections.abc import Iterator

from harness import broker, relay

from timing import HERE, SMALL, timed
from verdict import Sample

_running = contextlib.ExitStack()


def start() -> None:
    """Start the broker unless it runs, and put its settings in the environment."""
    if "BROKER_PORT" in os.environ:
        return
    server = _running.enter_context(subprocess.Popen(
        [HERE / "serve-broker"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    settings = dict(word.split("=", 1) for word in server.stdout.readline().split())
    if not settings:
        raise broker.SetupError("the broker did not start")
    os.environ.update(settings, LILYQ_PASSWORD=settings["BROKER_PASSWORD"])


@atexit.register
def stop() -> None:
    """Stop the broker, and delete its data."""
    _running.close()
    os.environ.pop("BROKER_PORT", None)


@contextlib.contextmanager
def discarding() -> Iterator[contextlib.ExitStack]:
    """Yield a stack for what has thousands of queues, and discard the broker afterwards.

    Starting a broker is faster than deleting them, so only BENCH_SMALL unwinds the stack.
    """
    start()
    stack = contextlib.ExitStack()
    try:
        yield stack
    finally:
        if SMALL:
            stack.close()
        else:
            stop()


def url(vhost: str, port: int | None = None) -> str:
    """Return the AMQP URL of a vhost."""
    port = port or broker.setting("PORT")
    return f"amqp://{broker.setting('USER')}@{broker.HOST}:{port}/{vhost}"


def api_url(port: int | None = None) -> str:
    """Return the URL of the management API."""
    return f"http://{broker.HOST}:{port or broker.setting('API_PORT')}"


def managed(vhost: str, api_port: int | None = None) -> str:
    """Return lilyq's options for both."""
    return f"--url {url(vhost)} --management-url {api_url(api_port)}"


@contextlib.contextmanager
def distant(vhost: str, millis: float) -> Iterator[str]:
    """Yield the same through relays that add so much to each round trip, but not to a connect."""
    with (relay.Relay(broker.setting("PORT"), relay.Delay, millis / 2) as amqp,
          relay.Relay(broker.setting("API_PORT"), relay.Delay, millis / 2) as api):
        yield f"--url {url(vhost, amqp.port)} --management-url {api_url(api.port)}"


def curl(path: str, file: str | None = None) -> Sample:
    """Measure a GET from the API, or the POST of a file."""
    login = f"{broker.setting('USER')}:{broker.setting('PASSWORD')}"
    body = ["-H", "content-type: application/json", "-d", f"@{file}"] if file else []
    return timed("curl", "-sSf", "-u", login, *body, f"{api_url()}/api/{path}")


def shovel(vhost: str, targets: dict[str, str], messages: int) -> Sample:
    """Measure shovels that move so many messages from each queue to its target, side by side."""
    uri, path = f"amqp:///{vhost}", f"parameters/shovel/{vhost}"
    began = time.monotonic()
    for source, target in targets.items():
        broker.api("PUT", f"{path}/{source}", {"value": {
            "src-uri": uri, "src-queue": source, "dest-uri": uri, "dest-queue": target,
            "ack-mode": "on-confirm", "src-prefetch-count": 1000, "src-delete-after": messages}})
    while broker.api("GET", path):  # they delete themselves
        if time.monotonic() - began > broker.PATIENCE:
            raise broker.SetupError("the shovels do not finish")
        time.sleep(0.05 if len(targets) == 1 else 0.1)  # more requests would slow them down
    return Sample(time.monotonic() - began)
