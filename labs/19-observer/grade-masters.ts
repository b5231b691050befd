/** Checks `observerMasterAddresses`. Its result is random, so the checks assert properties of many calls. */

import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { MasterAddress } from '#18-follower/leader-connector.js';
import { Membership } from '#25-production-ensemble/membership.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { serversUpTo } from '../runner/checks/quorum-kinds.js';
import { reach } from '../runner/checks/situations.js';
import type { ObserverModule } from './grade-observer.js';

export const MASTER_SITUATIONS = {
  soleVoter: 'observerMasterPort with no followers',
  severalAddresses: 'followers with several addresses',
  zeroWeight: 'a follower with weight 0',
  joining: 'a server that is only in a proposed configuration',
  bothWaits: 'both waits before the leader',
} as const;

export interface Ensemble {
  readonly voters: number;
  readonly observers: number;
  /** The number of addresses per server. */
  readonly addresses: number;
  readonly leader: number;
  readonly port: number;
  readonly reconnectDelayMs: number;
  readonly syncLimitTicks: number;
  readonly tickTimeMs: number;
  /** The last voter has weight 0, or a pending reconfiguration adds server 9. */
  readonly variant: 'plain' | 'zero weight' | 'joining';
}

export const THREE_VOTERS: Ensemble = {
  voters: 3,
  observers: 0,
  addresses: 1,
  leader: 3,
  port: 0,
  reconnectDelayMs: 0,
  syncLimitTicks: 5,
  tickTimeMs: 2000,
  variant: 'plain',
};

/** With this many calls, a uniform choice misses a follower or a third of the delays with a probability below 1e-12. */
const CALLS = 120;
/** Each third of the range then gets 200 uniform delays, and misses the tolerance with a probability below 1e-7. */
const HISTOGRAM_CALLS = 600;
const HISTOGRAM_TOLERANCE = 70;
const JOINING_ID = 9;
const QUORUM_PORT = 2888;

const hostsOf = (id: number, { addresses }: Ensemble): string[] => [`zoo${id}`, `zoo${id}-b`].slice(0, addresses);
const followersOf = ({ voters, leader, port }: Ensemble): number[] =>
  port > 0 ? serversUpTo(voters).filter((id) => id !== leader) : [];
const hasZeroWeight = ({ variant, voters, leader }: Ensemble): boolean => variant === 'zero weight' && leader < voters;

function createVerifier(ensemble: Ensemble): QuorumVerifier {
  const { voters, observers, variant } = ensemble;
  const line = (id: number, role: string): string =>
    `server.${id}=${hostsOf(id, ensemble)
      .map((host) => `${host}:${QUORUM_PORT}:3888:${role}`)
      .join('|')}`;
  const parse = (...lines: string[]): QuorumVerifier =>
    parseQuorum(lines.join('\n'), 'the ensemble', { multiAddressEnabled: true });
  const lines = serversUpTo(voters + observers).map((id) => line(id, id <= voters ? 'participant' : 'observer'));
  if (hasZeroWeight(ensemble)) lines.push(`group.1=${serversUpTo(voters).join(':')}`, `weight.${voters}=0`);
  const proposed = variant === 'joining' ? parse(...lines, line(JOINING_ID, 'participant'), 'version=1') : null;
  return new Membership(parse(...lines), proposed, { saveProposed: () => {}, saveCommitted: () => {} });
}

/** @returns the results of many calls, which draw from one random source */
function callRepeatedly(module: ObserverModule, ensemble: Ensemble, count: number): MasterAddress[][] {
  const { voters, leader, port, reconnectDelayMs, syncLimitTicks, tickTimeMs } = ensemble;
  const verifier = createVerifier(ensemble);
  const member = {
    id: serverId(BigInt(voters + 1)),
    quorumSettings: {
      observerMasterPort: port,
      observerReconnectDelayMs: reconnectDelayMs,
      syncLimitTicks,
      initLimitTicks: 17,
    },
    serverConfig: { tickTimeMs },
    world: { random: new SeededRandom(1), log: SILENT_LOG },
    verifier,
    membership: verifier,
  } as unknown as EnsembleMember;
  // An observer reconnects after every failover, and then has another leader.
  module.observerMasterAddresses(member, serverId(BigInt((leader % voters) + 1)));
  return Array.from({ length: count }, () => module.observerMasterAddresses(member, serverId(BigInt(leader))));
}

/** Records the ensemble, and asserts that the results can be replayed. @returns the results of many calls */
export function sampleMasters(attempt: Attempt, module: ObserverModule, ensemble: Ensemble): MasterAddress[][] {
  const { voters, observers, leader, port, reconnectDelayMs, syncLimitTicks, tickTimeMs } = ensemble;
  attempt.record(
    `the ensemble has ${voters} voters and ${observers} observers; syncLimit is ${syncLimitTicks} ticks of ${tickTimeMs} ms`,
  );
  if (hasZeroWeight(ensemble)) attempt.record(`server ${voters} has weight 0`);
  if (ensemble.variant === 'joining') attempt.record(`a pending reconfiguration adds server ${JOINING_ID}`);
  attempt.record(`observerMasterPort is ${port}, and observerReconnectDelayMs is ${reconnectDelayMs}`);
  attempt.record(`observerMasterAddresses(member, ${(leader % voters) + 1}), for the previous leader`);
  attempt.record(`observerMasterAddresses(member, ${leader}), ${CALLS} times`);
  const sample = (): MasterAddress[][] => callRepeatedly(module, ensemble, CALLS);
  const samples = sample();
  const orders = (results: MasterAddress[][]): string => results.flat().map(formatMaster).join();
  if (orders(sample()) !== orders(samples))
    attempt.fail('the same results', 'different ones', 'with the same member.world.random');
  return samples;
}

const formatAddress = ({ id, address }: MasterAddress): string => `server ${id} at ${address.host}:${address.port}`;
const formatMaster = (master: MasterAddress): string =>
  `${formatAddress(master)}${(master.delayMs ?? 0) === 0 ? '' : ` after ${master.delayMs} ms`}`;

/** Asserts that the followers are listed first, without a delay, and then the leader. */
export function expectAddresses(attempt: Attempt, samples: MasterAddress[][], ensemble: Ensemble): void {
  const addressesOf = (id: number, port: number): string[] =>
    hostsOf(id, ensemble).map((host) => `server ${id} at ${host}:${port}`);
  const followers = followersOf(ensemble).flatMap((id) => addressesOf(id, ensemble.port));
  const leader = addressesOf(ensemble.leader, QUORUM_PORT);
  for (const masters of samples) {
    const split = Math.max(0, masters.length - leader.length);
    attempt.equal(masters.slice(split).map(formatAddress).sort(), leader.sort(), 'the last addresses');
    attempt.equal(masters.slice(0, split).map(formatMaster).sort(), followers.sort(), 'the followers, in any order');
  }
}

/** Asserts that the leader's delays stay within their range, and are spread over it. */
export function expectDelays(attempt: Attempt, samples: MasterAddress[][], ensemble: Ensemble): void {
  const { port, voters, reconnectDelayMs, syncLimitTicks, tickTimeMs } = ensemble;
  const delaysMs = samples
    .flat()
    .filter(({ id }) => id === BigInt(ensemble.leader))
    .map(({ delayMs = 0 }) => delayMs);
  const [minMs, maxMs] = [Math.min(...delaysMs), Math.max(...delaysMs)];
  const fallbackMs = syncLimitTicks * tickTimeMs;
  // With no followers to wait for, the first wait is optional.
  const startMs = port > 0 && (voters > 1 || minMs >= fallbackMs) ? fallbackMs : 0;
  const endMs = startMs + Math.max(0, reconnectDelayMs - 1);
  const slackMs = Math.floor(reconnectDelayMs / 3);
  if (minMs >= startMs && minMs <= startMs + slackMs && maxMs <= endMs && maxMs >= endMs - slackMs) return;
  const formatRange = (fromMs: number, toMs: number): string =>
    fromMs === toMs ? `always ${fromMs} ms` : `from ${fromMs} to ${toMs} ms`;
  attempt.fail(formatRange(startMs, endMs), formatRange(minMs, maxMs), 'the delay of the leader');
}

/** Asserts that an observer has one delay for the leader, and that each third of the range is equally likely. */
function expectUniformDelay(attempt: Attempt, module: ObserverModule, ensemble: Ensemble): void {
  const { leader, reconnectDelayMs } = ensemble;
  attempt.record(`observerMasterAddresses(member, ${leader}), ${HISTOGRAM_CALLS} times`);
  const delaysMs = callRepeatedly(module, ensemble, HISTOGRAM_CALLS).map((masters) => {
    const distinct = new Set(masters.filter(({ id }) => id === BigInt(leader)).map(({ delayMs = 0 }) => delayMs));
    if (distinct.size > 1) attempt.fail('one delay', `${[...distinct].join(' and ')} ms`, "the leader's addresses");
    return [...distinct][0] ?? 0;
  });
  const startMs = Math.min(...delaysMs);
  const counts = [0, 1, 2].map(
    (third) => delaysMs.filter((delayMs) => Math.floor((3 * (delayMs - startMs)) / reconnectDelayMs) === third).length,
  );
  if (counts.every((count) => Math.abs(count - HISTOGRAM_CALLS / 3) <= HISTOGRAM_TOLERANCE)) return;
  attempt.fail(`about ${HISTOGRAM_CALLS / 3} each`, counts.join(', '), 'the delays in each third of the range');
}

function expectContract(attempt: Attempt, module: ObserverModule, ensemble: Ensemble): void {
  const samples = sampleMasters(attempt, module, ensemble);
  const followers = followersOf(ensemble);
  if (ensemble.port > 0 && followers.length === 0) reach(MASTER_SITUATIONS.soleVoter);
  if (followers.length > 0) {
    if (ensemble.addresses > 1) reach(MASTER_SITUATIONS.severalAddresses);
    if (hasZeroWeight(ensemble)) reach(MASTER_SITUATIONS.zeroWeight);
    if (ensemble.variant === 'joining') reach(MASTER_SITUATIONS.joining);
    if (ensemble.reconnectDelayMs > 1) reach(MASTER_SITUATIONS.bothWaits);
  }
  expectAddresses(attempt, samples, ensemble);
  expectDelays(attempt, samples, ensemble);
  if (ensemble.reconnectDelayMs > 1) expectUniformDelay(attempt, module, ensemble);
  const neverFirst = followers.filter((id) => !samples.some(([first]) => first?.id === BigInt(id)));
  attempt.equal(neverFirst, [], 'the followers that never come first');
}

export const MASTERS_COMPARISON: ComparisonSpec<
  ObserverModule,
  { module: ObserverModule; attempt: Attempt },
  Ensemble
> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const voters = 1 + random.integer(5);
    return {
      voters,
      observers: 1 + random.integer(2),
      addresses: 1 + random.integer(2),
      leader: 1 + random.integer(voters),
      port: oneOf(random, [0, 2191, 3191]),
      reconnectDelayMs: oneOf(random, [0, 1, 300, 60_000]),
      syncLimitTicks: oneOf(random, [2, 5]),
      tickTimeMs: oneOf(random, [500, 2000]),
      variant: oneOf(random, ['plain', 'zero weight', 'joining'] as const),
    };
  },
  sequences: 80,
  maxSteps: 1,
  gapOf: () => '19.1',
  apply: ({ module, attempt }, ensemble) => expectContract(attempt, module, ensemble),
  simplify: simplifyToward<Ensemble>({ addresses: 1, port: 0, reconnectDelayMs: 0, variant: 'plain' }),
};
