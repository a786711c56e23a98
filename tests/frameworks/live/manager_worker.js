// A consumer with amqp-connection-manager; see clients.py.
'use strict';

const manager = require('amqp-connection-manager');

async function setup(channel) {
  if (process.env.WORKER_DECLARES) {
    await channel.assertQueue('orders', { arguments: { 'x-queue-type': 'classic' } });
  }
  await channel.prefetch(5);
  await channel.consume('orders', (message) => {
    if (message) {
      console.log(message.properties.messageId);
      channel.ack(message);
    }
  });
}

manager.connect(process.env.WORKER_URL).createChannel({ setup }).on('error', console.error);
