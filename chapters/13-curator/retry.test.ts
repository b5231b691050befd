/** Tests of which operations `retry` repeats, and for how long. */
import { describe, expect, test } from 'vitest';
import { SyncResponse } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type RetryOptions, retry } from '#13-curator/retry.js';
import { ClientFixture, replyWithData } from '#testing/fixtures/client-fixture.js';
import type { ReceivedRequest, ScriptedConnection } from '#testing/fixtures/scripted-server.js';

const { delete: erase, sync } = OpCode;
const { NoNode, OK, SessionMoved, ThrottledOp } = ErrorCode;

/** `lost` drops the connection instead of replying. */
type Answer = ErrorCode | 'lost';

/** A scripted server that gives these responses in order, and then repeats the last one. */
class Run {
  readonly stage = new ClientFixture();
  readonly asked: number[] = [];
  readonly askedAtMs: number[] = [];
  private readonly answers: readonly Answer[];

  constructor(...answers: readonly Answer[]) {
    this.answers = answers;
  }

  async start(): Promise<ZooKeeper> {
    return (await this.stage.connectedPair({ onRequest: (...request) => this.answer(...request) })).zk;
  }

  async settle<T>(run: (client: ZooKeeper) => Promise<T>, options?: RetryOptions<T>): Promise<T> {
    const client = await this.start();
    return this.stage.simulation.settle(retry(client, () => run(client), options));
  }

  private answer(connection: ScriptedConnection, { xid, type }: ReceivedRequest): void {
    const answer = this.answers[this.asked.length] ?? (this.answers.at(-1) as Answer);
    this.asked.push(type);
    this.askedAtMs.push(this.stage.simulation.nowMs);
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
    const run = new Run('lost', 'lost', OK);
    await run.settle(read);
    expect(run.asked).toEqual([sync, sync, sync]);
  });

  test('a write without find is not retried', async () => {
    const run = new Run('lost', OK);
    await expect(run.settle(write)).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown' });
    expect(run.asked).toEqual([erase]);
  });

  test('a write with isRepeatable is retried', async () => {
    const run = new Run('lost', OK);
    expect(await run.settle(write, { isRepeatable: true })).toBe('deleted');
    expect(run.asked).toEqual([erase, erase]);
  });

  test('a read whose reply was too large is not retried', async () => {
    const stage = new ClientFixture();
    await stage.server({ onRequest: (connection, { xid }) => replyWithData(connection, xid, 'x'.repeat(2000)) });
    const client = await stage.connect('server', { maxFrameBytes: 1000 });
    const done = stage.simulation.settle(retry(client, () => client.getData('/a')));
    await expect(done).rejects.toMatchObject({ code: ErrorCode.ConnectionLoss, isTooLong: true });
  });

  test.each([
    ['that find locates is not retried', { result: 'found' }, 'found', [erase, sync, sync]],
    ['that find does not locate is retried', null, 'deleted', [erase, sync, sync, erase]],
  ])('a write %s', async (_, found, result, asked) => {
    const run = new Run('lost', 'lost', OK);
    expect(await run.settle(write, { find: async () => found })).toBe(result);
    expect(run.asked).toEqual(asked);
  });

  test("the write's error is reported even if the check failed last", async () => {
    const run = new Run('lost');
    const done = run.settle(write, { find: () => null, times: 2 });
    await expect(done).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown' });
    expect(run.asked).toEqual([erase, sync, sync]);
  });
});

test('a server error is retried only if it is transient', async () => {
  const busy = new Run(ThrottledOp, SessionMoved, OK);
  expect(await busy.settle(write)).toBe('deleted');
  const missing = new Run(NoNode, OK);
  await expect(missing.settle(write)).rejects.toMatchObject({ code: NoNode });
  expect(missing.asked).toEqual([erase]);
});

describe('retrying stops', () => {
  test('after the given number of retries', async () => {
    const run = new Run(ThrottledOp);
    await expect(run.settle(write, { times: 3 })).rejects.toMatchObject({ code: ThrottledOp });
    expect(run.asked).toHaveLength(4);
  });

  test('at the withinMs deadline', async () => {
    const run = new Run(ThrottledOp);
    await expect(run.settle(write, { withinMs: 5000, maxPauseMs: 500 })).rejects.toMatchObject({ code: ThrottledOp });
    const lastedMs = (run.askedAtMs.at(-1) ?? 0) - (run.askedAtMs[0] ?? 0);
    expect(lastedMs).toBeGreaterThan(4000);
    expect(lastedMs).toBeLessThanOrEqual(5010);
  });

  test('when the session expires', async () => {
    const run = new Run('lost');
    const client = await run.start();
    const done = run.stage.simulation.settle(retry(client, () => client.sync()));
    run.stage.simulation.schedule(60_000, () => run.stage.simulation.machine('server').kill());
    await expect(done).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    expect(run.askedAtMs.at(-1)).toBeGreaterThan(50_000);
  });

  test('when aborted, and reports the outcome of the write', async () => {
    const run = new Run('lost');
    const controller = new AbortController();
    run.stage.simulation.schedule(20_000, () => controller.abort());
    const done = run.settle(write, { signal: controller.signal, find: () => null });
    await expect(done).rejects.toMatchObject({ name: 'AbortError', operation: 'delete', outcome: 'unknown' });
    expect(run.stage.simulation.nowMs).toBe(20_000);
  });
});

test('backoff delays are jittered and grow up to maxPauseMs', async () => {
  const run = new Run(ThrottledOp);
  await run.settle(write, { times: 200, pauseMs: 100, maxPauseMs: 1000 }).catch(() => {});
  const pauses = run.askedAtMs.slice(1).map((atMs, index) => atMs - (run.askedAtMs[index] as number));
  expect(pauses[0]).toBeLessThan(110);
  expect(pauses[1]).toBeLessThan(210);
  expect(Math.max(...pauses)).toBeGreaterThan(900);
  expect(Math.max(...pauses)).toBeLessThan(1010);
  expect(Math.min(...pauses.slice(4))).toBeLessThan(100);
});
