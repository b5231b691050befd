/**
 * The last picture of lab 10: a client with the learner's file in it, and a server of Apache ZooKeeper, where it is installed,
 * else one of ours. Between them is somebody who listens, and breaks the connection at the worst moments.
 */
import { Buffer } from 'node:buffer';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { connect } from '#10-client-cnxn/connect.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { isPing, type PacketEntry, Transcript } from '#simulator/cluster/server/transcript.js';
import { startApacheServer } from '#testing/peers/apache-server.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { startZoowalkProcess } from '#testing/processes/zoowalk-process.node.js';
import { LiveDiagram } from '../runner/live/live-diagram.node.js';
import { RECORDED_PORT, RecordingProxy } from '../runner/live/recording-proxy.node.js';

const isApaches = peers.apacheServer.isInstalled();
const YOURS = 'your client';
const SERVER = isApaches ? "Apache's server" : 'our server';
/** Connections break here, and nobody needs to be warned of it. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });

console.log(`\nA client with your file in it, and ${SERVER} …`);
const picture = new LiveDiagram();
await using server = isApaches ? await startApacheServer() : await startZoowalkProcess();
await using overheard = new RecordingProxy();
const { entries } = new Transcript(overheard, RECORDED_PORT);
let drawn = 0;
/** Which packet does not arrive, and ends the connection. */
let isLost = (_packet: PacketEntry): boolean => false;
overheard.onEvent(() => {
  const news = entries.slice(drawn);
  drawn = entries.length;
  for (const entry of news) {
    if (entry.kind !== 'packet' || isPing(entry)) continue;
    const breaks = isLost(entry);
    picture.message(entry.from, entry.to, entry.text, breaks);
    if (breaks) overheard.closeConnections();
  }
});

const port = await overheard.addRoute(YOURS, SERVER, server.port);
picture.section('Your client connects');
const client = await connect(QUIET_WORLD, `127.0.0.1:${port}`, { retryDelayMs: 100 });
const somebody = await connect(QUIET_WORLD, `127.0.0.1:${server.port}`);
await somebody.create('/payout', '3');

/** Creates a node, hears that nobody knows, and looks. */
async function order(path: string, lost: typeof isLost): Promise<void> {
  isLost = lost;
  const told = await client.create(path).then(
    () => 'done',
    (error: unknown) => (error instanceof OperationError ? error.outcome : String(error)),
  );
  isLost = () => false;
  picture.event(YOURS, `tells its program: ${told}`);
  await client.until('connected');
  picture.event(YOURS, `has looked: it is ${(await client.exists(path)) ? '' : 'not '}there`);
}

picture.section('The connection breaks before the server has heard of order 17');
await order('/payout/order-17', ({ to, text }) => to === SERVER && text.startsWith('create'));
picture.section('It breaks before your client has heard of order 18');
await order('/payout/order-18', ({ from }) => from === SERVER);

picture.section('It breaks, and does not come back until somebody has changed what your client watches');
const changed = new Promise<void>((resolve) => {
  const watch = ({ type }: { readonly type: string }): void => {
    if (type === 'NodeDataChanged') resolve();
  };
  void client.getData('/payout', { watch }).then(async () => {
    isLost = () => true;
    overheard.closeConnections();
    await somebody.setData('/payout', '4');
    picture.event(SERVER, 'somebody writes 4 into /payout');
    isLost = () => false;
  });
});
await changed;
const { data } = await client.getData('/payout');
picture.event(YOURS, `has been told, and reads ${Buffer.from(data ?? []).toString()}`);
console.log(['', ...picture.lines(), ''].join('\n'));
process.exit(0);
