/** Turns the options and features of a plan into the configuration of its servers and clients. */
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { FORWARDED_BUDGET_BYTES } from '#17-leader/health/learner-throttle.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import type { LeaderZooKeeperServer } from '#17-leader/leader-zookeeper-server.js';
import type { ClientProfile } from '#simulator/cluster/ensemble/client-workload.js';
import type { EnsemblePlan, Feature } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { SimulatedEnsemble, SimulatedEnsembleOptions } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';
import { DEFAULT_NETWORK, FAULTY_NETWORK, IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

/** Short, so that most faults outlast the servers' timeouts of a few ticks and have an effect. */
const TICK_MS = 500;
const OBSERVER_MASTER_PORT = 2191;
const NEW_SERVERS = 2;
const NETWORKS = { ideal: IDEAL_NETWORK, normal: DEFAULT_NETWORK, faulty: FAULTY_NETWORK };
/** Keeps many packets in flight, of which a crash loses a different number on each connection. */
const LONG_DISTANCE_MS = [1, 80] as const;
const MANY_FILES = { snapCount: 20, txnLogSizeLimitBytes: 2000 };

/** A learner that misses a few writes needs a snapshot, which takes two slices and several round trips. */
const LARGE_SNAPSHOTS = { server: { commitLogCount: 3, snapshotSizeFactor: -1 }, client: { ballastBytes: 0x4_0000 } };

/** A learner that misses a few writes gets a DIFF from the log. Reading all its files must fit into `initLimit`. */
const SLOW_READS = { server: { commitLogCount: 3, snapshotSizeFactor: 0 }, disk: { maxReadMs: 100 } };

/** Bursts of requests that exceed these limits and fill these TCP windows. */
const HEAVY_LOAD = {
  client: { maxConcurrentRequests: 24, valueBytes: 300 },
  server: { globalOutstandingLimit: 8, requestThrottleMaxRequests: 4 },
  network: { windowBytes: 2048 },
};

const LOG_DIRECTORY = '/log';
const MAX_METADATA_MS = 20;
const MAX_SKEW_MS = 60_000;
/** Several sectors, so that a power loss can tear an entry. */
const LARGE_VALUE_BYTES = 1500;

/** The features that only change settings. */
const SERVER_SETTINGS: Partial<Record<Feature, Partial<ServerConfig>>> = {
  'two disks': { dataLogDir: LOG_DIRECTORY },
  // The pause between two deletions lets a client change a node that the scan has chosen.
  'every kind of node': { extendedTypesEnabled: true, containerCheckIntervalMs: 200, containerMaxPerMinute: 200 },
  'unlisted closes': { closeSessionTxnEnabled: false },
  'throttled requests': { requestThrottleMaxRequests: 1, throttledOpWaitTimeMs: 2 },
  purges: { purgeIntervalMs: 700 },
  'compressed snapshots': { snapshotCompression: 'snappy' },
  'delayed flushes': { flushDelayMs: 30, maxBatchSize: 3 },
};

export const serverCountOf = ({ participants, observers, reconfig, features }: EnsemblePlan): number =>
  participants + observers + (reconfig && features.includes('new servers') ? NEW_SERVERS : 0);

export function ensembleOptionsOf(plan: EnsemblePlan): SimulatedEnsembleOptions {
  const { seed, participants, observers, reconfig } = plan;
  const has = (feature: Feature): boolean => plan.features.includes(feature);
  const random = new SeededRandom(seed).fork('setup');
  const voters = Array.from({ length: participants }, (_, index) => index + 1);
  const newServers = serverCountOf(plan) - participants - observers;
  return {
    seed,
    participants,
    observers,
    newServers,
    isStandalone: has('standalone'),
    // A new server would have to be in a group, and an oracle ignores weights.
    lines: has('weights') && newServers === 0 && !has('an oracle') ? randomWeights(random, voters) : [],
    ...(has('an oracle') && { oraclePick: 1 + random.integer(participants) }),
    network: {
      ...NETWORKS[plan.network],
      // A large value then arrives in parts.
      ...(has('small thresholds') && { windowBytes: 1024 }),
      ...(has('heavy load') && HEAVY_LOAD.network),
      ...(has('long distances') && { latencyMs: LONG_DISTANCE_MS }),
    },
    server: {
      tickTimeMs: TICK_MS,
      skipAcl: reconfig,
      readOnlyModeEnabled: has('read-only mode'),
      adminRateLimiterIntervalMs: 0,
      ...(plan.files === 'many' && MANY_FILES),
      ...(has('heavy load') && { ...HEAVY_LOAD.server, requestThrottleDropStale: random.withProbability(1 / 2) }),
      ...Object.assign({}, ...plan.features.map((feature) => SERVER_SETTINGS[feature])),
    },
    peer: {
      reconfigEnabled: reconfig,
      standaloneEnabled: !has('a single voter allowed'),
      // The simulated network has no TLS, so this only lets the leader promote an observer that the new quorum needs.
      sslQuorum: has('a single voter allowed'),
      localSessionsEnabled: has('local sessions'),
      localSessionsUpgradingEnabled: has('local sessions'),
      ...(plan.observerSource === 'followers' && { observerMasterPort: OBSERVER_MASTER_PORT }),
    },
  };
}

/** Gives the servers' machines their disks and clocks, and the settings that no zoo.cfg allows. */
export function setUpMachines({ members, configuration }: SimulatedEnsemble, { seed, features }: EnsemblePlan): void {
  // As an option, `commitLogCount` would be raised to its minimum.
  if (features.includes('slow reads')) Object.assign(configuration.server, SLOW_READS.server);
  if (features.includes('large snapshots')) Object.assign(configuration.server, LARGE_SNAPSHOTS.server);
  const random = new SeededRandom(seed).fork('machines');
  for (const { machine } of members) {
    if (features.includes('two disks')) machine.disk.mount(LOG_DIRECTORY);
    if (features.includes('skewed clocks')) machine.jumpWallClock(random.integer(MAX_SKEW_MS));
    if (features.includes('slow reads'))
      for (const device of machine.disk.devices) Object.assign(device, SLOW_READS.disk);
    if (!features.includes('slow directories')) continue;
    for (const device of machine.disk.devices) device.maxMetadataMs = random.integer(MAX_METADATA_MS);
  }
}

/** Up to three groups. The first voter has a weight, so that a quorum exists. */
export function randomWeights(random: SeededRandom, ids: readonly (number | bigint)[]): string[] {
  const groupCount = Math.min(ids.length, random.pick([1, 1, 2, 3]));
  const groups = Array.from({ length: groupCount }, (_, group) => {
    return `group.${group + 1}=${ids.filter((_, index) => index % groupCount === group).join(':')}`;
  });
  return [...groups, ...ids.map((id, index) => `weight.${id}=${random.pick(index === 0 ? [1, 2] : [0, 1, 1, 2, 3])}`)];
}

/** The second client only reads. */
export function clientProfileOf(
  { features, isShort, participants, observerSource }: EnsemblePlan,
  index: number,
): Partial<ClientProfile> {
  const server = observerSource === 'leader' && { to: participants - index };
  return {
    isWriter: index !== 1,
    ...(isShort && { maxPauseMs: 12, connectOptions: { ...server, retryDelayMs: 20 } }),
    canBeReadOnly: features.includes('read-only mode'),
    closesSessions: features.includes('closing sessions') || features.includes('unlisted closes'),
    keepsWatch: features.includes('lasting watches') || features.includes('throttled requests'),
    reshapesTree: features.includes('every kind of node'),
    ...(features.includes('large values') && { valueBytes: LARGE_VALUE_BYTES }),
    // Below `syncLimit`, so that a deposed leader expires sessions before it notices that it has no quorum.
    ...(features.includes('short sessions') && { sessionTimeoutMs: 2 * TICK_MS }),
    ...(features.includes('heavy load') && HEAVY_LOAD.client),
    // Through small TCP windows, the snapshot would take longer than `initLimit`.
    ...(features.includes('large snapshots') && !hasSmallThresholds(features) && LARGE_SNAPSHOTS.client),
  };
}

const hasSmallThresholds = (features: readonly Feature[]): boolean =>
  features.includes('small thresholds') || features.includes('heavy load');

/** All thresholds shrink alike, so they keep their order: 4 MiB become between 64 bytes and 4 KiB. */
export const thresholdFactorOf = ({ seed, features }: EnsemblePlan): number =>
  hasSmallThresholds(features) ? 2 ** -(16 - (seed % 7)) : 1;

/** Lowers a new leader's private limit on its zxid counter, because four billion writes would take too long. */
export function leaveZxids({ proposals }: LeaderZooKeeperServer, count: number): void {
  Object.assign(proposals, { maxZxid: proposals.pingZxid + BigInt(count) });
}

/**
 * Lets one forwarded write fill a new leader's budget. Small thresholds seldom do: a learner's own budget shrinks too,
 * and is the smaller one.
 */
export function throttleLearners(broadcast: LeaderBroadcast): void {
  const { backlog } = broadcast.server;
  const inflated = withOverrides(backlog, {
    get forwardedBytes(): number {
      return backlog.forwardedBytes * FORWARDED_BUDGET_BYTES;
    },
  });
  Object.assign(Reflect.get(broadcast, 'throttle'), { backlog: inflated });
}
