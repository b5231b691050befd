/** Wraps the `Proposals` under test, and records its calls and effects as text. */
import { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/server-id.js';
import type { Proposals } from '#17-leader/proposals.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type ProposalsModule = typeof import('#17-leader/proposals.js');

/** The epoch of the leader, server 1. */
const EPOCH = 1n;
const FIRST = EPOCH << 32n;
/** The highest counter that an epoch may use. */
export const LAST = 0xffff_fffe;

const NAMES = new Map<number, string>(Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]));

/** Transactions are identified by their counter: 1, 2, 3. */
export class LeaderUnderTest {
  readonly proposals: Proposals<LoggedTxn>;
  private readonly attempt: Attempt;
  private effects: string[] = [];

  /** @param voters the number of voters, with ids from 1; the next id is an observer */
  constructor(attempt: Attempt, { Proposals }: ProposalsModule, voters = 3) {
    this.attempt = attempt;
    const lines = Array.from({ length: voters + 1 }, (_, index) => {
      const role = index < voters ? 'participant' : 'observer';
      return `server.${index + 1}=zoo${index + 1}:2888:3888:${role}`;
    });
    const leader = { id: serverId(1n), verifier: parseQuorum(lines.join('\n'), 'the check') };
    attempt.record(`server 1 leads an ensemble of ${voters} voters`);
    this.proposals = new Proposals<LoggedTxn>(leader, EPOCH, {
      sendToFollowers: (packet) => this.recordEffect(`followers are sent ${formatPacket(packet)}`),
      sendToObservers: (packet) => this.recordEffect(`observers are sent ${formatPacket(packet)}`),
      log: (txn) => this.recordEffect(`starts logging ${counterOf(txn.zxid)}`),
      apply: (txn) => this.recordEffect(`applies ${counterOf(txn.zxid)}`),
    });
  }

  propose(counter: number): boolean {
    this.attempt.record(`propose(transaction ${counter})`);
    return this.proposals.propose({ zxid: zxidAt(counter), bytes: bytesOf(counter) });
  }

  recordAck(server: number, counter: number): void {
    this.attempt.record(`recordAck(server ${server}, ${counter})`);
    this.proposals.recordAck(serverId(BigInt(server)), zxidAt(counter));
  }

  hasQuorumAck(counter: number): boolean {
    this.attempt.record(`hasQuorumAck(${counter})`);
    return this.proposals.hasQuorumAck(zxidAt(counter));
  }

  processAck(server: number, counter: number): void {
    this.attempt.record(`processAck(server ${server}, ${counter})`);
    this.proposals.processAck(serverId(BigInt(server)), zxidAt(counter));
  }

  sendOutstandingProposals(): void {
    this.attempt.record('sendOutstandingProposals(a new follower)');
    this.proposals.sendOutstandingProposals((packet) => this.recordEffect(`it is sent ${formatPacket(packet)}`));
  }

  removeLearner(server: number): void {
    this.attempt.record(`removeLearner(server ${server})`);
    this.proposals.removeLearner(serverId(BigInt(server)));
  }

  readBarrier(name: string): void {
    this.attempt.record(`readBarrier(the sync of ${name})`);
    this.proposals.readBarrier(() => this.recordEffect(`the sync of ${name} completes`));
  }

  /** Delivers the reply to a heartbeat. */
  replyToHeartbeat(server: number, heartbeatId: number): void {
    this.attempt.record(`onPingReply(server ${server}, heartbeat ${heartbeatId})`);
    this.proposals.onPingReply(serverId(BigInt(server)), zxid(BigInt(heartbeatId)));
  }

  /** Delivers the reply to an ordinary PING, which carries a transaction's zxid. */
  replyToPing(server: number, counter: number): void {
    this.attempt.record(`onPingReply(server ${server}, ${formatZxid(zxidAt(counter))})`);
    this.proposals.onPingReply(serverId(BigInt(server)), zxidAt(counter));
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

  get pending(): number[] {
    return this.proposals.outstandingProposals.map(({ zxid: number }) => counterOf(number));
  }

  /** The contract leaves open whether COMMIT or INFORM is sent first, so this normalizes their order. */
  private recordEffect(effect: string): void {
    const last = this.effects.length - 1;
    const isSwapped = effect.startsWith('followers are sent COMMIT') && this.effects[last]?.startsWith('observers');
    this.effects.splice(isSwapped ? last : last + 1, 0, effect);
  }
}

/** The effects of committing these transactions. */
export const committed = (...counters: number[]): string[] =>
  counters.flatMap((counter) => [
    `followers are sent COMMIT ${counter}`,
    `observers are sent INFORM ${counter} with its bytes`,
    `applies ${counter}`,
  ]);

const zxidAt = (counter: number): Zxid => zxid(FIRST + BigInt(counter));
const counterOf = (number: bigint): number => Number(number - FIRST);
const bytesOf = (counter: number): Buffer => Buffer.from(`transaction ${counter}`);

function formatPacket(packet: Buffer): string {
  const { type, zxid: number, data } = QuorumPacket.read(new BinaryInputArchive(packet));
  const name = `${NAMES.get(type) ?? `a packet of type ${type}`} ${formatZxid(number)}`;
  if (data === null || data.length === 0) return name;
  return `${name} with ${data.equals(bytesOf(counterOf(number))) ? 'its' : 'other'} bytes`;
}

/** Formats a heartbeat id or a transaction's counter. */
const formatZxid = (number: bigint): string => (number < FIRST ? `heartbeat ${number}` : String(counterOf(number)));
