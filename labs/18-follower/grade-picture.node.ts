/**
 * The last picture of lab 18: the learner's server follows one of Apache ZooKeeper's, where they are installed, else one of
 * ours. Its client writes, and moves to another server with its session.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 1;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nYour file follows ${zoo.nameOf(3)} …`);

zoo.section('Three servers start. Yours has the smallest number, and follows');
await zoo.start(YOURS, 3);
await zoo.start(2);
zoo.section('A client of yours reads, which needs nobody else, and writes, which needs the leader');
await zoo.request(YOURS, 'create /payout', (client) => client.create('/payout', 'batch=7'));
await zoo.request(YOURS, 'get /payout', async (client) => String((await client.getData('/payout')).data));
zoo.section('Somebody else writes at server 2. The client of yours is told by phone, and says sync before it reads');
await zoo.request(2, 'set /payout to batch=8', (client) => client.setData('/payout', 'batch=8'));
await zoo.request(YOURS, 'sync, and get /payout', async (client) => {
  await client.sync('/payout');
  return String((await client.getData('/payout')).data);
});
zoo.section('The leader is killed. Your clients keep their sessions');
await zoo.kill(3);
await zoo.waitForLeader();
await zoo.request(YOURS, 'set /payout to batch=9', (client) => client.setData('/payout', 'batch=9'));
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
