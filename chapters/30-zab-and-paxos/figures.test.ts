/** The figures of this chapter's text, from the runs that it tells of. */
import { expect, test } from 'vitest';
import { LogTrial } from '#30-zab-and-paxos/simulation/multi-paxos-cluster.js';
import { PaxosTrial } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { chapterText } from '#testing/harness/chapter-text.node.js';

const TEXT = chapterText(import.meta.dirname);

const told = (trial: PaxosTrial | LogTrial, from = 0): string[] =>
  trial.parties.entries
    .slice(from)
    .map((entry) =>
      entry.kind === 'letter' ? `${entry.from} → ${entry.to}: ${entry.text}` : `${entry.machine} ${entry.text}`,
    );

test('one decision', async () => {
  const trial = new PaxosTrial();
  await trial.parties.start();
  trial.server('zoo1')?.propose('w1 leads');
  await trial.parties.simulation.runFor(200);
  expect(TEXT.fenceAfter('Nobody else wants anything')).toEqual(told(trial));
});

test('a value that may have been chosen', async () => {
  const trial = new PaxosTrial();
  const { parties } = trial;
  await parties.start();
  // It dies when it has asked the others to accept, and has accepted itself.
  trial.server('zoo1')?.propose('w1 leads');
  parties.dieAfter('zoo1', 7);
  await parties.simulation.runFor(200);
  const from = parties.entries.length;
  trial.server('zoo3')?.propose('w3 leads');
  await parties.simulation.runFor(200);
  expect(TEXT.fenceAfter('`zoo3` begins with its own wish')).toEqual(told(trial, from));
});

test('who disturbs whom', async () => {
  const rows: string[][] = [];
  for (const count of [1, 2, 3, 5]) {
    let attempts = 0;
    let longestMs = 0;
    for (let seed = 0; seed < 100; seed++) {
      const trial = new PaxosTrial({ seed, servers: 5, network: { latencyMs: [0.1, 5] } });
      const { parties } = trial;
      await parties.start();
      const startMs = parties.simulation.nowMs;
      for (const name of trial.servers.slice(0, count)) {
        parties.simulation.schedule(parties.simulation.random.integer(20), () => trial.server(name)?.propose(name));
      }
      await parties.simulation.run({ until: () => trial.chosen.size > 0 });
      longestMs = Math.max(longestMs, parties.simulation.nowMs - startMs);
      const asked = told(trial).filter((line) => line.includes('PREPARE'));
      attempts += new Set(asked.map((line) => line.split(' ').at(-1))).size;
    }
    rows.push([String(count), (attempts / 100).toFixed(1), `${longestMs.toFixed(0)} ms`]);
  }
  expect(
    TEXT.table('| who want to decide | ballots until it is chosen, on average | the longest of 100 runs |'),
  ).toEqual(rows);
});

/** What the servers send each other for one write, by name. */
async function sentByZab(participants: number): Promise<Map<string, number>> {
  const zoo = new SimulatedEnsemble({ seed: 1, participants });
  const transcript = new QuorumTranscript(zoo.simulation, QUORUM_PORT);
  for (const member of zoo.members) await zoo.settle(member.start());
  await zoo.untilAgreed();
  const client = await zoo.settle(zoo.connect('w1', { to: participants }));
  await zoo.settle(client.create('/payout'));
  await zoo.simulation.runFor(50);
  const from = transcript.entries.length;
  await zoo.settle(client.setData('/payout', 'batch=7'));
  await zoo.simulation.runFor(50);
  return counted(transcript.entries.slice(from).map(({ text }) => text));
}

async function sentByPaxos(servers: number): Promise<Map<string, number>> {
  const trial = new LogTrial(servers);
  await trial.parties.start();
  await trial.lead('zoo1');
  const from = trial.parties.entries.length;
  trial.propose('zoo1', 'batch=7');
  await trial.moment();
  return counted(
    trial.parties.entries
      .slice(from)
      .filter(({ kind }) => kind === 'letter')
      .map(({ text }) => text),
  );
}

function counted(texts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const name of texts.map((text) => text.split(' ')[0] as string)) {
    if (name !== 'PING') counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

test('what one write costs', async () => {
  const rows: string[][] = [];
  for (const servers of [3, 5]) {
    for (const [name, sent] of [
      ['ZAB', await sentByZab(servers)],
      ['Multi-Paxos', await sentByPaxos(servers)],
    ] as const) {
      const all = [...sent.values()].reduce((sum, count) => sum + count, 0);
      rows.push([
        `${name}, ${servers} servers`,
        [...sent].map(([what, count]) => `${count} ${what}`).join(', '),
        String(all),
      ]);
    }
  }
  expect(TEXT.table('| | for one write | together |')).toEqual(rows);
});

test('a gap', async () => {
  const trial = new LogTrial();
  const { parties } = trial;
  await parties.start();
  await trial.lead('zoo1');
  for (const other of ['zoo2', 'zoo3']) parties.crash(other);
  trial.propose('zoo1', 'create /payout');
  await trial.moment();
  for (const other of ['zoo2', 'zoo3']) await parties.simulation.settle(parties.restart(other));
  trial.propose('zoo1', 'create /payout/w1');
  await trial.moment();
  parties.crash('zoo1');
  await trial.lead('zoo2');
  expect(TEXT.fenceAfter('has this log')).toEqual(trial.server('zoo2').log);
  const { promise, story } = trial.breachIn('zoo2') ?? {};
  expect(TEXT.fenceAfter('asked about this log')).toEqual([`${promise}: ${story}`]);
});
