/** A worker process for the closing demo. It runs the learner's file and keeps the order counter in ZooKeeper. */
import { setTimeout } from 'node:timers/promises';
import { PayoutWorker } from '#00-introduction/payout-worker.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';

const PAYMENT_MS = 700;
const PAID = '/payout/paid';

const [name = '', server = '', sessionTimeoutMs = ''] = process.argv.slice(2);
const zoo = await connect(server, { sessionTimeoutMs: Number(sessionTimeoutMs) });
// A worker that loses leadership rejoins the election.
while (zoo.status === 'connected') await new PayoutWorker(name, zoo).run(pay);
await zoo.close();

async function pay(): Promise<void> {
  const { data, stat } = await zoo.getData(PAID);
  const order = Number(data) + 1;
  await zoo.setData(PAID, String(order), stat.version);
  console.log(`pays order ${order}`);
  await setTimeout(PAYMENT_MS);
}
