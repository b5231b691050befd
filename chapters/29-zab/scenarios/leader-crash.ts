/** The leader dies in the middle of a write: what is the client told, and what is there? */
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const leaderDies: EnsembleScenario = {
  title: 'The leader dies in the middle of a write',
  about: 'w1 writes batch=8, through zoo1. Some milliseconds later the power of zoo3 fails, which leads.',
  clients: { w1: 1 },
  choices: { 'dies after': ['4 ms', '0 ms', '2 ms', '6 ms', '8 ms'] },
  async play({ zoo, choice, client, wait, agreed, say }) {
    const answer = client('w1')
      .setData('/payout', 'batch=8')
      .then(
        () => '"done"',
        () => 'connection lost',
      );
    await wait(Number.parseInt(choice('dies after'), 10));
    zoo.leader?.crash();
    const told = await answer;
    say('w1', told);
    await agreed();
    const isThere = String(zoo.leader?.peer?.database.tree.get('/payout')?.data) === 'batch=8';
    return `${told}, and it is ${isThere ? 'there' : 'not'}`;
  },
};
