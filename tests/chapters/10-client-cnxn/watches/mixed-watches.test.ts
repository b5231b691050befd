/** Different kinds of watch on one path and one client. Apache 3.8.0 keeps only one watch mode per path (DV-05). */

import { expect, onTestFinished, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { expireSession } from '#tests/clients/expire-session.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { describeReleases, useSharedServer } from '#tests/harness/describe-servers.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

/** For each kind: how to set it, its type in `removeWatches`, and the events that `write` must produce. */
const KINDS = {
  data: {
    set: (client: ZooKeeper, path: string, watch: Watcher) => client.getData(path, { watch }),
    type: 'data',
    expected: ['NodeDataChanged '],
  },
  children: {
    set: (client: ZooKeeper, path: string, watch: Watcher) => client.getChildren(path, { watch }),
    type: 'children',
    expected: ['NodeChildrenChanged '],
  },
  persistent: {
    set: (client: ZooKeeper, path: string, watch: Watcher) => client.addWatch(path, { watch }),
    type: 'persistent',
    expected: ['NodeDataChanged ', 'NodeChildrenChanged ', 'NodeChildrenChanged ', 'NodeDataChanged '],
  },
  recursive: {
    set: (client: ZooKeeper, path: string, watch: Watcher) => client.addWatch(path, { watch, recursive: true }),
    type: 'persistentRecursive',
    expected: ['NodeDataChanged ', 'NodeCreated /a', 'NodeDataChanged /a', 'NodeDeleted /a', 'NodeDataChanged '],
  },
} as const;
type Kind = keyof typeof KINDS;

function write(client: ZooKeeper, path: string): Promise<unknown> {
  const child = `${path}/a`;
  return Promise.all([
    client.setData(path, '1'),
    client.create(child),
    client.setData(child, '2'),
    client.delete(child),
    client.setData(path, '3'),
  ]);
}

/** Every ordered selection of at least two kinds. */
function orders(prefix: readonly Kind[] = []): (readonly Kind[])[] {
  const rest = (Object.keys(KINDS) as Kind[]).filter((kind) => !prefix.includes(kind));
  return [...(prefix.length > 1 ? [prefix] : []), ...rest.flatMap((kind) => orders([...prefix, kind]))];
}

/** One watcher of each of the given kinds, on a node of their own. */
class Mix {
  readonly path: string;
  private readonly client: ZooKeeper;
  private readonly watchers: { kind: Kind; watch: Watcher; events: string[]; isRemoved: boolean }[];

  constructor(client: ZooKeeper, parent: string, kinds: readonly Kind[]) {
    this.client = client;
    this.path = `${parent}-${kinds.join('-')}`;
    this.watchers = kinds.map((kind) => {
      const events: string[] = [];
      const watch = ({ type, path }: WatchedEvent): void => {
        if (type.startsWith('Node')) events.push(`${type} ${path?.slice(this.path.length)}`);
      };
      return { kind, watch, events, isRemoved: false };
    });
  }

  async set(isPipelined: boolean): Promise<void> {
    await this.client.create(this.path);
    const calls: Promise<unknown>[] = [];
    for (const { kind, watch } of this.watchers) {
      calls.push(KINDS[kind].set(this.client, this.path, watch));
      if (!isPipelined) await calls.at(-1);
    }
    await Promise.all(calls);
  }

  async remove(index: number, by: 'watcher' | 'type'): Promise<void> {
    const watcher = this.watchers.at(index) as Mix['watchers'][number];
    watcher.isRemoved = true;
    const { watch, kind } = watcher;
    await this.client.removeWatches(this.path, by === 'type' ? { type: KINDS[kind].type } : { watch });
  }

  /** Checks the events of every watcher, and then removes the persistent ones concurrently. */
  async verify(): Promise<void> {
    await write(this.client, this.path);
    for (const { kind, events, isRemoved } of this.watchers) {
      expect(events, `the ${kind} watcher of ${this.path}`).toEqual(isRemoved ? [] : KINDS[kind].expected);
    }
    const remaining = this.watchers.filter(({ kind, isRemoved }) => !isRemoved && KINDS[kind].expected.length > 1);
    await Promise.all(remaining.map(({ watch }) => this.client.removeWatches(this.path, { watch })));
  }
}

describeReleases('watches of different kinds on one path', (server) => {
  const running = useSharedServer(server);

  async function open(port = running.port): Promise<ZooKeeper> {
    const client = await connect(`127.0.0.1:${port}`, { retryDelayMs: 10, renewSession: true });
    onTestFinished(() => client.close());
    return client;
  }

  async function expectNoServerWatches(client: ZooKeeper): Promise<void> {
    await client.sync();
    await client.sync();
    expect(await sendFourLetterWord(running.port, 'mntr')).toContain('zk_watch_count\t0\n');
  }

  async function verifyAll(client: ZooKeeper, name: string, prepare: (mix: Mix) => Promise<void>): Promise<void> {
    const mixes = orders().map((kinds) => new Mix(client, `/${name}`, kinds));
    await Promise.all(mixes.map(prepare));
    await Promise.all(mixes.map((mix) => mix.verify()));
    await expectNoServerWatches(client);
  }

  test.each([true, false])('all fire, in whatever order they were set (pipelined: %s)', async (isPipelined) => {
    await verifyAll(await open(), `set-${isPipelined}`, (mix) => mix.set(isPipelined));
  });

  test.each([
    [0, 'watcher'],
    [0, 'type'],
    [-1, 'watcher'],
    [-1, 'type'],
  ] as const)('survive the removal of watch %i by %s', async (index, by) => {
    await verifyAll(await open(), `remove${index}-${by}`, async (mix) => {
      await mix.set(true);
      await mix.remove(index, by);
    });
  });

  test.each(['before a reconnect', 'during a reconnect', 'before an expiry'])(
    'survive if they were set %s',
    async (when) => {
      await using proxy = await TcpProxy.open(running.port);
      const client = await open(proxy.port);
      const mixes = orders().map((kinds) => new Mix(client, `/reconnect-${when}`, kinds));
      if (when.startsWith('before')) await Promise.all(mixes.map((mix) => mix.set(true)));
      proxy.acceptAndDrop();
      if (when.endsWith('expiry')) await expireSession(`127.0.0.1:${running.port}`, client);
      proxy.heal();
      await client.until('suspended');
      if (when.startsWith('during')) await Promise.all(mixes.map((mix) => mix.set(true)));
      await client.until('connected');
      // A restored persistent watch must not be overwritten either.
      await Promise.all(mixes.map(({ path }) => client.exists(path, { watch: () => {} })));
      await Promise.all(mixes.map((mix) => mix.verify()));
      await expectNoServerWatches(client);
      await client.close();
    },
  );

  test('a watch set right behind the removal of the last one fires', async () => {
    const client = await open();
    const watch = (): void => {};
    await client.addWatch('/behind', { watch, recursive: true });
    const events: string[] = [];
    await Promise.all([
      client.removeWatches('/behind', { watch }),
      client.exists('/behind', { watch: ({ type }) => events.push(type) }),
      client.create('/behind'),
    ]);
    expect(events).toEqual(['NodeCreated']);
  });

  test('an addWatch that is canceled in flight leaves no watch on the server', async () => {
    const client = await open();
    const controller = new AbortController();
    const adding = client.addWatch('/canceled', { watch: () => {}, signal: controller.signal });
    controller.abort();
    await expect(adding).rejects.toMatchObject({ name: 'AbortError', isSent: true });
    await expectNoServerWatches(client);
  });
});
