/** Scenario: three voters and an observer. The observer serves reads, but cannot stand in for a voter. */
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const CRASHED_SERVERS: Readonly<Record<string, readonly number[]>> = {
  nobody: [],
  zoo2: [2],
  'zoo1 and zoo2': [1, 2],
  zoo4: [4],
};

export const observerRead: EnsembleScenario = {
  title: 'A server without a vote',
  description: 'zoo4 observes. w1 writes batch=8 through zoo3, which leads. Then w2 asks zoo4 what the batch is.',
  clients: { w1: 3, w2: 4 },
  observers: 1,
  choices: { 'the power fails at': Object.keys(CRASHED_SERVERS) },
  async run({ zoo, choice, client, narrate }) {
    for (const id of CRASHED_SERVERS[choice('the power fails at')] ?? []) zoo.member(id).crash();
    const isWritten = await client('w1')
      .setData('/payout', 'batch=8')
      .then(
        () => true,
        () => false,
      );
    narrate('w1', isWritten ? 'it is done' : 'I have lost my server, and don’t know');
    const readResult = await client('w2')
      .sync('/payout')
      .then(() => client('w2').getData('/payout'))
      .then(
        ({ data }) => `w2 reads ${data}`,
        () => 'w2 has no server',
      );
    return `w1 ${isWritten ? 'has written' : 'has no answer'}, ${readResult}`;
  },
};
