/** Waits until servers accept writes. This is how the fault test observes failover and recovery. */
import { KeeperException } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import { type FaultyEnsemble, SERVER_IDS } from '#tests/faults/faulty-ensemble.node.js';
import { RECOVERY_LIMIT_MS } from '#tests/faults/limits.js';
import type { RecordedClients } from '#tests/faults/recorded-clients.node.js';
import { waitUntilResolved } from '#tests/faults/violation.node.js';

export interface Cluster {
  readonly ensemble: FaultyEnsemble;
  readonly clients: RecordedClients;
}

interface Recovered {
  readonly leader: number;
  /** A transaction that every server has applied. It is newer than every write acknowledged before the wait began. */
  readonly committed: Zxid;
}

const PROBE_TIMEOUT_MS = 10_000;

/**
 * Waits until every server accepts a write and the leader counts all its followers as synchronized.
 * @throws {Violation} (as a rejection) if this exceeds the recovery limit
 */
export async function waitForRecovery(cluster: Cluster): Promise<Recovered> {
  let recovered: Recovered | undefined;
  await waitUntilResolved('recovers-after-healing', RECOVERY_LIMIT_MS, async () => {
    const outcome = await probe(cluster, SERVER_IDS);
    if (typeof outcome === 'string') return outcome;
    const synced = await cluster.ensemble.metric(outcome.leader, 'zk_synced_followers');
    if (Number(synced) !== SERVER_IDS.length - 1)
      return `leader ${outcome.leader} reports zk_synced_followers ${synced}`;
    recovered = outcome;
    return null;
  });
  return recovered as Recovered;
}

/**
 * Waits until the other servers have elected a leader and accept writes.
 * @throws {Violation} (as a rejection) if this exceeds the recovery limit
 */
export function waitForMajorityWithout(cluster: Cluster, faulty: number): Promise<void> {
  const others = SERVER_IDS.filter((id) => id !== faulty);
  return waitUntilResolved('a-majority-stays-available', RECOVERY_LIMIT_MS, async () => {
    const outcome = await probe(cluster, others);
    return typeof outcome === 'string' ? outcome : null;
  });
}

/** Writes through each of the servers. @returns a description of the problem when one of them is unavailable */
async function probe({ ensemble, clients }: Cluster, ids: readonly number[]): Promise<Recovered | string> {
  if (ensemble.violation) throw ensemble.violation;
  const states = await Promise.all(ids.map((id) => ensemble.metric(id, 'zk_server_state')));
  const leader = ids[states.indexOf('leader')];
  if (leader === undefined || states.filter((state) => state === 'follower').length !== ids.length - 1) {
    return ids.map((id, i) => `server ${id} is ${states[i] ?? 'not serving'}`).join(', ');
  }
  const zxids: Zxid[] = [];
  for (const id of ids) {
    try {
      zxids.push(await writeThrough(clients, id));
    } catch (error) {
      if (!(error instanceof KeeperException || error instanceof ConnectError)) throw error;
      return `a write through server ${id} failed: ${error.message}`;
    }
  }
  // The servers were probed one after the other, so each has applied the first write.
  return { leader, committed: zxids[0] as Zxid };
}

async function writeThrough(clients: RecordedClients, id: number): Promise<Zxid> {
  const options = { sessionTimeoutMs: PROBE_TIMEOUT_MS, requestTimeoutMs: PROBE_TIMEOUT_MS };
  const client = await clients.connect('probe', [id], options);
  try {
    return (await client.setData('/', 'probe')).mzxid as Zxid;
  } finally {
    void client.close();
  }
}
