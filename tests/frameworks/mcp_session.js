// Takes an official MCP client through all tools, and prints what it saw.
//
//     node mcp_session.js sdk|legacy|auto LILYQ
//
// "sdk" is the package that knows only the handshake; the others are modes of "client".
'use strict';

const [mode, command] = process.argv.slice(2);
const modules = mode === 'sdk' ? ['sdk/client/index.js', 'sdk/client/stdio.js']
  : ['client', 'client/stdio'];
const [{ Client }, { StdioClientTransport }] =
  modules.map((name) => require(`@modelcontextprotocol/${name}`));
const client = new Client({ name: 'lilyq-test', version: '1' }, { versionNegotiation: { mode } });

async function call(name, values) {
  const result = await client.callTool({ name, arguments: values });
  if (result.isError) throw new Error(result.content[0].text);
  return result.structuredContent;
}

async function act(name, selection) {
  const { handle, count } = await call(name, selection);
  return (await call(name, { handle, expectedCount: count })).done;
}

async function main() {
  await client.connect(
    new StdioClientTransport({ command, args: ['mcp', '--allow-writes'], env: process.env }));
  const { tools } = await client.listTools();
  const [{ queue }] = (await call('list_dead_letters', {})).untrusted.queues;
  const [{ digest }] = (await call('list_dead_letters', { queue })).untrusted.messages;
  const { body } = (await call('inspect_dead_letter', { queue, digest })).untrusted;
  const retried = await act('retry_dead_letters', { queue, digests: [digest] });
  const discarded = await act('discard_dead_letters', { queue });
  const version = mode === 'sdk' ? 'handshake' : client.getNegotiatedProtocolVersion();
  console.log([version, tools.length, queue, body, retried, discarded].join(' '));
}

main().finally(() => client.close());
