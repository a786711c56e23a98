"""A Celery application; see clients.py."""

import os
import sys

from celery import Celery
from kombu import Exchange, Queue

import task

SETTINGS = {
    "no-prefetch": {"worker_prefetch_multiplier": 0},  # any other is a global prefetch
    # Without both, a task for a direct exchange goes through the default exchange.
    "exchange": {"task_routes": {"*": {"exchange": "shop", "routing_key": "orders"}}},
}

app = Celery(broker=os.environ["APP_URL"])
app.conf.update(
    task_default_queue="orders",
    task_queues=[Queue("orders", Exchange("shop"), "orders", no_declare="passive" in sys.argv)],
)
for name in SETTINGS.keys() & sys.argv:
    app.conf.update(SETTINGS[name])


# A worker keeps a retry unacknowledged until it is due. By default, that is after 180 s.
@app.task(name="work", autoretry_for=[RuntimeError], default_retry_delay=20,
          retry_backoff="late-retries" not in sys.argv)
def work(order):
    task.handle(order)


if __name__ == "__main__":
    if "publish" in sys.argv:
        for line in sys.stdin:
            work.delay(line.strip())
            print(line, end="", flush=True)
    else:
        app.worker_main(["--quiet", "worker", "--concurrency", "1", "-n", str(os.getpid())])
