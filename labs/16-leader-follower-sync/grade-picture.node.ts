/**
 * The demo of lab 16: your server synchronizes one of Apache's (or ours, if it is not installed), and is then
 * synchronized itself.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 3;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nRunning your file with ${zoo.nameOf(1)} and ${zoo.nameOf(2)} …`);

zoo.section('Your server is elected');
await zoo.start(1, YOURS);
await zoo.request(YOURS, 'create /payout', (client) => client.create('/payout', 'batch=7'));
zoo.section('Server 2 joins with an empty disk');
await zoo.start(2);
zoo.section('Server 1 is down during a write');
await zoo.kill(1);
await zoo.request(YOURS, 'set /payout to batch=8', (client) => client.setData('/payout', 'batch=8'));
await zoo.start(1);
zoo.section('Your server is down during the next write');
await zoo.kill(YOURS);
await zoo.waitForLeader();
await zoo.request(1, 'set /payout to batch=9', (client) => client.setData('/payout', 'batch=9'));
await zoo.start(YOURS);
await zoo.request(YOURS, 'get /payout', async (client) => String((await client.getData('/payout')).data));
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
