/**
 * The demo of lab 19: your server observes three of Apache's (or ours, if it is not installed) and serves a client
 * through a failover.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 4;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS, observers: [YOURS] });
console.log('\nYour file runs in an observer. The packets between it and the other servers:');

zoo.section('Three voters elect a leader, and your observer joins');
await zoo.start(1, 2, 3);
await zoo.start(YOURS);
zoo.section('A client of server 1 writes. Your server gets an INFORM and sends no ACK');
await zoo.request(1, 'create /payout', (client) => client.create('/payout', 'batch=7'));
await zoo.request(YOURS, 'sync, and get /payout', async (client) => {
  await client.sync('/payout');
  return String((await client.getData('/payout')).data);
});
zoo.section('Your client writes');
await zoo.request(YOURS, 'set /payout to batch=8', (client) => client.setData('/payout', 'batch=8'));
zoo.section('The leader is killed. The other two voters elect a new one without you');
await zoo.kill(3);
await zoo.waitForLeader();
await zoo.request(YOURS, 'set /payout to batch=9', (client) => client.setData('/payout', 'batch=9'));
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
