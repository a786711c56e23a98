// A consumer with rascal; see clients.py.
'use strict';

const rascal = require('rascal');

const vhost = {
  connection: { url: process.env.WORKER_URL },
  queues: {
    orders: {
      assert: Boolean(process.env.WORKER_DECLARES),
      options: { arguments: { 'x-queue-type': 'classic' } },
    },
  },
  subscriptions: { orders: { queue: 'orders', prefetch: 5 } },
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
