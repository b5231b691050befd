/**
 * Tests recovery from corrupt, truncated and missing files. It must either recover all data, or fail with an error that
 * names the file and the remedy. It must never lose data silently.
 */
import { Buffer } from 'node:buffer';
import { beforeAll, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { logsFrom, sortLogNames } from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { recover } from '#32-storage/recovery.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS, LOG_DIR, RECOVERY_SETTINGS, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { DatabaseWorkload } from '#tests/fixtures/database-workload.js';
import { ModelHistory } from '#tests/fixtures/model-history.js';

const HISTORY = await ModelHistory.random(3, 40);
const IN_SNAPSHOT = 10;
const LENGTH = 30;

let machine: SimulatedMachine;
/** The original contents, by path. */
let files: ReadonlyMap<string, Buffer>;
let snapshots: readonly string[];
/** The logs that recovery reads, oldest first. */
let logs: readonly string[];

beforeAll(async () => {
  const simulation = new Simulation({ seed: 1 });
  machine = simulation.machine('server');
  const settings = { ...DATABASE_SETTINGS, txnLogSizeLimitBytes: 400, preAllocSizeBytes: 512 };
  const workload = new DatabaseWorkload(machine.world, { settings, isMember: false }, [
    { history: HISTORY, minLength: 0 },
  ]);
  const write = (count: number): Promise<void> => workload.write(Array.from({ length: count }, () => 1));
  await simulation.settle(workload.start().then(() => write(IN_SNAPSHOT)));
  await simulation.settle(workload.database.takeSnapshot());
  await simulation.settle(write(LENGTH - IN_SNAPSHOT));
  await simulation.settle(workload.database.close());
  const { disk } = machine.world;
  snapshots = disk.list(SNAPSHOT_DIR).map((name) => `${SNAPSHOT_DIR}/${name}`);
  const needed = logsFrom(sortLogNames(disk.list(LOG_DIR)), zxid(BigInt(IN_SNAPSHOT + 1)));
  logs = needed.map(({ name }) => `${LOG_DIR}/${name}`);
  files = new Map([...snapshots, ...logs].map((path) => [path, disk.readFile(path)]));
});

/** Runs recovery with one file replaced by `bytes`, or deleted if null, and classifies the outcome. */
function startWith(path: string, bytes: Uint8Array | null): string {
  const { disk } = machine.world;
  const warnings: string[] = [];
  const log = { info() {}, warn: (message: string) => void warnings.push(message), error() {} };
  write(path, bytes);
  try {
    const recovered = recover(new DryRunDisk(disk), log, RECOVERY_SETTINGS);
    if (!HISTORY.matches(recovered)) return recovered.isComplete ? 'WRONG DATA' : 'refused';
    const missing = LENGTH - HISTORY.lengthAt(recovered.tree.lastProcessedZxid);
    if (missing === 0) return 'all data';
    if (!recovered.isComplete) return 'refused';
    return warnings.some((warning) => warning.includes(path)) ? `warned: ${missing} lost` : `SILENT: ${missing} lost`;
  } catch (error) {
    if (!(error instanceof RecoveryError || error instanceof TxnLogError)) throw error;
    return /put|restore|move/i.test(error.message) && error.message.includes(path.slice(0, path.lastIndexOf('/')))
      ? 'refused'
      : `UNCLEAR: ${error.message}`;
  } finally {
    write(path, files.get(path) ?? null);
  }
}

function write(path: string, bytes: Uint8Array | null): void {
  const { disk } = machine.world;
  if (bytes === null) {
    disk.remove(path);
    return;
  }
  const file = disk.open(path, 'create');
  file.writeNow(bytes, 0);
  file.close();
}

const bytesOf = (path: string): Buffer => files.get(path) as Buffer;

/** Applies a corruption at each offset of a file in turn, and returns the distinct outcomes. */
function outcomes(path: string, corrupt: (bytes: Buffer, at: number) => Uint8Array, stepBytes = 5): string[] {
  const distinct = new Set<string>();
  for (let at = 0; at < bytesOf(path).length; at += stepBytes)
    distinct.add(startWith(path, corrupt(Buffer.from(bytesOf(path)), at)));
  return [...distinct].sort();
}

const flipBits = (bytes: Buffer, at: number): Buffer => {
  bytes.writeUInt8(bytes.readUInt8(at) ^ 0x41, at);
  return bytes;
};
const truncateAt = (bytes: Buffer, at: number): Buffer => bytes.subarray(0, at);

test('a corrupt, truncated or missing snapshot loses no data', () => {
  expect(snapshots).toHaveLength(2);
  for (const path of snapshots) {
    expect(outcomes(path, flipBits), path).toEqual(['all data']);
    expect(outcomes(path, truncateAt, 11), path).toEqual(['all data']);
    expect(startWith(path, null), path).toBe('all data');
  }
});

test('recovery fails if data is missing from any log but the newest', () => {
  expect(logs.length).toBeGreaterThan(3);
  for (const path of logs.slice(0, -1)) {
    expect(outcomes(path, flipBits), path).toEqual(['all data', 'refused']);
    expect(outcomes(path, truncateAt, 11), path).toEqual(['all data', 'refused']);
    expect(startWith(path, null), path).toBe('refused');
  }
});

test('corruption in the newest log loses at most the last transaction, with a warning, like a torn write', () => {
  const path = logs.at(-1) as string;
  expect(outcomes(path, flipBits, 1)).toEqual(['all data', 'refused', 'warned: 1 lost']);
});
