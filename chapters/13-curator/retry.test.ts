/** Tests of which operations `retry` repeats, and for how long. */
import { describe, expect, test } from 'vitest';
import { SyncResponse } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type RetryOptions, retry } from '#13-curator/retry.js';
import { ClientFixture, replyWithData } from '#tests/fixtures/client-fixture.js';
import type { ReceivedRequest, ScriptedConnection } from '#tests/fixtures/scripted-server.js';

const { delete: deleteOp, sync } = OpCode;
const { NoNode, OK, SessionMoved, ThrottledOp } = ErrorCode;

/** `lost` drops the connection instead of replying, and `silent` keeps it open. */
type ScriptedResponse = ErrorCode | 'lost' | 'silent';

/** A scripted server that gives these responses in order, and then repeats the last one. */
class RetryFixture {
  readonly fixture = new ClientFixture();
  readonly requestTypes: number[] = [];
  readonly requestTimesMs: number[] = [];
  private readonly answers: readonly ScriptedResponse[];

  constructor(...answers: readonly ScriptedResponse[]) {
    this.answers = answers;
  }

  async start(): Promise<ZooKeeper> {
    return (await this.fixture.connectedPair({ onRequest: (...request) => this.answer(...request) })).zk;
  }

  async settle<T>(run: (client: ZooKeeper) => Promise<T>, options?: RetryOptions<T>): Promise<T> {
    const client = await this.start();
    return this.fixture.simulation.settle(retry(client, () => run(client), options));
  }

  private answer(connection: ScriptedConnection, { xid, type }: ReceivedRequest): void {
    const answer = this.answers[this.requestTypes.length] ?? (this.answers.at(-1) as ScriptedResponse);
    this.requestTypes.push(type);
    this.requestTimesMs.push(this.fixture.simulation.nowMs);
    if (answer === 'silent') return;
    if (answer === 'lost') connection.connection.destroy();
    else if (answer === OK && type === sync) connection.reply(xid, 5, OK, SyncResponse, { path: '/' });
    else connection.reply(xid, 5, answer);
  }
}

const read = (client: ZooKeeper): Promise<void> => client.sync();
const write = async (client: ZooKeeper): Promise<string> => {
  await client.delete('/a');
  return 'deleted';
};

describe('when the reply is lost', () => {
  test('a read is retried', async () => {
    const run = new RetryFixture('lost', 'lost', OK);
    await run.settle(read);
    expect(run.requestTypes).toEqual([sync, sync, sync]);
  });

  test('a write without find is not retried', async () => {
    const run = new RetryFixture('lost', OK);
    await expect(run.settle(write)).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown' });
    expect(run.requestTypes).toEqual([deleteOp]);
  });

  test('a write with isIdempotent is retried', async () => {
    const run = new RetryFixture('lost', OK);
    expect(await run.settle(write, { isIdempotent: true })).toBe('deleted');
    expect(run.requestTypes).toEqual([deleteOp, deleteOp]);
  });

  test('a read whose reply was too large is not retried', async () => {
    const fixture = new ClientFixture();
    await fixture.server({ onRequest: (connection, { xid }) => replyWithData(connection, xid, 'x'.repeat(2000)) });
    const client = await fixture.connect('server', { maxFrameBytes: 1000 });
    const done = fixture.simulation.settle(retry(client, () => client.getData('/a')));
    await expect(done).rejects.toMatchObject({ code: ErrorCode.ConnectionLoss, isTooLong: true });
  });

  test.each([
    ['that find locates is not retried', { result: 'found' }, 'found', [deleteOp, sync, sync]],
    ['that find does not locate is retried', null, 'deleted', [deleteOp, sync, sync, deleteOp]],
  ])('a write %s', async (_, found, result, requestTypes) => {
    const run = new RetryFixture('lost', 'lost', OK);
    expect(await run.settle(write, { find: async () => found })).toBe(result);
    expect(run.requestTypes).toEqual(requestTypes);
  });

  test("the write's error is reported even if the check failed last", async () => {
    const run = new RetryFixture('lost');
    const done = run.settle(write, { find: () => null, maxRetries: 2 });
    await expect(done).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown' });
    expect(run.requestTypes).toEqual([deleteOp, sync, sync]);
  });
});

test('a server error is retried only if it is transient', async () => {
  const busy = new RetryFixture(ThrottledOp, SessionMoved, OK);
  expect(await busy.settle(write)).toBe('deleted');
  const missing = new RetryFixture(NoNode, OK);
  await expect(missing.settle(write)).rejects.toMatchObject({ code: NoNode });
  expect(missing.requestTypes).toEqual([deleteOp]);
});

describe('retrying stops', () => {
  test('after maxRetries retries', async () => {
    const run = new RetryFixture(ThrottledOp);
    await expect(run.settle(write, { maxRetries: 3 })).rejects.toMatchObject({ code: ThrottledOp });
    expect(run.requestTypes).toHaveLength(4);
  });

  test('at the withinMs deadline', async () => {
    const run = new RetryFixture(ThrottledOp);
    await expect(run.settle(write, { withinMs: 5000, maxDelayMs: 500 })).rejects.toMatchObject({ code: ThrottledOp });
    const elapsedMs = (run.requestTimesMs.at(-1) ?? 0) - (run.requestTimesMs[0] ?? 0);
    expect(elapsedMs).toBeGreaterThan(4000);
    expect(elapsedMs).toBeLessThanOrEqual(5010);
  });

  test('when the session expires', async () => {
    const run = new RetryFixture('lost');
    const client = await run.start();
    const done = run.fixture.simulation.settle(retry(client, () => client.sync()));
    run.fixture.simulation.schedule(60_000, () => run.fixture.simulation.machine('server').kill());
    await expect(done).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    expect(run.requestTimesMs.at(-1)).toBeGreaterThan(50_000);
  });

  test('at its timeout, even if the attempt ignores the signal', async () => {
    const done = new RetryFixture('silent').settle(write, { timeoutMs: 1000 });
    await expect(done).rejects.toMatchObject({ code: ErrorCode.RequestTimeout, outcome: 'unknown' });
  });

  test("at its timeout during the sync before find, and reports the write's outcome", async () => {
    const done = new RetryFixture('lost', 'silent').settle(write, { timeoutMs: 10_000, find: () => null });
    await expect(done).rejects.toMatchObject({
      code: ErrorCode.RequestTimeout,
      operation: 'delete',
      outcome: 'unknown',
    });
  });

  test('when aborted, and reports the outcome of the write', async () => {
    const run = new RetryFixture('lost');
    const controller = new AbortController();
    run.fixture.simulation.schedule(20_000, () => controller.abort());
    const done = run.settle(write, { signal: controller.signal, find: () => null });
    await expect(done).rejects.toMatchObject({ name: 'AbortError', operation: 'delete', outcome: 'unknown' });
    expect(run.fixture.simulation.nowMs).toBe(20_000);
  });
});

test('backoff delays are jittered and grow up to the maximum', async () => {
  const run = new RetryFixture(ThrottledOp);
  await run.settle(write, { maxRetries: 200, baseDelayMs: 100, maxDelayMs: 1000 }).catch(() => {});
  const delays = run.requestTimesMs.slice(1).map((atMs, index) => atMs - (run.requestTimesMs[index] as number));
  expect(delays[0]).toBeLessThan(110);
  expect(delays[1]).toBeLessThan(210);
  expect(Math.max(...delays)).toBeGreaterThan(900);
  expect(Math.max(...delays)).toBeLessThan(1010);
  expect(Math.min(...delays.slice(4))).toBeLessThan(100);
});

describe('a large request that keeps losing its connection', () => {
  /** @param isLost decides whether the server drops the connection instead of replying */
  async function writeLargeNode(isLost: (request: ReceivedRequest) => boolean): Promise<string> {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair({
      onRequest: (connection, request) => {
        if (isLost(request)) connection.connection.destroy();
        else connection.reply(request.xid, 5, request.type === deleteOp ? OK : NoNode);
      },
    });
    const run = () => zk.delete(`/${'x'.repeat(2000)}`).then(() => 'deleted');
    return fixture.simulation.settle(retry(zk, run, { isIdempotent: true, maxDelayMs: 100 }));
  }

  test('is given up if the server answers only smaller requests', async () => {
    const writing = writeLargeNode(({ body }) => body.length > 2000);
    await expect(writing).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown', isTooLong: true });
  });

  test.each<[string, (request: ReceivedRequest, count: number) => boolean]>([
    ['every request is lost', () => true],
    ['only writes are lost', ({ type }) => type === deleteOp],
    ['some small requests are lost too', ({ body }, count) => body.length > 2000 || count % 5 === 0],
  ])('is retried for as long as %s', async (_, isLost) => {
    let [count, attempts] = [0, 0];
    const writing = writeLargeNode((request) => {
      if (request.type === deleteOp) attempts++;
      return attempts <= 20 && isLost(request, ++count);
    });
    expect(await writing).toBe('deleted');
  });
});
