/** Every fault that the test can inject, by name. "Short" and "long" are relative to `syncLimit`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { waitForMajorityWithout } from '#tests/faults/availability.node.js';
import type { Fault, FaultContext } from '#tests/faults/fault-context.js';
import { SERVER_IDS } from '#tests/faults/faulty-ensemble.node.js';
import { RECOVERY_LIMIT_MS, SYNC_LIMIT_MS, TICK_MS } from '#tests/faults/limits.js';
import { readSlowly } from '#tests/faults/slow-readers.node.js';
import {
  expectSessionsToSurvive,
  hangFollowerDisk,
  stallFsync,
  stallLeaderFsyncAfterQuickWrites,
} from '#tests/faults/stalls.node.js';
import { waitUntilResolved } from '#tests/faults/violation.node.js';

/** Long enough for every timeout that is based on `syncLimit` to fire. */
const BEYOND_SYNC_LIMIT_MS = SYNC_LIMIT_MS + 2 * TICK_MS;

export const FAULTS = {
  'kill-leader': {
    summary: 'kill -9, restart after failover',
    inject: (context) => kill(context, context.leader),
  },
  'kill-follower': {
    summary: 'kill -9, restart',
    inject: (context) => kill(context, context.follower),
  },
  'kill-all': {
    summary: 'kill -9 of all servers at once, restart',
    inject: ({ ensemble }) => ensemble.kill(...SERVER_IDS),
  },
  'pause-leader-short': {
    summary: 'SIGSTOP; sessions on the followers must survive',
    inject: (context) =>
      expectSessionsToSurvive(context, context.leader, () => context.ensemble.servers.pause(context.leader)),
  },
  'pause-leader-long': {
    summary: 'SIGSTOP until failover',
    async inject(context) {
      await context.ensemble.servers.pause(context.leader);
      await waitForMajorityWithout(context, context.leader);
    },
  },
  'pause-follower': {
    summary: 'SIGSTOP for a random time',
    async inject(context) {
      await context.ensemble.servers.pause(context.follower);
      await Promise.all([waitForMajorityWithout(context, context.follower), holdRandomly(context)]);
    },
  },
  'partition-leader': {
    summary: 'silent partition until failover',
    async inject(context) {
      await isolate(context, context.leader);
      await waitForMajorityWithout(context, context.leader);
    },
  },
  'partition-follower': {
    summary: 'silent partition for a random time',
    async inject(context) {
      await isolate(context, context.follower);
      await Promise.all([waitForMajorityWithout(context, context.follower), holdRandomly(context)]);
    },
  },
  'partition-one-way': {
    summary: 'a server can only send, or only receive',
    // No availability check: a server that sends votes but receives none can win elections that it cannot complete.
    async inject(context) {
      const { ensemble, random, leader, follower } = context;
      const id = random.withProbability(0.5) ? leader : follower;
      const block = random.withProbability(0.5) ? 'blockInbound' : 'blockOutbound';
      context.clients.note(`${block} of server ${id}`);
      await injectNetworkFault(context, () => ensemble.network[block](id));
      await sleep(BEYOND_SYNC_LIMIT_MS);
    },
  },
  'accept-and-drop': {
    summary: 'proxies accept quorum connections and drop them',
    async inject(context) {
      await injectNetworkFault(context, () => context.ensemble.network.dropQuorumConnections());
      await sleep(context.random.betweenMs([TICK_MS, 3 * TICK_MS]));
    },
  },
  'fsync-leader-short': {
    summary: 'stalled fsync; sessions on the followers must survive',
    inject: (context) =>
      expectSessionsToSurvive(context, context.leader, () => stallLeaderFsyncAfterQuickWrites(context)),
  },
  'fsync-leader-long': {
    summary: 'stalled fsync for longer than syncLimit',
    async inject(context) {
      await stallFsync(context, context.leader);
      await sleep(BEYOND_SYNC_LIMIT_MS);
    },
  },
  'fsync-follower-short': {
    summary: 'stalled fsync; the other servers must accept writes',
    async inject(context) {
      await stallFsync(context, context.follower);
      await Promise.all([waitForMajorityWithout(context, context.follower), sleep(2 * TICK_MS)]);
    },
  },
  'fsync-follower-long': {
    summary: 'hung disk; the leader must drop the follower',
    async inject(context) {
      await hangFollowerDisk(context);
      await waitForMajorityWithout(context, context.follower);
    },
  },
  'slow-readers-leader': {
    summary: 'ten clients leave 200 MB of replies unread each',
    inject: (context) => readSlowly(context, context.leader),
  },
  'slow-readers-follower': {
    summary: 'ten clients leave 200 MB of replies unread each',
    inject: (context) => readSlowly(context, context.follower),
  },
} as const satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

export const FAULT_NAMES = Object.keys(FAULTS) as readonly FaultName[];

async function kill(context: FaultContext, id: number): Promise<void> {
  await context.ensemble.kill(id);
  await waitForMajorityWithout(context, id);
}

function isolate(context: FaultContext, id: number): Promise<void> {
  return injectNetworkFault(context, () => {
    context.ensemble.network.blockInbound(id);
    context.ensemble.network.blockOutbound(id);
  });
}

/** Starts a network fault, and waits until it has affected traffic. */
function injectNetworkFault({ ensemble: { network } }: FaultContext, start: () => void): Promise<void> {
  const before = network.interferences;
  start();
  return waitUntilResolved('the-fault-takes-effect', RECOVERY_LIMIT_MS, () =>
    network.interferences > before ? null : 'no traffic has reached the faulty proxies',
  );
}

const holdRandomly = ({ random }: FaultContext): Promise<void> =>
  sleep(random.betweenMs([TICK_MS, BEYOND_SYNC_LIMIT_MS]));
