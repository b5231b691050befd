/** A worker process for the opening demo. It pays all of tonight's orders without any coordination. */
import { setTimeout } from 'node:timers/promises';

const PAYMENT_MS = 500;

for (const order of [1, 2, 3]) {
  console.log(`pays order ${order}`);
  await setTimeout(PAYMENT_MS);
}
