/** The backup that the text tells of: of one server that goes on writing, for a whole ensemble. */
import type { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const DIRECTORY = '/data/version-2';

test('snapshots first, then logs: every server starts with the copy, and has what was written before it', async () => {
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
  // All that was acknowledged before the logs were copied, and something of what came meanwhile.
  expect(stat.version).toBeGreaterThanOrEqual(90 + 99);
  expect(String(data)).toMatch(/^batch=\d+$/);
});
