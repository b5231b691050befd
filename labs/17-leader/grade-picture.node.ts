/**
 * The demo of lab 17: your server leads two of Apache's (or ours, if it is not installed), and its commits survive it.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 3;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nYour file leads ${zoo.nameOf(1)} and ${zoo.nameOf(2)} …`);

zoo.section('Your server and server 1 start. Their logs are equal, so your higher id wins');
await zoo.start(1, YOURS);
zoo.section('A client of server 1 writes');
await zoo.request(1, 'create /payout', (client) => client.create('/payout', 'batch=7'));
zoo.section('Server 2 joins');
await zoo.start(2);
zoo.section('Server 1 is killed. Your server and server 2 are still a quorum');
await zoo.kill(1);
await zoo.request(2, 'set /payout to batch=8', (client) => client.setData('/payout', 'batch=8'));
zoo.section('Server 1 restarts, and your server is killed');
await zoo.start(1);
await zoo.kill(YOURS);
await zoo.waitForLeader();
await zoo.request(1, 'get /payout', async (client) => {
  await client.sync('/payout');
  return String((await client.getData('/payout')).data);
});
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
