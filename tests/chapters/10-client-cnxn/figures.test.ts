/** Checks the figures in this chapter's text against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { duplicateWrite } from '#simulator/scenarios/10-client-cnxn/duplicate-write.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText, formatRoundedMs } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('10-client-cnxn');
/** The number of runs that the chapter quotes. */
const SEEDS = 100;

test('the table of duplicate payments', async () => {
  const countDuplicates = async (after: string, strategy: string): Promise<string> => {
    let duplicateCount = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
      const choices = { application: strategy, 'connection lost after': after };
      const { outcome } = await ScenarioRun.of(duplicateWrite, { seed, choices });
      expect(outcome).toMatch(/^order 17 is paid (once|2 times)$/);
      if (outcome?.endsWith('2 times')) duplicateCount++;
    }
    return `${duplicateCount}`;
  };
  const rows: string[][] = [];
  for (const after of ['0 ms', '1 ms', '2 ms']) {
    rows.push([after, await countDuplicates(after, 'retries blindly'), await countDuplicates(after, 'checks first')]);
  }
  TEXT.hasTable('| Connection lost after | Duplicates when retrying blindly | Duplicates when checking first |', rows);
});

test('the timeline of a network partition', async () => {
  const zoo = new SimulatedServer({ seed: 7, network: IDEAL_NETWORK, config: { tickTimeMs: 2000 } });
  await zoo.settle(zoo.start());
  const w1 = await zoo.settle(zoo.connect('w1', { sessionTimeoutMs: 6000 }));
  const { simulation, transcript } = zoo;
  const startMs = simulation.nowMs;
  const rows: (readonly [number, string, string])[] = [];
  simulation.network.partition('w1', 'server');
  w1.onStatus(() => rows.push([simulation.nowMs - startMs, '`w1`', w1.state]));
  await simulation.runFor(12_000);
  for (const entry of transcript.entries) {
    const ms = entry.atMs - startMs;
    if (entry.kind === 'packet' && ms > 0) rows.push([ms, '`w1`', entry.text]);
    else if (entry.kind === 'log' && entry.text.includes('expired: timeout of')) rows.push([ms, 'server', 'expires']);
  }
  rows.sort(([one], [other]) => one - other);
  const header = '| Time (ms) | Process | Event |';
  expect(TEXT.table(header).map(([, , event]) => event)).toEqual(
    rows.map(([, , event]) => expect.stringContaining(event)),
  );
  TEXT.hasTable(
    header,
    rows.map(([ms, actor]) => [formatRoundedMs(ms), actor, null]),
  );
  TEXT.says`the run above ends at exactly ${formatRoundedMs(rows.at(-1)?.[0] ?? Number.NaN)} ms`;
});

test('the status after a process pause', async () => {
  const pauseMs = 7000;
  const zoo = new SimulatedServer({ seed: 7, network: IDEAL_NETWORK, config: { tickTimeMs: 2000 } });
  await zoo.settle(zoo.start());
  const w1 = await zoo.settle(zoo.connect('w1', { sessionTimeoutMs: 6000 }));
  const reported: string[] = [];
  w1.onStatus((status) => reported.push(status));
  zoo.simulation.machine('w1').freeze(pauseMs);
  await zoo.simulation.runFor(pauseMs - 1);
  // The process is still paused, so none of its timers has fired.
  expect(reported).toEqual([]);
  TEXT.says`does consult the clock, and is \`${w1.status}\` as soon as`;
});
