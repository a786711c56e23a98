"""aio-pika with its robust connection; see clients.py."""

import asyncio
import os
import sys

import aio_pika

import task


async def handle(message):
    async with message.process(requeue=True):
        task.handle(message.body.decode())


async def main():
    connection = await aio_pika.connect_robust(os.environ["APP_URL"])
    channel = await connection.channel()
    declares = "passive" not in sys.argv
    queue = await channel.declare_queue("orders", durable=True, passive=not declares)
    exchange = channel.default_exchange
    if "exchange" in sys.argv:
        exchange = await channel.get_exchange("shop")
        if declares:
            await queue.bind(exchange, "orders")
    if "publish" in sys.argv:
        while order := (await asyncio.to_thread(sys.stdin.readline)).strip():
            await exchange.publish(aio_pika.Message(order.encode()), "orders")
            print(order, flush=True)
    else:
        await channel.set_qos(prefetch_count=10)
        await queue.consume(handle)
        await asyncio.Future()


if __name__ == "__main__":
    asyncio.run(main())
