/**
 * The last picture of lab 29: the learner's server begins an epoch with a server of Apache ZooKeeper, where it is installed,
 * else with one of ours; and promises to take part in the next one, which has another leader.
 */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const YOURS = 2;

await using zoo = await RealEnsemble.plan({ learnerId: YOURS });
console.log(`\nYour file among ${zoo.nameOf(1)} and ${zoo.nameOf(3)} …`);

zoo.section('Yours and server 1 start. Yours has the greater number, and asks for a promise');
await zoo.start(1, YOURS);
zoo.section('Server 3 comes late, and goes the same way');
await zoo.start(3);
zoo.section('Yours is killed, and the others begin an epoch without it');
await zoo.kill(YOURS);
await zoo.waitForLeader();
zoo.section('Yours is back, and promises to take part in it');
await zoo.start(YOURS);
console.log(['', ...zoo.lines(), ''].join('\n'));
process.exit(0);
