/**
 * Clients that pipeline one write and many large reads, and do not read the replies. The server must apply back-pressure:
 * buffering all replies would take 2 GB, far more than the RSS limit.
 */
import { Buffer } from 'node:buffer';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { FaultContext } from '#tests/faults/fault-context.js';
import { LARGE_NODE_BYTES, RECOVERY_LIMIT_MS } from '#tests/faults/limits.js';
import { CLIENT_OPTIONS } from '#tests/faults/recorded-clients.node.js';
import { Violation, waitUntilResolved } from '#tests/faults/violation.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

const READERS = 10;
const READS = 200;
const UNREAD_MS = 1000;

interface Reader {
  readonly client: ZooKeeper;
  /** Blocking the replies in this proxy is how the client stops reading. */
  readonly proxy: TcpProxy;
}

export async function readSlowly({ ensemble }: FaultContext, id: number): Promise<void> {
  const { clientPort } = ensemble.servers.member(id);
  const owner = await openReader(clientPort);
  const readers = await Promise.all(Array.from({ length: READERS }, () => openReader(clientPort)));
  try {
    const mode = CreateMode.ephemeralSequential;
    const large = await owner.client.create('/large-', Buffer.alloc(LARGE_NODE_BYTES), { mode });
    const counter = await owner.client.create('/counter-', '', { mode });
    const replyCounts = readers.map((reader) => sendWithoutReading(reader, counter, large));
    await waitUntilResolved('the-fault-takes-effect', RECOVERY_LIMIT_MS, async () => {
      if (ensemble.violation) throw ensemble.violation;
      const writes = (await owner.client.exists(counter))?.version;
      return writes === READERS ? null : `server ${id} has applied ${writes} of the ${READERS} slow readers' writes`;
    });
    await sleep(UNREAD_MS);
    readers[0]?.proxy.heal();
    const replies = await replyCounts[0];
    if (replies === READS) return;
    const details = `a client of server ${id} that resumed reading received ${replies} of ${READS} replies`;
    throw new Violation('a-slow-reader-gets-every-reply', details);
  } finally {
    await Promise.all([owner, ...readers].map(closeReader));
  }
}

/** The client is not recorded, to keep the large replies out of the history. */
async function openReader(port: number): Promise<Reader> {
  const proxy = await TcpProxy.open(port);
  const client = await connect(`127.0.0.1:${proxy.port}`, { ...CLIENT_OPTIONS, sessionTimeoutMs: RECOVERY_LIMIT_MS });
  return { client, proxy };
}

/** @returns how many of the reads eventually succeeded */
async function sendWithoutReading({ client, proxy }: Reader, counter: string, large: string): Promise<number> {
  proxy.block('fromTarget');
  const write = client.setData(counter, '');
  let replies = 0;
  const reads = Array.from({ length: READS }, () => client.getData(large).then(() => replies++));
  await Promise.allSettled([write, ...reads]);
  return replies;
}

/** Discards the unread replies by dropping the connection, and closes the session over a new one. */
async function closeReader({ client, proxy }: Reader): Promise<void> {
  proxy.acceptAndDrop();
  proxy.heal();
  await client.sync().catch(() => {});
  await client.close();
  await proxy[Symbol.asyncDispose]();
}
