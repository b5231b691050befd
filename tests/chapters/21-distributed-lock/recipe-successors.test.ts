/** Where node names are reused, a recipe tells its own node, or that of its round, from a successor's. */
import { describe, expect, test } from 'vitest';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { acquireWorkerId, releaseWorkerId } from '#22-distributed-id/worker-id.js';
import { type RecipeRun, startRecipeRun } from '#tests/fixtures/recipe-run.js';
import { injectFaultAtEachStep } from '#tests/workloads/fault-at-each-step.js';

const PATH = '/recipe';
const READY = `${PATH}/ready`;

describe.each(['interrupt', 'renew'] as const)('after a fault at any step (%s),', (fault) => {
  const inject = (run: RecipeRun) => run[fault]();

  test('remove leaves a barrier alone that has been set again', async () => {
    const start = async () => {
      const run = await startRecipeRun();
      const barrier = new Barrier(run.bob, PATH);
      await run.zoo.settle(barrier.set());
      return { ...run, setAgain: barrier.wait().then(() => barrier.set()) };
    };
    await injectFaultAtEachStep(
      start,
      ({ alice }) => new Barrier(alice, PATH).remove(),
      inject,
      async ({ zoo, bob, setAgain }) => {
        expect(await zoo.settle(setAgain.then(() => bob.exists(PATH)))).not.toBeNull();
      },
    );
  });

  test("leave neither waits for the next round nor deletes that round's ready node", async () => {
    const start = async () => {
      const run = await startRecipeRun();
      const member = await run.zoo.settle(new DoubleBarrier(run.alice, PATH, 1).enter());
      const [node = ''] = await run.zoo.settle(run.alice.getEphemerals());
      const next = new Barrier(run.bob, node).wait().then(() => new DoubleBarrier(run.bob, PATH, 1).enter());
      return { ...run, member, next };
    };
    await injectFaultAtEachStep(
      start,
      ({ member }) => member.leave(),
      inject,
      async ({ zoo, bob, next }) => {
        expect(await zoo.settle(next.then(() => bob.exists(READY)))).not.toBeNull();
      },
    );
  });
});

test('remove needs no permission to read the barrier', async () => {
  const { zoo, alice, bob } = await startRecipeRun();
  bob.addAuthInfo('digest', 'bob:secret');
  await zoo.settle(new Barrier(bob, PATH, { acl: CREATOR_ALL_ACL }).set());
  await zoo.settle(new Barrier(alice, PATH).remove());
  expect(await zoo.settle(bob.exists(PATH))).toBeNull();
});

test('a repeated release leaves a worker ID alone that the same session has claimed again', async () => {
  const { zoo, alice, children } = await startRecipeRun();
  const acquire = () => zoo.settle(acquireWorkerId(alice, PATH, 1, '', new Set()));
  const first = await acquire();
  await zoo.settle(releaseWorkerId(alice, first));
  await acquire();
  await zoo.settle(releaseWorkerId(alice, first));
  expect(children(PATH)).toHaveLength(1);
});

describe("while another client sends kazoo's requests,", () => {
  /** Sorts before Zoowalk's names. */
  const MEMBER = `${PATH}/0123`;

  test('a member passes a double barrier, however early the other one starts to leave', async () => {
    for (let delayMs = 0; delayMs <= 600; delayMs += 50) {
      const { zoo, alice, bob, children } = await startRecipeRun();
      zoo.simulation.network.setLatency('alice', 'server', [100, 100]);
      await zoo.settle(bob.ensurePath(MEMBER));
      const entered = new DoubleBarrier(alice, PATH, 2).enter();
      await zoo.simulation.runUntil(() => children(PATH).length === 2);
      await zoo.simulation.runFor(delayMs);
      await zoo.settle(bob.ensurePath(READY).then(() => bob.delete(READY)));
      await zoo.settle(entered);
      // kazoo would wait for this node as if it were a member.
      expect([delayMs, await zoo.settle(bob.exists(READY))]).toEqual([delayMs, null]);
    }
  });

  test('leave ends although the other member enters again under the same name', async () => {
    const { zoo, alice, bob, interrupt } = await startRecipeRun();
    await zoo.settle(bob.ensurePath(MEMBER));
    const left = (await zoo.settle(new DoubleBarrier(alice, PATH, 2).enter())).leave({ timeoutMs: 5000 });
    await zoo.simulation.runFor(100);
    void bob.delete(MEMBER).then(() => bob.create(MEMBER));
    await interrupt();
    await expect(zoo.settle(left)).resolves.toBeUndefined();
  });

  test.each([
    ['curator', `${PATH}/locks/0123-lock-`],
    ['kazoo', `${PATH}-__lock__/0123__lock__`],
  ] as const)(
    'a try leaves the one lease that the holder of the mutex may have counted on (%s)',
    async (format, node) => {
      const { zoo, alice, bob } = await startRecipeRun();
      await zoo.settle(bob.create(node, '', { mode: CreateMode.ephemeralSequential, createParents: true }));
      const attempt = () => zoo.settle(new Semaphore(alice, PATH, 2, { format }).tryAcquire().then(Boolean));
      expect([await attempt(), await attempt()]).toEqual([true, false]);
    },
  );
});
