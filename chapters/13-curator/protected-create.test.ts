/** Tests that a protected create with a lost reply ends with exactly one node, or none if it was aborted. */
import { describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { proves } from '#tests/harness/proves.js';

const OPTIONS = { mode: CreateMode.persistentSequential };
const NAME = /^\/jobs\/_c_[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}-job-\d{10}$/;

interface JobsFixture {
  readonly zoo: SimulatedServer;
  readonly client: ZooKeeper;
  /** The paths of the job nodes, once all background work has finished. */
  children(): Promise<string[]>;
}

async function jobs(): Promise<JobsFixture> {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', { retryDelayMs: 100 }));
  await zoo.settle(client.create('/jobs'));
  return {
    zoo,
    client,
    children: async () => {
      await zoo.simulation.runFor(5000);
      const bob = await zoo.settle(zoo.connect('bob'));
      return (await zoo.settle(bob.getChildren('/jobs'))).children.map((name) => `/jobs/${name}`);
    },
  };
}

/**
 * Runs a protected create once per simulation step, injecting a fault at that step.
 * @returns the number of steps
 */
async function atEachStep(
  injectFault: (jobs: JobsFixture, controller: AbortController) => void | Promise<void>,
  verify: (jobs: JobsFixture, created: string | null) => Promise<void>,
): Promise<number> {
  for (let step = 0; ; step++) {
    const run = await jobs();
    const { simulation } = run.zoo;
    const controller = new AbortController();
    const start = simulation.eventCount;
    let isFinished = false;
    const creating = protectedCreate(run.client, '/jobs/job-', 'x', { ...OPTIONS, signal: controller.signal })
      .then(({ path }) => path)
      .catch((error: Error) => {
        expect(error.name).toBe('AbortError');
        return null;
      })
      .finally(() => {
        isFinished = true;
      });
    await simulation.runUntil(() => isFinished || simulation.eventCount === start + step);
    if (isFinished) return step;
    await injectFault(run, controller);
    await verify(run, await run.zoo.settle(creating));
  }
}

const breakConnection = ({ zoo }: JobsFixture): void => zoo.simulation.network.breakConnections('alice', 'server');

describe('a protected create', () => {
  test('creates one node, whenever the connection is lost', async () => {
    const steps = await atEachStep(breakConnection, async ({ children }, created) => {
      expect(created).toMatch(NAME);
      expect(await children()).toEqual([created]);
    });
    expect(steps).toBeGreaterThan(3);
    proves('CU-09');
  });

  test('creates one node, whenever the server is killed', async () => {
    const killServer = async ({ zoo }: JobsFixture): Promise<void> => {
      zoo.kill();
      await zoo.settle(zoo.restart());
    };
    await atEachStep(killServer, async ({ children }, created) => {
      expect(await children()).toEqual([created]);
    });
  });

  test('leaves no node when aborted, with or without a connection loss', async () => {
    const nodeExisted = new Set<boolean>();
    for (const isBroken of [false, true]) {
      await atEachStep(
        (run, controller) => {
          nodeExisted.add(run.zoo.nodes().some(({ path }) => path.startsWith('/jobs/')));
          if (isBroken) breakConnection(run);
          controller.abort();
        },
        async ({ children }, created) => {
          expect(created).toBeNull();
          expect(await children()).toEqual([]);
        },
      );
    }
    // The aborts happened both before and after the server created the node.
    expect(nodeExisted.size).toBe(2);
  });

  test('creates one node when the request times out', async () => {
    const { zoo, children } = await jobs();
    const client = await zoo.settle(zoo.connect('carol', { requestTimeoutMs: 100 }));
    const creating = protectedCreate(client, '/jobs/job-', 'x', OPTIONS);
    zoo.machine.freeze(1000);
    const { path } = await zoo.settle(creating);
    expect(await children()).toEqual([path]);
  });

  test('is not retried if the request exceeds the frame size limit', async () => {
    const { zoo, client, children } = await jobs();
    const creating = protectedCreate(client, '/jobs/job-', 'x'.repeat(2_000_000), OPTIONS);
    await expect(zoo.settle(creating)).rejects.toThrow('the request is 2000');
    expect(await children()).toEqual([]);
  });

  // The connection is lost while the create is being forwarded to the leader, or while the leader awaits ACKs.
  test.each([100, 600])(
    'creates one node when a failover after %i ms reaches a server that has not applied it',
    async (breakAfterMs) => {
      for (let seed = 1; seed <= 4; seed++) {
        const zoo = new SimulatedEnsemble({ seed });
        await zoo.settle(zoo.startAll());
        await zoo.untilAgreed();
        const { network } = zoo.simulation;
        const client = await zoo.settle(zoo.connect('alice', { retryDelayMs: 0 }));
        await zoo.settle(client.create('/jobs'));
        const names = zoo.members.map(({ machine }) => machine.name);
        for (const from of names) {
          for (const to of names) if (from !== to) network.setLatency(from, to, [500, 500]);
        }
        const creating = protectedCreate(client, '/jobs/job-', 'x', OPTIONS);
        await zoo.simulation.runFor(breakAfterMs);
        for (const name of names) network.breakConnections('alice', name);
        const { path } = await zoo.settle(creating);
        await zoo.simulation.runFor(5000);
        const { children } = await zoo.settle(client.getChildren('/jobs'));
        expect(children.map((child) => `/jobs/${child}`)).toEqual([path]);
      }
    },
  );

  test('reports server errors and invalid arguments', async () => {
    const { zoo, client } = await jobs();
    await expect(zoo.settle(protectedCreate(client, '/none/job-'))).rejects.toThrow('NoNode');
    await expect(protectedCreate(client, 'jobs')).rejects.toThrow('is not a valid znode path');
    await expect(protectedCreate(client, 7 as never)).rejects.toThrow('path must be a string, not 7');
  });

  test('uses a new ID each time, and works directly under the root', async () => {
    const { zoo, client } = await jobs();
    const [a, b] = await zoo.settle(Promise.all([protectedCreate(client, '/a'), protectedCreate(client, '/a')]));
    expect(a?.path).toMatch(/^\/_c_[^/]*-a$/);
    expect(b?.path).not.toBe(a?.path);
    expect((await zoo.settle(client.exists(a?.path ?? '')))?.czxid).toBe(a?.stat.czxid);
  });
});

test('timeoutMs limits all attempts together, and the node is deleted afterward', async () => {
  const { zoo, client, children } = await jobs();
  zoo.simulation.network.partitionOneWay('server', 'alice');
  const creating = protectedCreate(client, '/jobs/job-', 'x', { ...OPTIONS, timeoutMs: 1000 });
  await expect(zoo.settle(creating)).rejects.toMatchObject({ codeName: 'RequestTimeout', outcome: 'unknown' });
  expect(await children()).toHaveLength(1);
  zoo.simulation.network.heal();
  await zoo.simulation.runFor(30_000);
  expect(await children()).toEqual([]);
});
