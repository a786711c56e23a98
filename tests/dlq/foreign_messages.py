"""Fills the queues of select.t. Usage: foreign_messages.py URL

The headers of Spring, MassTransit and NServiceBus are built as those projects
document them. The broker itself writes x-death.
"""
import decimal
import gzip
import sys
import time
import zlib

import pika

channel = pika.BlockingConnection(pika.URLParameters(sys.argv[1])).channel()
channel.confirm_delivery()


def declare(queue, dead_letter_to=None, ttl=None):
    arguments = {} if ttl is None else {"x-message-ttl": ttl}
    if dead_letter_to:
        arguments["x-dead-letter-exchange"] = ""
        arguments["x-dead-letter-routing-key"] = dead_letter_to
    return channel.queue_declare(queue, durable=True, arguments=arguments).method.message_count


def publish(queue, message_id, body=b"{}", exchange="", **properties):
    channel.basic_publish(exchange, queue, body,
                          pika.BasicProperties(message_id=message_id, **properties))


def reject(queue):
    method, _, _ = next(channel.consume(queue))
    channel.basic_reject(method.delivery_tag, requeue=False)
    channel.cancel()


def dead_letter():
    declare("work", "hold")
    declare("hold", "errors", ttl=1)
    declare("before", "work", ttl=1)
    publish("before", "rejected")
    reject("work")
    declare("slow", "slow.wait", ttl=1)
    declare("slow.wait", "errors", ttl=1)
    publish("slow", "expired")
    publish("slow.wait", "waited")
    deadline = time.monotonic() + 300
    while declare("errors") < 3:
        assert time.monotonic() < deadline, "the messages do not expire"
        time.sleep(0.05)


def frameworks():
    for queue in ("invoices", "submit", "Sales"):
        declare(queue)
    channel.queue_bind("invoices", "amq.topic", "invoice.*")
    publish("errors", "spring", headers={
        "x-original-exchange": "amq.topic", "x-original-routingKey": "invoice.due",
        "x-exception-message": "Timeout, after 30 s", "x-exception-stacktrace": "at Main",
        "retry-count": 3, "tenant": "a,b"})
    publish("errors", "masstransit", headers={
        "MT-Reason": "fault", "MT-Fault-InputAddress": "rabbitmq://localhost/v/submit?bind=true",
        "MT-Fault-Message": "Timeout", "MT-Fault-ExceptionType": "System.TimeoutException",
        "MT-Fault-Timestamp": "2024-03-01T10:00:00.1234567Z", "MT-Fault-RetryCount": 3,
        "MT-Redelivery-Count": 2, "MT-Fault-Address": "rabbitmq://localhost/v/faults"})
    channel.exchange_declare("submit_skipped", "fanout")
    channel.queue_bind("errors", "submit_skipped")
    publish("", "skipped", exchange="submit_skipped", headers={"MT-Reason": "dead-letter"})
    publish("errors", None, headers={
        "NServiceBus.MessageId": "nservicebus", "NServiceBus.FailedQ": "Sales",
        "NServiceBus.ExceptionInfo.Message": "No stock", "NServiceBus.Retries": "3",
        "NServiceBus.TimeOfFailure": "2024-03-02 10:00:00:406166 Z",
        "x-death": [{"queue": "earlier", "reason": "rejected"}]})
    publish("errors", "rascal", headers={"rascal": {
        "originalQueue": "Sales", "error": {"message": "No stock", "code": "E42"},
        "recovery": {"Sales": {"republished": 2}}}})
    publish("errors", "celery", headers={
        "task": "add", "id": "1", "retries": 3,
        "x-death": [{"queue": "Sales", "reason": "delivery_limit"}]})
    publish("errors", "plain", headers={
        "tenant": "c", "urgent": True, "level": -3, "price": decimal.Decimal("1.25")})


def odd_headers():
    for headers in ({"x-death": "text"}, {"x-death": []}, {"x-death": [1, {"queue": 7}]},
                    {"NServiceBus.FailedQ": "work\0more"}, {"NServiceBus.FailedQ": "q" * 256},
                    {"MT-Fault-InputAddress": "rabbitmq://work"}, {"rascal": {"error": 1}}):
        publish("odd", "odd", headers=headers)
    for letter in "abcdefghijklmnopqrstuvwxy":
        publish("odd", "i" * 255, headers={
            "NServiceBus.FailedQ": "ü" * 120,
            "NServiceBus.ExceptionInfo.Message": f"{letter} \x1b[2J\n" + "long " * 900})


def bodies():
    text = b'{"country":"DE"}'
    for name, encoding, body in (
        ("gzip", "gzip, UTF-8", gzip.compress(text)),
        ("members", "GZIP", gzip.compress(text[:5]) + gzip.compress(text[5:])),
        ("zlib", "deflate", zlib.compress(text)),
        ("raw", "deflate", zlib.compress(text)[2:-4]),
        ("unlabelled", None, gzip.compress(text)),
        ("mislabelled", "gzip", text),
        ("largest", "gzip", gzip.compress(text.ljust(16 << 20))),
        ("too-large", "gzip", gzip.compress(text.ljust((16 << 20) + 1))),
        ("truncated", "gzip", gzip.compress(text)[:-3]),
        ("zstd", "zstd", b"\x28\xb5\x2f\xfd"),
        ("xml", None, b"<a/>"),
        ("like-zlib", None, b"80"),
    ):
        publish("bodies", name, body, content_encoding=encoding)


for target in ("errors", "odd", "bodies"):
    declare(target)
dead_letter()
frameworks()
odd_headers()
bodies()
