/**
 * The closing demo of lab 10: a client with the learner's code talks to a real server (Apache ZooKeeper if it is
 * installed, otherwise Zoowalk). A proxy records the traffic and drops the connection at the worst moments.
 */
import { Buffer } from 'node:buffer';
import { connect } from '#10-client-cnxn/api/connect.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { LiveDiagram } from '../runner/live/live-diagram.node.js';
import { recordClientPackets } from '../runner/live/recording-proxy.node.js';

const isApache = peers.apacheServer.isInstalled();
const YOURS = 'your client';
const SERVER = isApache ? 'Apache server' : 'Zoowalk server';
/** The connection losses are deliberate, so their warnings are suppressed. */
const QUIET_WORLD = realWorld({ log: SILENT_LOG });

console.log(`\nRunning a client with your code against the ${SERVER} …`);
const diagram = new LiveDiagram();
await using server = isApache ? await startApacheServer() : await startZoowalkProcess();
/** Selects the packet to drop. Dropping it also closes the connection. */
let shouldDrop = (_packet: PacketEntry): boolean => false;
await using proxy = await recordClientPackets({ from: YOURS, to: SERVER, port: server.port }, (packet) => {
  const isDropped = shouldDrop(packet);
  diagram.message(packet.from, packet.to, packet.text, isDropped);
  if (isDropped) proxy.closeConnections();
});

diagram.section('Your client connects');
const client = await connect(QUIET_WORLD, `127.0.0.1:${proxy.port}`, { retryDelayMs: 100 });
const otherClient = await connect(QUIET_WORLD, `127.0.0.1:${server.port}`);
await otherClient.create('/payout', '3');

/** Creates a node while a packet is dropped, and then checks whether the node exists. */
async function createOrder(path: string, lost: typeof shouldDrop): Promise<void> {
  shouldDrop = lost;
  const outcome = await client.create(path).then(
    () => 'done',
    (error: unknown) => (error instanceof OperationError ? error.outcome : String(error)),
  );
  shouldDrop = () => false;
  diagram.event(YOURS, `reports the outcome: ${outcome}`);
  await client.until('connected');
  diagram.event(YOURS, `checks: the node ${(await client.exists(path)) ? 'exists' : 'does not exist'}`);
}

diagram.section('The connection drops before the server receives order 17');
await createOrder('/payout/order-17', ({ to, text }) => to === SERVER && text.startsWith('create'));
diagram.section('The connection drops before your client receives the reply for order 18');
await createOrder('/payout/order-18', ({ from }) => from === SERVER);

diagram.section('The connection stays down while another client changes a watched node');
const changed = new Promise<void>((resolve) => {
  const watch = ({ type }: { readonly type: string }): void => {
    if (type === 'NodeDataChanged') resolve();
  };
  void client.getData('/payout', { watch }).then(async () => {
    shouldDrop = () => true;
    proxy.closeConnections();
    await otherClient.setData('/payout', '4');
    diagram.event(SERVER, 'another client writes 4 to /payout');
    shouldDrop = () => false;
  });
});
await changed;
const { data } = await client.getData('/payout');
diagram.event(YOURS, `gets the watch event and reads ${Buffer.from(data ?? []).toString()}`);
console.log(['', ...diagram.lines(), ''].join('\n'));
process.exit(0);
