/** Saves and restores the simulated server's data directory. */
import type { Buffer } from 'node:buffer';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const DIRECTORY = '/data/version-2';

export type DataFiles = ReadonlyMap<string, Buffer>;

/** Returns the current contents of all files. */
export function readDataFiles({ zoo }: SimulatedAttempt): DataFiles {
  const { disk } = zoo.machine.world;
  return new Map(disk.list(DIRECTORY).map((name) => [name, disk.readFile(`${DIRECTORY}/${name}`)]));
}

/** Restarts the server on the given files, and returns the files that they replaced. */
export async function restartWithData(
  attempt: SimulatedAttempt,
  data: DataFiles,
  description: string,
): Promise<DataFiles> {
  const { zoo } = attempt;
  await zoo.settle(zoo.stop());
  const before = readDataFiles(attempt);
  const { disk } = zoo.machine.world;
  for (const name of before.keys()) disk.remove(`${DIRECTORY}/${name}`);
  for (const [name, bytes] of data) {
    const file = disk.open(`${DIRECTORY}/${name}`, 'create');
    file.writeNow(bytes, 0);
    file.close();
  }
  attempt.record(description);
  await zoo.settle(zoo.restart());
  return before;
}
