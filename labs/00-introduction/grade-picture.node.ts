/**
 * The last picture of lab 0: three programs with the learner's file in them, and a real server. Who sits at a terminal kills
 * the leader, as often as they like; without a terminal it is killed once.
 */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { connect } from '#10-client-cnxn/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { paint, say, startWorker } from './grade-workers.node.js';

const SESSION_TIMEOUT_MS = 2000;
/** So many payments are seen, before the leader is killed and after. */
const PAYMENTS = 3;

const workers = new Map<string, ChildProcess>();
const payments = new EventEmitter<{ payment: [] }>();
/** Who has paid last; empty before the first payment. */
let payer = '';

await using server = await startServer({ quiet: true, config: { tickTime: SESSION_TIMEOUT_MS / 2 } });
const client = await connect(server.connectString);
await client.create('/payout');
await client.create('/payout/paid', '0');

console.log(`\n${paint.bold('Now for real')}: a server, and three programs with your file in them.`);
if (process.stdin.isTTY) {
  console.log(`
Press Enter to kill the one that pays; q and Enter ends it. Who leads? Ask from
another terminal:
  npm run cli -- -server ${server.connectString} get /payout/leader`);
}
console.log();
for (const name of ['w1', 'w2', 'w3']) start(name);
await (process.stdin.isTTY ? killOnEnter() : killOnce());
for (const worker of workers.values()) worker.kill('SIGKILL');
await client.close();
console.log('\nThat was the first lab. The others: npm run lab\n');

function start(name: string): void {
  const worker = startWorker('grade-worker.node.ts', name, [server.connectString, String(SESSION_TIMEOUT_MS)], () => {
    payer = name;
    payments.emit('payment');
  });
  workers.set(name, worker);
}

async function killOnEnter(): Promise<void> {
  const lines = createInterface({ input: process.stdin });
  for await (const line of lines) {
    if (line.trim() === 'q') break;
    await killPayer();
  }
  lines.close();
}

async function killOnce(): Promise<void> {
  for (let seen = 0; seen < PAYMENTS; seen++) await once(payments, 'payment');
  await killPayer();
  for (let seen = 1; seen < PAYMENTS; seen++) await once(payments, 'payment');
}

/** With `kill -9`: it can tell nobody. It comes back when another one has made its first payment. */
async function killPayer(): Promise<void> {
  if (payer === '') await once(payments, 'payment');
  const name = payer;
  const worker = workers.get(name) as ChildProcess;
  const ended = once(worker, 'close');
  worker.kill('SIGKILL');
  await ended;
  say(name, paint.bad(`is killed. The server waits ${SESSION_TIMEOUT_MS / 1000} s for a sign of life from it.`));
  await once(payments, 'payment');
  say(name, 'is back, and waits');
  start(name);
}
