/** Runs the examples of site/recipes.md against Apache's server and ours, the Python ones with kazoo. */

import { describe, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import type { Mutex } from '#21-distributed-lock/mutex.js';
import type { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import type { Semaphore } from '#21-distributed-lock/semaphore.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { pageExamples, runExample } from '#tests/harness/page-examples.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { PYTHON_LOOP, sendCommand } from '#tests/peers/recipe-peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

const PAGE = 'site/recipes.md';
const POLL = { interval: 5, timeout: HANG_TIMEOUT_MS };

const examples = (heading: string, language = 'ts'): string[] =>
  pageExamples(PAGE, language).flatMap((example) => (example.heading === heading ? [example.code] : []));

/** Makes an example collect the value of each line that ends with a comment stating that value, in `results`. */
const collectResults = (code: string): string =>
  `const results = [];\n${code.replace(/^( *)(await \w+\.\w+\(\)); \/\/ [[\d].*$/gm, '$1results.push($2);')}\n`;

interface SharedRecipes {
  readonly orders: Mutex;
  readonly catalog: ReadWriteLock;
  readonly scheduler: LeaderElection;
  readonly printers: Semaphore;
}

describeServers('the examples of the recipes page', (server) => {
  const running = useSharedServer(server);
  let chrootCount = 0;
  /** Every test has its own chroot, because the examples use the same paths. */
  const newConnectString = async (): Promise<string> => {
    await using client = await connect(`127.0.0.1:${running.port}`);
    return `127.0.0.1:${running.port}${await client.create(`/test-${chrootCount++}`)}`;
  };
  const run = async (heading: string, index: number, result: string, scope: object = {}): Promise<unknown> => {
    await using client = await connect(await newConnectString());
    const code = collectResults(examples(heading)[index] ?? expect.fail(`no example ${index} under ${heading}`));
    return await runExample(`${code}return ${result};`, { client, connect: async () => client, ...scope });
  };

  test('locks', async () => {
    const writes: unknown[] = [];
    const write = (_: string, { token, signal }: HeldLock) => writes.push([typeof token, signal.aborted]);
    expect(await run('Locks', 0, 'lock.isReleased', { store: { write }, order: 'order' })).toBe(true);
    expect(writes).toEqual([['bigint', false]]);
    expect(await run('Acquiring without waiting', 0, 'results')).toEqual([['host-7']]);
    expect(await run('Reentrant locks', 0, 'inner.path === outer.path')).toBe(true);
  });

  test('leader election', async () => {
    const leading = new AbortController();
    const schedule = (signal: AbortSignal) => leading.abort(signal.aborted ? 'lost' : 'led');
    await run('Leader election', 0, '', { shutdown: leading.signal, schedule });
    expect(leading.signal.reason).toBe('led');
    const observing = new AbortController();
    const routeTo = (leader: string | null) => observing.abort(`routed to ${leader}`);
    await expect(run('Leader election', 1, '', { shutdown: observing.signal, routeTo })).rejects.toMatchObject({
      cause: 'routed to null',
    });
  });

  test('ACLs', async () => {
    const result = "[results, (await client.getACL('/app')).acl[0].id.scheme]";
    expect(await run('Timeouts, ACLs and failures', 0, result)).toEqual([[1], 'digest']);
  });

  test('unique IDs', async () => {
    expect(await run('Unique IDs', 0, '[results, typeof id]')).toEqual([[1], 'bigint']);
  });

  test('work queues', async () => {
    const resized: string[] = [];
    const resize = (data: unknown) => resized.push(String(data));
    expect([await run('Work queues', 0, 'await jobs.size()', { resize }), resized]).toEqual([0, ['resize 17']]);
    expect(await run('Work queues', 1, 'String(first.data)')).toBe('resize 19');
  });

  describeWithPeers([peers.kazoo], 'with kazoo', () => {
    const [kazooFormat = ''] = examples('Sharing locks with kazoo');

    describe.each([
      ['Sharing locks with kazoo', kazooFormat],
      ['Sharing locks with both kazoo and Curator', kazooFormat.replace(/format: 'kazoo',?/g, '')],
    ])('%s', (heading, typeScript) => {
      const start = async () => {
        const servers = await newConnectString();
        const client = await connect(servers);
        const ours = await runExample(`${typeScript}return { orders, catalog, scheduler, printers };`, { client });
        const kazoo = spawnKazoo(servers, examples(heading, 'python').join('\n') + PYTHON_LOOP);
        const python = (expression: string) => sendCommand(kazoo, expression);
        const dispose = async () => void (await Promise.all([client.close(), kazoo[Symbol.asyncDispose]()]));
        return { ...(ours as SharedRecipes), client, python, [Symbol.asyncDispose]: dispose };
      };

      test('each lock excludes its counterpart, and is handed over in both directions', async () => {
        await using shared = await start();
        const { orders, catalog, scheduler, python } = shared;
        const pairs: [string, (timeoutMs: number) => Promise<HeldLock | null>, () => Promise<string[]>][] = [
          ['orders', (timeoutMs) => orders.tryAcquire({ timeoutMs }), () => orders.contenders()],
          ['writer', (timeoutMs) => catalog.tryWrite({ timeoutMs }), () => catalog.contenders()],
          ['writer', (timeoutMs) => catalog.tryRead({ timeoutMs }), () => catalog.contenders()],
          ['reader', (timeoutMs) => catalog.tryWrite({ timeoutMs }), () => catalog.contenders()],
          ['scheduler.lock', (timeoutMs) => scheduler.tryLead({ timeoutMs }), () => scheduler.candidates()],
        ];
        for (const [theirs, tryAcquire, contenders] of pairs) {
          const first = await tryAcquire(0);
          expect([theirs, await python(`${theirs}.acquire(blocking=False)`)]).toEqual([theirs, 'False']);
          const acquired = python(`${theirs}.acquire()`);
          await expect.poll(contenders, POLL).toHaveLength(2);
          await first?.release();
          expect([theirs, await acquired, await tryAcquire(0)]).toEqual([theirs, 'True', null]);
          const second = tryAcquire(HANG_TIMEOUT_MS);
          await expect.poll(contenders, POLL).toHaveLength(2);
          await python(`${theirs}.release()`);
          await ((await second) ?? expect.fail(`${theirs} was not handed over`)).release();
        }
      });

      test('readers share the lock, also after a downgrade, and both sides see the same candidates', async () => {
        await using shared = await start();
        const { catalog, scheduler, client, python } = shared;
        const writing = await catalog.write();
        await catalog.read({ within: writing });
        await writing.release();
        expect(await python('writer.acquire(blocking=False), reader.acquire(blocking=False)')).toBe('(False, True)');
        expect(await catalog.tryRead()).not.toBeNull();
        await python('scheduler.lock.acquire()');
        scheduler.lead().catch(() => {});
        await expect.poll(() => python('scheduler.contenders()'), POLL).toBe("['python', 'node']");
        expect(await new LeaderElection(client, '/scheduler').leader()).toBe('python');
      });

      test('both sides draw on the same three leases', async () => {
        await using shared = await start();
        const { printers, python } = shared;
        const leases = [await printers.acquire(), await printers.acquire(), await printers.acquire()];
        expect(await python('printers.acquire(blocking=False)')).toBe('False');
        const acquired = python('printers.acquire()');
        await expect.poll(() => printers.contenders(), POLL).toHaveLength(4);
        await leases[1]?.release();
        expect([await acquired, await printers.tryAcquire()]).toEqual(['True', null]);
        const waiting = printers.acquire();
        await expect.poll(() => printers.contenders(), POLL).toHaveLength(4);
        await python('printers.release()');
        await waiting;
        expect(await printers.holders()).toHaveLength(3);
      });
    });

    test("kazoo's format records the number of leases, and creates no container nodes", async () => {
      await using client = await connect(await newConnectString());
      const acquire = (count: number) =>
        runExample(`await new Semaphore(client, '/printers', ${count}, { format: 'kazoo' }).acquire();`, { client });
      const modes: unknown[] = [];
      const ensurePath = client.ensurePath.bind(client);
      client.ensurePath = (path, options) => {
        modes.push(options?.mode);
        return ensurePath(path, options);
      };
      await acquire(3);
      expect([String((await client.getData('/printers')).data), modes]).toEqual(['3', [undefined, undefined]]);
      await expect(acquire(2)).rejects.toThrow('the semaphore /printers has 3 leases, not 2');
    });
  });
});
