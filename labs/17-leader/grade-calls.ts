/** Random sequences of calls on a leader's `Proposals`, under every kind of quorum. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { epochOf } from '#29-zab/epochs.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import {
  configurationOf,
  described,
  HIERARCHICAL,
  isQuorum,
  majorityOf,
  sid,
  weighted,
} from '../runner/checks/quorum-kinds.js';
import { reach } from '../runner/checks/situations.js';
import { counterOf, LeaderUnderTest, type ProposalsModule } from './grade-leader.js';
import { countNestedSituations, type NestedCalls, randomNestedCalls } from './grade-nested-calls.js';
import { SyncModel } from './grade-sync-model.js';

export const SITUATIONS = {
  half: 'an even ensemble, with exactly half',
  majorityIsNoQuorum: 'a majority of the voters that is not a quorum',
  minorityIsQuorum: 'a quorum that is not a majority of the voters',
  oldQuorumOnly: 'a quorum of the old configuration, but not of the new one',
  unblocked: 'a reconfiguration whose commit gives a later proposal its quorum',
  oracle: 'an oracle that lets the leader commit alone',
  withoutLeader: "a commit before the leader's own fsync",
  lateAck: 'a late ACK',
  lostAck: 'a disconnect of a follower that has acknowledged an outstanding proposal',
  lostConfirmation: 'a disconnect of a follower that has confirmed a pending sync',
  confirmingAck: 'an ACK of a proposal that was made after a pending sync',
  staleEcho: 'a reply to a heartbeat from before a pending sync',
  skippedEcho: 'a reply to a heartbeat from after that of a pending sync',
  ordinaryEcho: 'a reply to an ordinary PING while a sync is pending',
} as const;

const GAPS = {
  propose: '17.1',
  reconfigure: '17.1',
  recordAck: '17.2',
  hasQuorumAck: '17.2',
  processAck: '17.3',
  consultOracle: '17.3',
  sendOutstandingProposals: '17.4',
  removeLearner: '17.4',
  readBarrier: '17.5',
  sendPing: '17.5',
  onPingReply: '17.5',
  /** An ACK that is also delivered while a sync is pending. */
  confirmingAck: '17.5',
} as const;
type Call = keyof typeof GAPS;
const ALL_CALLS = Object.keys(GAPS) as Call[];
const COMMIT_CALLS: readonly Call[] = ['propose', 'processAck', 'processAck', 'confirmingAck'];
const SYNC_CALLS: readonly Call[] = ['readBarrier', 'onPingReply', 'onPingReply', 'onPingReply', 'confirmingAck'];
/** A reconfiguration matters most when later proposals wait behind it. */
const RECONFIG_OPENING: readonly Call[] = ['reconfigure', 'propose'];

interface Step {
  readonly call: Call;
  readonly server: number;
  /** How far the transaction or PING lies before the latest one. */
  readonly lag: number;
  /** How many proposals or syncs arrive at once. */
  readonly count: number;
  /** What `sink.apply` calls, for each transaction that this step commits. */
  readonly nestedCalls?: readonly NestedCalls[];
}

interface Config {
  readonly ensemble: QuorumVerifier;
  /** The servers that send ACKs: the voters, and one that has no vote. */
  readonly servers: number;
  /** The configuration that a `reconfigure` step proposes. */
  readonly next?: QuorumVerifier;
  readonly hasOracle?: boolean;
  readonly epoch?: bigint;
  /** A restored snapshot has taken the first zxid of the epoch. */
  readonly isRestored?: boolean;
}

const CONFIGURATIONS: readonly Config[] = [
  { ensemble: majorityOf(3), servers: 4 },
  { ensemble: majorityOf(1), servers: 2, next: configurationOf([1, 2], 'version=1') },
  { ensemble: majorityOf(2), servers: 3, hasOracle: true },
  { ensemble: majorityOf(4), servers: 5, isRestored: true },
  // Its zxids are too large for a `number`.
  { ensemble: majorityOf(5), servers: 6, epoch: 0x7654_3210n },
  { ensemble: weighted(1, 1, 3, 0), servers: 5 },
  { ensemble: weighted(3, 1, 1), servers: 4 },
  { ensemble: HIERARCHICAL, servers: 6 },
  { ensemble: majorityOf(3), servers: 5, next: configurationOf([1, 4, 5], 'version=1') },
  { ensemble: majorityOf(3), servers: 3, next: configurationOf([1], 'version=1') },
];

class Fixture {
  readonly leader: LeaderUnderTest;
  private readonly attempt: Attempt;
  private readonly config: Config;
  private readonly syncs: SyncModel;
  /** The counter of the last proposal; 0 if there is none. */
  private lastProposed = 0;
  private readonly acked = new Map<number, number>();
  /** The zxid of every PING so far. A server replies in this order, but misses some. */
  private readonly pings: Zxid[] = [];
  private readonly nextPingIndexes = new Map<number, number>();
  private doesOracleAgree = false;
  private nestedCalls: NestedCalls[] = [];

  constructor(module: ProposalsModule, attempt: Attempt, config: Config) {
    const { ensemble, hasOracle, epoch = 1n } = config;
    const withOracle = (): QuorumVerifier =>
      new QuorumOracleMaj(ensemble.allMembers.values(), 0n, () => this.doesOracleAgree);
    this.attempt = attempt;
    this.config = config;
    this.leader = new LeaderUnderTest(attempt, module, {
      ensemble: hasOracle ? described(withOracle(), 'two voters and an oracle') : ensemble,
      epoch,
      onBroadcast: ({ type, counter }) => {
        if (type === PacketType.commit) this.syncs.onCommit(counter);
      },
      onApply: (counter) => this.onApply(counter),
    });
    this.syncs = new SyncModel(attempt, this.leader.membership);
    this.pings.push(this.leader.proposals.pingZxid);
  }

  apply(step: Step): unknown {
    this.nestedCalls = [...(step.nestedCalls ?? [])];
    const result = this.call(step);
    const { leader, syncs, attempt } = this;
    const pingZxid = syncs.pendingCount > 0 ? BigInt(syncs.lastHeartbeatId) : leader.zxidAt(this.lastProposed);
    attempt.equal(leader.proposals.pendingSyncCount, syncs.pendingCount, 'the number of pending syncs');
    attempt.equal<bigint>(leader.proposals.pingZxid, pingZxid, 'the zxid of a PING');
    return result;
  }

  private call({ call, server, lag, count }: Step): unknown {
    const { leader, syncs } = this;
    const counter = this.lastProposed - lag < this.firstCounter ? 0 : this.lastProposed - lag;
    const isSyncWaiting = syncs.oldestWaiting !== undefined;
    switch (call) {
      case 'propose':
        return Array.from({ length: count }, () => leader.propose(this.nextCounter())).every((result) => result);
      case 'reconfigure': {
        const { next } = this.config;
        return next && leader.membership.latest !== next ? leader.proposeReconfig(this.nextCounter(), next) : undefined;
      }
      case 'recordAck':
        if (isSyncWaiting) return undefined;
        this.trackAck(server, counter);
        return leader.recordAck(server, counter);
      case 'hasQuorumAck':
        return counter > 0 ? leader.hasQuorumAck(counter) : undefined;
      case 'processAck':
        return isSyncWaiting ? undefined : this.processAck(server, counter);
      case 'confirmingAck':
        return this.processAck(server, counter);
      case 'consultOracle':
        return this.config.hasOracle ? this.consultOracle() : undefined;
      case 'sendOutstandingProposals':
        return leader.sendOutstandingProposals();
      case 'removeLearner':
        return server === 1 ? undefined : this.removeLearner(server);
      case 'readBarrier':
        for (let index = 0; index < count; index++) {
          this.readBarrier();
          syncs.expectNoneOverdue();
        }
        return undefined;
      case 'sendPing':
        this.pings.push(leader.proposals.pingZxid);
        return undefined;
      case 'onPingReply':
        return server === 1 ? undefined : this.replyToPing(server, lag);
    }
  }

  private get firstCounter(): number {
    return this.config.isRestored ? 2 : 1;
  }

  private nextCounter(): number {
    this.lastProposed = Math.max(this.lastProposed + 1, this.firstCounter);
    return this.lastProposed;
  }

  private trackAck(server: number, counter: number): void {
    if (counter < (this.acked.get(server) ?? 0)) reach(SITUATIONS.lateAck);
    else this.acked.set(server, counter);
  }

  private serversWith(counter: number): number[] {
    return [...this.acked].filter(([, acked]) => acked >= counter).map(([server]) => server);
  }

  private processAck(server: number, counter: number): void {
    const { leader, syncs } = this;
    this.trackAck(server, counter);
    if (counter > (syncs.oldestWaiting?.barrier ?? counter)) reach(SITUATIONS.confirmingAck);
    const [oldest] = leader.outstanding;
    if (oldest !== undefined) this.countQuorumSituations(this.serversWith(oldest));
    syncs.confirm(server, ({ barrier }) => counter > barrier);
    const wasJoint = leader.membership.proposed !== null;
    leader.processAck(server, counter);
    const isNextCommitted = counter < this.lastProposed && !leader.outstanding.includes(counter + 1);
    if (wasJoint && !leader.membership.proposed && counter >= (oldest ?? 0) && isNextCommitted)
      reach(SITUATIONS.unblocked);
    syncs.expectNoneOverdue();
  }

  private onApply(counter: number): void {
    this.syncs.onApply(counter);
    if (!this.serversWith(counter).includes(1)) reach(SITUATIONS.withoutLeader);
    if (this.doesOracleAgree) reach(SITUATIONS.oracle);
    if (counter === this.leader.reconfigCounter) return;
    for (const call of this.nestedCalls.shift() ?? []) {
      this.attempt.record(`the next call comes from inside sink.apply(transaction ${counter})`);
      countNestedSituations(call, counter < this.lastProposed, isQuorum(this.leader.membership, [1]));
      if (call === 'propose') this.leader.propose(this.nextCounter());
      else this.readBarrier();
    }
  }

  private consultOracle(): void {
    this.processAck(1, this.lastProposed);
    this.attempt.record('for the next call, the oracle makes server 1 a quorum by itself');
    this.doesOracleAgree = true;
    this.syncs.confirm(1, () => true);
    this.leader.processEmptyAck();
    this.syncs.expectNoneOverdue();
    this.doesOracleAgree = false;
  }

  private removeLearner(server: number): void {
    if (this.leader.outstanding.includes(this.acked.get(server) ?? 0)) reach(SITUATIONS.lostAck);
    if (this.syncs.oldestWaiting?.connectedConfirmers.has(server)) reach(SITUATIONS.lostConfirmation);
    this.acked.delete(server);
    this.syncs.disconnect(server);
    this.nextPingIndexes.set(server, this.pings.length);
    this.leader.removeLearner(server);
  }

  private readBarrier(): void {
    const { leader, syncs } = this;
    const name = syncs.add(this.lastProposed);
    this.pings.push(BigInt(syncs.lastHeartbeatId) as Zxid);
    leader.readBarrier(name, () => syncs.onComplete(name));
  }

  private replyToPing(server: number, lag: number): void {
    const { leader, syncs } = this;
    const index = Math.max(this.pings.length - 1 - lag, this.nextPingIndexes.get(server) ?? 0);
    const echoedZxid = this.pings[index];
    if (echoedZxid === undefined) return;
    this.nextPingIndexes.set(server, index + 1);
    const sync = syncs.oldestWaiting;
    const counter = counterOf(echoedZxid);
    if (epochOf(echoedZxid) !== 0n) {
      if (sync) reach(SITUATIONS.ordinaryEcho);
      leader.replyToPing(server, counter);
      return;
    }
    syncs.confirm(server, ({ heartbeatId }) => counter >= heartbeatId);
    if (sync) {
      if (counter !== sync.heartbeatId)
        reach(counter < sync.heartbeatId ? SITUATIONS.staleEcho : SITUATIONS.skippedEcho);
      this.countQuorumSituations([...sync.confirmers]);
    }
    leader.replyToHeartbeat(server, counter);
    syncs.expectNoneOverdue();
  }

  private countQuorumSituations(servers: readonly number[]): void {
    const { membership } = this.leader;
    const { votingMembers } = membership;
    const margin = 2 * servers.filter((server) => votingMembers.has(sid(server))).length - votingMembers.size;
    const hasQuorum = isQuorum(membership, servers);
    if (margin === 0) reach(SITUATIONS.half);
    if (margin <= 0 && hasQuorum) reach(SITUATIONS.minorityIsQuorum);
    if (margin > 0 && !hasQuorum) reach(membership.proposed ? SITUATIONS.oldQuorumOnly : SITUATIONS.majorityIsNoQuorum);
  }
}

export const PROPOSALS_COMPARISON: ComparisonSpec<ProposalsModule, Fixture, Step, Config> = {
  configurations: CONFIGURATIONS,
  setup: (module, attempt, config) => new Fixture(module, attempt, config),
  generate: (random, index, { servers, next }) => ({
    call:
      (next && random.integer(4) > 0 ? RECONFIG_OPENING[index] : undefined) ??
      oneOf(random, oneOf(random, [ALL_CALLS, COMMIT_CALLS, SYNC_CALLS])),
    server: 1 + random.integer(servers),
    lag: oneOf(random, [0, 0, 0, 1, 1, 2]),
    count: random.integer(20) === 0 ? 10 : oneOf(random, [1, 1, 2]),
  }),
  sequences: 1500,
  maxSteps: 50,
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture.apply(step),
  observe: ({ leader }) => ({ 'the effects': leader.drainEffects(), 'the outstanding proposals': leader.outstanding }),
  simplify: simplifyToward<Step>({ lag: 0, count: 1 }),
};

export const REENTRANCY_COMPARISON: typeof PROPOSALS_COMPARISON = {
  ...PROPOSALS_COMPARISON,
  generate: (random, index, config) => {
    const step = PROPOSALS_COMPARISON.generate(random, index, config);
    const isAck = step.call === 'processAck' || step.call === 'confirmingAck';
    return isAck ? { ...step, nestedCalls: randomNestedCalls(random) } : step;
  },
  sequences: 500,
  gapOf: ({ call, nestedCalls }) => GAPS[nestedCalls?.flat().includes('readBarrier') ? 'readBarrier' : call],
  simplify: simplifyToward<Step>({ lag: 0, count: 1, nestedCalls: [] }),
};
