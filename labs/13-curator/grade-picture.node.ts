/**
 * The closing demo of lab 13: a cache with the learner's code follows a real server (Apache ZooKeeper if it is
 * installed, otherwise Zoowalk). The connection drops, and another client changes the tree in the meantime.
 */

import { connect } from '#10-client-cnxn/api/connect.js';
import { openCache } from '#13-curator/tree-cache.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { LiveDiagram } from '../runner/live/live-diagram.node.js';
import { recordClientPackets } from '../runner/live/recording-proxy.node.js';

const isApache = peers.apacheServer.isInstalled();
const YOURS = 'your cache';
const SERVER = isApache ? 'Apache server' : 'Zoowalk server';
/** The connection losses are deliberate, so their warnings are suppressed. */
const QUIET_WORLD = realWorld({ log: SILENT_LOG });

console.log(`\nRunning a cache with your code against the ${SERVER} …`);
const diagram = new LiveDiagram();
await using server = isApache ? await startApacheServer() : await startZoowalkProcess();
/** While true, the proxy closes the connection on any packet. */
let isPartitioned = false;
await using proxy = await recordClientPackets({ from: YOURS, to: SERVER, port: server.port }, ({ from, to, text }) => {
  if (isPartitioned) proxy.closeConnections();
  else diagram.message(from, to, text);
});

const otherClient = await connect(QUIET_WORLD, `127.0.0.1:${server.port}`);
for (const path of ['/payout', '/payout/w1', '/payout/w2']) await otherClient.create(path);

diagram.section('Your cache is opened');
const client = await connect(QUIET_WORLD, `127.0.0.1:${proxy.port}`, { retryDelayMs: 100 });
const cache = await openCache(client, '/payout');
const changes = cache.changes();

/** Adds the cache's changes to the diagram until all of the given ones have been emitted. */
async function waitForChanges(...texts: readonly string[]): Promise<void> {
  const awaited = new Set(texts);
  while (awaited.size > 0) {
    const { value: change } = await changes.next();
    if (!change) throw new Error(`the cache stopped before emitting "${[...awaited].join('", "')}"`);
    const text = change.type === 'initialized' ? change.type : `${change.type} ${change.path}`;
    diagram.event(YOURS, `emits: ${text}`);
    awaited.delete(text);
  }
}
await waitForChanges('initialized');

diagram.section('Another client writes to /payout/w1');
await otherClient.setData('/payout/w1', 'order-17');
await waitForChanges('changed /payout/w1');

diagram.section('The connection stays down while w2 is recreated and w1 gets an order');
isPartitioned = true;
proxy.closeConnections();
await client.until('suspended');
await otherClient.delete('/payout/w2');
await otherClient.create('/payout/w2');
await otherClient.create('/payout/w1/order-18');
diagram.event(SERVER, 'has a new /payout/w2 and /payout/w1/order-18');
isPartitioned = false;
await waitForChanges('added /payout/w2', 'added /payout/w1/order-18');
console.log(['', ...diagram.lines(), ''].join('\n'));
process.exit(0);
