// NestJS with @golevelup/nestjs-rabbitmq; see clients.py. It requeues a message whose handler
// throws. Decorators are called as functions, so that nothing needs compiling.
'use strict';

const { AmqpConnection, RabbitMQModule, RabbitSubscribe } = require('@golevelup/nestjs-rabbitmq');
const { Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { handle, has, publishEach } = require('./task');

class Orders {
  receive(order) {
    handle(order.id);
  }
}
Reflect.decorate([RabbitSubscribe({ exchange: 'shop', routingKey: 'orders', queue: 'orders' })],
  Orders.prototype, 'receive', Object.getOwnPropertyDescriptor(Orders.prototype, 'receive'));

class App {}
Module({
  imports: [RabbitMQModule.forRoot({
    uri: process.env.APP_URL,
    exchanges: [{ name: 'shop', type: 'direct' }],
  })],
  providers: has('publish') ? [] : [Orders],
})(App);

NestFactory.createApplicationContext(App, { logger: ['error'] }).then((app) => {
  if (has('publish')) {
    publishEach((id) => app.get(AmqpConnection).publish('shop', 'orders', { id }));
  }
});
