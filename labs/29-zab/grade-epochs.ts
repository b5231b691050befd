/** Fixtures for the checks: a server's epoch files, and the other end of a connection. */
import { Buffer } from 'node:buffer';
import { inspect } from 'node:util';
import { invariant } from '#00-introduction/invariant.js';
import { type Disk, DiskError } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { peekRecord } from '#29-zab/channel/packet-codec.js';
import { ChannelError, type QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { Epochs } from '#29-zab/epochs.js';
import type { NewEpoch, StateSummary } from '#29-zab/new-epoch.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import { formatQuorumPacket } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { queueMacrotask } from '#simulator/world/macrotask.js';
import { encodeInt, encodeRawPacket } from '#tests/fixtures/raw-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { describeEnsemble, THREE_VOTERS } from '../runner/checks/quorum-kinds.js';
import { formatValue, withDisplayName } from '../runner/report/format-value.js';

type HandshakeChannel = Pick<QuorumChannel, 'readPacket' | 'send'>;

/** The state of a server with this current epoch, whose last zxid is that many transactions into `inEpoch`. */
export function stateOf(epoch: number, transactions: number, inEpoch = epoch): StateSummary {
  const summary = { epoch: BigInt(epoch), zxid: zxid((BigInt(inEpoch) << 32n) + BigInt(transactions)) };
  return withDisplayName(summary, formatState(summary));
}

export const formatState = (state: StateSummary): string => `(epoch ${state.epoch}, zxid 0x${hex(state.zxid)})`;

/** A server's epoch files, kept in memory because a search creates them many thousands of times. */
export class EpochFiles extends Epochs {
  writeCount = 0;
  /** While set, a write that would change an epoch fails. A redundant write is the budget's concern. */
  isBroken = false;
  /** Whether a write has failed. */
  hasFailed = false;
  private readonly values: { accepted: bigint; current: bigint };

  constructor(accepted: number | bigint, current: number | bigint) {
    const values = { accepted: BigInt(accepted), current: BigInt(current) };
    // Every method that uses the disk is overridden.
    super({} as Disk, '', values);
    this.values = values;
  }

  override get accepted(): bigint {
    return this.values.accepted;
  }

  override get current(): bigint {
    return this.values.current;
  }

  get text(): string {
    return `accepted ${this.accepted}, current ${this.current}`;
  }

  override prepareCurrent(): void {
    this.writeCount++;
  }

  override advanceToZxid(lastZxid: Zxid): void {
    if (lastZxid >> 32n > this.current) this.setCurrent(lastZxid >> 32n);
  }

  override setAccepted(epoch: bigint): void {
    invariant('accepted-epoch-never-decreases', epoch >= this.accepted);
    this.write('accepted', epoch);
  }

  override setCurrent(epoch: bigint): void {
    invariant('current-epoch-was-accepted', epoch <= this.accepted && epoch >= this.current);
    this.write('current', epoch);
  }

  [inspect.custom](): string {
    return `accepted epoch ${this.accepted}, current epoch ${this.current}`;
  }

  private write(name: 'accepted' | 'current', epoch: bigint): void {
    if (this.isBroken && epoch !== this.values[name]) {
      this.hasFailed = true;
      throw diskFailure();
    }
    this.writeCount++;
    this.values[name] = epoch;
  }
}

export const diskFailure = (): DiskError => new DiskError('EIO', 'version-2');

/** Creates the `NewEpoch` of server 1 as the elected leader. */
export function startLeading(
  attempt: Attempt,
  Class: typeof NewEpoch,
  epochs: EpochFiles,
  state: StateSummary,
  verifier = THREE_VOTERS,
): NewEpoch {
  const leader = { epochs, database: { lastAppendedZxid: state.zxid }, verifier };
  const name = `server 1 of ${describeEnsemble(verifier)}, with accepted epoch ${epochs.accepted} and state ${formatState(state)}`;
  return attempt.construct('newEpoch', Class, withDisplayName(leader, name));
}

/** One direction of a connection. Its reader waits until a packet or the end of the connection is delivered. */
export class Inbox {
  /** @param packet null closes the connection */
  deliver!: (packet: QuorumPacket | null) => void;
  private readonly delivery: Promise<QuorumPacket | null>;
  private isRead = false;

  constructor() {
    this.delivery = new Promise((resolve) => {
      this.deliver = resolve;
    });
  }

  /** Discovery has one packet in each direction, so a second read waits forever. */
  readonly readPacket = async (): Promise<QuorumPacket> => {
    if (this.isRead) return new Promise(() => {});
    this.isRead = true;
    const packet = await this.delivery;
    if (packet === null) throw new ChannelError('closed the connection');
    return packet;
  };
}

/** The other end of a connection. It sends what the check tells it to, and records the packets that it receives. */
export class ScriptedPeer {
  readonly received: string[] = [];
  readonly channel: HandshakeChannel;
  private readonly attempt: Attempt;
  private readonly name: string;
  private readonly inbox = new Inbox();

  /** @param annotate returns a note to record with each received packet */
  constructor(attempt: Attempt, name: string, annotate = (): string => '') {
    this.attempt = attempt;
    this.name = name;
    const send = (bytes: Uint8Array): void => {
      const text = `${formatPacket(toRecord(bytes))}${annotate()}`;
      attempt.record(`${name} receives ${text}`);
      this.received.push(text);
    };
    this.channel = withDisplayName({ readPacket: this.inbox.readPacket, send }, `the connection to ${name}`);
  }

  /** @param packet null closes the connection */
  send(packet: Buffer | null): void {
    const record = packet && toRecord(packet);
    this.attempt.record(`${this.name} ${record ? `sends ${formatPacket(record)}` : 'closes the connection'}`);
    this.inbox.deliver(record);
  }
}

export const toRecord = (bytes: Uint8Array): QuorumPacket => peekRecord(Buffer.from(bytes));

/** Every payload in the discovery phase is one integer. */
const formatPacket = (packet: QuorumPacket): string =>
  `${formatQuorumPacket(packet)}${packet.data?.length === 4 ? `, data ${packet.data.readInt32BE()}` : ''}`;

export const leaderInfo = (epoch: number): Buffer =>
  encodeRawPacket(PacketType.leaderInfo, epochZxid(BigInt(epoch)), encodeInt(0x1_0000));

export const ackEpoch = (lastZxid: Zxid, epoch: number): Buffer =>
  encodeRawPacket(PacketType.ackEpoch, lastZxid, encodeInt(epoch));

/** Valid packets of a later phase, which only the type check of the code under test can reject. */
export const newLeader = (epoch: number): Buffer => encodeRawPacket(PacketType.newLeader, epochZxid(BigInt(epoch)));
export const ack = (lastZxid: Zxid): Buffer => encodeRawPacket(PacketType.ack, lastZxid);
export const ping = (lastZxid: Zxid): Buffer => encodeRawPacket(PacketType.ping, lastZxid);

export const PENDING = 'pending';

/** Resolves once all microtasks have run. */
export const runMicrotasks = (): Promise<void> => new Promise<void>(queueMacrotask);

/** Returns the result of a call once all microtasks have run, or `PENDING`. */
export function peek<T>(call: Promise<T>): Promise<T | typeof PENDING> {
  return Promise.race([call, runMicrotasks().then((): typeof PENDING => PENDING)]);
}

/** Expects a call to be rejected with a ChannelError. */
export async function expectRejected(attempt: Attempt, call: Promise<unknown>): Promise<void> {
  let result: unknown;
  try {
    result = await peek(call);
  } catch (error) {
    if (error instanceof ChannelError) return;
    throw error;
  }
  attempt.fail(
    'it is rejected with a ChannelError',
    result === PENDING ? PENDING : `it returns ${formatValue(result)}`,
  );
}
