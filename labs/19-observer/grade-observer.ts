/** Wraps the `Observer` under test, and records its input and effects as text. */

import { Buffer } from 'node:buffer';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { LearnerContext } from '#18-follower/learner-role.js';
import type { Observer } from '#19-observer/observer.js';
import { peekRecord } from '#29-zab/channel/packet-codec.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { type InformAndActivatePacket, PacketType, packetName } from '#29-zab/quorum-packets.js';
import { OutOfOrderError, PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type ObserverModule = typeof import('#19-observer/observer.js');

export type PacketName = keyof typeof PacketType;

const EPOCH_ZXID = 2n << 32n;
/** The counter of the observer's last transaction at the start. */
export const LAST_COUNTER = 5;
export const MAX_BACKLOG_BYTES = 0x400_0000;
const ZEROS = Buffer.alloc(MAX_BACKLOG_BYTES);

/** The first eight bytes of these two packets are the designated leader. */
const PAYLOADS: Partial<Record<PacketName, string>> = {
  informAndActivate: '\0\0\0\0\0\0\0\x02t',
  commitAndActivate: '\0\0\0\0\0\0\0\x02',
  revalidate: 'alice',
};

const zxidAt = (counter: number): Zxid => zxid(EPOCH_ZXID + BigInt(counter));
const formatZxid = (value: bigint): string =>
  value >> 32n === 0n ? `heartbeat ${value}` : `transaction ${value - EPOCH_ZXID}`;
/** A transaction's bytes are `t`, or all 0 for one of a given size. */
const formatTxn = ({ zxid: txnZxid, bytes }: LoggedTxn): string =>
  `${formatZxid(txnZxid)}${bytes.at(0) === bytes.at(-1) ? '' : " with the packet's other data"}`;

/** Transactions are identified by their counter. After an error, the connection is closed and nothing is delivered. */
export class ObserverUnderTest {
  readonly pendingTxns: PendingTxns;
  isClosed = false;
  private readonly attempt: Attempt;
  private readonly observer: Observer;
  private readonly unsynced: LoggedTxn[] = [];
  private readonly touchedSessions: string[] = [];
  private readonly effects: string[] = [];
  private lastApplied: LoggedTxn | null = null;

  /** @param isNewEpoch whether the observer's last transaction is from an earlier epoch, so that the next counter is 1 */
  constructor(attempt: Attempt, { Observer }: ObserverModule, isNewEpoch = false) {
    this.attempt = attempt;
    this.pendingTxns = new PendingTxns(zxid(zxidAt(LAST_COUNTER) - (isNewEpoch ? 1n << 32n : 0n)));
    attempt.record(`the observer has applied transaction ${LAST_COUNTER}${isNewEpoch ? ' of the previous epoch' : ''}`);
    const context = {
      member: { id: 4n, world: { log: SILENT_LOG } },
      chain: {
        commit: (txn: LoggedTxn) => {
          this.lastApplied = txn;
          this.recordEffect(`${formatTxn(txn)} is applied`);
        },
        drainTouchedSessions: () => Buffer.from(this.touchedSessions.splice(0).join(' and ')),
        onRevalidateReply: (data: Buffer) => this.recordEffect(`the request chain gets a revalidation for ${data}`),
        onSyncReply: () => this.recordEffect('the request chain gets a sync reply'),
      },
      log: {
        add: (txn: LoggedTxn) => {
          this.unsynced.push(txn);
          this.recordEffect(`${formatTxn(txn)} is logged`);
        },
      },
      upstream: {
        channel: { send: (packet: Uint8Array) => this.recordEffect(`it sends ${formatPacket(packet)}`) },
        masterId: 3n,
        epoch: EPOCH_ZXID >> 32n,
        pendingTxns: this.pendingTxns,
        reconfig: {
          onInform: ({ designatedLeaderId }: Partial<InformAndActivatePacket>) => {
            // The real one also ignores a transaction that is not a reconfiguration.
            if (designatedLeaderId !== undefined) this.recordEffect('the new configuration is activated');
          },
        },
      },
    };
    // Only the parts of the context that an observer has a use for.
    this.observer = new Observer(context as unknown as LearnerContext);
  }

  get backlogBytes(): number {
    return this.unsynced.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** Proposing a known transaction again has no effect. */
  get isPendingTxnsUpToDate(): boolean {
    return this.lastApplied === null || !this.pendingTxns.propose(this.lastApplied);
  }

  get hasTouchedSessions(): boolean {
    return this.touchedSessions.length > 0;
  }

  processInform(counter: number, sizeBytes = 1): void {
    const txn = { zxid: zxidAt(counter), bytes: ZEROS.subarray(0, sizeBytes) };
    const size = sizeBytes === 1 ? '1 byte' : `${sizeBytes >> 20} MiB`;
    this.call(`processInform(transaction ${counter}, ${size})`, () => this.observer.processInform(txn));
  }

  /** Completes the oldest pending log write. */
  completeLogWrite(): void {
    const txn = this.unsynced.shift();
    if (txn) this.call(`onLogged(${formatZxid(txn.zxid)})`, () => this.observer.onLogged(txn));
  }

  touchSession(name: string): void {
    this.attempt.record(`${name} contacts the observer`);
    if (!this.touchedSessions.includes(name)) this.touchedSessions.push(name);
  }

  /** @param isHeartbeat whether the packet's zxid is a heartbeat ID, which has no epoch */
  processPacket(name: PacketName, counter: number, isHeartbeat = false): void {
    const packetZxid = isHeartbeat ? zxid(BigInt(counter)) : zxidAt(counter);
    const packet = {
      type: PacketType[name],
      zxid: packetZxid,
      data: Buffer.from(PAYLOADS[name] ?? 't'),
      authinfo: null,
    };
    this.call(`processPacket(${name.toUpperCase()} ${formatZxid(packetZxid)})`, () =>
      this.observer.processPacket(packet),
    );
  }

  /** Returns and clears the recorded effects. */
  drainEffects(): string[] {
    return this.effects.splice(0);
  }

  expectEffects(...expected: string[]): void {
    this.attempt.equal(this.drainEffects(), expected, 'the effects');
  }

  private call(description: string, run: () => void): void {
    if (this.isClosed) return;
    this.attempt.record(description);
    try {
      run();
    } catch (error) {
      if (error instanceof OutOfOrderError) this.recordEffect('throws OutOfOrderError');
      else if (error instanceof ChannelError) this.recordEffect('throws ChannelError');
      else throw error;
      this.isClosed = true;
    }
  }

  /** The contract leaves open whether a transaction is first logged or applied, so this normalizes the order. */
  private recordEffect(effect: string): void {
    const isSwapped = effect.endsWith('is logged') && this.effects.at(-1) === effect.replace('logged', 'applied');
    this.effects.splice(this.effects.length - (isSwapped ? 1 : 0), 0, effect);
  }
}

function formatPacket(bytes: Uint8Array): string {
  const { type, zxid: packetZxid, data } = peekRecord(Buffer.from(bytes));
  return `${packetName(type)} ${formatZxid(packetZxid)}${data?.length ? `, with ${data}` : ''}`;
}
