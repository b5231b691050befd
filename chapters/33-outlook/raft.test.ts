import { expect, test } from 'vitest';
import { RaftTrial } from '#33-outlook/simulation/raft-cluster.js';
import { PartiesRun, type PartiesScenario } from '#simulator/player/protocol-run.js';
import { partiesScenarios } from '#simulator/player/protocol-scenarios.js';

const NIGHTS = 150;
const ROUNDS = 30;
const MOST_PAUSE_MS = 10;

/** Leaders come and go, machines die and the network is cut; then all are there again. @returns what was confirmed and is gone */
async function unluckyNight(seed: number): Promise<readonly string[]> {
  const trial = new RaftTrial({ seed, servers: seed % 2 === 0 ? 3 : 5 });
  const { parties, servers } = trial;
  const { simulation } = parties;
  const { random } = simulation;
  await parties.start();
  for (let round = 0; round < ROUNDS; round++) {
    const name = servers[random.integer(servers.length)] as string;
    const what = random.integer(10);
    if (!parties.isRunning(name)) await simulation.settle(parties.restart(name));
    else if (what < 4) trial.server(name)?.stand();
    else if (what < 6) parties.crash(name);
    else if (what === 6) parties.cutOff(name);
    else if (what === 7) parties.heal();
    for (const each of servers) {
      const server = trial.server(each);
      if (server?.leads && random.chance(0.5)) server.propose(`batch=${round}`);
    }
    await simulation.runFor(random.integer(MOST_PAUSE_MS));
  }
  parties.heal();
  for (const name of servers) if (!parties.isRunning(name)) await simulation.settle(parties.restart(name));
  const termOf = (): number => Math.max(...servers.map((name) => trial.server(name)?.leads ?? 0));
  for (let before = termOf(), turn = 0; termOf() <= before; turn++) {
    trial.server(servers[turn % servers.length] as string)?.stand();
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
  const scenario = partiesScenarios['earlier-term'] as PartiesScenario;
  const run = await PartiesRun.of(scenario, { seed: 1, choices: { 'an older write counts': choice } });
  expect(run.outcome).toBe(outcome);
});
