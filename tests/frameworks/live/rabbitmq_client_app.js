// rabbitmq-client; see clients.py. It requeues a message whose handler throws.
'use strict';

const { Connection } = require('rabbitmq-client');
const { handle, has, publishEach } = require('./task');

const rabbit = new Connection(process.env.APP_URL).on('error', console.error);
const exchanges = [{ exchange: 'shop', type: 'direct', durable: true }];

if (has('publish')) {
  const publisher = rabbit.createPublisher({ confirm: true, maxAttempts: 2, exchanges });

  publishEach((id) => publisher.send({ exchange: 'shop', routingKey: 'orders' }, id));
} else {
  rabbit.createConsumer({
    queue: 'orders',
    queueOptions: { durable: true },
    qos: { prefetchCount: 2 },
    exchanges,
    queueBindings: [{ exchange: 'shop', routingKey: 'orders' }],
  }, async (message) => handle(message.body)).on('error', console.error);
}
