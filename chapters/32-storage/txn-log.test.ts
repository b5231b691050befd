import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Disk } from '#00-introduction/world.js';
import { encodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { TxnLog, type TxnLogSettings } from '#32-storage/txn-log.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { createNode, sampleTransactions } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';

const DIRECTORY = '/log';
const HEADER_BYTES = 16;
const SETTINGS: TxnLogSettings = { forceSync: true, preAllocSizeBytes: 8192 };

let simulation: Simulation;
let machine: SimulatedMachine;
let disk: Disk;
let log: TxnLog;

beforeEach(() => resetSimulation());

function resetSimulation(settings: Partial<TxnLogSettings> = {}, seed = 1): void {
  simulation = new Simulation({ seed });
  machine = simulation.machine('server');
  disk = machine.world.disk;
  disk.makeDirectories(DIRECTORY);
  disk.syncDirectory('/');
  log = new TxnLog(disk, DIRECTORY, { ...SETTINGS, ...settings });
}

const commit = (): Promise<void> => simulation.settle(log.commit());

/** Runs until the first entry has been written, which is when its fsync starts. */
const untilFirstFsync = () =>
  simulation.runUntil(() => (machine.disk.currentBytes(`${DIRECTORY}/log.1`)?.length ?? 0) > HEADER_BYTES);

async function write(...transactions: Transaction[]): Promise<void> {
  for (const transaction of transactions) log.append(transaction);
  await commit();
}

const transaction = (zxid: number, dataBytes = 10): Transaction => createNode(zxid, Buffer.alloc(dataBytes, 0x61));

/** Returns the zxids in each log file, by file name. */
function files(from: Disk = disk): Record<string, number[]> {
  const names = sortLogNames(from.list(DIRECTORY)).map(({ name }) => name);
  return Object.fromEntries(names.map((name) => [name, read(from, name).map(({ header }) => Number(header.zxid))]));
}

function read(from: Disk, name: string): Transaction[] {
  const file = from.open(`${DIRECTORY}/${name}`, 'read');
  const entries = [...readTxnLog(file, { isLastLog: true, onTornTail: 'cut' })];
  file.close();
  return entries.map((entry) => entry.transaction);
}

const sizeOf = (name: string): number => disk.readFile(`${DIRECTORY}/${name}`).length;

describe('a commit', () => {
  test('writes the appended transactions to a file named after the first zxid', async () => {
    const transactions = sampleTransactions(20);
    await write(...transactions.slice(0, 7));
    await write(...transactions.slice(7));
    expect(disk.list(DIRECTORY)).toEqual(['log.1']);
    expect(read(disk, 'log.1')).toEqual(transactions);
    proves('TL-01');
  });

  test('makes the transactions and the directory entry durable', async () => {
    await write(transaction(0x2a));
    machine.crash();
    expect(files(machine.restart().disk)).toEqual({ 'log.2a': [0x2a] });
  });

  test('is also durable when it blocks', () => {
    log.append(transaction(1));
    log.commitNow();
    log.append(transaction(2));
    log.commitNow();
    machine.crash();
    expect(files(machine.restart().disk)).toEqual({ 'log.1': [1, 2] });
  });

  test('does not fsync if forceSync is off', async () => {
    resetSimulation({ forceSync: false });
    machine.disk.faults.failSyncs = Number.POSITIVE_INFINITY;
    await write(transaction(1));
    log.append(transaction(2));
    log.commitNow();
    expect(files()).toEqual({ 'log.1': [1, 2] });
  });

  test('with no transactions creates no file', async () => {
    await commit();
    log.commitNow();
    expect(disk.list(DIRECTORY)).toEqual([]);
  });

  test('is needed before anything reaches the disk', () => {
    log.append(transaction(1));
    expect(disk.list(DIRECTORY)).toEqual([]);
  });

  test('overwrites a leftover file with the same name', async () => {
    disk.open(`${DIRECTORY}/log.1`, 'create').writeNow(Buffer.alloc(9000, 0xff), 0);
    await write(transaction(1));
    expect(files()).toEqual({ 'log.1': [1] });
  });

  test('leaves transactions appended during its fsync to the next commit', async () => {
    log.append(transaction(1));
    const first = log.commit();
    await untilFirstFsync();
    log.append(transaction(2));
    await simulation.settle(first);
    expect(files()).toEqual({ 'log.1': [1] });
    await commit();
    expect(files()).toEqual({ 'log.1': [1, 2] });
  });

  test('handles a batch larger than the reusable buffer', async () => {
    const large = [transaction(1, 5_000_000), transaction(2, 1_000_000), transaction(3)];
    await write(...large);
    await write(transaction(4));
    const file = disk.open(`${DIRECTORY}/log.1`, 'read');
    const entries = [...readTxnLog(file, { maxEntryBytes: 6_000_000 })];
    expect(entries.map((entry) => entry.transaction.header.zxid)).toEqual([1n, 2n, 3n, 4n]);
  });
});

describe('rolling the log', () => {
  test('starts a new file at the next commit', async () => {
    await write(transaction(1), transaction(2));
    log.roll();
    log.append(transaction(3));
    log.append(transaction(4));
    expect(disk.list(DIRECTORY)).toEqual(['log.1']);
    await commit();
    await write(transaction(5));
    expect(files()).toEqual({ 'log.1': [1, 2], 'log.3': [3, 4, 5] });
    proves('TL-01');
  });

  test('puts the pending transactions into the new file', async () => {
    await write(transaction(1));
    log.append(transaction(2));
    log.roll();
    log.append(transaction(3));
    await commit();
    expect(files()).toEqual({ 'log.1': [1], 'log.2': [2, 3] });
  });

  test('creates no file until there is a transaction', async () => {
    await write(transaction(1));
    log.roll();
    await commit();
    log.commitNow();
    log.roll();
    expect(disk.list(DIRECTORY)).toEqual(['log.1']);
  });

  test('has no effect before the first commit', async () => {
    log.roll();
    await write(transaction(1));
    await write(transaction(2));
    expect(files()).toEqual({ 'log.1': [1, 2] });
  });

  test('does not disturb an fsync in flight', async () => {
    log.append(transaction(1));
    const first = log.commit();
    await untilFirstFsync();
    log.roll();
    log.append(transaction(2));
    await simulation.settle(first);
    expect(machine.disk.durableBytes(`${DIRECTORY}/log.1`)?.length).toBeGreaterThan(HEADER_BYTES);
    await commit();
    expect(files()).toEqual({ 'log.1': [1], 'log.2': [2] });
  });

  test('happens at the file size limit, without resetting sizeBytes', async () => {
    resetSimulation({ txnLogSizeLimitBytes: 3000 });
    for (let zxid = 1; zxid <= 6; zxid++) await write(transaction(zxid, 1000));
    expect(files()).toEqual({ 'log.1': [1, 2, 3], 'log.4': [4, 5, 6] });
    const bytesOfSix = log.sizeBytes;
    expect(bytesOfSix).toBeGreaterThan(6000);
    await write(transaction(7, 1000));
    expect(log.sizeBytes).toBeGreaterThan(bytesOfSix + 1000);
    log.roll();
    await write(transaction(8, 1000));
    expect(log.sizeBytes).toBeLessThan(2000);
    expect(Object.keys(files())).toEqual(['log.1', 'log.4', 'log.7', 'log.8']);
    proves('TL-07');
  });

  test('explicitly resets sizeBytes', async () => {
    expect(log.sizeBytes).toBe(0);
    log.append(transaction(1));
    const pendingBytes = log.sizeBytes;
    expect(pendingBytes).toBeGreaterThan(0);
    await commit();
    expect(log.sizeBytes).toBe(HEADER_BYTES + pendingBytes);
    log.roll();
    expect(log.sizeBytes).toBe(0);
    log.append(transaction(2));
    expect(log.sizeBytes).toBe(pendingBytes);
    await commit();
    expect(log.sizeBytes).toBe(HEADER_BYTES + pendingBytes);
  });
});

describe('preallocation', () => {
  test('pads the file to a full step, and extends it before the padding runs out', async () => {
    await write(transaction(1));
    expect(sizeOf('log.1')).toBe(8192);
    const bytes = disk.readFile(`${DIRECTORY}/log.1`);
    expect(bytes.subarray(log.sizeBytes).every((byte) => byte === 0)).toBe(true);
    for (let zxid = 2; log.sizeBytes < 8192 - 4096; zxid++) {
      expect(sizeOf('log.1')).toBe(8192);
      await write(transaction(zxid));
    }
    await write(transaction(1000));
    expect(sizeOf('log.1')).toBe(16_384);
  });

  test('resumes after a commit that is larger than a step', async () => {
    await write(transaction(1));
    await write(transaction(2, 50_000));
    await write(transaction(3));
    expect(sizeOf('log.1') % 8192).toBe(0);
    expect(sizeOf('log.1')).toBeGreaterThan(log.sizeBytes);
    expect(files()).toEqual({ 'log.1': [1, 2, 3] });
  });

  test('pauses while the commits are too large to gain from it', async () => {
    await write(transaction(1, 100_000));
    await write(transaction(2, 100_000));
    expect(sizeOf('log.1')).toBe(log.sizeBytes);
    await write(transaction(3));
    expect(sizeOf('log.1')).toBeGreaterThan(log.sizeBytes);
    expect(files()).toEqual({ 'log.1': [1, 2, 3] });
  });

  test.each([0, -1])('is disabled by a step of %i', async (preAllocSizeBytes) => {
    resetSimulation({ preAllocSizeBytes });
    await write(transaction(1), transaction(2));
    expect(sizeOf('log.1')).toBe(log.sizeBytes);
    expect(files()).toEqual({ 'log.1': [1, 2] });
  });

  test('is capped at 128 KiB per step', async () => {
    resetSimulation({ preAllocSizeBytes: 64 * 0x10_0000 });
    await write(transaction(1));
    expect(sizeOf('log.1')).toBe(0x2_0000);
  });
});

/** Returns the commit's rejection reason, or null if it succeeds. */
async function failureOf(commits: Promise<void>): Promise<unknown> {
  const [result] = await simulation.settle(Promise.allSettled([commits]));
  return result?.status === 'rejected' ? result.reason : null;
}

describe('on a full disk', () => {
  test('entries are written for as long as they fit without preallocation', async () => {
    machine.disk.faults.limitBytes = 1000;
    let zxid = 0;
    let failure: unknown = null;
    while (failure === null) {
      log.append(transaction(++zxid));
      failure = await failureOf(log.commit());
    }
    expect(failure).toMatchObject({ code: 'ENOSPC' });
    expect(zxid).toBeGreaterThan(5);
    const written = Array.from({ length: zxid - 1 }, (_, i) => i + 1);
    expect(files()).toEqual({ 'log.1': written });
    machine.crash();
    expect(files(machine.restart().disk)).toEqual({ 'log.1': written });
  });

  test('the log stays failed even after space is freed', async () => {
    await write(transaction(1));
    machine.disk.faults.limitBytes = 0;
    log.append(transaction(2, 100_000));
    const failure = await failureOf(log.commit());
    expect(failure).toMatchObject({ code: 'ENOSPC' });
    machine.disk.faults.limitBytes = Number.POSITIVE_INFINITY;
    log.append(transaction(3));
    expect(await failureOf(log.commit())).toBe(failure);
    expect(() => log.commitNow()).toThrow(failure as Error);
    expect(files()).toEqual({ 'log.1': [1] });
  });
});

describe('a disk error', () => {
  const faults = ['failSyncs', 'failWrites', 'failNameChanges', 'failDirectorySyncs'] as const;

  test.each(faults)('(%s) in the first commit fails that commit and all later ones', async (fault) => {
    machine.disk.faults[fault] = 1;
    log.append(transaction(1));
    const failure = await failureOf(log.commit());
    expect(failure).toMatchObject({ code: 'EIO' });
    log.append(transaction(2));
    expect(await failureOf(log.commit())).toBe(failure);
    log.roll();
    expect(await failureOf(log.commit())).toBe(failure);
    expect(disk.list(DIRECTORY).length).toBeLessThanOrEqual(1);
  });

  test.each(faults)('(%s) during a roll fails that commit and all later ones', async (fault) => {
    await write(transaction(1));
    log.roll();
    machine.disk.faults[fault] = 1;
    log.append(transaction(2));
    expect(() => log.commitNow()).toThrow('EIO');
    const namesAfterFailure = disk.list(DIRECTORY);
    const sizesAfterFailure = namesAfterFailure.map(sizeOf);
    log.append(transaction(3));
    expect(() => log.commitNow()).toThrow('EIO');
    expect(await failureOf(log.commit())).toMatchObject({ code: 'EIO' });
    expect(disk.list(DIRECTORY)).toEqual(namesAfterFailure);
    expect(namesAfterFailure.map(sizeOf)).toEqual(sizesAfterFailure);
    expect(read(disk, 'log.1').map(({ header }) => header.zxid)).toEqual([1n]);
  });

  test('in an fsync also fails the transactions appended meanwhile', async () => {
    await write(transaction(1));
    machine.disk.faults.failSyncs = 1;
    log.append(transaction(2));
    const failing = log.commit();
    log.append(transaction(3));
    const failure = await failureOf(failing);
    expect(failure).toMatchObject({ code: 'EIO' });
    expect(await failureOf(log.commit())).toBe(failure);
    expect(files()).toEqual({ 'log.1': [1, 2] });
  });
});

describe('a closed log', () => {
  test('commits neither pending nor later transactions', async () => {
    await write(transaction(1));
    log.append(transaction(2));
    log.close();
    expect(await failureOf(log.commit())).toBeInstanceOf(Error);
    log.append(transaction(3));
    expect(() => log.commitNow()).toThrow('closed');
    expect(files()).toEqual({ 'log.1': [1] });
  });

  test('completes the fsync in flight', async () => {
    log.append(transaction(1));
    const commits = log.commit();
    await untilFirstFsync();
    log.close();
    log.close();
    expect(await failureOf(commits)).toBeNull();
    machine.crash();
    expect(files(machine.restart().disk)).toEqual({ 'log.1': [1] });
  });
});

type Action = 'commit' | 'commitNow' | 'roll' | number;

/** A call to make, or the data size of a transaction to append. */
const action: fc.Arbitrary<Action> = fc.oneof(
  { arbitrary: fc.nat(3000), weight: 4 },
  { arbitrary: fc.constantFrom<Action>('commit', 'commitNow'), weight: 3 },
  fc.constant<Action>('roll'),
);

test('any sequence of appends, commits and rolls keeps all committed transactions in correctly named files', async () => {
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 40 }), fc.constantFrom(0, 1000, 8192), async (actions, step) => {
      resetSimulation({ preAllocSizeBytes: step });
      let appended = 0;
      let committed = 0;
      for (const nextAction of actions) {
        if (typeof nextAction === 'number') log.append(transaction(++appended, nextAction));
        else if (nextAction === 'roll') log.roll();
        else {
          if (nextAction === 'commit') await commit();
          else log.commitNow();
          committed = appended;
        }
      }
      const recovered = files();
      expect(Object.values(recovered).flat()).toEqual(Array.from({ length: committed }, (_, i) => i + 1));
      for (const [name, zxids] of Object.entries(recovered)) expect(name).toBe(`log.${zxids[0]?.toString(16)}`);
    }),
    { numRuns: 60 },
  );
});

describe('a log that commits asynchronously', () => {
  function append(zxid: number, dataBytes?: number): void {
    const txn = transaction(zxid, dataBytes);
    log.appendSerialized({ zxid: txn.header.zxid, bytes: encodeTransaction(txn) });
  }

  test('makes a backlog of several slices durable in one commit', async () => {
    for (let zxid = 1; zxid <= 5; zxid++) append(zxid, 600_000);
    await commit();
    expect(log.pendingBytes).toBe(0);
    machine.crash('lost');
    expect(files(machine.restart().disk)).toEqual({ 'log.1': [1, 2, 3, 4, 5] });
  });

  test('runs overlapping commits in order, and rolls only between them', async () => {
    append(1);
    const first = log.commit();
    log.roll();
    append(2);
    await simulation.settle(Promise.all([first, log.commit(), log.commit()]));
    expect(Object.values(files()).flat()).toEqual([1, 2]);
    log.roll();
    append(3);
    await commit();
    expect(files()['log.3']).toEqual([3]);
  });

  test('fails every later commit after a failed write', async () => {
    append(1);
    machine.disk.faults.failWrites = 1;
    await expect(commit()).rejects.toThrow('EIO');
    append(2);
    await expect(commit()).rejects.toThrow('EIO');
  });

  test('writes nothing into a file that was still being opened when the log was closed', async () => {
    append(1);
    const committed = log.commit();
    log.close();
    await expect(simulation.settle(committed)).rejects.toThrow('the transaction log is closed');
    expect(sizeOf('log.1')).toBe(0);
  });
});

test('after a power loss at any moment, the log is a prefix that includes every acknowledged transaction', async () => {
  for (let seed = 0; seed < 300; seed++) {
    resetSimulation({ preAllocSizeBytes: 1024 }, seed);
    let acknowledged = 0;
    let appended = 0;
    simulation.schedule(simulation.random.integer(30), () => machine.crash());
    const writing = (async () => {
      for (;;) {
        log.append(transaction(++appended, simulation.random.integer(200)));
        if (simulation.random.integer(6) === 0) log.roll();
        await log.commit();
        acknowledged = appended;
      }
    })();
    writing.catch(() => {});
    await simulation.run({ until: () => !machine.isRunning });
    const recovered = Object.values(files(machine.restart().disk)).flat();
    expect(recovered.length, `seed ${seed}`).toBeGreaterThanOrEqual(acknowledged);
    expect(recovered.length).toBeLessThanOrEqual(appended);
    expect(recovered).toEqual(recovered.map((_, i) => i + 1));
  }
});
