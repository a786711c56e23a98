"""Notifications with oslo.messaging, whose queue is "orders.info"; see clients.py."""

import os
import sys

import oslo_messaging
from oslo_config import cfg

import task


class Endpoint:
    def info(self, _context, _publisher, _event, order, _metadata):
        try:
            task.handle(order)
        except RuntimeError:
            return oslo_messaging.NotificationResult.REQUEUE
        return oslo_messaging.NotificationResult.HANDLED


def main():
    url = os.environ["APP_URL"].replace("amqp", "rabbit", 1)
    transport = oslo_messaging.get_notification_transport(cfg.CONF, url)
    cfg.CONF.set_override("amqp_durable_queues", "durable" in sys.argv, "oslo_messaging_rabbit")
    if "publish" in sys.argv:
        notifier = oslo_messaging.Notifier(transport, "shop", "messagingv2", topics=["orders"])
        for line in sys.stdin:
            notifier.info({}, "order", line.strip())
            print(line, end="", flush=True)
    else:
        listener = oslo_messaging.get_notification_listener(
            transport, [oslo_messaging.Target(topic="orders")], [Endpoint()], "threading",
            allow_requeue=True)
        listener.start()
        listener.wait()


if __name__ == "__main__":
    main()
