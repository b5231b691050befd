/** All plays of small protocols, by the names that the texts call them. */

import { COORDINATOR, CommitTrial, type Protocol } from '#28-two-and-three-phase-commit/simulation/commit-cluster.js';
import { oneValue } from '#30-zab-and-paxos/scenarios/paxos-scenario.js';
import { earlierTerm } from '#33-outlook/scenarios/raft-scenario.js';
import type { PartiesScenario } from '#simulator/player/protocol-run.js';

const DEATHS: Readonly<Record<string, Readonly<Record<Protocol, number>>>> = {
  never: { 'two phases': 0, 'three phases': 0 },
  'when it has asked all': { 'two phases': 3, 'three phases': 3 },
  'when it has decided': { 'two phases': 4, 'three phases': 7 },
  'when it has told one': { 'two phases': 5, 'three phases': 8 },
};

/** So long it takes until the coordinator has told one side something that the other one has not heard. */
const CUT_AFTER_MS = 3.5;

export const partiesScenarios: Readonly<Record<string, PartiesScenario>> = {
  'one-value': oneValue,
  'earlier-term': earlierTerm,
  'all-or-none': {
    title: 'All of them, or none',
    about:
      'w1 pays out batch=7: bank1 takes the money from the account, bank2 gives it to the people, ledger writes it down. Kill them, cut them off, and see who waits for whom.',
    choices: {
      protocol: ['two phases', 'three phases'],
      'w1 dies': Object.keys(DEATHS),
      network: ['whole', 'w1 and bank1 are cut off from the others'],
    },
    play(choice, seed) {
      const protocol = choice('protocol') as Protocol;
      const trial = new CommitTrial(protocol, { seed });
      const { parties } = trial;
      const dies = DEATHS[choice('w1 dies')]?.[protocol] ?? 0;
      if (dies > 0) parties.dieAfter(COORDINATOR, dies);
      return {
        parties,
        async begin() {
          await trial.begin();
          if (choice('network') === 'whole') return;
          parties.simulation.schedule(CUT_AFTER_MS, () => parties.cutOff(COORDINATOR, 'bank1'));
        },
        isOver: () => !trial.outcomes().includes('waits') && !trial.outcomes().includes('nothing'),
        outcome: () => outcomeText(trial),
      };
    },
  },
};

function outcomeText(trial: CommitTrial): string {
  const outcomes = new Set(trial.outcomes());
  if (outcomes.has('commit') && outcomes.has('abort')) return 'some have done it, and others have not';
  if (outcomes.has('waits')) return 'some wait, and don’t know for what';
  return outcomes.has('commit') ? 'all have done it' : 'none has done it';
}
