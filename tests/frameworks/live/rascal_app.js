// rascal; see clients.py. Its recovery strategy "republish" publishes by name.
'use strict';

const { once } = require('events');
const rascal = require('rascal');
const { handle, has, publishEach } = require('./task');

const recovery = has('republish') ? { strategy: 'republish' } : { strategy: 'nack', requeue: true };
const patience = has('timeout') ? { timeout: 60000 } : {}; // for a confirm; the default is 10 s
const vhost = {
  connection: { url: process.env.APP_URL },
  exchanges: { shop: { type: 'direct' } },
  queues: { orders: has('passive') ? { assert: false } : {} },
  bindings: has('passive') ? [] : ['shop[orders] -> orders'],
  publications: { orders: { exchange: 'shop', routingKey: 'orders', ...patience } },
  subscriptions: { orders: { queue: 'orders' } },
};

async function main() {
  const config = rascal.withDefaultConfig({ vhosts: { test: vhost } });
  const broker = await rascal.BrokerAsPromised.create(config);

  broker.on('error', console.error);
  if (has('publish')) {
    await publishEach(async (id) => once(await broker.publish('orders', id), 'success'));
    return;
  }
  const subscription = await broker.subscribe('orders');

  subscription.on('error', console.error).on('message', (_message, id, ackOrNack) => {
    try {
      handle(id);
    } catch (error) {
      ackOrNack(error, recovery);
      return;
    }
    ackOrNack();
  });
}

main();
