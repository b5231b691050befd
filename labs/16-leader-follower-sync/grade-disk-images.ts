/** What a learner would find if its power failed at this moment, without stopping the run that continues. */
import { Buffer } from 'node:buffer';
import { EpochFileError } from '#20-data-files/epoch-file.js';
import { parentDirectory } from '#runtime/disk-path.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { nodesOf, recoverLearner } from './grade-servers.js';

/** The files on a disk: each path, followed by its contents in Latin-1. */
export type DiskImage = readonly (readonly [path: string, contents: string])[];

/** @param survivors `durable` loses every change that was not fsynced, and `current` loses none */
export function captureImage(
  { disk }: SimulatedMachine,
  paths: Iterable<string>,
  survivors: 'durable' | 'current',
): DiskImage {
  return [...paths].sort().flatMap((path) => {
    const bytes = survivors === 'durable' ? disk.durableBytes(path) : disk.currentBytes(path);
    return bytes === null ? [] : [[path, bytes.toString('latin1')] as const];
  });
}

export type Recovery = { readonly history: string; readonly epoch: bigint } | { readonly error: string };

/** Recovery runs only provided code, so its result depends on nothing but the image. */
const recoveries = new Map<string, Recovery>();

export async function recoverImage(image: DiskImage): Promise<Recovery> {
  const key = image.map(([path, contents]) => `${path} ${contents.length} ${contents}`).join();
  const recovery = recoveries.get(key) ?? (await recover(image));
  recoveries.set(key, recovery);
  return recovery;
}

async function recover(image: DiskImage): Promise<Recovery> {
  const simulation = new Simulation({ seed: 1 });
  const { disk } = simulation.machine('learner').world;
  for (const [path, contents] of image) {
    disk.makeDirectories(parentDirectory(path));
    disk.open(path, 'create').writeNow(Buffer.from(contents, 'latin1'), 0);
  }
  try {
    const { database, epochs } = await recoverLearner(simulation);
    return { history: nodesOf(database), epoch: epochs.current };
  } catch (error) {
    if (error instanceof EpochFileError) return { error: error.message };
    throw error;
  }
}
