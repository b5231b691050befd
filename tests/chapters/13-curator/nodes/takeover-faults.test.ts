/** Tests of several handles for one path: none deletes or overwrites its successor's node, whenever a fault occurs. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { sleep } from '#13-curator/retry.js';
import { atEveryStep, FAULTS, FaultyServer } from '#tests/fixtures/faulty-server.js';
import { NODE_PATH, NODE_RECIPES, type NodeRecipe, valueIn } from '#tests/fixtures/node-recipes.js';

const TAKEN_OVER = { code: ErrorCode.NodeExists };

async function setUp(recipe: NodeRecipe = NODE_RECIPES.openPersistentNode) {
  const zoo = await FaultyServer.started();
  const warnings: string[] = [];
  const log = { info: () => {}, warn: (text: string) => warnings.push(text), error: () => {} };
  const start = (name: string) => zoo.settle(recipe((renewSession) => zoo.connect(name, { renewSession, log })));
  /** Every value that the node has had on the server, with `-` for no node. */
  const values: string[] = [];
  zoo.simulation.onEvent(() => {
    if (!zoo.server) return;
    const node = zoo.server.tree.get(NODE_PATH);
    const value = node ? valueIn(node.data) : '-';
    if (value !== (values.at(-1) ?? '-')) values.push(value);
  });
  return { zoo, start, warnings, a: await start('a'), b: await start('b'), history: () => values.join(' ') };
}

describe.each(Object.entries(NODE_RECIPES))('%s', (_, recipe) => {
  test.each(FAULTS)('waits for its successor to close, through a fault (%s)', async (fault) => {
    const { zoo, a, b, history, warnings } = await setUp(recipe);
    const first = await zoo.settle(a('a1'));
    const second = await zoo.settle(b('b1'));
    zoo.inject(fault, 'a');
    await zoo.recover();
    await expect(zoo.settle(first.setData('a2'))).rejects.toMatchObject(TAKEN_OVER);
    await zoo.settle(second.setData('b2'));
    await zoo.settle(second.close());
    await zoo.recover();
    expect(history()).toBe('a1 b1 b2 - a2');
    expect(warnings.filter((text) => text.includes('taken over'))).toHaveLength(1);
  });

  test('yields to a process that opened the path between its two sessions', async () => {
    const { zoo, a, b, history } = await setUp(recipe);
    const first = await zoo.settle(a('a1'));
    zoo.inject('expiry', 'a');
    await zoo.simulation.runUntil(() => history() === 'a1 -');
    await zoo.settle(b('b1'));
    await zoo.recover();
    await zoo.settle(first.close());
    expect(history()).toBe('a1 - b1');
  });

  test("of three processes, one gets the path when the owner's session expires, and keeps it", async () => {
    const { zoo, a, b, start, history } = await setUp(recipe);
    const waiting = [await zoo.settle(a('a1')), await zoo.settle(b('b1'))];
    const third = await zoo.settle((await start('c'))('c1'));
    zoo.inject('expiry', 'c');
    await zoo.recover();
    await expect(zoo.settle(third.setData('c2'))).rejects.toMatchObject(TAKEN_OVER);
    await zoo.settle(Promise.all(waiting.map((handle) => handle.close())));
    await zoo.recover();
    expect(history()).toMatch(/^a1 b1 c1 - [ab]1 - c2$/);
  });

  test.each(FAULTS)('the latest handle on one client keeps the path through a fault (%s)', async (fault) => {
    const { zoo, a, history } = await setUp(recipe);
    const [first, second, third] = [await zoo.settle(a('x1')), await zoo.settle(a('y1')), await zoo.settle(a('z1'))];
    await zoo.settle(second.close());
    zoo.inject(fault, 'a');
    await zoo.recover();
    await expect(zoo.settle(first.setData('x2'))).rejects.toMatchObject(TAKEN_OVER);
    await zoo.settle(third.close());
    await zoo.recover();
    expect(history()).toBe(`x1 y1 z1 ${fault === 'expiry' ? '- z1 ' : ''}- x2`);
  });
});

describe.each(FAULTS)('with a fault (%s) at every step', (fault) => {
  test.each(['setData', 'close'] as const)("%s leaves a concurrent successor's node alone", (method) =>
    atEveryStep(async (advance) => {
      const { zoo, a, b, history } = await setUp();
      const first = await zoo.settle(a('a1'));
      await zoo.settle(first.setData('a2'));
      const call = method === 'close' ? first.close() : first.setData('a3');
      await advance(zoo, call);
      zoo.inject(fault, 'a');
      await zoo.settle((await zoo.settle(b('b1'))).setData('b2'));
      await zoo.recover();
      expect(history()).toMatch(/^a1 a2 (a3 |- )?b1 b2$/);
      if (method === 'setData' && !history().includes('a3')) await expect(call).rejects.toMatchObject(TAKEN_OVER);
    }),
  );

  test('an opening call takes the path at most once', () =>
    atEveryStep(async (advance) => {
      const { zoo, a, b, start, history } = await setUp();
      const c = await start('c');
      await zoo.settle(a('a1'));
      const opening = b('b1');
      await advance(zoo, opening);
      zoo.inject(fault, 'b');
      await zoo.settle(Promise.all([opening, c('c1')]));
      await zoo.recover();
      expect(history()).toMatch(/^a1 (b1 c1|c1 b1|c1)$/);
    }));

  test("an opening call replaces a crashed process's node", () =>
    atEveryStep(async (advance) => {
      const { zoo, a, b, history } = await setUp();
      await zoo.settle(a('a1'));
      zoo.simulation.machine('a').crash();
      const opening = b('b1');
      await advance(zoo, opening);
      zoo.inject(fault, 'b');
      await zoo.settle(opening);
      expect(history()).toMatch(/b1$/);
    }));

  test('close returns the path to an earlier handle on the same client', () =>
    atEveryStep(async (advance) => {
      const { zoo, a, history } = await setUp();
      await zoo.settle(a('x1'));
      await advance(zoo, (await zoo.settle(a('y1'))).close());
      zoo.inject(fault, 'a');
      await zoo.recover();
      expect(history()).toMatch(/^x1 y1( -)? x1( - x1)?$/);
    }));
});

test('a path can be opened again at every step of a close on the same client', () =>
  atEveryStep(async (advance) => {
    const { zoo, a, history } = await setUp();
    await advance(zoo, (await zoo.settle(a('x1'))).close());
    await zoo.settle(a('y1'));
    await zoo.recover();
    expect(history()).toMatch(/^x1 (- )?y1$/);
  }));

test('setData fails if another library replaces the node with one of the same version', () =>
  atEveryStep(async (advance) => {
    const { zoo, a, history } = await setUp();
    const other = await zoo.settle(zoo.connect('other'));
    const call = (await zoo.settle(a('a1'))).setData('a2');
    await advance(zoo, call);
    zoo.inject('delay', 'a');
    const create = { op: 'create', path: NODE_PATH, data: 'other', mode: CreateMode.ephemeral } as const;
    await zoo.settle(other.multi([{ op: 'delete', path: NODE_PATH }, create]));
    const [{ status }] = await zoo.settle(Promise.allSettled([call]));
    expect(status).toBe(history().startsWith('a1 a2') ? 'fulfilled' : 'rejected');
  }));

test.each([
  [15, 16, {}],
  [16, 0, {}],
  [1, 0, { acl: READ_ACL_UNSAFE }],
])('a node of version %i is replaced by one of version %i', async (writes, version, options) => {
  const { zoo, a } = await setUp();
  const first = await zoo.settle(a('a1'));
  for (let i = 0; i < writes; i++) await zoo.settle(first.setData('a1'));
  const client = await zoo.settle(zoo.connect('c'));
  await zoo.settle(openPersistentNode(client, NODE_PATH, 'x'.repeat(600_000), options));
  expect(await zoo.settle(client.exists(NODE_PATH))).toMatchObject({ version, dataLength: 600_000 });
});

test('an earlier handle gets the path back even if it sees the deletion long before the close completes', async () => {
  const { zoo, history } = await setUp();
  const client = await zoo.settle(zoo.connect('c', { renewSession: false }));
  await zoo.settle(openPersistentNode(client, NODE_PATH, 'x1'));
  const second = await zoo.settle(openPersistentNode(client, NODE_PATH, 'y1'));
  const deleteNode = client.delete.bind(client);
  // Stands for the backoff after a lost reply.
  client.delete = (path, version) => deleteNode(path, version).then(() => sleep(client.world, 100));
  await zoo.settle(second.close());
  await zoo.recover();
  expect(history()).toBe('x1 y1 - x1');
});
