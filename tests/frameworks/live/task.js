// What the Node.js applications have in common; see clients.py.
'use strict';

const fs = require('fs');
const readline = require('readline');

exports.has = (word) => process.argv.includes(word);

exports.handle = (id) => {
  try {
    fs.unlinkSync(id);
  } catch {
    console.log(id);
    return;
  }
  throw new Error('the database is down');
};

exports.publishEach = async (send) => {
  for await (const id of readline.createInterface({ input: process.stdin })) {
    await send(id);
    console.log(id);
  }
};
