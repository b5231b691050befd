/** The data directory of the simulated server: copied, and put back. */
import type { Buffer } from 'node:buffer';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const DIRECTORY = '/data/version-2';

export type Data = ReadonlyMap<string, Buffer>;

/** All files, as they are now. */
export function dataOf({ zoo }: SimulatedAttempt): Data {
  const { disk } = zoo.machine.world;
  return new Map(disk.list(DIRECTORY).map((name) => [name, disk.readFile(`${DIRECTORY}/${name}`)]));
}

/** Starts the server again over other data. @returns those that were there */
export async function putData(attempt: SimulatedAttempt, data: Data, what: string): Promise<Data> {
  const { zoo } = attempt;
  await zoo.settle(zoo.stop());
  const before = dataOf(attempt);
  const { disk } = zoo.machine.world;
  for (const name of before.keys()) disk.remove(`${DIRECTORY}/${name}`);
  for (const [name, bytes] of data) {
    const file = disk.open(`${DIRECTORY}/${name}`, 'create');
    file.writeNow(bytes, 0);
    file.close();
  }
  attempt.record(what);
  await zoo.settle(zoo.restart());
  return before;
}
