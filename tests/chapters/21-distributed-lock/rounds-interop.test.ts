/**
 * Interoperability tests: Curator, kazoo and Zoowalk clients share each recipe for several rounds, on Apache's server and
 * on ours. Each library gets to create the directories, and the server deletes the empty containers between rounds.
 * Zoowalk's client loses its connection in the second round, and its session in the third.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { openCache } from '#13-curator/tree-cache.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { DoubleBarrier, type Participation } from '#21-distributed-lock/double-barrier.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { FAST_CONTAINER_CLEANUP } from '#tests/clients/container-cleanup.node.js';
import { type ClientFault, connectFaultyClient, type FaultyClient } from '#tests/clients/faulty-client.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { pageExamples } from '#tests/harness/page-examples.node.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';
import { useCurator, useKazoo } from '#tests/peers/recipe-peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

type Library = 'zoowalk' | 'kazoo' | 'curator';
type Actions<T = unknown> = Record<Library, () => Promise<T>>;
type Acquire = (client: ZooKeeper, path: string, options: { format: 'kazoo' | 'curator' }) => Promise<HeldLock>;

const POLL = { interval: 5, timeout: HANG_TIMEOUT_MS };
const ORDERS: Library[][] = [
  ['zoowalk', 'kazoo', 'curator'],
  ['kazoo', 'curator', 'zoowalk'],
  ['curator', 'zoowalk', 'kazoo'],
];
/** Locks that exclude each other, with the paths and Python variables of the recipes page. */
const LOCKS: [curator: string, kazoo: string, path: string, zoowalk: Acquire][] = [
  ['mutex', 'orders', '/locks/orders', (...args) => new Mutex(...args).acquire()],
  ['selector', 'orders', '/locks/orders', (...args) => new Mutex(...args).acquire()],
  ['writer', 'writer', '/locks/catalog', (...args) => new ReadWriteLock(...args).read()],
  ['reader', 'writer', '/locks/catalog', (...args) => new ReadWriteLock(...args).write()],
  ['writer', 'reader', '/locks/catalog', (...args) => new ReadWriteLock(...args).write()],
  ['latch', 'scheduler.lock', '/scheduler', (...args) => new LeaderElection(...args).lead()],
  ['semaphore', 'printers', '/printers', (client, path, options) => new Semaphore(client, path, 1, options).acquire()],
];

const example = (title: string): string =>
  pageExamples('site/recipes.md', 'python').find(({ heading }) => heading === title)?.code ?? expect.fail(title);

describeWithPeers([peers.curator, peers.kazoo], 'recipes shared for several rounds', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server, { config: { forceSync: 'no' }, ...FAST_CONTAINER_CLEANUP });
    const [curator, kazoo] = [useCurator(running), useKazoo(running)];
    const python = (code: string) => kazoo(`exec(${JSON.stringify(code)})`);
    let faulty: FaultyClient;
    let client: ZooKeeper;
    beforeAll(async () => {
      faulty = await connectFaultyClient(running.port);
      client = faulty.client;
      await python('plain_lock = client.Lock');
    });
    afterAll(() => faulty[Symbol.asyncDispose]());
    let rootCount = 0;
    const newRoot = (): string => `/test-${rootCount++}`;

    const inRounds = async (round: (fault: ClientFault) => Promise<void>): Promise<void> => {
      await round('none');
      for (const fault of ['reset', 'expiry'] as const) {
        // The cleanup deletes one level per pass, and no recipe here is nested more deeply.
        await client.delete(await client.create('/cleanup/a/b/c', '', { createParents: 'container' }));
        await new Barrier(client, '/cleanup').wait();
        await round(fault);
      }
    };
    /** Waits until `count` sessions have an ephemeral node in a subtree. */
    const untilSessions = (root: string, count: number) => {
      const owners = async (path: string): Promise<bigint[]> => {
        const { children, stat } = await client.getChildren(path);
        return [stat.ephemeralOwner, ...(await Promise.all(children.map((name) => owners(`${path}/${name}`)))).flat()];
      };
      return expect.poll(async () => new Set((await owners(root)).filter(Boolean)).size, POLL).toBe(count);
    };

    describe.each(ORDERS)('with %s first,', (...order) => {
      const withoutCurator = order.filter((library) => library !== 'curator');
      const formats = order[0] === 'curator' ? (['curator'] as const) : (['curator', 'kazoo'] as const);

      describe.each(formats)("in %s's format,", (format) => {
        test.each(LOCKS)('a lock is handed over (%s, %s)', async (kind, variable, name, acquireOurs) => {
          const root = newRoot();
          const code = example(`Sharing locks with ${format === 'kazoo' ? 'kazoo' : 'both kazoo and Curator'}`);
          await python(
            `client.Lock = plain_lock\n${code.replaceAll("'/", `'${root}/`).replace('leases=3', 'leases=1')}`,
          );
          let lock: HeldLock;
          const acquire: Actions = {
            zoowalk: async () => (lock = await acquireOurs(client, root + name, { format })),
            kazoo: () => kazoo(`${variable}.acquire()`),
            curator: () => curator(`${kind} ${root}${name} acquire`),
          };
          const release: Actions = {
            zoowalk: () => lock.release(),
            kazoo: () => kazoo(`${variable}.release()`),
            curator: () => curator(`${kind} ${root}${name} release`),
          };
          await inRounds(async (fault) => {
            let holder = null as Library | null;
            for (const library of format === 'kazoo' ? withoutCurator : order) {
              const previous = holder;
              const holderOnArrival = acquire[library]().then(() => holder);
              if (previous) {
                await untilSessions(root, 2);
                if (library === 'zoowalk') await faulty.inject(fault).then(() => untilSessions(root, 2));
                if (previous === 'zoowalk' && fault === 'reset') await faulty.inject(fault);
                holder = null;
                if (previous === 'zoowalk' && fault === 'expiry') await faulty.inject(fault);
                await release[previous]();
              }
              expect(await holderOnArrival).toBeNull();
              holder = library;
            }
            if (holder) await release[holder]();
          });
        });
      });

      test('a double barrier admits members once all have entered, and releases them once all are leaving', async () => {
        const path = `${newRoot()}/migration`;
        await python(`${example('Sharing a double barrier')}\nbarrier = client.DoubleBarrier('${path}', 3)`);
        let member: Participation;
        const enter: Actions = {
          zoowalk: async () => (member = await new DoubleBarrier(client, path, 3).enter()),
          kazoo: () => kazoo(order[0] === 'curator' ? 'enter(barrier)' : 'barrier.enter()'),
          curator: () => curator(`doubleBarrier ${path} enter`),
        };
        let arrivals = order;
        await inRounds(async (fault) => {
          const entered: Promise<number>[] = [];
          for (const library of arrivals) {
            entered.push(enter[library]().then(() => entered.length));
            await untilSessions(path, entered.length);
            if (library === 'zoowalk') await faulty.inject(fault).then(() => untilSessions(path, entered.length));
          }
          expect(await Promise.all(entered)).toEqual([3, 3, 3]);
          await expect(member.leave({ timeoutMs: 1 })).rejects.toThrow('RequestTimeout');
          await Promise.all([member.leave(), kazoo('barrier.leave()'), curator(`doubleBarrier ${path} leave`)]);
          expect((await client.exists(path))?.numChildren ?? 0).toBe(0);
          // kazoo is the one that cannot cope with a missing directory.
          arrivals = ['kazoo', 'zoowalk', 'curator'];
        });
        proves('RE-11');
      });

      test('a barrier blocks until it is removed', async () => {
        const path = `${newRoot()}/barrier`;
        const barrier = new Barrier(client, path);
        await python(`barrier = client.Barrier('${path}')`);
        const set: Actions = {
          zoowalk: () => barrier.set(),
          kazoo: () => kazoo('barrier.create()'),
          curator: () => curator(`barrier ${path} setBarrier`),
        };
        await inRounds(async (fault) => {
          await set[order[0] as Library]();
          await faulty.inject(fault);
          await expect(barrier.wait({ timeoutMs: 1 })).rejects.toThrow('RequestTimeout');
          expect(await kazoo('barrier.wait(0)')).toBe('False');
          await Promise.all([kazoo('barrier.wait()'), curator(`barrier ${path} waitOnBarrier`), barrier.remove()]);
        });
      });

      test('a counter and a sequence keep their values', async () => {
        const root = newRoot();
        await python(`counter = client.Counter('${root}/count', support_curator=True)`);
        const sequence = new Sequence(client, `${root}/orders`, { blockSize: 1 });
        const increment: Actions = {
          zoowalk: () => new Counter(client, `${root}/count`, { format: 'int32' }).add(1),
          kazoo: () => kazoo('(counter + 1).value'),
          curator: () => curator(`counter ${root}/count increment`),
        };
        let count = 0;
        const ids = new Set<number>();
        await inRounds(async (fault) => {
          for (const library of order) {
            const [value] = await Promise.all([increment[library](), library === 'zoowalk' && faulty.inject(fault)]);
            expect(Number(value)).toBe(++count);
            ids.add(Number(await (library === 'curator' ? curator(`sequence ${root}/orders next`) : sequence.next())));
          }
        });
        expect(ids.size).toBe(count);
      });
    });

    test.each(['zoowalk', 'kazoo'])("a queue that %s creates exchanges items with kazoo's", async (creator) => {
      const path = `${newRoot()}/jobs`;
      const queue = new Queue(client, path);
      await python(`queue = client.LockingQueue('${path}')`);
      if (creator === 'kazoo') await kazoo('len(queue)');
      await inRounds(async (fault) => {
        await Promise.all([queue.put('ours'), faulty.inject(fault)]);
        expect(await kazoo("queue.get(), queue.consume(), queue.put(b'theirs')")).toBe("(b'ours', True, None)");
        const item = await queue.take();
        expect(String(item.data)).toBe('theirs');
        await item.done();
      });
    });

    test.each(['zoowalk', 'curator'])("a queue that %s creates delivers to Curator's consumer", async (creator) => {
      const path = `${newRoot()}/jobs`;
      const queue = new Queue(client, path, { format: 'curator' });
      if (creator === 'zoowalk') await queue.put('first').then(async () => (await queue.take()).done());
      await curator(`queue ${path} start`);
      await inRounds(async (fault) => {
        await Promise.all([queue.put('ours'), faulty.inject(fault)]);
        expect(await curator(`queue ${path} take`)).toBe('ours');
        await expect.poll(() => queue.size(), POLL).toBe(0);
      });
      await curator(`queue ${path} release`);
    });

    test.each(['TreeCache', 'PathChildrenCache', 'NodeCache'])(
      "Curator's %s follows a persistent node",
      async (kind) => {
        const path = `${newRoot()}/w`;
        const untilCached = (data: string) => expect.poll(() => curator(`${kind} ${path} read`), POLL).toBe(data);
        await inRounds(async (fault) => {
          const node = await openPersistentNode(client, path, 'idle');
          await untilCached('idle');
          await Promise.all([node.setData('busy'), faulty.inject(fault)]);
          await untilCached('busy');
          await node.close();
          await untilCached('null');
        });
        await curator(`${kind} ${path} release`);
      },
    );

    test("a cache follows Curator's PersistentNode", async () => {
      const root = newRoot();
      const path = `${root}/w`;
      await using cache = await openCache(client, root);
      const untilCached = (data?: string) => expect.poll(() => cache.get(path)?.data?.toString(), POLL).toBe(data);
      await inRounds(async (fault) => {
        await Promise.all([curator(`PersistentNode ${path} start`), faulty.inject(fault)]);
        await untilCached('java');
        await curator(`PersistentNode ${path} release`);
        await untilCached(undefined);
      });
    });

    test.each(['0123', 'abcd'])('a double barrier keeps up with a kazoo member %s that never pauses', async (name) => {
      const path = newRoot();
      await python(
        `b = client.DoubleBarrier('${path}', 2); b.node_name = '${name}'; b.create_path = '${path}/${name}'`,
      );
      const theirs = kazoo('sum((b.enter(), b.participating, b.leave())[1] for _ in range(20))');
      for (let round = 0; round < 20; round++) await (await new DoubleBarrier(client, path, 2).enter()).leave();
      expect(await theirs).toBe('20');
    });
  });
});
