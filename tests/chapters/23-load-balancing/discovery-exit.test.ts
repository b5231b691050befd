/** Tests that a real process exits after it closes its recipes while ZooKeeper is down. */
import { expect, test } from 'vitest';
import { libraryForPrograms } from '#tests/harness/current-build.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

const tsx = import.meta.resolve('tsx');
const library = libraryForPrograms().url;
const proxyModule = new URL('../../processes/tcp-proxy.node.ts', import.meta.url).href;

/** Every later `connect` would keep trying for longer than the test may run. */
const program = (open: string, until: string): string => `
  import { connect, joinGroup, openCache, openDiscovery, startServer } from '${library}';
  import { TcpProxy } from '${proxyModule}';
  const server = await startServer({ config: { tickTime: 100 }, quiet: true });
  const proxy = await TcpProxy.open(server.port);
  const options = { sessionTimeoutMs: 2000, connectTimeoutMs: 100_000_000, retryDelayMs: 50 };
  const servers = '127.0.0.1:' + proxy.port;
  const reconnecting = {};
  reconnecting.promise = new Promise((resolve) => { reconnecting.resolve = resolve; });
  let client;
  const pending = [];
  ${open}
  const registration = await discovery.register({ name: 'payout', address: 'w1' });
  await discovery.find('payout');
  await proxy[Symbol.asyncDispose]();
  await server.close();
  await ${until};
  pending.push(registration.update({ enabled: false }), discovery.register({ name: 'a', address: 'w1' }), discovery.find('a'));
  const results = Promise.allSettled(pending);
  await discovery.close();
  if (options.renewSession) await client.close();
  console.log((await results).map(({ status }) => status).join());
`;

const withFunction = `
  const discovery = await openDiscovery(async () => {
    if (client) reconnecting.resolve();
    return (client = await connect(servers, options));
  }, '/services');`;
const withClient = `
  options.renewSession = true;
  client = await connect(servers, options);
  const discovery = await openDiscovery(client, '/services');
  await openCache(client, '/services');
  await joinGroup(client, '/group', 'w1');`;

test.each([
  ['a function, while suspended', withFunction, "client.until('suspended')"],
  ['a function, while it connects again', withFunction, 'reconnecting.promise'],
  ['a renewing client, between two sessions', withClient, "client.until('lost')"],
])('closing a discovery opened with %s rejects its pending calls and lets the process exit', async (_, open, until) => {
  const args = ['--import', tsx, '--input-type=module', '--eval', program(open, until)];
  const { exitCode, stdout, stderr } = await runProgram(process.execPath, args);
  expect({ exitCode, stdout }, stderr).toEqual({ exitCode: 0, stdout: 'rejected,rejected,rejected\n' });
});
