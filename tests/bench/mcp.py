"""Compares each tool of `lilyq mcp` with the command that it runs; see on-broker."""

import statistics
import time

from mcp_client import Server
from shop import new_shop

MESSAGES = 1000
RUNS = 11
TARGET = 1.2


def millis(function, *arguments, **named):
    start = time.perf_counter()
    function(*arguments, **named)
    return 1000 * (time.perf_counter() - start)


def fill(shop):
    for queue in "dead", "billing":
        shop.channel.queue_purge(queue)
    shop.put(MESSAGES, headers={"NServiceBus.FailedQ": "billing"})


def measure_round(shop, server):
    """Yield the name of each call, its time, and that of its command."""
    fill(shop)
    digest = server.call("list", queue="dead")["untrusted"]["messages"][0]["digest"]
    for name, arguments, command in (
            ("list queues", {}, "list --all-queues"),
            ("list messages", {"queue": "dead"}, "show --dlq dead"),
            ("inspect", {"queue": "dead", "digest": digest},
             f"show --dlq dead --body --limit 1 --audit audit --digest {digest}")):
        yield (name, millis(server.call, name.split()[0], **arguments),
               millis(shop.run, f"dlq {command} -o json"))
    for verb, words in ("retry", "replay --rate max --allow-no-consumer"), ("discard", "discard"):
        command = f"dlq {words} --dlq dead -o json"
        fill(shop)
        yield (f"{verb}, preview", millis(server.preview, verb),
               millis(shop.run, f"{command} -n --save-selection saved", 3))
        called = millis(server.call, verb, **server.preview(verb))
        fill(shop)
        shop.run(f"{command} -n --save-selection saved", 3)
        yield verb, called, millis(shop.run, f"{command} --selection saved")


def main():
    times = {}
    with new_shop(True) as shop, Server(shop, "--rate=max") as server:
        for _ in range(RUNS):
            for name, *pair in measure_round(shop, server):
                times.setdefault(name, []).append(pair)
    print(f"{MESSAGES} messages, medians of {RUNS} runs: call, command, ratio")
    missed = False
    for name, pairs in times.items():
        call, command = map(statistics.median, zip(*pairs))
        met = call / command <= TARGET
        missed |= not met
        print(f"  {name:18} {call:7.1f} ms {command:7.1f} ms {call / command:5.2f} ",
              f"{'met' if met else 'MISSED'}: at most {TARGET}")
    return missed


if __name__ == "__main__":
    raise SystemExit(main())
