/** A night in which each new leader dies early: when does a write of an earlier one count? */

import type { OlderEntries } from '#33-outlook/raft-server.js';
import { RaftTrial } from '#33-outlook/simulation/raft-cluster.js';
import type { PartiesScenario } from '#simulator/player/protocol-run.js';

type Doing = 'stand' | 'start' | 'kill' | 'pay batch=7' | 'pay batch=8';

/** Who does what, in milliseconds from the beginning. Who is not elected the first time tries again. */
const NIGHT: readonly (readonly [atMs: number, name: string, doing: Doing])[] = [
  [0, 'zoo1', 'stand'],
  [20, 'zoo1', 'pay batch=7'],
  [40, 'zoo3', 'stand'],
  [60, 'zoo3', 'pay batch=8'],
  [80, 'zoo1', 'start'],
  [100, 'zoo1', 'stand'],
  [120, 'zoo1', 'stand'],
  [140, 'zoo1', 'kill'],
  [160, 'zoo3', 'start'],
  [180, 'zoo3', 'stand'],
  [200, 'zoo3', 'stand'],
  [220, 'zoo2', 'stand'],
];
const OVER_MS = 240;

/** When the first two leaders die: with an entry on their own disks that nobody else has. By what each has done until then. */
const DEATHS: Readonly<Record<OlderEntries, Readonly<Record<string, number>>>> = {
  'with one of the new term': { zoo1: 7, zoo3: 8 },
  'as soon as a majority has it': { zoo1: 6, zoo3: 10 },
};

export const earlierTerm: PartiesScenario = {
  title: 'A write of an earlier leader',
  about:
    'zoo1 leads and is asked to pay batch=7, zoo3 leads after it and is asked to pay batch=8, and both die before anybody else has heard of it. Then zoo1 is back. What counts, and who may lead next?',
  choices: { 'an older write counts': ['with one of the new term', 'as soon as a majority has it'] },
  play(choice, seed) {
    const olderEntries = choice('an older write counts') as OlderEntries;
    const trial = new RaftTrial({ olderEntries, seed });
    const { parties } = trial;
    let startMs = 0;
    return {
      parties,
      async begin() {
        for (const [name, actions] of Object.entries(DEATHS[olderEntries])) parties.dieAfter(name, actions);
        await parties.start();
        startMs = parties.simulation.nowMs;
        for (const [atMs, name, doing] of NIGHT) parties.simulation.schedule(atMs, () => act(trial, name, doing));
      },
      isOver: () => parties.simulation.nowMs >= startMs + OVER_MS,
      outcome: () => outcomeText(trial),
    };
  },
};

function act(trial: RaftTrial, name: string, doing: Doing): void {
  const server = trial.server(name);
  if (doing === 'start') {
    if (server === null) void trial.parties.restart(name);
  } else if (doing === 'kill') trial.parties.crash(name);
  else if (doing === 'stand') server?.stand();
  else if (server?.leads) server.propose(doing.replace('pay ', ''));
}

function outcomeText({ confirmed, lost }: RaftTrial): string {
  const payments = [...confirmed].filter((value) => value.startsWith('batch='));
  if (lost.length > 0) return `w1 was told that ${lost.join(' and ')} is paid, and it is gone`;
  return payments.length > 0 ? `${payments.join(' and ')} is paid, and stays so` : 'w1 was told nothing';
}
