/** Checks the figures in this chapter's text against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { paidTwice } from '#10-client-cnxn/scenarios/paid-twice.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText } from '#testing/harness/chapter-text.node.js';

const TEXT = chapterText(import.meta.dirname);
/** The number of runs that the chapter quotes. */
const SEEDS = 100;

test('the table of duplicate payments', async () => {
  const paysTwice = async (after: string, program: string): Promise<string> => {
    let times = 0;
    for (let seed = 0; seed < SEEDS; seed++) {
      const choices = { application: program, 'connection lost after': after };
      const { outcome } = await ScenarioRun.of(paidTwice, { seed, choices });
      expect(outcome).toMatch(/^order 17 is paid (once|2 times)$/);
      if (outcome?.endsWith('2 times')) times++;
    }
    return `${times}`;
  };
  const rows: string[][] = [];
  for (const after of ['0 ms', '1 ms', '2 ms']) {
    rows.push([after, await paysTwice(after, 'retries blindly'), await paysTwice(after, 'checks first')]);
  }
  expect(
    TEXT.table('| the connection breaks after | paid twice: it asks again | paid twice: it looks first |'),
  ).toEqual(rows);
});

test('the timeline of a network partition', async () => {
  const zoo = new SimulatedServer({ seed: 7, network: IDEAL_NETWORK, config: { tickTimeMs: 2000 } });
  await zoo.settle(zoo.start());
  const w1 = await zoo.settle(zoo.connect('w1', { sessionTimeoutMs: 6000 }));
  const { simulation, transcript } = zoo;
  const startMs = simulation.nowMs;
  const rows: (readonly [number, string, string])[] = [];
  simulation.network.partition('w1', 'server');
  w1.onStatus((status) => rows.push([simulation.nowMs - startMs, '`w1`', status]));
  await simulation.runFor(12_000);
  for (const entry of transcript.entries) {
    const ms = entry.atMs - startMs;
    if (entry.kind === 'packet' && ms > 0) rows.push([ms, '`w1`', entry.text]);
    else if (entry.kind === 'log' && entry.text.includes('expired: timeout of')) rows.push([ms, 'server', 'ends']);
  }
  const found = rows.sort(([one], [other]) => one - other).map(([ms, who, what]) => [ms.toFixed(0), who, what]);
  const told = TEXT.table('| ms | who | |');
  expect(told.map(([ms, who]) => [ms, who])).toEqual(found.map(([ms, who]) => [ms, who]));
  for (const [index, [, , what = '']] of found.entries()) expect(told[index]?.[2]).toContain(what);
});
