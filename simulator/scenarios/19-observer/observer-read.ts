/** Scenario: three voters and an observer. The observer serves reads, but cannot stand in for a voter. */

import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { observerReadStory } from '#simulator/scenarios/19-observer/observer-read-story.js';

const CRASHED_SERVERS: Readonly<Record<string, readonly number[]>> = {
  'no server': [],
  zoo2: [2],
  'zoo1 and zoo2': [1, 2],
  zoo4: [4],
};

export const observerRead: EnsembleStory = {
  title: 'An observer has no vote',
  description: 'zoo4 is an observer. w1 writes batch=8 through zoo3, the leader. Then w2 reads the batch from zoo4.',
  clients: { w1: 3, w2: 4 },
  observers: 1,
  choices: { 'power fails on': Object.keys(CRASHED_SERVERS) },
  story: observerReadStory,
  async run({ zoo, choice, client, narrate }) {
    for (const id of CRASHED_SERVERS[choice('power fails on')] ?? []) zoo.member(id).crash();
    const isWritten = await client('w1')
      .setData('/payout', 'batch=8')
      .then(
        () => true,
        () => false,
      );
    narrate('w1', isWritten ? 'the write is acknowledged' : 'connection lost; the outcome is unknown');
    const readResult = await client('w2')
      .sync('/payout')
      .then(() => client('w2').getData('/payout'))
      .then(
        ({ data }) => `w2 reads ${data}`,
        () => "w2's read fails",
      );
    return `w1's write ${isWritten ? 'succeeds' : 'gets no reply'}, ${readResult}`;
  },
};
