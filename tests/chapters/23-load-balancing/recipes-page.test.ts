/** Runs the examples of site/recipes.md on persistent nodes, groups and services, against Apache's server and ours. */
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { pageExamples, runExample } from '#tests/harness/page-examples.node.js';

const examples = (wanted: string): string =>
  pageExamples('site/recipes.md')
    .flatMap(({ heading, code }) => (heading === wanted ? [code] : []))
    .join('');

describeServers('the examples of the recipes page', (server) => {
  const running = useSharedServer(server);
  const run = async (heading: string, end: string, scope: object = {}): Promise<unknown> => {
    await using client = await connect(`127.0.0.1:${running.port}`, { renewSession: true });
    return await runExample(examples(heading) + end, { client, connect: async () => client, ...scope });
  };

  test('persistent nodes', async () => {
    const end = 'return [String(node.data), await client.exists(node.path)];';
    expect(await run('Persistent ephemeral nodes', end)).toEqual(['busy', null]);
  });

  test('group membership', async () => {
    const lists: string[][] = [];
    const rebalance = (ids: string[]) => lists.push(ids);
    expect(await run('Group membership', 'return client.getEphemerals();', { rebalance })).toEqual([]);
    expect(lists).toEqual([['w1']]);
  });

  test('service discovery', async () => {
    const events: string[] = [];
    const signals: Record<string, unknown> = {};
    const scope = {
      signals,
      process: { once: (name: string, handler: unknown) => Object.assign(signals, { [name]: handler }) },
      fetch: async (url: string) => ({ json: () => url }),
      openPool: ({ id }: { id: string }) => events.push(id),
      closePool: () => {},
    };
    const end = 'await signals.SIGTERM(); return [balance, client.state];';
    const result = await run('Service discovery and load balancing', end, scope);
    expect([result, events]).toEqual([['http://10.0.0.7:8080/balance', 'Closed'], ['10.0.0.7:8080']]);
  });
});
