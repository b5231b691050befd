/**
 * The final demo of lab 22: three workers generate IDs with the learner's file. It uses Apache's server if that is
 * installed, and Zoowalk's otherwise.
 */
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { parseSnowflake } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const WORKERS = ['w1', 'w2', 'w3'];
const IDS = 100_000;

const usesApacheServer = peers.apacheServer.isInstalled();
console.log(
  `\nRunning three workers with your file against ${usesApacheServer ? "Apache's server" : 'our server'} …\n`,
);
await using server = usesApacheServer ? await startApacheServer() : await startZoowalkProcess();
const address = `127.0.0.1:${server.port}`;
const clients = await Promise.all(WORKERS.map(() => connect(address)));

for (const [index, client] of clients.entries()) {
  const order = await new Sequence(client, '/payout/orders').next();
  const id = await new SnowflakeIds(client, '/payout/ids').next();
  const { timestamp, worker } = parseSnowflake(id);
  console.log(
    `  ${WORKERS[index]}  order ${String(order).padEnd(4)} payment ${id}, from worker ${worker} at ${timestamp.toISOString()}`,
  );
}

const generated = await Promise.all(
  clients.map(async (client) => {
    const ids = new SnowflakeIds(client, '/payout/ids');
    const workerIds: bigint[] = [];
    while (workerIds.length < IDS) workerIds.push(await ids.next());
    return workerIds;
  }),
);
const distinctCount = new Set(generated.flat()).size;
console.log(`\n  Each worker then generated ${IDS} payment IDs: ${distinctCount} distinct IDs in total.`);
// Every write takes the next zxid, so the difference counts the writes.
const [w1] = clients as [(typeof clients)[number]];
const { stat: first } = await w1.getData('/payout');
const { stat: last } = await w1.createWithStat('/payout/last');
console.log(`  The whole run cost ${last.czxid - first.czxid} writes.\n`);
await Promise.all(clients.map((client) => client.close()));
process.exit(0);
