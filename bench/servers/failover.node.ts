/** Injects a fault into the leader of an ensemble, and measures the time until the next write is acknowledged. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { ProxiedNetwork } from '#tests/faults/proxied-network.node.js';
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import type { FailoverResult } from '../results.js';
import { type EnsembleKind, planEnsemble, startMembers } from './ensemble.node.js';

/**
 * A crash kills the leader's process, which closes its connections. A pause stops the process and leaves them open. In
 * a one-way partition, the leader can send to the other servers but receives nothing from them.
 */
export type LeaderFault = 'crash' | 'pause' | 'one-way';

type Client = Awaited<ReturnType<typeof connect>>;

/** Longer than a tick. */
const MIN_LEADER_UPTIME_MS = 2500;
/** Short, because the client's retry delay counts toward the measured failover time. */
const RETRY_DELAY_MS = 5;
/** A server that sends votes but receives none can win elections that it cannot complete, possibly forever. */
const FAILOVER_TIMEOUT_MS = 60_000;
const CLIENT_OPTIONS = {
  sessionTimeoutMs: 30_000,
  retryDelayMs: RETRY_DELAY_MS,
  log: { info() {}, warn() {}, error() {} },
};

export async function measureFailover(kind: EnsembleKind, voters: number, fault: LeaderFault): Promise<FailoverResult> {
  const ensemble = await planEnsemble({ voters, observers: 0 });
  const network = fault === 'one-way' ? await ProxiedNetwork.install(ensemble) : null;
  try {
    const leader = await startMembers(kind, ensemble);
    return await timeFault(ensemble, leader, async () => {
      if (network !== null) network.blockInbound(leader);
      else await (fault === 'crash' ? ensemble.kill(leader) : ensemble.pause(leader));
    });
  } finally {
    await ensemble[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  }
}

/**
 * Kills the leader of a running ensemble and leaves it down.
 * @returns milliseconds until the next acknowledged write
 * @throws {Error} (as a rejection) if no write is acknowledged within a minute
 */
export async function timeFailover(ensemble: EnsembleUnderTest, leader: number): Promise<number> {
  const { failoverMs, isTimedOut } = await timeFault(ensemble, leader, () => ensemble.kill(leader));
  if (isTimedOut) throw new Error(`no write succeeded within ${FAILOVER_TIMEOUT_MS / 1000} s of killing the leader`);
  return failoverMs;
}

async function timeFault(
  ensemble: EnsembleUnderTest,
  leader: number,
  inject: () => Promise<void>,
): Promise<FailoverResult> {
  const survivors = ensemble.connectStringOf(...[...ensemble.members.keys()].filter((id) => id !== leader));
  let client: Client = await connect(survivors, CLIENT_OPTIONS);
  const finished = new AbortController();
  const writeUntilAcknowledged = async (): Promise<void> => {
    while (!finished.signal.aborted) {
      const code = await errorCodeOf(client.setData('/bench', ''));
      if (code === ErrorCode.OK) return;
      // A long outage outlasts the session. If no server accepts a new one yet, the next iteration tries again.
      if (code === ErrorCode.SessionExpired && !finished.signal.aborted) {
        client = await connect(survivors, CLIENT_OPTIONS).catch(() => client);
      }
    }
  };
  try {
    if ((await client.exists('/bench')) === null) await client.create('/bench');
    // Servers delay the next election if they lose a leader that they have only just elected.
    await sleep(MIN_LEADER_UPTIME_MS);
    const startMs = performance.now();
    const injected = inject();
    const timeout = sleep(FAILOVER_TIMEOUT_MS, true, { signal: finished.signal });
    const isTimedOut = await Promise.race([writeUntilAcknowledged().then(() => false), timeout]);
    const failoverMs = performance.now() - startMs;
    await injected;
    return { failoverMs, isTimedOut };
  } finally {
    finished.abort();
    await client.close().catch(() => {});
  }
}

const errorCodeOf = (write: Promise<unknown>): Promise<number> =>
  write.then(
    () => ErrorCode.OK,
    (error) => {
      if (error instanceof KeeperException) return error.code;
      throw error;
    },
  );
