/**
 * The closing demo of lab 13: a cache with the learner's code follows a real server (Apache ZooKeeper if it is
 * installed, otherwise Zoowalk). The connection drops, and another client changes the tree in the meantime.
 */

import { connect } from '#10-client-cnxn/connect.js';
import { openCache } from '#13-curator/tree-cache.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { isPing, type PacketEntry, Transcript } from '#simulator/cluster/server/transcript.js';
import { startApacheServer } from '#testing/peers/apache-server.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { startZoowalkProcess } from '#testing/processes/zoowalk-process.node.js';
import { LiveDiagram } from '../runner/live/live-diagram.node.js';
import { RECORDED_PORT, RecordingProxy } from '../runner/live/recording-proxy.node.js';

const isApaches = peers.apacheServer.isInstalled();
const YOURS = 'your cache';
const SERVER = isApaches ? 'Apache server' : 'Zoowalk server';
/** The connection losses are deliberate, so their warnings are suppressed. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });

console.log(`\nRunning a cache with your code against the ${SERVER} …`);
const picture = new LiveDiagram();
await using server = isApaches ? await startApacheServer() : await startZoowalkProcess();
await using overheard = new RecordingProxy();
const { entries } = new Transcript(overheard, RECORDED_PORT);
let drawn = 0;
/** While true, the proxy closes the connection on any packet. */
let isAway = false;
overheard.onEvent(() => {
  const news = entries.slice(drawn).filter((entry): entry is PacketEntry => entry.kind === 'packet' && !isPing(entry));
  drawn = entries.length;
  if (isAway && news.length > 0) overheard.closeConnections();
  else for (const { from, to, text } of news) picture.message(from, to, text, false);
});

const port = await overheard.addRoute(YOURS, SERVER, server.port);
const somebody = await connect(QUIET_WORLD, `127.0.0.1:${server.port}`);
for (const path of ['/payout', '/payout/w1', '/payout/w2']) await somebody.create(path);

picture.section('Your cache is opened');
const client = await connect(QUIET_WORLD, `127.0.0.1:${port}`, { retryDelayMs: 100 });
const cache = await openCache(client, '/payout');
const changes = cache.changes();

/** Adds the cache's changes to the diagram until all of the given ones have been emitted. */
async function untilTold(...texts: readonly string[]): Promise<void> {
  const awaited = new Set(texts);
  while (awaited.size > 0) {
    const { value: change } = await changes.next();
    if (!change) throw new Error(`the cache stopped before emitting "${[...awaited].join('", "')}"`);
    const text = change.type === 'initialized' ? change.type : `${change.type} ${change.path}`;
    picture.event(YOURS, `emits: ${text}`);
    awaited.delete(text);
  }
}
await untilTold('initialized');

picture.section('Another client writes to /payout/w1');
await somebody.setData('/payout/w1', 'order-17');
await untilTold('changed /payout/w1');

picture.section('The connection stays down while w2 is recreated and w1 gets an order');
isAway = true;
overheard.closeConnections();
await client.until('suspended');
await somebody.delete('/payout/w2');
await somebody.create('/payout/w2');
await somebody.create('/payout/w1/order-18');
picture.event(SERVER, 'has a new /payout/w2 and /payout/w1/order-18');
isAway = false;
await untilTold('added /payout/w2', 'added /payout/w1/order-18');
console.log(['', ...picture.lines(), ''].join('\n'));
process.exit(0);
