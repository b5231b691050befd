import { beforeEach, describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { type BatchSettings, TunedSyncProcessor } from '#12-request-processors/flush/tuned-sync-processor.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { Request } from '#12-request-processors/request.js';
import type { DurableLog } from '#12-request-processors/sync-request-processor.js';
import { ManualClock, newRequest, newState } from '#tests/fixtures/processor-fixtures.js';
import { proves } from '#tests/harness/proves.js';

/** A log on which the test decides when each commit completes. */
class TestLog implements DurableLog {
  readonly appended: number[] = [];
  /** The commits started so far. */
  readonly commits: { succeed: () => Promise<void>; fail: (error: Error) => Promise<void> }[] = [];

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

  /** The most recent commit. */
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
let onForwarded: (request: Request) => void;
let lastZxid: number;

beforeEach(() => start(NO_LIMITS));

function start(settings: BatchSettings): void {
  clock = new ManualClock();
  log = new TestLog();
  forwarded = [];
  failures = [];
  onForwarded = () => {};
  lastZxid = 0;
  const dependencies = {
    clock,
    append: (request: Request) => log.append(request),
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

describe('without limits', () => {
  test('a turn without writes schedules no flush', () => {
    send(1);
    expect([clock.endTurn(), clock.endTurn()]).toEqual([1, 0]);
    expect(log.commits).toHaveLength(1);
  });

  test('a write submitted while a batch is being answered is flushed in the next turn', async () => {
    onForwarded = ({ txn }) => {
      if (txn?.header.zxid === 1n) send(1);
    };
    send(1);
    clock.endTurn();
    await log.current.succeed();
    expect(forwarded).toEqual([1, 'batch']);
    clock.endTurn();
    await log.current.succeed();
    expect(forwarded).toEqual([1, 'batch', 2, 'batch']);
  });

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
});

describe('with maxBatchSize=2', () => {
  beforeEach(() => start({ ...NO_LIMITS, maxBatchSize: 2 }));

  test('excess writes go into later batches', async () => {
    send(5);
    clock.endTurn();
    for (const synced of [2, 4, 5]) {
      expect(log.appended).toHaveLength(synced);
      await log.current.succeed();
      clock.endTurn();
    }
    expect(forwarded).toEqual([1, 2, 'batch', 3, 4, 'batch', 5, 'batch']);
    expect(log.commits).toHaveLength(3);
    proves('PR-07');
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

  test('a flush is delayed until no write has arrived for 10 ms', async () => {
    send();
    clock.endTurn();
    expect(syncedAfter(9)).toBe(0);
    send();
    expect(syncedAfter(9)).toBe(0);
    expect(syncedAfter(1)).toBe(2);
    await log.current.succeed();
    expect(forwarded).toEqual([1, 2, 'batch']);
    proves('PR-07', 'CF-42');
  });

  test('a flush is delayed by at most 30 ms after the previous fsync, even if writes keep arriving', async () => {
    start({ maxBatchSize: 100, flushDelayMs: 30, maxWriteQueuePollTimeMs: 10 });
    for (let ms = 5; ms < 30; ms += 5) {
      send();
      expect(syncedAfter(5)).toBe(0);
    }
    expect(syncedAfter(5)).toBe(5);
    await log.current.succeed();
    send();
    expect(syncedAfter(5)).toBe(5);
    expect(syncedAfter(5)).toBe(6);
  });

  test('a full batch is not delayed', async () => {
    send(3);
    clock.endTurn();
    expect(log.appended).toHaveLength(0);
    send(1);
    clock.endTurn();
    expect(log.appended).toHaveLength(4);
    await log.current.succeed();
    send(5);
    clock.endTurn();
    expect(log.appended).toHaveLength(8);
    await log.current.succeed();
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
  test('of an fsync, neither queued nor later requests are passed on', async () => {
    send(2);
    clock.endTurn();
    send(1);
    const error = new Error('EIO');
    await log.current.fail(error);
    send(1);
    clock.endTurn();
    expect([failures, forwarded, log.commits.length]).toEqual([[error], [], 1]);
  });

  test('of the next processor, the rest of the batch is not passed on', async () => {
    const error = new Error('internal error');
    onForwarded = ({ txn }) => {
      if (txn?.header.zxid === 2n) throw error;
    };
    send(3);
    clock.endTurn();
    await log.current.succeed();
    expect([failures, forwarded]).toEqual([[error], [1, 2]]);
    send(1);
    clock.endTurn();
    expect([forwarded, log.commits.length]).toEqual([[1, 2], 1]);
  });

  test('of the next processor, the batch being fsynced is not passed on', async () => {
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
    expect([failures.length, forwarded, log.commits.length]).toEqual([1, [1], 2]);
  });
});
