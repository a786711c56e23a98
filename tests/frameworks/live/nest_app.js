// A NestJS microservice; see clients.py. Decorators are called as functions, so that nothing
// needs compiling.
'use strict';

const { Controller, Logger, Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { ClientProxyFactory, Ctx, EventPattern, Payload, Transport } =
  require('@nestjs/microservices');
const { lastValueFrom } = require('rxjs');
const { handle, has, publishEach } = require('./task');

const options = { urls: [process.env.APP_URL], queue: 'orders', queueOptions: { durable: true } };

class Orders {
  receive(id, context) {
    let answer = 'ack';

    try {
      handle(id);
    } catch {
      answer = 'nack';
    }
    if (has('acknowledge')) {
      context.getChannelRef()[answer](context.getMessage());
    }
  }
}
Payload()(Orders.prototype, 'receive', 0);
Ctx()(Orders.prototype, 'receive', 1);
Reflect.decorate([EventPattern('order')],
  Orders.prototype, 'receive', Object.getOwnPropertyDescriptor(Orders.prototype, 'receive'));
Controller()(Orders);

class App {}
Module({ controllers: [Orders] })(App);

Logger.overrideLogger(['error']);
if (has('publish')) {
  const client = ClientProxyFactory.create({ transport: Transport.RMQ, options });

  publishEach((id) => lastValueFrom(client.emit('order', id)));
} else {
  NestFactory.createMicroservice(App, {
    transport: Transport.RMQ,
    options: { ...options, noAck: !has('acknowledge') },
  }).then((app) => app.listen());
}
