"""Makes dead letters, and consumes messages as the framework does.

    framework.py URL fill PLAN QUEUE COUNT [FIRST [BYTES]]
        hands letters over to the dead-letter exchange of an entry, as a
        consumer does that gives up; they are numbered from FIRST on
    framework.py URL odd PLAN QUEUE HEADERS [PROPERTIES]
        one more, with these headers (JSON) instead of its own or besides them;
        null takes one away
    framework.py URL ids QUEUE...
        prints the numbers of the letters in each queue, in order, a line each,
        and leaves them there
    framework.py URL tally COUNT TO FROM [JOURNAL...]
        prints what became of the letters 1 to COUNT, which were to go from one
        queue to another, or to the journal of a discard:
        "lost 0 doubled 12 unnamed 0 left 0". Those are in neither; twice in TO;
        such that no JOURNAL calls intended or doubtful; and still in FROM
    framework.py URL show QUEUE
        prints each letter whole, a line of JSON, and leaves it there
    framework.py URL work PLAN QUEUE HOW SECONDS [LEAST]
        consumes the entry's main queue until it has had LEAST deliveries, and then
        nothing has come for so long. HOW is "well", or "badly": every delivery then
        fails. Prints "consuming", then what it made of each, such as "admitted 7 0"
        (number, retries), or "refused 7", and "over" at the end.

PLAN is the document of `lilyq plan`. The rules are those of the contract, not
those of the program's code.
"""

import json
import re
import sys
import time

import pika
from pika.compat import long

EVENT = '0000000{}-0000-4000-8000-{:012d}'
PATIENCE = 120
SLICE = 0.1


def event_id(number):
    return EVENT.format(1, number)


def number_of(properties):
    text = (properties.headers or {}).get('x-lily-event-id')
    return text[-12:].lstrip('0') or '0' if isinstance(text, str) else '?'


def as_json(value):
    return value.decode('latin-1') if isinstance(value, bytes) else str(value)


def is_admitted(method, properties, body):
    """Section 1 of the contract on dead letters."""
    headers = properties.headers or {}
    event = headers.get('x-lily-event-id')
    version = headers.get('x-lily-schema-version')
    kind = headers.get('x-lily-content-kind')
    retries = headers.get('x-retry-count', 0)
    uuid = r'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'
    return (all(isinstance(text, str) for text in (event, version, kind))
            and re.fullmatch(uuid, event) and set(event) != {'0', '-'}
            and re.fullmatch(r'[1-9][0-9]{0,4}', version)
            and int(version) <= 65535
            and re.fullmatch(r'[a-z0-9][a-z0-9._+-]{0,63}', kind)
            and isinstance(retries, int) and not isinstance(retries, (bool, long))
            and 0 <= retries <= 100
            and 1 <= len(method.exchange) <= 200
            and 1 <= len(method.routing_key) <= 200
            and len(headers) <= 59)


def read_journal(path, fates=None):
    """The numbers of its letters, or of those that have one of these fates."""
    letters = {}
    last = {}
    with open(path, encoding='utf-8') as file:
        for text in file:
            if not text.endswith('\n'):
                break  # its writer died
            line = json.loads(text)
            if 'letter' in line:
                letters[line['letter']] = line['event_id'][-12:].lstrip('0')
            elif 'fate' in line:
                for letter in range(line['first'], line['last'] + 1):
                    last[letter] = line['fate']
    return {letter: number for letter, number in letters.items()
            if fates is None or last.get(letter) in fates}


class Framework:
    def __init__(self, url):
        self.connection = pika.BlockingConnection(pika.URLParameters(url))
        self.channel = self.connection.channel()

    @staticmethod
    def entry(plan, name):
        with open(plan, encoding='utf-8') as file:
            queues = json.load(file)['logical_queues']
        return next(queue for queue in queues if queue['name'] == name)

    def ready(self, queue):
        return self.channel.queue_declare(queue, passive=True).method.message_count

    def hand_over(self, exchange, key, properties, body):
        self.channel.basic_publish(exchange, key, body, properties, mandatory=True)

    def letter(self, number):
        return pika.BasicProperties(
            content_type='application/json', delivery_mode=2,
            message_id=event_id(number), headers={
                'x-lily-event-id': event_id(number),
                'x-lily-schema-version': '1',
                'x-lily-content-kind': 'order-created',
                'traceparent': '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
                'x-retry-count': 3,
                'x-lily-failure-delivery-attempt': 4,
                'x-lily-rejection-code': 'PAYMENT_DOWN'})

    def fill(self, plan, name, count, first='1', size='30'):
        dead = self.entry(plan, name)['dead_letter']
        self.channel.confirm_delivery()
        for number in range(int(first), int(first) + int(count)):
            body = json.dumps({'order': number}).ljust(int(size)).encode()
            self.hand_over(dead['exchange'], dead['routing_key'],
                           self.letter(number), body)

    def odd(self, plan, name, headers, properties='{}'):
        dead = self.entry(plan, name)['dead_letter']
        letter = self.letter(999)
        letter.headers.update(json.loads(headers))
        letter.headers = {key: value for key, value in letter.headers.items()
                          if value is not None}
        for key, value in json.loads(properties).items():
            setattr(letter, key, value)
        self.channel.confirm_delivery()
        self.hand_over(dead['exchange'], dead['routing_key'], letter, b'odd')

    def look(self, queue):
        """All that is in a queue; it goes back, in its order."""
        letters = []
        count = self.ready(queue)
        if count == 0:
            return letters
        self.channel.basic_qos(prefetch_count=count)
        for method, properties, body in self.channel.consume(
                queue, inactivity_timeout=PATIENCE):
            if method is None:
                raise SystemExit(f'{queue}: {len(letters)} of {count} came')
            letters.append((method, properties, body))
            if len(letters) == count:
                break
        # No basic.nack: the consumer would get them again, and pika would
        # reject those that arrive before its cancel, but not the others.
        self.channel.close()
        self.channel = self.connection.channel()
        deadline = time.monotonic() + PATIENCE
        while self.ready(queue) < count and time.monotonic() < deadline:
            time.sleep(0.01)
        return letters

    def ids(self, *queues):
        for queue in queues:
            print(*(number_of(properties) for _, properties, _ in self.look(queue)))

    def numbers(self, place):
        if place.endswith('.jsonl'):
            return list(read_journal(place).values())
        return [number_of(properties) for _, properties, _ in self.look(place)]

    def tally(self, count, target, source, *journals):
        arrived = self.numbers(target)
        stayed = self.numbers(source)
        wanted = {str(number) for number in range(1, int(count) + 1)}
        doubled = {number for number in arrived if arrived.count(number) > 1}
        named = {number for path in journals
                 for number in read_journal(path, ('intended', 'doubtful')).values()}
        print('lost', len(wanted - {*arrived, *stayed}),
              'doubled', len(arrived) - len(set(arrived)),
              'unnamed', len(doubled - named), 'left', len(stayed))

    def show(self, queue):
        for method, properties, body in self.look(queue):
            print(json.dumps({'exchange': method.exchange, 'key': method.routing_key,
                              **vars(properties), 'body': body}, default=as_json))

    def fail(self, entry, delivery):
        """Hands a message over to its next bucket, or to the dead letters."""
        method, properties, body = delivery
        headers = properties.headers
        retries = headers.get('x-retry-count', 0)
        left = retries < len(entry['delays_millis'])
        headers['x-lily-failure-delivery-attempt'] = retries + 1
        headers['x-lily-rejection-code'] = 'PAYMENT_DOWN'
        headers['x-retry-count'] = retries + left
        if left:
            delay = entry['delays_millis'][retries][0]
            bucket = next(bucket for bucket in entry['buckets']
                          if bucket['delay_millis'] == delay)
            self.hand_over(entry['retry_exchange'], bucket['routing_key'],
                           properties, body)
        else:
            dead = entry['dead_letter']
            self.hand_over(dead['exchange'], dead['routing_key'], properties, body)

    def refuse(self, entry, delivery):
        """What breaks a rule goes to the dead letters, without its headers."""
        dead = entry['dead_letter']
        self.hand_over(dead['exchange'], dead['routing_key'], pika.BasicProperties(
            headers={'x-lily-rejection-code': 'invalid_transport_envelope'}),
            delivery[2])

    def take(self, entry, delivery, how):
        method, properties, _ = delivery
        retries = (properties.headers or {}).get('x-retry-count', 0)
        if is_admitted(*delivery):
            print('admitted', number_of(properties), retries, flush=True)
            if how == 'badly':
                self.fail(entry, delivery)
        else:
            print('refused', number_of(properties), flush=True)
            self.refuse(entry, delivery)
        self.channel.basic_ack(method.delivery_tag)

    def work(self, plan, name, how, seconds, least=0):
        entry = self.entry(plan, name)
        idle = 0
        taken = 0
        told = False
        self.channel.confirm_delivery()
        self.channel.basic_qos(prefetch_count=20)
        for delivery in self.channel.consume(name, inactivity_timeout=SLICE):
            if delivery[0]:
                self.take(entry, delivery, how)
                idle = 0
                taken += 1
                continue
            if not told:
                print('consuming', flush=True)
                told = True
            idle += SLICE
            if idle > (float(seconds) if taken >= int(least) else PATIENCE):
                break
        print('over', flush=True)


def main():
    framework = Framework(sys.argv[1])
    getattr(framework, sys.argv[2])(*sys.argv[3:])
    if framework.connection.is_open:
        framework.connection.close()


if __name__ == '__main__':
    main()
