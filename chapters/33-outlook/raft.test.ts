import { expect, test } from 'vitest';
import { RaftCluster } from '#33-outlook/simulation/raft-cluster.js';
import { ProtocolRun, type ProtocolScenario } from '#simulator/player/protocol-run.js';
import { protocolScenarios } from '#simulator/player/protocol-scenarios.js';

const NIGHTS = 150;
const ROUNDS = 30;
const MOST_PAUSE_MS = 10;

/**
 * Runs random elections, crashes and partitions, and then heals all faults. @returns the acknowledged values that were
 * lost
 */
async function unluckyNight(seed: number): Promise<readonly string[]> {
  const trial = new RaftCluster({ seed, servers: seed % 2 === 0 ? 3 : 5 });
  const { nodes, servers } = trial;
  const { simulation } = nodes;
  const { random } = simulation;
  await nodes.start();
  for (let round = 0; round < ROUNDS; round++) {
    const name = servers[random.integer(servers.length)] as string;
    const what = random.integer(10);
    if (!nodes.isRunning(name)) await simulation.settle(nodes.restart(name));
    else if (what < 4) trial.server(name)?.startElection();
    else if (what < 6) nodes.crash(name);
    else if (what === 6) nodes.partition(name);
    else if (what === 7) nodes.heal();
    for (const each of servers) {
      const server = trial.server(each);
      if (server?.leaderTerm && random.withProbability(0.5)) server.propose(`batch=${round}`);
    }
    await simulation.runFor(random.integer(MOST_PAUSE_MS));
  }
  nodes.heal();
  for (const name of servers) if (!nodes.isRunning(name)) await simulation.settle(nodes.restart(name));
  const termOf = (): number => Math.max(...servers.map((name) => trial.server(name)?.leaderTerm ?? 0));
  for (let before = termOf(), turn = 0; termOf() <= before; turn++) {
    trial.server(servers[turn % servers.length] as string)?.startElection();
    await simulation.runFor(100);
  }
  return trial.lost;
}

test('acknowledged entries survive any sequence of leader changes', async () => {
  for (let seed = 0; seed < NIGHTS; seed++) expect(await unluckyNight(seed), `seed ${seed}`).toEqual([]);
});

test.each([
  ['with an entry of the current term', 'batch=7 was acknowledged and is still in the log'],
  ['as soon as a majority has it', 'batch=7 was acknowledged to w1 and then lost'],
])('when an older entry commits %s: %s', async (choice, outcome) => {
  const scenario = protocolScenarios['earlier-term'] as ProtocolScenario;
  const run = await ProtocolRun.of(scenario, { seed: 1, choices: { 'an older entry commits': choice } });
  expect(run.outcome).toBe(outcome);
});
