import { beforeEach, describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { BlockingFlush } from '#12-request-processors/flush/blocking-flush.js';
import { type BatchSettings, TunedSyncProcessor } from '#12-request-processors/flush/tuned-sync-processor.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { Request } from '#12-request-processors/request.js';
import type { DurableLog } from '#12-request-processors/sync-request-processor.js';
import { ManualClock, newRequest, newState } from '#tests/fixtures/processor-fixtures.js';
import { proves } from '#tests/harness/proves.js';

/** A log on which the test decides when each asynchronous commit completes. */
class TestLog implements DurableLog {
  readonly appended: number[] = [];
  /** The asynchronous commits started so far. */
  readonly commits: { succeed: () => Promise<void>; fail: (error: Error) => Promise<void> }[] = [];
  /** The number of blocking commits. */
  blockingCommits = 0;
  failure: Error | null = null;
  onBlockingCommit: () => void = () => {};

  append({ txn }: Request): void {
    this.appended.push(Number(txn?.header.zxid));
  }

  commit(): Promise<void> {
    return new Promise((resolve, reject) => {
      const settled = (run: () => void): Promise<void> => {
        run();
        return new Promise((done) => setImmediate(done));
      };
      this.commits.push({ succeed: () => settled(resolve), fail: (error) => settled(() => reject(error)) });
    });
  }

  commitNow(): void {
    this.blockingCommits++;
    this.onBlockingCommit();
    if (this.failure) throw this.failure;
  }

  /** The most recent asynchronous commit. */
  get current() {
    const current = this.commits.at(-1);
    if (!current) throw new Error('no commit has been started');
    return current;
  }
}

const NO_LIMITS = { maxBatchSize: 0, flushDelayMs: 0, maxWriteQueuePollTimeMs: 0 };

let clock: ManualClock;
let log: TestLog;
let processor: TunedSyncProcessor<Request>;
/** The zxids passed to the next processor, with `batch` marking the end of each batch. */
let forwarded: (number | 'batch')[];
let failures: unknown[];
let reads: number;
/** Whether clients send requests without waiting for earlier replies. */
let isPipelining: boolean;
let onForwarded: (request: Request) => void;
let lastZxid: number;

beforeEach(() => start(NO_LIMITS));

function start(settings: BatchSettings): void {
  clock = new ManualClock();
  log = new TestLog();
  forwarded = [];
  failures = [];
  reads = 0;
  isPipelining = false;
  onForwarded = () => {};
  lastZxid = 0;
  const dependencies = {
    clock,
    append: (request: Request) => log.append(request),
    blockingFlush: new BlockingFlush<Request>(clock, log, {
      hasConcurrentWork: () => isPipelining,
      readCount: () => reads,
    }),
    onBatchDone: () => forwarded.push('batch'),
    onFailure: (error: unknown) => failures.push(error),
  };
  const next = {
    process(request: Request) {
      forwarded.push(Number(request.txn?.header.zxid));
      onForwarded(request);
    },
  };
  processor = new TunedSyncProcessor(dependencies, settings, log, next);
}

const [session] = newState().openSessions;

/** Submits `count` writes. */
function send(count = 1): void {
  for (let i = 0; i < count; i++) {
    const request = newRequest(session as NonNullable<typeof session>, deleteNode, null);
    const type = OpCode.delete;
    const header = { clientId: request.session.id, cxid: 0, zxid: zxid(BigInt(++lastZxid)), time: 0, type };
    request.txn = { header, body: { type, record: { path: '/a' } }, digest: null };
    processor.process(request);
  }
}

/** Simulates a read, which switches the processor to asynchronous fsync. */
function serveReaders(): void {
  reads++;
}

describe('without concurrent reads', () => {
  test('the writes of one turn share a blocking fsync at its end and are then passed on', () => {
    send(3);
    expect([log.appended, log.blockingCommits, forwarded]).toEqual([[], 0, []]);
    clock.endTurn();
    expect([log.appended, log.blockingCommits, log.commits.length]).toEqual([[1, 2, 3], 1, 0]);
    expect(forwarded).toEqual([1, 2, 3, 'batch']);
    send(1);
    clock.endTurn();
    expect(forwarded).toEqual([1, 2, 3, 'batch', 4, 'batch']);
  });

  test('a turn without writes schedules no flush', () => {
    send(1);
    expect([clock.endTurn(), clock.endTurn()]).toEqual([1, 0]);
    expect(log.blockingCommits).toBe(1);
  });

  test('a large batch is fsynced asynchronously', async () => {
    send(100);
    clock.endTurn();
    expect([log.blockingCommits, log.commits.length, forwarded]).toEqual([0, 1, []]);
    await log.current.succeed();
    expect(forwarded).toHaveLength(101);
  });

  test('pipelined writes are fsynced asynchronously', () => {
    isPipelining = true;
    send(2);
    clock.endTurn();
    expect([log.blockingCommits, log.commits.length]).toEqual([0, 1]);
  });

  test('a slow fsync makes the next one asynchronous', () => {
    log.onBlockingCommit = () => {
      clock.nowMs += 5;
    };
    send(1);
    clock.endTurn();
    send(1);
    clock.endTurn();
    expect([log.blockingCommits, log.commits.length]).toEqual([1, 1]);
  });

  test('a write submitted while a batch is being answered is flushed in the next turn', () => {
    onForwarded = ({ txn }) => {
      if (txn?.header.zxid === 1n) send(1);
    };
    send(1);
    clock.endTurn();
    expect(forwarded).toEqual([1, 'batch']);
    clock.endTurn();
    expect(forwarded).toEqual([1, 'batch', 2, 'batch']);
  });
});

describe('with concurrent reads', () => {
  beforeEach(serveReaders);

  test('no request is passed on before it is durable', async () => {
    send(2);
    clock.endTurn();
    await Promise.resolve();
    expect([log.appended, log.commits.length, forwarded]).toEqual([[1, 2], 1, []]);
    await log.current.succeed();
    expect(forwarded).toEqual([1, 2, 'batch']);
  });

  test('writes that arrive during an fsync share the next one', async () => {
    send(1);
    clock.endTurn();
    send(2);
    clock.endTurn();
    send(1);
    clock.endTurn();
    expect(log.commits).toHaveLength(1);
    await log.current.succeed();
    expect(log.commits).toHaveLength(2);
    expect(forwarded).toEqual([1, 'batch']);
    await log.current.succeed();
    expect(forwarded).toEqual([1, 'batch', 2, 3, 4, 'batch']);
    expect(log.commits).toHaveLength(2);
  });

  test('the next fsync starts before the previous batch is answered', async () => {
    send(1);
    clock.endTurn();
    send(1);
    let commitsWhenAnswered = 0;
    onForwarded = () => {
      commitsWhenAnswered = log.commits.length;
    };
    await log.current.succeed();
    expect(commitsWhenAnswered).toBe(2);
  });

  test('blocking fsync resumes some batches after the last read', async () => {
    let batches = 0;
    while (log.blockingCommits === 0) {
      send(1);
      clock.endTurn();
      if (log.blockingCommits === 0) await log.current.succeed();
      batches++;
    }
    expect(batches).toBeGreaterThan(5);
    expect(forwarded.filter((each) => each !== 'batch')).toEqual(Array.from({ length: batches }, (_, i) => i + 1));
  });

  test('order is preserved across switches between blocking and asynchronous fsync', async () => {
    const sent = 2000;
    for (let turn = 0; lastZxid < sent; turn++) {
      send(1 + (turn % 3) * 20);
      if (turn % 50 === 0) serveReaders();
      clock.endTurn();
      if (turn % 2 === 0 && log.commits.length > 0) await log.current.succeed();
    }
    for (let i = 0; i < 3; i++) {
      if (log.commits.length > 0) await log.current.succeed();
      clock.endTurn();
    }
    expect(log.blockingCommits).toBeGreaterThan(0);
    expect(forwarded.filter((each) => each !== 'batch')).toEqual(Array.from({ length: lastZxid }, (_, i) => i + 1));
  });
});

describe('with maxBatchSize=2', () => {
  beforeEach(() => start({ ...NO_LIMITS, maxBatchSize: 2 }));

  test('excess writes go into later batches', () => {
    send(5);
    for (const synced of [2, 4, 5]) {
      clock.endTurn();
      expect(log.appended).toHaveLength(synced);
    }
    expect(forwarded).toEqual([1, 2, 'batch', 3, 4, 'batch', 5, 'batch']);
    expect(clock.endTurn()).toBe(0);
    proves('PR-07');
  });

  test('the limit also applies to asynchronous fsync', async () => {
    serveReaders();
    send(5);
    clock.endTurn();
    for (const synced of [2, 4, 5]) {
      expect(log.appended).toHaveLength(synced);
      await log.current.succeed();
      clock.endTurn();
    }
    expect(forwarded).toEqual([1, 2, 'batch', 3, 4, 'batch', 5, 'batch']);
    expect(log.commits).toHaveLength(3);
  });
});

describe('with flushDelay=30', () => {
  beforeEach(() => start({ maxBatchSize: 4, flushDelayMs: 30, maxWriteQueuePollTimeMs: 10 }));

  /** Advances the clock and returns the number of writes in the log. */
  function syncedAfter(ms: number): number {
    clock.advance(ms);
    clock.endTurn();
    return log.appended.length;
  }

  test('a flush is delayed until no write has arrived for 10 ms', () => {
    send();
    clock.endTurn();
    expect(syncedAfter(9)).toBe(0);
    send();
    expect(syncedAfter(9)).toBe(0);
    expect(syncedAfter(1)).toBe(2);
    expect(forwarded).toEqual([1, 2, 'batch']);
    proves('PR-07', 'CF-42');
  });

  test('a flush is delayed by at most 30 ms after the previous fsync, even if writes keep arriving', () => {
    start({ maxBatchSize: 100, flushDelayMs: 30, maxWriteQueuePollTimeMs: 10 });
    for (let ms = 5; ms < 30; ms += 5) {
      send();
      expect(syncedAfter(5)).toBe(0);
    }
    expect(syncedAfter(5)).toBe(5);
    send();
    expect(syncedAfter(5)).toBe(5);
    expect(syncedAfter(5)).toBe(6);
  });

  test('a full batch is not delayed', () => {
    send(3);
    clock.endTurn();
    expect(log.appended).toHaveLength(0);
    send(1);
    clock.endTurn();
    expect(log.appended).toHaveLength(4);
    send(5);
    clock.endTurn();
    expect(log.appended).toHaveLength(8);
    expect(syncedAfter(10)).toBe(9);
  });

  test('a write long after the previous fsync is not delayed', () => {
    clock.advance(1000);
    send();
    clock.endTurn();
    expect(log.appended).toHaveLength(1);
  });
});

describe('after a failure', () => {
  test('of a blocking fsync, no request is passed on', () => {
    log.failure = new Error('EIO');
    send(2);
    clock.endTurn();
    expect([failures, forwarded]).toEqual([[log.failure], []]);
    log.failure = null;
    send(1);
    clock.endTurn();
    expect([failures.length, forwarded, log.appended]).toEqual([1, [], [1, 2]]);
  });

  test('of an asynchronous fsync, neither queued nor later requests are passed on', async () => {
    serveReaders();
    send(2);
    clock.endTurn();
    send(1);
    const error = new Error('EIO');
    await log.current.fail(error);
    send(1);
    clock.endTurn();
    expect([failures, forwarded, log.commits.length]).toEqual([[error], [], 1]);
  });

  test('of the next processor, the rest of the batch is not passed on', () => {
    const error = new Error('internal error');
    onForwarded = ({ txn }) => {
      if (txn?.header.zxid === 2n) throw error;
    };
    send(3);
    clock.endTurn();
    expect([failures, forwarded]).toEqual([[error], [1, 2]]);
    send(1);
    clock.endTurn();
    expect(forwarded).toEqual([1, 2]);
  });

  test('of the next processor, the batch being fsynced is not passed on', async () => {
    serveReaders();
    send(1);
    clock.endTurn();
    send(1);
    onForwarded = ({ txn }) => {
      if (txn?.header.zxid === 1n) send(1);
      throw new Error('internal error');
    };
    await log.current.succeed();
    expect([log.commits.length, forwarded]).toEqual([2, [1]]);
    await log.current.succeed();
    clock.endTurn();
    expect([failures.length, forwarded, log.commits.length, log.blockingCommits]).toEqual([1, [1], 2, 0]);
  });
});
