/** Wraps the `Proposals` under test, and records its calls and effects as text. */
import { Buffer } from 'node:buffer';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { ProposalSink, Proposals } from '#17-leader/proposals.js';
import { Membership } from '#25-production-ensemble/membership.js';
import { peekRecord } from '#29-zab/channel/packet-codec.js';
import { packetName } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { describeEnsemble, THREE_VOTERS } from '../runner/checks/quorum-kinds.js';
import { fingerprintOf } from '../runner/checks/search.js';

export type ProposalsModule = typeof import('#17-leader/proposals.js');

/** The highest counter that an epoch may use. */
export const MAX_COUNTER = 0xffff_fffe;

/** A packet to the followers. `counter` is the heartbeat ID in a PING. */
export interface SentPacket {
  readonly type: number;
  readonly counter: number;
}

export interface LeaderOptions {
  readonly ensemble?: QuorumVerifier;
  readonly epoch?: bigint;
  readonly onBroadcast?: (packet: SentPacket) => void;
  readonly onLog?: (counter: number) => void;
  readonly onApply?: (counter: number) => void;
}

const NO_STORE = { saveProposed: () => {}, saveCommitted: () => {} };

/** The leader is server 1. Transactions are identified by their counter: 1, 2, 3. */
export class LeaderUnderTest {
  readonly proposals: Proposals<LoggedTxn>;
  readonly membership: Membership;
  /** The counter of the reconfiguration, once it is proposed. */
  reconfigCounter: number | null = null;
  private readonly attempt: Attempt;
  private readonly epochZxid: bigint;
  private readonly sink: ProposalSink<LoggedTxn>;
  private effects: string[] = [];

  constructor(attempt: Attempt, { Proposals }: ProposalsModule, options: LeaderOptions = {}) {
    const { ensemble = THREE_VOTERS, epoch = 1n, onBroadcast, onLog, onApply } = options;
    this.attempt = attempt;
    this.epochZxid = epoch << 32n;
    this.membership = new Membership(ensemble, null, NO_STORE);
    this.sink = {
      sendToFollowers: (packet) => {
        this.recordEffect(`followers are sent ${this.formatPacket(packet)}`);
        onBroadcast?.(toSentPacket(packet));
      },
      sendToObservers: (packet) => this.recordEffect(`observers are sent ${this.formatPacket(packet)}`),
      log: (txn) => {
        this.recordEffect(`starts logging ${counterOf(txn.zxid)}`);
        onLog?.(counterOf(txn.zxid));
      },
      apply: (txn) => {
        const counter = counterOf(txn.zxid);
        this.recordEffect(`applies ${counter}`);
        onApply?.(counter);
        if (counter === this.reconfigCounter) this.membership.activate(this.membership.latest);
      },
    };
    attempt.record(
      `server 1 leads an ensemble with ${describeEnsemble(ensemble)}${epoch === 1n ? '' : `, in epoch ${epoch}`}`,
    );
    this.proposals = new Proposals<LoggedTxn>({ id: serverId(1n), verifier: this.membership }, epoch, this.sink);
  }

  zxidAt(counter: number): Zxid {
    return zxid(this.epochZxid + BigInt(counter));
  }

  propose(counter: number): boolean {
    this.attempt.record(`propose(transaction ${counter})`);
    return this.proposals.propose({ zxid: this.zxidAt(counter), bytes: bytesOf(counter) });
  }

  /** Proposes a reconfiguration, which requires a joint quorum until it is applied. */
  proposeReconfig(counter: number, next: QuorumVerifier): boolean {
    const voters = [...next.votingMembers.keys()].join(', ');
    this.attempt.record(
      `transaction ${counter} changes the voters to {${voters}}: until it is applied, quorums are joint`,
    );
    this.membership.propose(next);
    this.reconfigCounter = counter;
    return this.propose(counter);
  }

  recordAck(server: number, counter: number): void {
    this.attempt.record(`recordAck(server ${server}, ${counter})`);
    this.proposals.recordAck(serverId(BigInt(server)), this.zxidAt(counter));
  }

  hasQuorumAck(counter: number): boolean {
    this.attempt.record(`hasQuorumAck(${counter})`);
    return this.proposals.hasQuorumAck(this.zxidAt(counter));
  }

  processAck(server: number, counter: number): void {
    this.attempt.record(`processAck(server ${server}, ${counter})`);
    this.proposals.processAck(serverId(BigInt(server)), this.zxidAt(counter));
  }

  /** What the leader does after it has consulted its oracle. */
  processEmptyAck(): void {
    this.attempt.record('processAck(server 1, NO_ZXID)');
    this.proposals.processAck(serverId(1n), NO_ZXID);
  }

  sendOutstandingProposals(onPacket?: (packet: SentPacket) => void): void {
    this.attempt.record('sendOutstandingProposals(a new follower)');
    this.proposals.sendOutstandingProposals((packet) => {
      this.recordEffect(`it is sent ${this.formatPacket(packet)}`);
      onPacket?.(toSentPacket(packet));
    });
  }

  removeLearner(server: number): void {
    this.attempt.record(`removeLearner(server ${server})`);
    this.proposals.removeLearner(serverId(BigInt(server)));
  }

  /** @param onComplete by default, the completion is recorded as an effect */
  readBarrier(name: string, onComplete = (): void => this.recordEffect(`the sync of ${name} completes`)): void {
    this.attempt.record(`readBarrier(the sync of ${name})`);
    this.proposals.readBarrier(onComplete);
  }

  /** Delivers the reply to a heartbeat. */
  replyToHeartbeat(server: number, heartbeatId: number): void {
    this.attempt.record(`onPingReply(server ${server}, heartbeat ${heartbeatId})`);
    this.proposals.onPingReply(serverId(BigInt(server)), zxid(BigInt(heartbeatId)));
  }

  /** Delivers the reply to an ordinary PING, which carries a transaction's zxid. */
  replyToPing(server: number, counter: number): void {
    this.attempt.record(`onPingReply(server ${server}, the zxid of transaction ${counter})`);
    this.proposals.onPingReply(serverId(BigInt(server)), this.zxidAt(counter));
  }

  /** Returns and clears the recorded effects. */
  drainEffects(): string[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  expectEffects(...expected: string[]): void {
    this.attempt.equal(this.drainEffects(), expected, 'the effects');
  }

  get outstanding(): number[] {
    return this.proposals.outstandingProposals.map((txn) => counterOf(txn.zxid));
  }

  get fingerprint(): string {
    return fingerprintOf(this.proposals, [this.membership, this.sink]);
  }

  /** Normalizes the orders that the contract leaves open: COMMIT and INFORM, and a PING and the end of its `sync`. */
  private recordEffect(effect: string): void {
    const previous = this.effects.at(-1) ?? '';
    const isSwapped =
      (effect.startsWith('followers are sent COMMIT') && previous.startsWith('observers')) ||
      (effect.startsWith('followers are sent PING') && previous.startsWith('the sync'));
    this.effects.splice(this.effects.length - (isSwapped ? 1 : 0), 0, effect);
  }

  private formatPacket(packet: Buffer): string {
    const { type, zxid: packetZxid, data } = peekRecord(packet);
    const isHeartbeat = packetZxid >> 32n === 0n;
    const name = `${packetName(type)} ${isHeartbeat ? `heartbeat ${packetZxid}` : packetZxid - this.epochZxid}`;
    if (data === null || data.length === 0) return name;
    return `${name} with ${data.equals(bytesOf(counterOf(packetZxid))) ? 'its' : 'other'} bytes`;
  }
}

/** The effects of committing these transactions. */
export const committed = (...counters: number[]): string[] =>
  counters.flatMap((counter) => [
    `followers are sent COMMIT ${counter}`,
    `observers are sent INFORM ${counter} with its bytes`,
    `applies ${counter}`,
  ]);

export const counterOf = (txnZxid: bigint): number => Number(txnZxid & 0xffff_ffffn);
const bytesOf = (counter: number): Buffer => Buffer.from(`txn ${counter}`);

function toSentPacket(packet: Buffer): SentPacket {
  const record = peekRecord(packet);
  return { type: record.type, counter: counterOf(record.zxid) };
}
