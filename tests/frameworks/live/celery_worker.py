"""A Celery worker; see clients.py. Its argument is the prefetch multiplier."""

import os
import sys

from celery import Celery
from kombu import Exchange, Queue

app = Celery(broker=os.environ["WORKER_URL"])
app.conf.update(
    task_acks_late=True,
    worker_prefetch_multiplier=int(sys.argv[1]),  # the prefetch is global, and 0 sets none
    worker_enable_remote_control=False,
    task_queues=[Queue("orders", Exchange("shop"), "orders",
                       queue_arguments={"x-queue-type": "classic"},
                       no_declare="WORKER_DECLARES" not in os.environ)],
)


@app.task(name="work", bind=True)
def work(task):
    print(task.request.id, file=sys.__stdout__, flush=True)


if __name__ == "__main__":
    app.worker_main(["--quiet", "worker", "--pool", "solo", "--without-gossip", "--without-mingle",
                     "--without-heartbeat"])
