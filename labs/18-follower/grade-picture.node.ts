/**
 * The demo of lab 18: your server follows one of Apache's (or ours, if it is not installed) and serves a client through
 * a failover.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 1;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nYour file follows ${zoo.nameOf(3)} …`);

zoo.section('Three servers start. Yours has the lowest id and becomes a follower');
await zoo.start(YOURS, 3);
await zoo.start(2);
zoo.section('Your client writes through the leader, then reads locally');
await zoo.request(YOURS, 'create /payout', (client) => client.create('/payout', 'batch=7'));
await zoo.request(YOURS, 'get /payout', async (client) => String((await client.getData('/payout')).data));
zoo.section('Another client writes at server 2. Your client calls sync before it reads');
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
