/** A leader around the learner's proposals: what it is asked, in words, and everything that it does. */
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

/** Server 1 leads, in this epoch. */
const EPOCH = 1n;
const FIRST = EPOCH << 32n;
/** The last transaction that an epoch has a number for. */
export const LAST = 0xffff_fffe;

const NAMES = new Map<number, string>(Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]));

/** Transactions go by their place in the epoch: 1, 2, 3. */
export class LeaderUnderTest {
  readonly proposals: Proposals<LoggedTxn>;
  private readonly attempt: Attempt;
  private done: string[] = [];

  /** @param voters servers 1, 2, 3 …; the one after them is an observer */
  constructor(attempt: Attempt, { Proposals }: ProposalsModule, voters = 3) {
    this.attempt = attempt;
    const lines = Array.from({ length: voters + 1 }, (_, index) => {
      const role = index < voters ? 'participant' : 'observer';
      return `server.${index + 1}=zoo${index + 1}:2888:3888:${role}`;
    });
    const leader = { id: serverId(1n), verifier: parseQuorum(lines.join('\n'), 'the check') };
    attempt.record(`server 1 leads ${voters} servers that vote`);
    this.proposals = new Proposals<LoggedTxn>(leader, EPOCH, {
      sendToFollowers: (packet) => this.does(`followers are sent ${textOf(packet)}`),
      sendToObservers: (packet) => this.does(`observers are sent ${textOf(packet)}`),
      log: (txn) => this.does(`begins to log ${counterOf(txn.zxid)}`),
      apply: (txn) => this.does(`applies ${counterOf(txn.zxid)}`),
    });
  }

  propose(counter: number): boolean {
    this.attempt.record(`propose(transaction ${counter})`);
    return this.proposals.propose({ zxid: numbered(counter), bytes: bytesOf(counter) });
  }

  noteDurable(server: number, counter: number): void {
    this.attempt.record(`recordAck(server ${server}, ${counter})`);
    this.proposals.recordAck(serverId(BigInt(server)), numbered(counter));
  }

  isDurable(counter: number): boolean {
    this.attempt.record(`hasQuorumAck(${counter})`);
    return this.proposals.hasQuorumAck(numbered(counter));
  }

  acknowledged(server: number, counter: number): void {
    this.attempt.record(`acknowledged(server ${server}, ${counter})`);
    this.proposals.processAck(serverId(BigInt(server)), numbered(counter));
  }

  proposeTo(): void {
    this.attempt.record('sendOutstandingProposals(a follower that has come)');
    this.proposals.sendOutstandingProposals((packet) => this.does(`it is sent ${textOf(packet)}`));
  }

  forget(server: number): void {
    this.attempt.record(`forget(server ${server})`);
    this.proposals.removeLearner(serverId(BigInt(server)));
  }

  whenInStep(name: string): void {
    this.attempt.record(`readBarrier(tell ${name})`);
    this.proposals.readBarrier(() => this.does(`${name} is told`));
  }

  /** The PING with this call has come back. */
  answered(server: number, call: number): void {
    this.attempt.record(`answered(server ${server}, call ${call})`);
    this.proposals.onPingReply(serverId(BigInt(server)), zxid(BigInt(call)));
  }

  /** A PING with the number of a transaction has come back. */
  pinged(server: number, counter: number): void {
    this.attempt.record(`answered(server ${server}, ${textOfNumber(numbered(counter))})`);
    this.proposals.onPingReply(serverId(BigInt(server)), numbered(counter));
  }

  /** What it has done since the last look. */
  take(): string[] {
    const { done } = this;
    this.done = [];
    return done;
  }

  expectDone(...expected: string[]): void {
    this.attempt.equal(this.take(), expected, 'what the leader does');
  }

  get pending(): number[] {
    return this.proposals.outstandingProposals.map(({ zxid: number }) => counterOf(number));
  }

  /** Followers and observers don't hear each other: who of them is told first is open. */
  private does(what: string): void {
    const last = this.done.length - 1;
    const isSwapped = what.startsWith('followers are sent COMMIT') && this.done[last]?.startsWith('observers');
    this.done.splice(isSwapped ? last : last + 1, 0, what);
  }
}

/** What comes of a commit. */
export const committed = (...counters: number[]): string[] =>
  counters.flatMap((counter) => [
    `followers are sent COMMIT ${counter}`,
    `observers are sent INFORM ${counter} with its bytes`,
    `applies ${counter}`,
  ]);

const numbered = (counter: number): Zxid => zxid(FIRST + BigInt(counter));
const counterOf = (number: bigint): number => Number(number - FIRST);
const bytesOf = (counter: number): Buffer => Buffer.from(`transaction ${counter}`);

function textOf(packet: Buffer): string {
  const { type, zxid: number, data } = QuorumPacket.read(new BinaryInputArchive(packet));
  const name = `${NAMES.get(type) ?? `a packet of type ${type}`} ${textOfNumber(number)}`;
  if (data === null || data.length === 0) return name;
  return `${name} with ${data.equals(bytesOf(counterOf(number))) ? 'its' : 'other'} bytes`;
}

/** A call, or the place of a transaction in its epoch. */
const textOfNumber = (number: bigint): string => (number < FIRST ? `call ${number}` : String(counterOf(number)));
