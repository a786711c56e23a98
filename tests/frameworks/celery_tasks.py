"""A Celery application with two work queues and one dead-letter queue.

Run as a script, it sends the tasks. A task succeeds only on its last retry, and
only while the file "repaired" exists. Each attempt adds a line to "attempts".
"""
import os

from celery import Celery
from celery.exceptions import Reject
from kombu import Exchange, Queue

QUEUES = ("mail", "billing")
RETRIES = 2

app = Celery(broker=os.environ["WORKER_URL"])
app.conf.update(
    task_acks_late=True,
    worker_enable_remote_control=False,
    broker_transport_options={"confirm_publish": True},
    task_queues=[
        Queue(name, Exchange("tasks", type="topic"), routing_key=f"task.{name}",
              queue_arguments={"x-dead-letter-exchange": "failed"})
        for name in QUEUES
    ],
)


@app.task(name="work", bind=True, max_retries=RETRIES)
def work(task, number):
    retries = task.request.retries
    done = retries == RETRIES and os.path.exists("repaired")
    with open("attempts", "a", encoding="utf-8") as attempts:
        key = task.request.delivery_info["routing_key"]
        print(key, number, retries, "done" if done else "failed", file=attempts)
    if retries < RETRIES:
        raise task.retry(countdown=0, compression="gzip")
    if not done:
        raise Reject("the database is down", requeue=False)


if __name__ == "__main__":
    for queue in QUEUES:
        for index in range(5):
            work.apply_async([index], queue=queue, task_id=f"{queue}-{index}")
