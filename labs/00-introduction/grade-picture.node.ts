/**
 * The closing demo of lab 0: three worker processes run the learner's file against a real server. In a terminal, the
 * user can kill the leader repeatedly. Without a terminal, the demo kills it once.
 */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { NPM_SUFFIX } from '#runtime/node/typed-commands.node.js';
import { paint, printLine, startWorker } from './grade-workers.node.js';

const SESSION_TIMEOUT_MS = 2000;
/** The number of payments to show before and after the leader is killed. */
const PAYMENTS = 3;

const workers = new Map<string, ChildProcess>();
const payments = new EventEmitter<{ payment: [] }>();
/** The worker that paid most recently; empty before the first payment. */
let payer = '';

await using server = await startServer({ quiet: true, config: { tickTime: SESSION_TIMEOUT_MS / 2 } });
const client = await connect(server.connectString);
await client.create('/payout');
await client.create('/payout/paid', '0');

console.log(`\n${paint.bold('Live demo')}: a real server, and three worker processes running your code.`);
if (process.stdin.isTTY) {
  console.log(`
Press Enter to kill the leader, or type q and Enter to quit. To see which worker
is the leader, run this in another terminal:
  npm${NPM_SUFFIX} run cli -- -server ${server.connectString} get /payout/leader`);
}
console.log();
for (const name of ['w1', 'w2', 'w3']) start(name);
await (process.stdin.isTTY ? killOnEnter() : killOnce());
for (const worker of workers.values()) worker.kill('SIGKILL');
await client.close();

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

/** Kills the leader with SIGKILL, so that it cannot close its session, and restarts it once another worker has paid. */
async function killPayer(): Promise<void> {
  if (payer === '') await once(payments, 'payment');
  const name = payer;
  const worker = workers.get(name) as ChildProcess;
  const ended = once(worker, 'close');
  worker.kill('SIGKILL');
  await ended;
  printLine(name, paint.bad(`is killed. Its session will expire in about ${SESSION_TIMEOUT_MS / 1000} s.`));
  await once(payments, 'payment');
  printLine(name, 'restarted, and is waiting for leadership');
  start(name);
}
