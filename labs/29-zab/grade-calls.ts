/** Random sequences of discovery calls, on a leader and on a learner, under every kind of quorum. */
import { DiskError } from '#00-introduction/world.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { NewEpoch, StateSummary } from '#29-zab/new-epoch.js';
import { EPOCH_ALREADY_ACCEPTED, NO_PACKET_ZXID } from '#29-zab/quorum-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { HIERARCHICAL, majorityOf, sid, THREE_VOTERS, weighted } from '../runner/checks/quorum-kinds.js';
import { reach } from '../runner/checks/situations.js';
import { BARRIER_SITUATIONS, BarrierUnderTest } from './grade-barrier.js';
import {
  ack,
  ackEpoch,
  EpochFiles,
  leaderInfo,
  newLeader,
  PENDING,
  ping,
  runMicrotasks,
  ScriptedPeer,
  startLeading,
  stateOf,
} from './grade-epochs.js';
import { JOINT } from './grade-joint-quorum.js';

type EpochModule = typeof import('#29-zab/new-epoch.js');

export const SITUATIONS = {
  ...BARRIER_SITUATIONS,
  lateHigherEpoch: 'a late server with a higher accepted epoch',
  higherZxidLowerCounter: 'a last zxid with a higher epoch and a lower counter',
  lowerZxidHigherCounter: 'a last zxid with a lower epoch and a higher counter',
  lowerEpochHigherZxid: 'a history with a lower current epoch and a higher zxid',
  lateAhead: 'a server that is ahead of the leader and arrives after the quorum',
  alreadyAccepted: 'a server that had already accepted the epoch, before the quorum',
  closed: 'a connection that closes during discovery',
  diskFailure: 'an epoch that cannot be persisted',
  afterDiskFailure: "a call after the leader's write has failed",
} as const;

const GAPS = {
  add: '29.1',
  connect: '29.2',
  ackEpoch: '29.3',
  negotiate: '29.4',
  reply: '29.4',
  acceptEpoch: '29.5',
} as const;
const CALLS = [
  'add',
  'add',
  'connect',
  'connect',
  'ackEpoch',
  'ackEpoch',
  'negotiate',
  'reply',
  'acceptEpoch',
] as const;

interface Config {
  readonly verifier: QuorumVerifier;
  /** The voters, and one server without a vote. */
  readonly servers: number;
  /** The leader's accepted epoch and history. */
  readonly accepted: number;
  readonly state: StateSummary;
}

const ENSEMBLES = [
  { verifier: THREE_VOTERS, servers: 4 },
  { verifier: majorityOf(1), servers: 2 },
  { verifier: majorityOf(2), servers: 3 },
  { verifier: majorityOf(4), servers: 5 },
  { verifier: majorityOf(5), servers: 6 },
  { verifier: weighted(1, 1, 3, 0), servers: 5 },
  { verifier: weighted(3, 1, 1), servers: 4 },
  { verifier: HIERARCHICAL, servers: 6 },
  { verifier: JOINT, servers: 5 },
];
const LEADERS = [
  { accepted: 5, state: stateOf(4, 7) },
  { accepted: 0, state: stateOf(0, 0) },
  { accepted: 9, state: stateOf(9, 9, 7) },
  // Its zxids are too large for a `number`.
  { accepted: 0x7654_3211, state: stateOf(0x7654_3210, 15, 0x7654_320f) },
];

/** The other server's values are offsets from the leader's. */
interface Step {
  readonly call: keyof typeof GAPS;
  readonly id: number;
  /** Its accepted epoch, or the epoch that it proposes. */
  readonly accepted: number;
  readonly current: number;
  readonly zxidEpoch: number;
  readonly counter: number;
  readonly variant: 'normal' | 'already accepted' | 'no history' | 'wrong packet' | 'ping' | 'closed';
  readonly isDiskBroken: boolean;
}

interface Call {
  readonly name: string;
  readonly peer: ScriptedPeer | undefined;
  outcome: string;
}

class Fixture {
  readonly leaderFiles: EpochFiles;
  readonly learnerFiles: EpochFiles;
  readonly calls: Call[] = [];
  hasLeaderReportedFailure = false;
  private readonly module: EpochModule;
  private readonly attempt: Attempt;
  private readonly config: Config;
  private readonly newEpoch: NewEpoch;
  private readonly barrier: BarrierUnderTest;
  /** The learners that have not replied to LEADERINFO yet. */
  private readonly negotiations: { readonly peer: ScriptedPeer; readonly step: Step }[] = [];
  private unexpectedError: unknown = null;

  constructor(module: EpochModule, attempt: Attempt, config: Config) {
    const { accepted, state, verifier } = config;
    this.module = module;
    this.attempt = attempt;
    this.config = config;
    this.leaderFiles = new EpochFiles(accepted, state.epoch);
    this.learnerFiles = new EpochFiles(accepted, state.epoch);
    this.newEpoch = startLeading(attempt, module.NewEpoch, this.leaderFiles, state, verifier);
    this.barrier = new BarrierUnderTest(attempt, module.QuorumBarrier, verifier);
  }

  async apply(step: Step): Promise<void> {
    if (step.call === 'add') return this.barrier.add(step.id, step.isDiskBroken);
    const files = step.call === 'acceptEpoch' ? this.learnerFiles : this.leaderFiles;
    // Whether the leader retries a failed write is unspecified, so its disk stays broken.
    const hasLeaderFailed = files === this.leaderFiles && files.hasFailed;
    // A leader that has failed need not announce an epoch that it has persisted earlier.
    if (hasLeaderFailed && this.isEpochDecided && (step.call === 'connect' || step.call === 'negotiate')) return;
    files.isBroken = step.isDiskBroken || hasLeaderFailed;
    if (files.isBroken) this.attempt.record('during the next step, writes to the disk fail');
    const callCount = this.calls.length;
    this[step.call](step);
    if (hasLeaderFailed && this.calls.length > callCount) reach(SITUATIONS.afterDiskFailure);
    await runMicrotasks();
    files.isBroken = false;
    if (this.unexpectedError !== null) throw this.unexpectedError;
  }

  private connect(step: Step): void {
    const accepted = this.acceptedEpochOf(step);
    if (this.isEpochDecided && accepted > this.leaderFiles.accepted) reach(SITUATIONS.lateHigherEpoch);
    this.track(`getEpochToPropose(server ${step.id})`, this.newEpoch.getEpochToPropose(sid(step.id), accepted));
  }

  private ackEpoch(step: Step): void {
    const state = this.historyOf(step);
    if (!this.isEpochDecided || state.epoch >= this.leaderFiles.accepted) return;
    const summary = step.id !== 1 && step.variant === 'already accepted' ? null : state;
    this.countHistorySituations(summary);
    this.track(`waitForEpochAck(server ${step.id})`, this.newEpoch.waitForEpochAck(sid(step.id), summary));
  }

  private negotiate(step: Step): void {
    if (step.id === 1) return;
    const annotate = (): string => `, while the leader's disk says accepted ${this.leaderFiles.accepted}`;
    const peer = new ScriptedPeer(this.attempt, `server ${step.id}`, annotate);
    this.negotiations.push({ peer, step });
    const result = this.newEpoch.negotiateEpoch(peer.channel, sid(step.id), this.acceptedEpochOf(step));
    this.track(`negotiateEpoch(server ${step.id})`, result, peer);
  }

  /** One of the learners that have received LEADERINFO replies. */
  private reply({ id }: Step): void {
    if (!this.isEpochDecided || this.negotiations.length === 0) return;
    const [{ peer, step }] = this.negotiations.splice(id % this.negotiations.length, 1) as [Fixture['negotiations'][0]];
    const state = this.historyOf(step);
    const lead = this.acceptedEpochOf(step) - this.leaderFiles.accepted;
    if (lead > 0n || step.variant === 'closed') peer.send(null);
    else if (step.variant === 'wrong packet') peer.send(ack(state.zxid));
    else if (step.variant === 'ping') peer.send(ping(state.zxid));
    else if (lead === 0n || step.variant === 'already accepted')
      peer.send(ackEpoch(state.zxid, EPOCH_ALREADY_ACCEPTED));
    else peer.send(ackEpoch(step.variant === 'no history' ? NO_PACKET_ZXID : state.zxid, Number(state.epoch)));
  }

  private acceptEpoch(step: Step): void {
    const files = this.learnerFiles;
    const peer = new ScriptedPeer(this.attempt, 'the leader', () => `, while this disk says ${files.text}`);
    const lastZxid = step.variant === 'no history' ? stateOf(0, 0).zxid : this.config.state.zxid;
    const acceptEpoch = this.attempt.function('acceptEpoch', this.module.acceptEpoch);
    this.track('acceptEpoch', acceptEpoch(peer.channel, files, lastZxid), peer);
    const epoch = Math.max(1, Number(files.accepted) + step.accepted);
    if (step.variant === 'closed') reach(SITUATIONS.closed);
    if (step.variant === 'ping') peer.send(ping(lastZxid));
    else if (step.variant === 'wrong packet') peer.send(newLeader(epoch));
    else peer.send(step.variant === 'closed' ? null : leaderInfo(epoch));
  }

  private get isEpochDecided(): boolean {
    return this.leaderFiles.accepted > BigInt(this.config.accepted);
  }

  /** Every server satisfies: epoch of the last zxid ≤ current epoch ≤ accepted epoch. */
  private historyOf({ id, current, zxidEpoch, counter }: Step): StateSummary {
    const { state } = this.config;
    if (id === 1) return state;
    const epoch = Math.max(0, Number(state.epoch) + current);
    const inEpoch = Math.min(epoch, Math.max(0, Number(epochOf(state.zxid)) + zxidEpoch));
    return stateOf(epoch, Math.max(0, Number(counterOf(state)) + counter), inEpoch);
  }

  /** The leader may report more than its own accepted epoch, for example when it restores a snapshot. */
  private acceptedEpochOf(step: Step): bigint {
    const offset = step.id === 1 ? Math.max(0, step.accepted) : step.accepted;
    return BigInt(Math.max(this.config.accepted + offset, Number(this.historyOf(step).epoch)));
  }

  /** Records the outcome of a call when it settles. Once the leader's write has failed, its calls may wait or fail. */
  private track(name: string, result: Promise<unknown>, peer?: ScriptedPeer): void {
    const call: Call = { name, peer, outcome: PENDING };
    this.calls.push(call);
    result.then(
      (value) => {
        call.outcome = formatResult(value);
      },
      (error: unknown) => {
        if (error instanceof DiskError) reach(SITUATIONS.diskFailure);
        const hasLeaderFailed = name !== 'acceptEpoch' && this.leaderFiles.hasFailed;
        if (hasLeaderFailed) this.hasLeaderReportedFailure ||= error instanceof DiskError;
        else if (error instanceof ChannelError || error instanceof DiskError) call.outcome = error.name;
        else this.unexpectedError = error;
      },
    );
  }

  private countHistorySituations(summary: StateSummary | null): void {
    const { state } = this.config;
    const isEstablished = this.leaderFiles.current > state.epoch;
    if (isEstablished && summary?.epoch === state.epoch && summary.zxid > state.zxid) reach(SITUATIONS.lateAhead);
    if (isEstablished) return;
    if (summary === null) reach(SITUATIONS.alreadyAccepted);
    else if (summary.epoch < state.epoch && summary.zxid > state.zxid) reach(SITUATIONS.lowerEpochHigherZxid);
    else if (summary.epoch === state.epoch) {
      if (summary.zxid > state.zxid && counterOf(summary) < counterOf(state)) reach(SITUATIONS.higherZxidLowerCounter);
      if (summary.zxid < state.zxid && counterOf(summary) > counterOf(state)) reach(SITUATIONS.lowerZxidHigherCounter);
    }
  }
}

const counterOf = ({ zxid }: StateSummary): bigint => zxid & 0xffff_ffffn;

function formatResult(result: unknown): string {
  if (result === undefined) return 'done';
  if (typeof result !== 'object' || result === null) return `epoch ${result}`;
  const { epoch, lastZxid } = result as Awaited<ReturnType<NewEpoch['negotiateEpoch']>>;
  return `epoch ${epoch}, lastZxid ${lastZxid}`;
}

function formatCall({ name, outcome, peer }: Call, hasLeaderFailed: boolean): string {
  const result = outcome === PENDING && hasLeaderFailed && name !== 'acceptEpoch' ? 'pending or rejected' : outcome;
  return `${name}: ${result}${peer ? `; the other side has received ${peer.received.join(', ') || 'nothing'}` : ''}`;
}

const RARE_VARIANTS = ['already accepted', 'already accepted', 'no history', 'wrong packet', 'ping', 'closed'] as const;

export const EPOCH_COMPARISON: ComparisonSpec<EpochModule, Fixture, Step, Config> = {
  configurations: LEADERS.flatMap((leader) => ENSEMBLES.map((ensemble) => ({ ...ensemble, ...leader }))),
  setup: (module, attempt, config) => new Fixture(module, attempt, config),
  generate: (random, _index, { servers }) => ({
    call: oneOf(random, CALLS),
    id: 1 + random.integer(servers),
    accepted: oneOf(random, [0, 0, 0, -2, -1, 1, 1, 3]),
    current: oneOf(random, [0, 0, 0, -1, 1]),
    zxidEpoch: oneOf(random, [0, 0, -1, 1]),
    counter: oneOf(random, [0, -1, 1]),
    variant: random.integer(3) === 0 ? oneOf(random, RARE_VARIANTS) : 'normal',
    isDiskBroken: random.integer(12) === 0,
  }),
  sequences: 1080,
  maxSteps: 50,
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture.apply(step),
  observe: ({ leaderFiles, learnerFiles, calls, hasLeaderReportedFailure }) => ({
    "the epochs on the leader's disk": leaderFiles.text,
    "the epochs on the learner's disk": learnerFiles.text,
    'the results of the calls': calls.map((call) => formatCall(call, leaderFiles.hasFailed)),
    'whether a call on the leader is rejected with a DiskError': hasLeaderReportedFailure,
  }),
  simplify: simplifyToward<Step>({
    accepted: 0,
    current: 0,
    zxidEpoch: 0,
    counter: 0,
    variant: 'normal',
    isDiskBroken: false,
  }),
};
