/**
 * The closing demo of lab 10: a client with the learner's code talks to a real server (Apache ZooKeeper if it is
 * installed, otherwise Zoowalk). A proxy records the traffic and drops the connection at the worst moments.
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
const SERVER = isApaches ? 'Apache server' : 'Zoowalk server';
/** The connection losses are deliberate, so their warnings are suppressed. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });

console.log(`\nRunning a client with your code against the ${SERVER} …`);
const picture = new LiveDiagram();
await using server = isApaches ? await startApacheServer() : await startZoowalkProcess();
await using overheard = new RecordingProxy();
const { entries } = new Transcript(overheard, RECORDED_PORT);
let drawn = 0;
/** Selects the packet to drop. Dropping it also closes the connection. */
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

/** Creates a node while a packet is dropped, and then checks whether the node exists. */
async function order(path: string, lost: typeof isLost): Promise<void> {
  isLost = lost;
  const told = await client.create(path).then(
    () => 'done',
    (error: unknown) => (error instanceof OperationError ? error.outcome : String(error)),
  );
  isLost = () => false;
  picture.event(YOURS, `reports the outcome: ${told}`);
  await client.until('connected');
  picture.event(YOURS, `checks: the node ${(await client.exists(path)) ? 'exists' : 'does not exist'}`);
}

picture.section('The connection drops before the server receives order 17');
await order('/payout/order-17', ({ to, text }) => to === SERVER && text.startsWith('create'));
picture.section('The connection drops before your client receives the reply for order 18');
await order('/payout/order-18', ({ from }) => from === SERVER);

picture.section('The connection stays down while another client changes a watched node');
const changed = new Promise<void>((resolve) => {
  const watch = ({ type }: { readonly type: string }): void => {
    if (type === 'NodeDataChanged') resolve();
  };
  void client.getData('/payout', { watch }).then(async () => {
    isLost = () => true;
    overheard.closeConnections();
    await somebody.setData('/payout', '4');
    picture.event(SERVER, 'another client writes 4 to /payout');
    isLost = () => false;
  });
});
await changed;
const { data } = await client.getData('/payout');
picture.event(YOURS, `gets the watch event and reads ${Buffer.from(data ?? []).toString()}`);
console.log(['', ...picture.lines(), ''].join('\n'));
process.exit(0);
