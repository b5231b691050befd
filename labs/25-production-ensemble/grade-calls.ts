/** The differential check of lab 25: random sequences of calls on a `Membership`. */
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { buildConfiguration, describe, ids, inEpoch, type Layout, sid } from './grade-configurations.js';
import { type MembershipModule, MembershipUnderTest } from './grade-membership.js';
import { applyListChange, LIST_SITUATIONS, type ListChange, randomListChange } from './grade-server-lists.js';

const SITUATIONS = {
  exactlyHalf: 'an even ensemble, with exactly half',
  headsMislead: 'weights or groups overrule a count of the voters',
  oneOfTwo: 'a quorum of only one of two configurations',
  replacesLater: 'a proposal replaces one with a later version',
  withdraws: "the leader's configuration withdraws a proposal",
  sameMembers: 'a new version with the same members',
  laterStays: 'a commit leaves a later proposal pending',
  staleCommit: 'a stale or repeated commit',
  diskFull: 'a save fails',
  versionZero: 'a client expects version 0',
  severalErrors: 'a request has several errors',
  leaderWithoutWeight: 'the leader remains a member without weight',
  leaderMoves: "the leader's quorum addresses change",
  tie: 'successors have acknowledged the same zxid',
  noSuccessor: 'no follower can succeed the leader',
  otherAddressChanges: 'the addresses differ only in order, election port or client port',
} as const;
export const LARGE_ZXIDS = 'a successor is chosen by zxids that a `number` cannot tell apart';
export const COMPARISON_SITUATIONS = [...Object.values(SITUATIONS), ...Object.values(LIST_SITUATIONS)];

const GAPS = {
  containsQuorum: '25.1',
  propose: '25.2',
  activate: '25.3',
  validateReconfig: '25.4',
  designatedLeader: '25.5',
  hasSameQuorumAddresses: '25.5',
  applyMembershipChange: '25.6',
} as const;
const CALLS = [...Object.keys(GAPS), 'propose', 'designatedLeader'] as (keyof typeof GAPS)[];

/** 9 and 10 are in a different order as strings. */
const SERVERS = [1, 2, 3, 4, 9, 10];
/** In this epoch, a conversion to `number` rounds the counter. */
const LATE_EPOCH = 1_000_000_000;
/** In ascending order, which is not that of their counters or their digits. */
const ZXIDS = [
  inEpoch(1, 9),
  inEpoch(1, 10),
  inEpoch(2, 0),
  inEpoch(2, 1),
  inEpoch(10, 1),
  ...[1, 2, 3].map((counter) => inEpoch(LATE_EPOCH, counter)),
];
const LAYOUTS: readonly Layout[] = [
  { voters: [1, 2, 3] },
  { voters: [3, 9, 10] },
  { voters: [1, 2, 9, 10] },
  { voters: [1, 2, 3, 9, 10] },
  { voters: [1, 2] },
  { voters: [4] },
  { voters: [2, 3, 4], observers: [1, 9, 10] },
  { voters: [1, 2, 3, 4], groups: [[1, 2, 3, 4]], weights: { 1: 0, 4: 3 } },
  { voters: [2, 3, 9, 10], groups: [[2, 3, 9, 10]], weights: { 2: 0, 10: 0 } },
  { voters: SERVERS, groups: [[1], [2, 3], [4, 9, 10]] },
];
/** The quorum addresses of these lines are the same. */
const EQUIVALENT_LINES = ['zoo#|inner#', 'inner#|zoo#', 'zoo#:2888:3999|inner#', 'zoo#|inner#;zoo#:2182'];
const LINES = [...EQUIVALENT_LINES, 'zoo#', 'zoo#', 'zoo#:2999:3888', 'inner#', 'zoo#|inner#:2999:3888'];

/** The version and layout of the committed configuration, then of the one in the store's proposal, if any. */
type Start = readonly (readonly [version: bigint, layout: number])[];
const STARTS: readonly Start[] = [
  [[0n, 0]],
  ...LAYOUTS.map((_, index): Start => [[inEpoch(1, 9), index]]),
  ...LAYOUTS.map(
    (_, index): Start => [
      [inEpoch(1, 10), (index + 3) % LAYOUTS.length],
      [inEpoch(2, 1), index],
    ],
  ),
];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly version: bigint;
  readonly layout: Layout;
  readonly otherLayout: Layout;
  /** The servers passed to the call, each with its last zxid. */
  readonly servers: readonly (readonly [id: number, last: bigint])[];
  /** Selects one of the committed configuration's voters. */
  readonly leaderIndex: number;
  readonly expectedVersion: bigint | 'committed';
  readonly isInvalid: boolean;
  readonly isDiskFull: boolean;
  readonly listChange: ListChange | null;
}

function generate(random: SeededRandom): Step {
  const call = oneOf(random, CALLS);
  const randomLayout = (): Layout => ({ ...oneOf(random, LAYOUTS), line: oneOf(random, LINES) });
  const zxids = [oneOf(random, ZXIDS), oneOf(random, ZXIDS)];
  const servers = SERVERS.filter(() => random.integer(5) < 3).map((id) => [id, oneOf(random, zxids)] as const);
  return {
    call,
    version: oneOf(random, ZXIDS),
    layout: randomLayout(),
    otherLayout: randomLayout(),
    servers: random.integer(2) === 0 ? servers : servers.reverse(),
    leaderIndex: random.integer(SERVERS.length),
    expectedVersion: oneOf<Step['expectedVersion']>(random, [
      -1n,
      -1n,
      'committed',
      'committed',
      oneOf(random, [0n, 0n, -2n]),
      oneOf(random, ZXIDS),
    ]),
    isInvalid: random.integer(6) === 0,
    isDiskFull: random.integer(6) === 0,
    listChange: call === 'applyMembershipChange' ? randomListChange(random) : null,
  };
}

/** Moves the zxids of `LATE_EPOCH` to one in which a `number` is exact. */
export function withoutLateEpoch(step: Step): Step {
  const lower = (value: bigint): bigint =>
    value < inEpoch(LATE_EPOCH, 0) ? value : value - inEpoch(LATE_EPOCH - 11, 0);
  return { ...step, version: lower(step.version), servers: step.servers.map(([id, last]) => [id, lower(last)]) };
}

class Fixture {
  readonly server: MembershipUnderTest;
  private readonly module: MembershipModule;
  private readonly attempt: Attempt;
  /** A version identifies a configuration, so its first layout is final. */
  private readonly layouts = new Map<bigint, Layout>();

  constructor(module: MembershipModule, attempt: Attempt, start: Start) {
    this.module = module;
    this.attempt = attempt;
    const [committed, proposed = null] = start.map(([version, index]) =>
      this.configuration(version, LAYOUTS[index] as Layout),
    );
    this.server = new MembershipUnderTest(attempt, module, committed as QuorumVerifier, proposed);
  }

  /** Returns a new object each time, as parsing a message does. */
  private configuration(version: bigint, layout: Layout): QuorumVerifier {
    if (!this.layouts.has(version)) this.layouts.set(version, layout);
    return buildConfiguration(version, this.layouts.get(version) ?? layout);
  }

  containsQuorum({ servers }: Step): boolean {
    const { committed, proposed } = this.server.membership;
    const members = servers.map(([id]) => id);
    const set = ids(...members);
    for (const each of [committed, proposed ?? committed]) countQuorumSituations(each, members);
    if (proposed && proposed.containsQuorum(set) !== committed.containsQuorum(set)) reach(SITUATIONS.oneOfTwo);
    return this.server.containsQuorum(...members);
  }

  propose({ version, layout, isDiskFull }: Step): void {
    const { committed, proposed, latest } = this.server.membership;
    const configuration = this.configuration(version, layout);
    if (!isDiskFull && proposed && version < proposed.version)
      reach(version > committed.version ? SITUATIONS.replacesLater : SITUATIONS.withdraws);
    if (version > latest.version && configuration.equals(latest)) reach(SITUATIONS.sameMembers);
    if (version > latest.version && isDiskFull) reach(SITUATIONS.diskFull);
    this.server.store.isFull = isDiskFull;
    this.server.propose(configuration);
  }

  activate({ version, layout, isDiskFull }: Step): void {
    const { committed, proposed } = this.server.membership;
    if (version <= committed.version) reach(SITUATIONS.staleCommit);
    else if (!isDiskFull && proposed && version < proposed.version) reach(SITUATIONS.laterStays);
    this.server.store.isFull = isDiskFull;
    this.server.activate(this.configuration(version, layout));
  }

  validateReconfig({ expectedVersion, layout, servers, isInvalid }: Step): string {
    const { version, proposed } = this.server.membership;
    const expected = expectedVersion === 'committed' ? version : expectedVersion;
    const synced = [...new Set([1, ...servers.map(([id]) => id)])];
    const requested = buildConfiguration(inEpoch(LATE_EPOCH, 4), layout);
    if (expected === 0n && proposed === null) reach(SITUATIONS.versionZero);
    if (isInvalid && (proposed !== null || ![-1n, version].includes(expected))) reach(SITUATIONS.severalErrors);
    this.server.store.isFull = false;
    return this.server.validateReconfig(expected, synced, isInvalid ? null : requested);
  }

  designatedLeader({ leaderIndex, servers }: Step): number {
    const { committed, proposed } = this.server.membership;
    const voters = [...committed.votingMembers.keys()].filter((id) => committed.weightOf(id) > 0);
    const leader = Number(voters[leaderIndex % voters.length]);
    const followers = servers.filter(([id]) => id !== leader);
    const designated = this.server.designatedLeader(leader, followers);
    if (proposed === null) return designated;
    const hasWeight = (id: number): boolean => proposed.weightOf(sid(id)) > 0;
    const winningZxid = followers.find(([id]) => id === designated)?.[1];
    if (proposed.allMembers.has(sid(leader)) && !hasWeight(leader)) reach(SITUATIONS.leaderWithoutWeight);
    if (hasWeight(leader) !== (designated === leader))
      reach(hasWeight(leader) ? SITUATIONS.leaderMoves : SITUATIONS.noSuccessor);
    if (followers.filter(([id, last]) => hasWeight(id) && last === winningZxid).length > 1) reach(SITUATIONS.tie);
    if (followers.some(([id, last]) => hasWeight(id) && last !== winningZxid && Number(last) === Number(winningZxid)))
      reach(LARGE_ZXIDS);
    return designated;
  }

  hasSameQuorumAddresses({ layout, otherLayout, leaderIndex }: Step): boolean {
    const members = [...layout.voters, ...(layout.observers ?? [])];
    const id = members[leaderIndex % members.length] as number;
    const [previous, after] = [buildConfiguration(1, otherLayout), buildConfiguration(2, layout)];
    this.attempt.record(`hasSameQuorumAddresses(${id}, ${describe(previous)}, ${describe(after)})`);
    const isSame = this.module.hasSameQuorumAddresses(sid(id), previous, after);
    if (isSame && layout.line !== otherLayout.line) reach(SITUATIONS.otherAddressChanges);
    return isSame;
  }

  applyMembershipChange({ listChange }: Step): string {
    return applyListChange(this.module, this.attempt, listChange as ListChange);
  }
}

function countQuorumSituations(configuration: QuorumVerifier, members: readonly number[]): void {
  const { votingMembers } = configuration;
  const surplus = 2 * members.filter((id) => votingMembers.has(sid(id))).length - votingMembers.size;
  if (surplus === 0) reach(SITUATIONS.exactlyHalf);
  if (surplus > 0 !== configuration.containsQuorum(ids(...members))) reach(SITUATIONS.headsMislead);
}

export const MEMBERSHIP_COMPARISON: ComparisonSpec<MembershipModule, Fixture, Step, Start> = {
  configurations: STARTS,
  setup: (module, attempt, start) => new Fixture(module, attempt, start),
  generate,
  sequences: 1000,
  maxSteps: 16,
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture[step.call](step),
  observe: ({ server }) => ({
    'the configurations': server.state,
    'the state that a restart would find': server.store.state,
    'the calls of onChange': server.drainNotifications(),
  }),
  simplify: simplifyToward<Step>({
    isDiskFull: false,
    isInvalid: false,
    layout: { voters: [1, 2, 3] },
  }),
};
