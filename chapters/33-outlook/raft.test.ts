import { expect, test } from 'vitest';
import { RaftCluster } from '#33-outlook/simulation/raft-cluster.js';
import { ProtocolRun, type ProtocolScenario } from '#simulator/player/protocol-run.js';
import { protocolScenarios } from '#simulator/player/protocol-scenarios.js';

const NIGHTS = 150;
const ROUNDS = 30;
const MOST_PAUSE_MS = 10;

/** Leaders come and go, machines die and the network is cut; then all are there again. @returns what was confirmed and is gone */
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

test('what was confirmed stays, whoever leads next', async () => {
  for (let seed = 0; seed < NIGHTS; seed++) expect(await unluckyNight(seed), `seed ${seed}`).toEqual([]);
});

test.each([
  ['with one of the new term', 'batch=7 is paid, and stays so'],
  ['as soon as a majority has it', 'w1 was told that batch=7 is paid, and it is gone'],
])('when an older write counts %s: %s', async (choice, outcome) => {
  const scenario = protocolScenarios['earlier-term'] as ProtocolScenario;
  const run = await ProtocolRun.of(scenario, { seed: 1, choices: { 'an older write counts': choice } });
  expect(run.outcome).toBe(outcome);
});
