/**
 * Tests the chapter's backup procedure in the simulator: copy one live server's files, and restore a whole ensemble.
 */
import type { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const DIRECTORY = '/data/version-2';

test('copying snapshots and then logs yields a backup that starts an ensemble and has all earlier writes', async () => {
  const zoo = new SimulatedEnsemble({ seed: 7, server: { snapCount: 20 } });
  await zoo.settle(zoo.startAll());
  const client = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(client.create('/payout'));
  const write = async (batches: number): Promise<void> => {
    for (let batch = 1; batch <= batches; batch++) await zoo.settle(client.setData('/payout', `batch=${batch}`));
  };
  await write(90);
  const copy = new Map<string, Buffer>();
  const { disk } = zoo.member(2).machine.world;
  const copyAll = async (prefix: string): Promise<void> => {
    for (const name of disk.list(DIRECTORY).filter((other) => other.startsWith(prefix))) {
      copy.set(name, disk.readFile(`${DIRECTORY}/${name}`));
      await write(15);
    }
  };
  await copyAll('snapshot.');
  await write(99);
  await copyAll('log.');

  const restored = new SimulatedEnsemble({ seed: 8 });
  for (const { machine } of restored.members) {
    machine.world.disk.makeDirectories(DIRECTORY);
    for (const [name, bytes] of copy) {
      const file = machine.world.disk.open(`${DIRECTORY}/${name}`, 'create');
      file.writeNow(bytes, 0);
      file.syncNow();
      file.close();
    }
  }
  await restored.settle(restored.startAll());
  const reader = await restored.settle(restored.connect('w2'));
  const { data, stat } = await restored.settle(reader.getData('/payout'));
  // The backup has every write acknowledged before the logs were copied, and possibly some concurrent ones.
  expect(stat.version).toBeGreaterThanOrEqual(90 + 99);
  expect(String(data)).toMatch(/^batch=\d+$/);
});
