// A rascal application with two work queues and one dead-letter queue. "mail"
// retries by republishing, and "billing" through a waiting queue. "archive"
// subscribes to the same messages, and must get each only once.
//
// A task succeeds only on its last retry, and only while the file "repaired"
// exists. Each attempt adds a line to "attempts".
'use strict';

const fs = require('fs');
const rascal = require('rascal');

const RETRIES = 2;
const work = { options: { arguments: { 'x-dead-letter-exchange': 'failed' } } };
const recoveries = {
  mail: [
    { strategy: 'republish', attempts: RETRIES },
    { strategy: 'republish', immediateNack: true },
  ],
  billing: [
    { strategy: 'forward', publication: 'later', attempts: RETRIES, xDeathFix: true },
    { strategy: 'nack' },
  ],
};
const vhost = {
  connection: { url: process.env.WORKER_URL },
  exchanges: ['tasks', 'delay', 'retry'],
  queues: {
    mail: work,
    billing: work,
    archive: {},
    pause: { options: { arguments: { 'x-message-ttl': 50, 'x-dead-letter-exchange': 'retry' } } },
  },
  bindings: [
    'tasks[task.mail] -> mail',
    'tasks[task.billing] -> billing',
    'tasks[task.#] -> archive',
    'delay[#] -> pause',
    'retry[billing.#] -> billing',
  ],
  publications: { task: { exchange: 'tasks' }, later: { exchange: 'delay' } },
  subscriptions: { mail: { queue: 'mail' }, billing: { queue: 'billing' } },
};

function handle(queue, message, content, ackOrNack) {
  const counters = message.properties.headers.rascal.recovery?.[queue];
  const retries = counters?.republished ?? counters?.forwarded ?? 0;
  const done = retries === RETRIES && fs.existsSync('repaired');
  const fields = [message.fields.routingKey, content.number, retries, done ? 'done' : 'failed'];

  fs.appendFileSync('attempts', `${fields.join(' ')}\n`);
  return done ? ackOrNack() : ackOrNack(new Error('the database is down'), recoveries[queue]);
}

async function main() {
  const config = rascal.withDefaultConfig({ vhosts: { test: vhost } });
  const broker = await rascal.BrokerAsPromised.create(config);

  for (const queue of Object.keys(recoveries)) {
    const subscription = await broker.subscribe(queue);

    subscription.on('message', (...delivery) => handle(queue, ...delivery));
    for (let number = 0; number < 5; number++) {
      await broker.publish('task', { number }, `task.${queue}`);
    }
  }
}

main();
