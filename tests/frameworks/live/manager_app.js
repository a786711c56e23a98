// amqp-connection-manager; see clients.py.
'use strict';

const manager = require('amqp-connection-manager');
const { handle, has, publishEach } = require('./task');

const exchange = has('exchange') ? 'shop' : '';

async function setup(channel) {
  if (!has('passive')) {
    await channel.assertQueue('orders');
    if (exchange) {
      await channel.bindQueue('orders', exchange, 'orders');
    }
  }
  if (!has('publish')) {
    await channel.prefetch(1);
    await channel.consume('orders', (message) => message && receive(channel, message));
  }
}

function receive(channel, message) {
  try {
    handle(message.content.toString());
  } catch {
    channel.nack(message);
    return;
  }
  channel.ack(message);
}

const wrapper = manager.connect(process.env.APP_URL).createChannel({ setup });

wrapper.on('error', console.error);
if (has('publish')) {
  publishEach((id) => wrapper.publish(exchange, 'orders', id));
}
