import { expect, test } from 'vitest';
import { RaftCluster } from '#simulator/cluster/protocols/raft-cluster.js';
import { ProtocolRun, type ProtocolScenario } from '#simulator/player/protocol-run.js';
import { protocolScenarios } from '#simulator/player/protocol-scenarios.js';

const SEED_COUNT = 150;
const ROUNDS = 30;
const MAX_PAUSE_MS = 10;

/**
 * Runs random elections, crashes and partitions, and then heals all faults. @returns the acknowledged values that were
 * lost
 */
async function runWithFaults(seed: number): Promise<readonly string[]> {
  const cluster = new RaftCluster({ seed, servers: seed % 2 === 0 ? 3 : 5 });
  const { nodes, servers } = cluster;
  const { simulation } = nodes;
  const { random } = simulation;
  await nodes.start();
  for (let round = 0; round < ROUNDS; round++) {
    const name = servers[random.integer(servers.length)] as string;
    const roll = random.integer(10);
    if (!nodes.isRunning(name)) await simulation.settle(nodes.restart(name));
    else if (roll < 4) cluster.server(name)?.startElection();
    else if (roll < 6) nodes.crash(name);
    else if (roll === 6) nodes.partition(name);
    else if (roll === 7) nodes.heal();
    for (const serverName of servers) {
      const server = cluster.server(serverName);
      if (server?.leaderTerm && random.withProbability(0.5)) server.propose(`batch=${round}`);
    }
    await simulation.runFor(random.integer(MAX_PAUSE_MS));
  }
  nodes.heal();
  for (const name of servers) if (!nodes.isRunning(name)) await simulation.settle(nodes.restart(name));
  const highestLeaderTerm = (): number => Math.max(...servers.map((name) => cluster.server(name)?.leaderTerm ?? 0));
  for (let before = highestLeaderTerm(), turn = 0; highestLeaderTerm() <= before; turn++) {
    cluster.server(servers[turn % servers.length] as string)?.startElection();
    await simulation.runFor(100);
  }
  return cluster.lost;
}

test('acknowledged entries survive any sequence of leader changes', async () => {
  for (let seed = 0; seed < SEED_COUNT; seed++) expect(await runWithFaults(seed), `seed ${seed}`).toEqual([]);
});

test.each([
  ['with an entry of the current term', 'batch=7 was acknowledged and is still in the log'],
  ['as soon as a majority has it', 'batch=7 was acknowledged to w1 and then lost'],
])('when an older entry commits %s: %s', async (choice, outcome) => {
  const scenario = protocolScenarios['earlier-term'] as ProtocolScenario;
  const run = await ProtocolRun.of(scenario, { seed: 1, choices: { 'an older entry commits': choice } });
  expect(run.outcome).toBe(outcome);
});
