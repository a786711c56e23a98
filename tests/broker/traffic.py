"""Traffic on an entry whose queues are changed meanwhile.

    traffic.py URL publish PLAN QUEUE RATE [FIRST]
        publishes so many messages a second, numbered from FIRST on, until
        SIGTERM, and then until each is confirmed. What comes back, is refused or
        was not confirmed when the connection broke is sent again. Prints "began",
        and "published 812 returned 0 refused 0 again 0" at the end.
    traffic.py URL consume PLAN QUEUE LOG
        consumes as the framework does, until SIGTERM. Each number that ends in 0
        always fails, and one that ends in 5 fails the first time; the others are
        added to LOG. Prints "began", and "over" at the end. A hand-off that comes
        back ends it at once, with "stopped".
    traffic.py URL tally COUNT LOG QUEUE...
        empties the queues. Prints how many of the messages 1 to COUNT were
        neither in one of them nor handled, and how many there were too many:
        "lost 0 doubled 12"; what is lost follows.

PLAN is the document of `lilyq plan`. A connection that is lost is made again.
"""

import signal
import sys
import time

import pika
from pika.adapters.select_connection import IOLoop
from framework import Framework, event_id, is_admitted, number_of

TURN = 0.02
AGAIN = 0.5
PREFETCH = 20
MASK = 2 ** 64 - 1


def candidate(event, attempt, delays):
    """The delay of an attempt: section 3 of the contract."""
    value = 0xcbf29ce484222325
    for byte in event.encode() + attempt.to_bytes(4, 'big'):
        value = (value ^ byte) * 0x100000001b3 & MASK
    return delays[value % len(delays)]


class Link:
    """A connection with one channel, which confirms."""

    def __init__(self, url):
        self.parameters = pika.URLParameters(url)
        self.loop = IOLoop()
        self.channel = None
        self.open = {}  # what is not confirmed, by the number of its publish
        self.sent = 0
        self.stopping = False
        signal.signal(signal.SIGTERM, self.on_signal)

    def on_signal(self, *_):
        self.stopping = True

    def connect(self):
        pika.SelectConnection(
            self.parameters, custom_ioloop=self.loop,
            on_open_callback=lambda link: link.channel(
                on_open_callback=self.on_channel),
            on_open_error_callback=self.on_lost, on_close_callback=self.on_lost)

    def on_lost(self, *_):
        self.channel = None
        if self.stopping and self.is_idle():
            self.loop.stop()
        else:
            self.loop.call_later(AGAIN, self.connect)

    def on_channel(self, channel):
        channel.add_on_close_callback(self.on_channel_closed)
        channel.add_on_return_callback(self.on_return)
        channel.confirm_delivery(
            self.on_confirm, callback=lambda _: self.begin(channel))

    def on_channel_closed(self, channel, reason):
        self.channel = None
        if not self.stopping and channel.connection.is_open:
            print('channel closed:', reason, file=sys.stderr, flush=True)
            channel.connection.close()

    def begin(self, channel):
        self.channel = channel
        self.sent = 0
        self.on_ready()

    def send(self, exchange, key, properties, body, what):
        self.sent += 1
        self.open[self.sent] = what
        self.channel.basic_publish(exchange, key, body, properties, mandatory=True)

    def on_confirm(self, frame):
        method = frame.method
        last = method.delivery_tag
        tags = ([tag for tag in self.open if tag <= last] if method.multiple
                else [last])
        for tag in tags:
            self.on_outcome(self.open.pop(tag), isinstance(method, pika.spec.Basic.Ack))

    def is_idle(self):
        return not self.open

    def leave(self):
        if self.channel and self.channel.connection.is_open:
            self.channel.connection.close()

    def run(self):
        self.connect()
        self.loop.call_later(TURN, self.on_turn)
        print('began', flush=True)
        self.loop.start()

    def on_turn(self):
        self.turn()
        self.loop.call_later(TURN, self.on_turn)


class Publisher(Link):
    def __init__(self, url, entry, rate, first):
        super().__init__(url)
        self.entry = entry
        self.rate = float(rate)
        self.first = self.next = int(first)
        self.since = time.monotonic()
        self.counts = {'returned': 0, 'refused': 0, 'again': 0}
        self.waiting = []  # to be sent again
        self.back = set()

    def on_ready(self):
        self.counts['again'] += len(self.open)
        self.waiting += self.open.values()
        self.open = {}

    def on_return(self, _channel, _method, properties, _body):
        self.back.add(int(number_of(properties)))

    def on_outcome(self, number, taken):
        if number in self.back:
            self.back.remove(number)
            self.counts['returned'] += 1
        elif not taken:
            self.counts['refused'] += 1
        else:
            return
        self.waiting.append(number)

    def publish(self, number):
        self.send(self.entry['exchange'], self.entry['routing_key'],
                  pika.BasicProperties(
                      content_type='application/json', delivery_mode=2,
                      message_id=event_id(number), headers={
                          'x-lily-event-id': event_id(number),
                          'x-lily-schema-version': '1',
                          'x-lily-content-kind': 'order-created'}),
                  b'{"order": %d}' % number, number)

    def turn(self):
        due = self.first + int((time.monotonic() - self.since) * self.rate)
        if not self.channel:
            return
        again, self.waiting = self.waiting, []
        for number in again:
            self.publish(number)
        while self.next < due and not self.stopping:
            self.publish(self.next)
            self.next += 1
        if self.stopping and self.is_idle():
            self.leave()

    def is_idle(self):
        return not self.open and not self.waiting

    def report(self):
        print('published', self.next - self.first,
              *(word for count in self.counts.items() for word in count))


class Consumer(Link):
    def __init__(self, url, entry, log):
        super().__init__(url)
        self.entry = entry
        self.log = log
        self.tag = None
        self.back = set()
        self.verdict = 'over'

    def on_ready(self):
        self.open = {}
        self.channel.basic_qos(prefetch_count=PREFETCH)
        self.channel.add_on_cancel_callback(lambda _: self.leave())
        self.tag = self.channel.basic_consume(self.entry['name'], self.on_message)

    def on_return(self, _channel, _method, properties, _body):
        self.back.add(number_of(properties))

    def on_message(self, _channel, method, properties, body):
        number = number_of(properties)
        retries = (properties.headers or {}).get('x-retry-count', 0)
        if self.stopping:
            return  # it goes back when the connection ends
        if not is_admitted(method, properties, body):
            self.stop(f'refused {number} from {method.exchange}')
        elif number[-1] == '0' or number[-1] == '5' and retries == 0:
            self.hand_off(method.delivery_tag, properties, body, retries)
        else:
            self.log.write(number + '\n')
            self.log.flush()
            self.channel.basic_ack(method.delivery_tag)

    def hand_off(self, tag, properties, body, retries):
        headers = properties.headers
        delays = self.entry['delays_millis'][retries:retries + 1]
        headers['x-lily-failure-delivery-attempt'] = retries + 1
        headers['x-lily-rejection-code'] = 'PAYMENT_DOWN'
        headers['x-retry-count'] = retries + len(delays)
        if delays:
            delay = candidate(headers['x-lily-event-id'], retries + 1, delays[0])
            to = (self.entry['retry_exchange'], next(
                bucket['routing_key'] for bucket in self.entry['buckets']
                if bucket['delay_millis'] == delay))
        else:
            dead = self.entry['dead_letter']
            to = (dead['exchange'], dead['routing_key'])
        self.send(*to, properties, body, (tag, number_of(properties), to[1]))

    def on_outcome(self, what, taken):
        tag, number, key = what
        if taken and number not in self.back:
            self.channel.basic_ack(tag)
            return
        self.channel.basic_nack(tag, requeue=True)
        self.stop(f'the hand-off of {number} to {key} came back')

    def stop(self, why):
        self.verdict = 'stopped: ' + why
        self.stopping = True

    def turn(self):
        if self.stopping and self.is_idle():
            self.leave()

    def report(self):
        print(self.verdict)


def is_drained(channel, queue):
    """Asks the broker, because a busy one may be silent while messages wait."""
    ready = channel.queue_declare(queue, passive=True).method.message_count
    return ready + channel.get_waiting_message_count() == 0


def tally(framework, count, log, queues):
    with open(log, encoding='ascii') as file:
        found = file.read().split()
    for queue in queues:
        for _, properties, _ in framework.channel.consume(
                queue, auto_ack=True, inactivity_timeout=1):
            if properties is not None:
                found.append(number_of(properties))
            elif is_drained(framework.channel, queue):
                break
        framework.channel.cancel()
    lost = {str(number) for number in range(1, int(count) + 1)} - set(found)
    print('lost', len(lost), 'doubled', len(found) - len(set(found)),
          *sorted(lost, key=int))


def main(url, verb, *arguments):
    if verb == 'tally':
        tally(Framework(url), arguments[0], arguments[1], arguments[2:])
        return
    entry = Framework.entry(*arguments[:2])
    if verb == 'publish':
        link = Publisher(url, entry, *arguments[2:3], *(arguments[3:] or ['1']))
        link.run()
        link.report()
        return
    with open(arguments[2], 'a', encoding='ascii') as log:
        link = Consumer(url, entry, log)
        link.run()
        link.report()


main(*sys.argv[1:])
