/** Tests that a slow or paused observer does not affect the other servers, and that it can rejoin. */
import { expect, test } from 'vitest';
import { median, RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';

const OBSERVER = 4;
const LIMIT_BYTES = 200_000;
const DATA = 'x'.repeat(20_000);
const WRITES = 50;

async function startServing(): Promise<RecordedEnsemble> {
  const serving = await RecordedEnsemble.start({ observers: 1, peer: { observerSizeLimitBytes: LIMIT_BYTES } });
  await serving.zoo.simulation.runUntil(() => isServing(serving));
  return serving;
}

const isServing = ({ zoo }: RecordedEnsemble): boolean => zoo.member(OBSERVER).peer?.report.isServing === true;

/** The log lines about disconnecting the observer. */
const warnings = ({ zoo }: RecordedEnsemble): string[] =>
  zoo.members
    .flatMap(({ machine }) => machine.logEntries.map(({ message }) => message))
    .filter((message) => message.startsWith(`server ${OBSERVER} is disconnected`));

/** @returns the latency of each write */
async function write(serving: RecordedEnsemble): Promise<number[]> {
  const client = await serving.client('w1', 3);
  const timesMs: number[] = [];
  for (let i = 0; i < WRITES; i++)
    timesMs.push(await serving.measureMs(() => client.setData('/payout', `${i} ${DATA}`)));
  await serving.zoo.settle(client.close());
  return timesMs;
}

/** Waits until the observer's tree matches that of server 1. */
async function expectRejoined(serving: RecordedEnsemble): Promise<void> {
  const { zoo } = serving;
  const [one, other] = [zoo.member(1), zoo.member(OBSERVER)].map(({ peer }) => peer?.database.tree);
  await zoo.simulation.runUntil(
    () => isServing(serving) && zoo.member(OBSERVER).peer?.database.tree.digest?.value === one?.digest?.value,
  );
  expect(other?.nodeCount).toBe(one?.nodeCount);
}

test('a paused observer does not delay writes, and is synchronized when it resumes', async () => {
  const serving = await startServing();
  const usual = median(await write(serving));
  const { machine } = serving.zoo.member(OBSERVER);
  machine.freeze(60_000);
  const timesMs = await write(serving);
  expect(median(timesMs)).toBeLessThan(1.2 * usual);
  expect(Math.max(...timesMs)).toBeLessThan(10 * usual);
  expect(warnings(serving)).toEqual([expect.stringMatching(/\d+ bytes are waiting to be sent to it$/)]);
  await expectRejoined(serving);
});

test("the leader's queue for an observer on a slow link stays within the limit", async () => {
  const serving = await startServing();
  const { network } = serving.zoo.simulation;
  for (const [from, to] of [
    ['zoo3', 'zoo4'],
    ['zoo4', 'zoo3'],
  ] as const) {
    network.setLatency(from, to, [900, 1000]);
  }
  await write(serving);
  const [warning = ''] = warnings(serving);
  const unreadBytes = Number(/(\d+) bytes are waiting to be sent to it$/.exec(warning)?.[1]);
  expect(unreadBytes).toBeGreaterThan(LIMIT_BYTES);
  expect(unreadBytes).toBeLessThan(LIMIT_BYTES + 3 * DATA.length);
  network.heal();
  await expectRejoined(serving);
});

test('an observer with syncEnabled=false fsyncs about once per second, and loses nothing in a clean restart', async () => {
  const syncs: number[] = [];
  for (const syncEnabled of [true, false]) {
    const serving = await RecordedEnsemble.start({ observers: 1, peer: { syncEnabled } });
    const startMs = serving.zoo.simulation.nowMs;
    await write(serving);
    await serving.zoo.simulation.runFor(2000);
    expect(serving.zoo.simulation.nowMs - startMs).toBeLessThan(4000);
    syncs.push(serving.fsyncsSince(startMs).zoo4 ?? 0);
    await serving.zoo.settle(serving.zoo.member(OBSERVER).stop());
    await serving.zoo.settle(serving.zoo.member(OBSERVER).start());
    const [one, other] = [1, OBSERVER].map((id) => serving.zoo.member(id).peer?.database.tree.digest?.value);
    expect(other).toBe(one);
  }
  expect(syncs[0]).toBeGreaterThanOrEqual(WRITES);
  expect(syncs[1]).toBeLessThanOrEqual(4);
});
