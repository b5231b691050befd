/** Runs the examples in site/the-client.md. The first one gets a fresh server. */

import { tracingChannel } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { afterEach, expect, test } from 'vitest';
import { connect, type NodeConnectOptions } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { pageExamples, runExample } from '#tests/harness/page-examples.node.js';

const examples = pageExamples('site/the-client.md');

describeServers("the client page's example", (server) => {
  const running = useSharedServer(server);
  const clients: ZooKeeper[] = [];
  afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));

  /** Connects to the test's server instead of the page's hosts. TLS and SASL have tests of their own. */
  async function connectLocally(servers = '', { tls: _tls, sasl: _sasl, ...options }: NodeConnectOptions = {}) {
    const chroot = servers.replace(/^[^/]*/, '');
    clients.push(
      await connect(`127.0.0.1:${running.port}${chroot}`, { ...options, retryDelayMs: 20, log: SILENT_LOG }),
    );
    return clients.at(-1) as ZooKeeper;
  }

  test.each(examples)('under $heading runs', async ({ code }) => {
    const client = await connectLocally();
    if (!code.includes('connect(')) for (const path of ['/config', '/jobs', '/services']) await client.ensurePath(path);
    // Leave an endless loop after its first iteration.
    const finite = code.replace(/^(for await .*\{\n(?: {2}.*\n)*)\}/m, '$1  break;\n}');
    await runExample(finite, {
      client,
      connect: connectLocally,
      tracingChannel: () => tracingChannel('the page'),
      readFileSync: () => '',
      fetch: async () => {},
      apply: () => {},
      console: { log: () => {} },
      password: 'secret',
      job: 'resize',
      url: '',
    });
  });

  test('of session renewal registers the worker again', async () => {
    const { code } = examples.find(({ heading }) => heading === 'Renewing an expired session') ?? expect.unreachable();
    const client = (await runExample(`${code}return client;`, { connect: connectLocally })) as ZooKeeper;
    const renewed = once(client, 'renewed');
    await (await connectLocally('', { session: { id: client.sessionId, password: client.sessionPassword } })).close();
    await renewed;
    await expect.poll(() => client.getEphemerals('/workers')).toHaveLength(1);
  });
});
