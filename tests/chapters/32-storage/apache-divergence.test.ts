/** Digest checks and discarded history on real processes, with a leader of either implementation. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { readMetric } from '#tests/clients/four-letter-word.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { peers } from '#tests/peers/peers.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest, type Implementation } from '#tests/processes/ensemble-under-test.node.js';

const SETTINGS = { initLimit: '40', syncLimit: '20' };

function mismatchesOf(zoo: EnsembleUnderTest, id: number): Promise<number> {
  return readMetric(zoo.member(id).clientPort, 'zk_digest_mismatches_count');
}

/** Writes every type of transaction in one session, including failed ones. */
async function writeEveryTxnType(connectString: string, path: string): Promise<void> {
  const client = await connect(connectString);
  await client.create(path, 'x'.repeat(100_000));
  await client.create(`${path}/lock-`, '', { mode: CreateMode.ephemeralSequential });
  await client.create(`${path}/container`, '', { mode: CreateMode.container });
  await client.setACL(path, [{ perms: 31, id: { scheme: 'ip', id: '127.0.0.1' } }]);
  await client.multi([
    { op: 'create', path: `${path}/a` },
    { op: 'setData', path: `${path}/a`, data: 'changed' },
    { op: 'delete', path: `${path}/container` },
  ]);
  await expect(client.create(path)).rejects.toThrow('NodeExists');
  const failing = client.multi([
    { op: 'create', path: `${path}/b` },
    { op: 'delete', path: `${path}/missing` },
  ]);
  await expect(failing).rejects.toThrow('NoNode');
  await client.close();
}

const wipe = (zoo: EnsembleUnderTest, id: number): void =>
  rmSync(join(zoo.member(id).dataDir, 'version-2'), { recursive: true });

describeWithPeers([peers.apacheServer], 'a member whose two peers lose their disks', () => {
  test.each<Implementation>(['ours', 'apache'])(
    'reports a digest mismatch only while it has diverged (leader: %s)',
    async (implementation) => {
      await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], SETTINGS);
      const others = zoo.connectStringOf(2, 3);
      const startOthers = async (): Promise<void> => {
        await Promise.all([zoo.start(2, implementation), zoo.start(3, implementation)]);
        await zoo.waitUntilServing();
      };
      await startOthers();
      await writeEveryTxnType(others, '/old');
      await zoo.startZoowalk(1);
      await zoo.waitUntilServing();
      await writeEveryTxnType(zoo.connectStringOf(1), '/served');
      expect(await mismatchesOf(zoo, 1)).toBe(0);

      for (const id of [1, 2, 3]) await zoo.kill(id);
      for (const id of [2, 3]) wipe(zoo, id);
      await startOthers();
      for (const path of ['/new1', '/new2', '/new3']) await writeEveryTxnType(others, path);
      const diverged = await zoo.startZoowalk(1);
      await diverged.waitForLog(/ERROR.*digest mismatch at zxid 0x1000000/i);
      await zoo.waitUntilServing();
      expect(await mismatchesOf(zoo, 1)).toBeGreaterThan(0);

      // Apply the remedy that the error recommends. The snapshot is sent while a client writes, so it is fuzzy.
      await zoo.kill(1);
      wipe(zoo, 1);
      let isServing = false;
      const serving = zoo.startZoowalk(1).then(async () => {
        await zoo.waitUntilServing();
        isServing = true;
      });
      for (let round = 0; !isServing; round++) await writeEveryTxnType(others, `/during${round}`);
      await serving;
      await readConvergedTree(zoo);
      expect(await mismatchesOf(zoo, 1)).toBe(0);
    },
  );

  test("leaves a directory with discarded history that Apache's server can start from", async () => {
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], SETTINGS);
    await Promise.all([1, 2].map((id) => zoo.startZoowalk(id)));
    await zoo.waitUntilServing();
    for (const path of ['/old1', '/old2']) await writeEveryTxnType(zoo.connectStringOf(1), path);
    for (const id of [1, 2]) await zoo.kill(id);
    wipe(zoo, 2);
    await Promise.all([2, 3].map((id) => zoo.startZoowalk(id)));
    await zoo.waitUntilServing();
    await (await zoo.startZoowalk(1)).waitForLog(/set aside as/);
    await zoo.waitUntilServing();
    await zoo.kill(1);
    const discarded = (): string[] =>
      readdirSync(join(zoo.member(1).dataDir, 'version-2')).filter((name) => name.startsWith('discarded.'));
    const before = discarded();
    await zoo.startApache(1);
    await zoo.waitUntilServing();
    await readConvergedTree(zoo);
    expect([discarded(), before.length > 0]).toEqual([before, true]);
  });
});
