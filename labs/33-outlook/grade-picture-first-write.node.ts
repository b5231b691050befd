/** The demo of step 1: a write from the shell arrives on three real servers that run your Zab. */
import { RealEnsemble } from '../runner/live/real-ensemble.node.js';

const [PATH, VALUE] = ['/hello', 'replicated'];

await using zoo = await RealEnsemble.plan({ learnerId: 3, isLearnerOnAll: true });
console.log('\nThree real servers start, each with your Zab …');

try {
  zoo.section('Servers 1 and 3 start, and elect a leader');
  await zoo.start(1, 3);
  zoo.section('Server 2 joins');
  await zoo.start(2);
  zoo.section('A shell opens a session, writes, and closes the session: three transactions');
  await zoo.shell(1, 'create', PATH, VALUE);
} finally {
  console.log(['', ...zoo.lines(), ''].join('\n'));
}
for (const id of [1, 2, 3]) {
  const value = await zoo.shell(id, 'get', PATH);
  console.log(`  get ${PATH} on server ${id}: ${value}`);
  if (value !== VALUE) throw new Error(`Server ${id} should have "${VALUE}"`);
}
console.log('\nYour write has arrived on all three. To type your own: npm run lab capstone serve\n');
process.exit(0);
