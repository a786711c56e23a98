"""A consumer with aio-pika's robust connection; see clients.py."""

import asyncio
import os

import aio_pika


async def handle(message):
    print(message.message_id, flush=True)
    await message.ack()


async def main():
    connection = await aio_pika.connect_robust(os.environ["WORKER_URL"])
    channel = await connection.channel()
    declares = "WORKER_DECLARES" in os.environ
    queue = await channel.declare_queue("orders", durable=True, passive=not declares)
    if declares:
        await queue.bind("shop", "orders")
    await queue.consume(handle)
    await asyncio.Future()


if __name__ == "__main__":
    asyncio.run(main())
