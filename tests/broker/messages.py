"""Puts a queue's messages into a given state.

    messages.py URL VERB QUEUE ARGUMENT...

    put QUEUE COUNT [SIZE [HEADER_SIZE]]  publishes messages numbered from 0
    reject QUEUE TIMES                    requeues the first one so many times
    dead-letter QUEUE                     rejects all
    poison QUEUE COUNT STEP [SIZE]        dead-letters that many new ones, every
                                          STEPth by exceeding a delivery limit
    consume QUEUE COUNT                   prints a line, then takes that many
    hold QUEUE                            keeps one unacknowledged until killed
    take QUEUE COUNT                      prints the numbers of all, at least COUNT
    await QUEUE COUNT                     waits until so many are ready
"""

import sys
import time
import uuid

import pika

PATIENCE = 60


def ready(channel, queue, least=0):
    """Returns the number of ready messages, after waiting for `least`."""
    deadline = time.monotonic() + PATIENCE
    while True:
        count = channel.queue_declare(queue, passive=True).method.message_count
        if count >= least or time.monotonic() > deadline:
            return count
        time.sleep(0.01)


def put(channel, queue, count, size=0, header_size=0):
    channel.tx_select()
    for number in range(count):
        headers = {
            "x-lily-event-id": str(uuid.UUID(int=number + 1)),
            "x-lily-schema-version": "1",
            "x-lily-content-kind": "json",
            "trace": "x" * header_size,
        }
        properties = pika.BasicProperties(headers=headers, delivery_mode=2)
        channel.basic_publish("", queue, str(number).ljust(size), properties)
    channel.tx_commit()


def reject(channel, queue, times):
    for _ in range(times):
        ready(channel, queue, 1)
        channel.basic_reject(channel.basic_get(queue)[0].delivery_tag)


def dead_letter(channel, queue):
    for _ in range(ready(channel, queue)):
        channel.basic_reject(channel.basic_get(queue)[0].delivery_tag, requeue=False)


def poison(channel, queue, count, step, *sizes):
    put(channel.connection.channel(), queue, count, *sizes)
    deadline = time.monotonic() + 10 * PATIENCE
    while ready(channel, queue) > 0 or count > 0:
        assert time.monotonic() < deadline, f"{queue} does not get empty"
        method, _, body = channel.basic_get(queue)
        if method:
            count -= not method.redelivered
            channel.basic_reject(method.delivery_tag, int(body) % step == 0)


def consume(channel, queue, count):
    deliveries = channel.consume(queue, auto_ack=True, inactivity_timeout=0.01)
    next(deliveries)
    print("consuming", flush=True)
    bodies = (body for method, _, body in deliveries if method)
    print(*(int(next(bodies)) for _ in range(count)))


def hold(channel, queue):
    channel.basic_get(queue)
    print("holding", flush=True)
    channel.connection.sleep(10 * PATIENCE)


def take(channel, queue, least):
    count = ready(channel, queue, least)
    deliveries = channel.consume(queue, auto_ack=True)
    print(*(int(next(deliveries)[2]) for _ in range(count)))


def main(url, verb, queue, *numbers):
    verbs = {
        "put": put,
        "reject": reject,
        "dead-letter": dead_letter,
        "poison": poison,
        "consume": consume,
        "hold": hold,
        "take": take,
        "await": lambda *arguments: print(ready(*arguments)),
    }
    with pika.BlockingConnection(pika.URLParameters(url)) as connection:
        verbs[verb](connection.channel(), queue, *map(int, numbers))


if __name__ == "__main__":
    main(*sys.argv[1:])
