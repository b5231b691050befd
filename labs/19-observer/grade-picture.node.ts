/**
 * The last picture of lab 19: the learner's server observes three of Apache ZooKeeper's, where they are installed, else ours.
 * Its client writes, and goes on when the leader is killed.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 4;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS, observers: [YOURS] });
console.log('\nYour file observes. What your server and the others say to each other:');

zoo.section('Three servers have a leader. Yours comes, without a vote');
await zoo.start(1, 2, 3);
await zoo.start(YOURS);
zoo.section('A client of server 1 writes. Yours is told when it is decided, and says nothing to it');
await zoo.request(1, 'create /payout', (client) => client.create('/payout', 'batch=7'));
await zoo.request(YOURS, 'sync, and get /payout', async (client) => {
  await client.sync('/payout');
  return String((await client.getData('/payout')).data);
});
zoo.section('A client of yours writes');
await zoo.request(YOURS, 'set /payout to batch=8', (client) => client.setData('/payout', 'batch=8'));
zoo.section('The leader is killed. Two of three are a quorum, and yours was never asked for its vote');
await zoo.kill(3);
await zoo.waitForLeader();
await zoo.request(YOURS, 'set /payout to batch=9', (client) => client.setData('/payout', 'batch=9'));
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
