/** Tests that the client stops closures that multiply with every change, and no others. */
import { expect, test } from 'vitest';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const PATHS = ['/a', '/b'];

async function setUp() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice'));
  for (const path of PATHS) await zoo.settle(client.create(path));
  return {
    client,
    onNext: (path: string, callback: Watcher): void => void client.getData(path, { watch: (event) => callback(event) }),
    /** Changes the znodes that the letters name, one after the other. */
    async change(names: string): Promise<void> {
      for (const name of names) {
        await zoo.settle(client.setData(`/${name}`, ''));
        await zoo.simulation.runFor(100);
      }
    },
    warnings: () => zoo.simulation.machine('alice').logEntries.filter(({ message }) => message.includes('multiplies')),
  };
}

test.each(['a closure each', 'one closure'])('a loader that gives two znodes %s settles again', async (style) => {
  const { client, change, warnings } = await setUp();
  let calls = 0;
  const load = (): void => {
    const shared = (): void => load();
    if (++calls > 2000) return;
    for (const path of PATHS) void client.getData(path, { watch: style === 'one closure' ? shared : () => load() });
  };
  load();
  await change('ab'.repeat(10));
  expect(calls).toBeLessThan(2000);
  calls = 0;
  await change('ab');
  const origins = style === 'one closure' ? 1 : 2;
  expect([calls, warnings().length]).toEqual([2 * origins, origins]);
});

test('all of the subscribers that one watcher starts keep following', async () => {
  const { onNext, change } = await setUp();
  let calls = 0;
  const follow = (): void => {
    calls++;
    onNext('/b', follow);
  };
  onNext('/a', () => Array.from({ length: 150 }, () => onNext('/b', follow)));
  await change('abbbbbb');
  expect(calls).toBe(6 * 150);
});

test('a loader that ignores its outdated closures is left alone, however many pile up', async () => {
  const { onNext, change, warnings } = await setUp();
  let latest = 0;
  const load = (): void => {
    const id = ++latest;
    for (const path of PATHS) onNext(path, () => id === latest && load());
  };
  load();
  const changes = `${'ab'.repeat(10)}${'a'.repeat(110)}ba`;
  await change(changes);
  expect([latest, warnings()]).toEqual([1 + changes.length, []]);
});
