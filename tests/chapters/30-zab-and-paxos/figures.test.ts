/** Checks the figures in this chapter's text against the runs that it describes. */
import { test } from 'vitest';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { MultiPaxosCluster } from '#simulator/cluster/protocols/multi-paxos-cluster.js';
import { PaxosCluster } from '#simulator/cluster/protocols/paxos-cluster.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('30-zab-and-paxos');

const traceOf = (cluster: PaxosCluster | MultiPaxosCluster, from = 0): string[] =>
  cluster.nodes.entries
    .slice(from)
    .map((entry) =>
      entry.kind === 'protocolMessage'
        ? `${entry.from} → ${entry.to}: ${entry.text}`
        : `${entry.machine} ${entry.text}`,
    );

test('the message trace of one decision', async () => {
  const cluster = new PaxosCluster();
  await cluster.nodes.start();
  cluster.server('zoo1')?.propose('w1 leads');
  await cluster.nodes.simulation.runFor(200);
  TEXT.hasFence('`zoo1` has no competition', traceOf(cluster));
});

test('a new proposer adopts a value that may have been chosen', async () => {
  const cluster = new PaxosCluster();
  const { nodes } = cluster;
  await nodes.start();
  // zoo1 crashes after it has sent its ACCEPT messages and accepted the value itself.
  cluster.server('zoo1')?.propose('w1 leads');
  nodes.crashAfter('zoo1', 7);
  await nodes.simulation.runFor(200);
  const from = nodes.entries.length;
  cluster.server('zoo3')?.propose('w3 leads');
  await nodes.simulation.runFor(200);
  TEXT.hasFence('`zoo3` tries to propose', traceOf(cluster, from));
});

test('the cost of dueling proposers', async () => {
  const rows: string[][] = [];
  for (const count of [1, 2, 3, 5]) {
    let attempts = 0;
    let longestMs = 0;
    for (let seed = 0; seed < 100; seed++) {
      const cluster = new PaxosCluster({ seed, servers: 5, network: { latencyMs: [0.1, 5] } });
      const { nodes } = cluster;
      await nodes.start();
      const startMs = nodes.simulation.nowMs;
      for (const name of cluster.servers.slice(0, count)) {
        nodes.simulation.schedule(nodes.simulation.random.integer(20), () => cluster.server(name)?.propose(name));
      }
      await nodes.simulation.run({ until: () => cluster.chosen.size > 0 });
      longestMs = Math.max(longestMs, nodes.simulation.nowMs - startMs);
      const prepares = traceOf(cluster).filter((line) => line.includes('PREPARE'));
      attempts += new Set(prepares.map((line) => line.split(' ').at(-1))).size;
    }
    rows.push([String(count), (attempts / 100).toFixed(1), `${longestMs.toFixed(0)} ms`]);
  }
  TEXT.hasTable('| Proposers | Average number of ballots | Longest time to a decision in 100 runs |', rows);
});

/** Counts the messages between servers for one write, by type. */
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
  return countByType(transcript.entries.slice(from).map(({ text }) => text));
}

async function sentByPaxos(servers: number): Promise<Map<string, number>> {
  const cluster = new MultiPaxosCluster(servers);
  await cluster.nodes.start();
  await cluster.elect('zoo1');
  const from = cluster.nodes.entries.length;
  cluster.propose('zoo1', 'batch=7');
  await cluster.settle();
  return countByType(
    cluster.nodes.entries
      .slice(from)
      .filter(({ kind }) => kind === 'protocolMessage')
      .map(({ text }) => text),
  );
}

function countByType(texts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const name of texts.map((text) => text.split(' ')[0] as string)) {
    if (name !== 'PING') counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return counts;
}

test('the messages per write in Zab and Multi-Paxos', async () => {
  const rows: string[][] = [];
  for (const servers of [3, 5]) {
    for (const [name, sent] of [
      ['Zab', await sentByZab(servers)],
      ['Multi-Paxos', await sentByPaxos(servers)],
    ] as const) {
      const all = [...sent.values()].reduce((sum, count) => sum + count, 0);
      rows.push([
        `${name}, ${servers} servers`,
        [...sent].map(([type, count]) => `${count} ${type}`).join(', '),
        String(all),
      ]);
    }
  }
  TEXT.hasTable('| Protocol | Messages for one write | Total |', rows);
});

test('a gap in the Multi-Paxos log violates primary order', async () => {
  const cluster = new MultiPaxosCluster();
  const { nodes } = cluster;
  await nodes.start();
  await cluster.elect('zoo1');
  for (const other of ['zoo2', 'zoo3']) nodes.crash(other);
  cluster.propose('zoo1', 'create /payout');
  await cluster.settle();
  for (const other of ['zoo2', 'zoo3']) await nodes.simulation.settle(nodes.restart(other));
  cluster.propose('zoo1', 'create /payout/w1');
  await cluster.settle();
  nodes.crash('zoo1');
  await cluster.elect('zoo2');
  TEXT.hasFence('has this log', cluster.server('zoo2').log);
  const { invariant, details } = cluster.findViolation('zoo2') ?? {};
  TEXT.hasFence('Given this log', [`${invariant}: ${details}`]);
});
