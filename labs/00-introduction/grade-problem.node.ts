/** The opening demo of lab 0, which shows the problem: three uncoordinated workers pay the same orders. */
import { once } from 'node:events';
import { paint, startWorker } from './grade-workers.node.js';

console.log(`\n${paint.bold("Tonight's payout")}: three workers have the same orders, in case one fails.\n`);
const workers = ['w1', 'w2', 'w3'].map((name) => startWorker('grade-worker-alone.node.ts', name));
await Promise.all(workers.map((worker) => once(worker, 'close')));
console.log('\nEvery order was paid three times. Write ten lines, and only one worker will pay.');
