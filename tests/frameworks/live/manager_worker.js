// A consumer with amqp-connection-manager; see clients.py.
'use strict';

const manager = require('amqp-connection-manager');

async function setup(channel) {
  if (process.env.WORKER_DECLARES) {
    await channel.assertQueue('orders');
    await channel.bindQueue('orders', 'shop', 'orders');
  }
  await channel.consume('orders', (message) => {
    if (message) {
      console.log(message.properties.messageId);
      channel.ack(message);
    }
  });
}

manager.connect(process.env.WORKER_URL).createChannel({ setup }).on('error', console.error);
