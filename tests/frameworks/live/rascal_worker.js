// A consumer with rascal; see clients.py.
'use strict';

const rascal = require('rascal');

const declares = Boolean(process.env.WORKER_DECLARES);
const vhost = {
  connection: { url: process.env.WORKER_URL },
  exchanges: { shop: { type: 'direct' } },
  queues: { orders: declares ? {} : { assert: false } },
  bindings: declares ? ['shop[orders] -> orders'] : [],
  subscriptions: { orders: { queue: 'orders' } },
};

async function main() {
  const config = rascal.withDefaultConfig({ vhosts: { test: vhost } });
  const broker = await rascal.BrokerAsPromised.create(config);

  broker.on('error', console.error);
  const subscription = await broker.subscribe('orders');

  subscription.on('error', console.error).on('message', (message, _content, ack) => {
    console.log(message.properties.messageId);
    ack();
  });
}

main();
