/**
 * The final diagram of lab 21: a lock passes between a client that runs the learner's file and a second client. It uses
 * kazoo and Apache's server if they are installed, and Zoowalk's client and server otherwise.
 */
import { setTimeout } from 'node:timers/promises';
import { connect } from '#10-client-cnxn/api/connect.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { LiveDiagram } from '../runner/live/live-diagram.node.js';
import { recordClientPackets } from '../runner/live/recording-proxy.node.js';

const PATH = '/payout/lock';
const usesApacheServer = peers.apacheServer.isInstalled();
const SERVER = usesApacheServer ? "Apache's server" : 'our server';
const YOURS = 'your client';
const OTHER = peers.kazoo.isInstalled() ? 'kazoo' : 'another client';
/** The demo breaks a connection on purpose, so suppress the warnings. */
const QUIET_WORLD = realWorld({ log: SILENT_LOG });

/** Acquires the lock, reports it, and releases it on command. */
const KAZOO_PROGRAM = `
from kazoo.recipe.lock import Lock
lock = Lock(client, '${PATH}', extra_lock_patterns=['-lock-'])
lock.acquire()
say('has it')
sys.stdin.readline()
lock.release()
`;

console.log(`\nPassing your lock between your client and ${OTHER}, on ${SERVER} …`);
const diagram = new LiveDiagram();
await using server = usesApacheServer ? await startApacheServer() : await startZoowalkProcess();
await using proxy = await recordClientPackets({ from: YOURS, to: SERVER, port: server.port }, ({ from, to, text }) =>
  diagram.message(from, to, abbreviateIds(text)),
);

const client = await connect(QUIET_WORLD, `127.0.0.1:${proxy.port}`, { retryDelayMs: 100 });
const observer = await connect(QUIET_WORLD, `127.0.0.1:${server.port}`);
const mutex = new Mutex(client, PATH, YOURS);

diagram.section('You acquire the lock');
const lock = await mutex.acquire();
diagram.event(YOURS, `acquires the lock, token ${lock.token}`);

diagram.section(`${OTHER} waits for the lock, and you release it`);
const other = await startOther();
await waitForContenders(2);
await lock.release();
await other.acquired;
diagram.event(OTHER, 'acquires the lock');

diagram.section(`Now you wait for ${OTHER}`);
const waiting = mutex.acquire();
await waitForContenders(2);
// Long enough for your client's wait to show up in the diagram.
await setTimeout(500);
diagram.event(OTHER, 'releases the lock');
other.release();
const again = await waiting;
diagram.event(YOURS, `acquires the lock, token ${again.token}`);

diagram.section('Your connection breaks');
const { signal } = again;
const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
proxy.closeConnections();
await aborted;
diagram.event(YOURS, 'is notified that the lock may be lost');
await again.release();
console.log(['', ...diagram.lines(), ''].join('\n'));
process.exit(0);

async function startOther(): Promise<{ readonly acquired: Promise<unknown>; release(): void }> {
  if (peers.kazoo.isInstalled()) {
    const kazoo = spawnKazoo(server.port, KAZOO_PROGRAM);
    return { acquired: kazoo.waitFor(/has it\n/), release: () => kazoo.sendLine('let it go') };
  }
  const held = new Mutex(await connect(QUIET_WORLD, `127.0.0.1:${server.port}`), PATH).acquire();
  return { acquired: held, release: () => void held.then((one) => one.release()) };
}

/** Waits until the lock has `count` contenders. */
async function waitForContenders(count: number): Promise<void> {
  for await (const _ of observer.changes(PATH, { recursive: true })) {
    if ((await observer.getChildren(PATH)).children.length === count) return;
  }
}

/** Abbreviates the random IDs in Zoowalk's and kazoo's node names. */
function abbreviateIds(text: string): string {
  return abbreviateProtectedNames(text).replaceAll(/[0-9a-f]{32}/g, '…');
}
