/** What is asked for again, and what is not; and how long it goes on. */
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

/** `lost` breaks the connection instead of an answer. */
type Answer = ErrorCode | 'lost';

/** A server that gives these answers, one after the other, and the last one from then on. */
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

describe('when no answer comes', () => {
  test('a read is repeated', async () => {
    const run = new Run('lost', 'lost', OK);
    await run.settle(read);
    expect(run.asked).toEqual([sync, sync, sync]);
  });

  test('a write is not, unless the program can find out whether it was done', async () => {
    const run = new Run('lost', OK);
    await expect(run.settle(write)).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown' });
    expect(run.asked).toEqual([erase]);
  });

  test('a write is, if it may be done twice', async () => {
    const run = new Run('lost', OK);
    expect(await run.settle(write, { isRepeatable: true })).toBe('deleted');
    expect(run.asked).toEqual([erase, erase]);
  });

  test('a read is not, if its answer was too long', async () => {
    const stage = new ClientFixture();
    await stage.server({ onRequest: (connection, { xid }) => replyWithData(connection, xid, 'x'.repeat(2000)) });
    const client = await stage.connect('server', { maxFrameBytes: 1000 });
    const done = stage.simulation.settle(retry(client, () => client.getData('/a')));
    await expect(done).rejects.toMatchObject({ code: ErrorCode.ConnectionLoss, isTooLong: true });
  });

  test.each([
    ['was done, and is not done again', { result: 'found' }, 'found', [erase, sync, sync]],
    ['was not done, and is', null, 'deleted', [erase, sync, sync, erase]],
  ])('a write %s', async (_, found, result, asked) => {
    const run = new Run('lost', 'lost', OK);
    expect(await run.settle(write, { find: async () => found })).toBe(result);
    expect(run.asked).toEqual(asked);
  });

  test('the error is that of the write, though the search has failed last', async () => {
    const run = new Run('lost');
    const done = run.settle(write, { find: () => null, times: 2 });
    await expect(done).rejects.toMatchObject({ operation: 'delete', outcome: 'unknown' });
    expect(run.asked).toEqual([erase, sync, sync]);
  });
});

test('what a server refuses is repeated only where that may help', async () => {
  const busy = new Run(ThrottledOp, SessionMoved, OK);
  expect(await busy.settle(write)).toBe('deleted');
  const missing = new Run(NoNode, OK);
  await expect(missing.settle(write)).rejects.toMatchObject({ code: NoNode });
  expect(missing.asked).toEqual([erase]);
});

describe('it goes on', () => {
  test('so many times', async () => {
    const run = new Run(ThrottledOp);
    await expect(run.settle(write, { times: 3 })).rejects.toMatchObject({ code: ThrottledOp });
    expect(run.asked).toHaveLength(4);
  });

  test('so long', async () => {
    const run = new Run(ThrottledOp);
    await expect(run.settle(write, { withinMs: 5000, maxPauseMs: 500 })).rejects.toMatchObject({ code: ThrottledOp });
    const lastedMs = (run.askedAtMs.at(-1) ?? 0) - (run.askedAtMs[0] ?? 0);
    expect(lastedMs).toBeGreaterThan(4000);
    expect(lastedMs).toBeLessThanOrEqual(5010);
  });

  test('as long as there is a session', async () => {
    const run = new Run('lost');
    const client = await run.start();
    const done = run.stage.simulation.settle(retry(client, () => client.sync()));
    run.stage.simulation.schedule(60_000, () => run.stage.simulation.machine('server').kill());
    await expect(done).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    expect(run.askedAtMs.at(-1)).toBeGreaterThan(50_000);
  });

  test('until it is aborted, and tells then what is known', async () => {
    const run = new Run('lost');
    const controller = new AbortController();
    run.stage.simulation.schedule(20_000, () => controller.abort());
    const done = run.settle(write, { signal: controller.signal, find: () => null });
    await expect(done).rejects.toMatchObject({ name: 'AbortError', operation: 'delete', outcome: 'unknown' });
    expect(run.stage.simulation.nowMs).toBe(20_000);
  });
});

test('pauses are random, and grow up to a limit', async () => {
  const run = new Run(ThrottledOp);
  await run.settle(write, { times: 200, pauseMs: 100, maxPauseMs: 1000 }).catch(() => {});
  const pauses = run.askedAtMs.slice(1).map((atMs, index) => atMs - (run.askedAtMs[index] as number));
  expect(pauses[0]).toBeLessThan(110);
  expect(pauses[1]).toBeLessThan(210);
  expect(Math.max(...pauses)).toBeGreaterThan(900);
  expect(Math.max(...pauses)).toBeLessThan(1010);
  expect(Math.min(...pauses.slice(4))).toBeLessThan(100);
});
