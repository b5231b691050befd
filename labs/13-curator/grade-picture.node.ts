/**
 * The last picture of lab 13: a cache with the learner's file in it, and a server of Apache ZooKeeper, where it is installed,
 * else one of ours. The connection between them breaks, and somebody changes the tree meanwhile.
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
const SERVER = isApaches ? "Apache's server" : 'our server';
/** Connections break here, and nobody needs to be warned of it. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });

console.log(`\nA cache with your file in it, and ${SERVER} …`);
const picture = new LiveDiagram();
await using server = isApaches ? await startApacheServer() : await startZoowalkProcess();
await using overheard = new RecordingProxy();
const { entries } = new Transcript(overheard, RECORDED_PORT);
let drawn = 0;
/** Nothing gets through then, and each try ends the connection. */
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

/** Draws what is told, until all of this was. */
async function untilTold(...texts: readonly string[]): Promise<void> {
  const awaited = new Set(texts);
  while (awaited.size > 0) {
    const { value: change } = await changes.next();
    if (!change) throw new Error(`the cache has ended, and has not told "${[...awaited].join('", "')}"`);
    const text = change.type === 'initialized' ? change.type : `${change.type} ${change.path}`;
    picture.event(YOURS, `tells: ${text}`);
    awaited.delete(text);
  }
}
await untilTold('initialized');

picture.section('Somebody writes into /payout/w1');
await somebody.setData('/payout/w1', 'order-17');
await untilTold('changed /payout/w1');

picture.section('The connection breaks, and does not come back until w2 has been replaced, and w1 has an order');
isAway = true;
overheard.closeConnections();
await client.until('suspended');
await somebody.delete('/payout/w2');
await somebody.create('/payout/w2');
await somebody.create('/payout/w1/order-18');
picture.event(SERVER, 'has another /payout/w2, and /payout/w1/order-18');
isAway = false;
await untilTold('added /payout/w2', 'added /payout/w1/order-18');
console.log(['', ...picture.lines(), ''].join('\n'));
process.exit(0);
