/** Runs the examples in site/the-client.md while connections drop and sessions expire. */
import { expect, test } from 'vitest';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { retry } from '#13-curator/retry.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { compileExample, pageExamples } from '#tests/harness/page-examples.node.js';

const examples = pageExamples('site/the-client.md');
const exampleWith = (text: string) => examples.find(({ code }) => code.includes(text))?.code ?? expect.unreachable();

async function setUp(seed = 1, options: ConnectOptions = {}) {
  const zoo = new SimulatedServer({ seed });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', { sessionTimeoutMs: 6000, renewSession: true, ...options }));
  const other = await zoo.settle(zoo.connect('bob'));
  await zoo.settle(Promise.all([other.create('/config'), other.create('/jobs')]));
  const { network } = zoo.simulation;
  const faults = {
    'a dropped connection': async () => network.breakConnections('alice', 'server'),
    'an expiry': async () => {
      network.partition('alice', 'server');
      await zoo.settle(client.until('lost'));
      network.heal();
    },
  };
  const runSteps = (count: number) => {
    const last = zoo.simulation.eventCount + count;
    return zoo.simulation.runUntil(() => zoo.simulation.eventCount >= last);
  };
  return { zoo, client, other, faults, runSteps };
}

const FAULTS = ['a dropped connection', 'an expiry'] as const;

test.each(
  FAULTS.flatMap((fault) => [
    { fault, text: 'openPersistentNode', parent: '/workers' },
    { fault, text: "on('renewed'", parent: '/jobs' },
    { fault, text: 'find:', parent: '/jobs' },
  ]),
)('the example with $text leaves one protected node after $fault at any step', async ({ fault, text, parent }) => {
  // Without its limit, the read in the retry example outlasts any outage.
  const run = await compileExample(exampleWith(text).replace('maxRetries: 5', ''));
  const options = { auth: [{ scheme: 'digest', auth: 'alice:secret' }], defaultAcl: CREATOR_ALL_ACL };
  let step = 0;
  for (let wasDone = false; !wasDone; step++) {
    const { zoo, client, other, faults, runSteps } = await setUp(1, options);
    let isDone = false;
    const example = run({ client, connect: () => client, job: '', console: { log: () => {} } }).then(() => {
      isDone = true;
    });
    await runSteps(step);
    wasDone = isDone;
    await faults[fault]();
    await zoo.settle(example);
    await zoo.simulation.runFor(20_000);
    const { children } = await zoo.settle(client.getChildren(parent));
    expect(children, `step ${step}`).toHaveLength(1);
    await expect(zoo.settle(other.getData(`${parent}/${children[0]}`))).rejects.toMatchObject({ codeName: 'NoAuth' });
  }
  expect(step).toBeGreaterThan(5);
});

test.each(['readConfig', 'client.changes'])(
  'the example with %s ends up with the latest data, and then applies a change once',
  async (text) => {
    const run = await compileExample(exampleWith(text));
    for (let seed = 1; seed <= 15; seed++) {
      const { zoo, client, other, faults, runSteps } = await setUp(seed);
      const random = new SeededRandom(seed);
      const applied: string[] = [];
      void run({ client, apply: (data: unknown) => applied.push(String(data)) });
      for (let version = 1; version <= 12; version++) {
        void other.setData('/config', `v${version}`);
        await runSteps(random.integer(25));
        await faults[random.withProbability(0.3) ? 'an expiry' : 'a dropped connection']();
        if (random.withProbability(0.7)) await zoo.settle(retry(client, () => client.sync()));
      }
      await zoo.simulation.runFor(30_000);
      expect(applied.splice(0).at(-1), `seed ${seed}`).toBe('v12');
      await zoo.settle(other.setData('/config', 'last'));
      await zoo.simulation.runFor(100);
      expect(applied, `seed ${seed}`).toEqual(['last']);
    }
  },
);
