"""A Celery application; see clients.py. Arguments name the SETTINGS that are not default.

With the argument "publish", it sends a task for each id that it reads, and prints the id.
"""

import os
import sys

from celery import Celery
from kombu import Exchange, Queue

SETTINGS = {
    "no-prefetch": {"worker_prefetch_multiplier": 0},  # any other is a global prefetch
    # Without both, a task for a direct exchange goes through the default exchange.
    "routes": {"task_routes": {"*": {"exchange": "shop", "routing_key": "orders"}}},
}

app = Celery(broker=os.environ["WORKER_URL"])
app.conf.update(
    task_default_queue="orders",
    task_queues=[Queue("orders", Exchange("shop"), "orders",
                       no_declare="WORKER_DECLARES" not in os.environ)],
)
for name in SETTINGS.keys() & sys.argv:
    app.conf.update(SETTINGS[name])


@app.task(name="work")
def work(order):
    print(order, file=sys.__stdout__, flush=True)


def publish():
    for line in sys.stdin:
        work.delay(line.strip())
        print(line, end="", flush=True)


if __name__ == "__main__":
    if "publish" in sys.argv:
        publish()
    else:
        app.worker_main(["--quiet", "worker", "--concurrency", "1"])
