/**
 * The demo of lab 29: your server starts an epoch with one of Apache's (or ours, if it is not installed), and later
 * joins another leader's epoch.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 2;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nRunning your file with ${zoo.nameOf(1)} and ${zoo.nameOf(3)} …`);

zoo.section('Your server and server 1 start. Yours has the higher id and proposes an epoch');
await zoo.start(1, YOURS);
zoo.section('Server 3 joins with the same handshake');
await zoo.start(3);
zoo.section('Your server is killed, and the others start a new epoch');
await zoo.kill(YOURS);
await zoo.waitForLeader();
zoo.section('Your server restarts and accepts that epoch');
await zoo.start(YOURS);
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
