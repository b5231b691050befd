/** Wraps the `Observer` under test, and records its input and effects as text. */
import { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { zxid } from '#06-network-protocol/ids.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/server-id.js';
import type { LearnerContext } from '#18-follower/learner-role.js';
import type { Observer } from '#19-observer/observer.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { OutOfOrderError, PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type ObserverModule = typeof import('#19-observer/observer.js');

export type PacketName = keyof typeof PacketType;

const EPOCH = 1n << 32n;
/** The counter of the observer's last transaction at the start. */
const FIRST = 5;
export const HALF_BACKLOG_BYTES = 0x200_0000;
const LONG = Buffer.alloc(HALF_BACKLOG_BYTES);

/** The first eight bytes of an INFORMANDACTIVATE are the designated leader. */
const PAYLOADS: Partial<Record<PacketName, string>> = { revalidate: 'alice', informAndActivate: '12345678txn' };

const numbered = (count: number) => zxid(EPOCH + BigInt(FIRST + count));
const nameOf = (number: bigint): string => `transaction ${number - EPOCH}`;

export class ObserverUnderTest {
  private readonly attempt: Attempt;
  private readonly observer: Observer;
  private readonly unsynced: { readonly zxid: ReturnType<typeof zxid>; readonly bytes: Buffer }[] = [];
  private effects: string[] = [];
  private hasThrown = false;

  constructor(attempt: Attempt, { Observer }: ObserverModule) {
    this.attempt = attempt;
    const context = {
      chain: {
        commit: ({ zxid: number }: { zxid: bigint }) => this.recordEffect(`${nameOf(number)} is applied`),
        drainTouchedSessions: () => Buffer.from('alice and bob'),
        onRevalidateReply: (data: Buffer) => this.recordEffect(`the commit processor gets a revalidation for ${data}`),
        onSyncReply: () => this.recordEffect('the commit processor gets a sync reply'),
      },
      log: {
        add: (txn: (typeof this.unsynced)[0]) => {
          this.unsynced.push(txn);
          this.recordEffect(`${nameOf(txn.zxid)} is logged`);
        },
      },
      upstream: {
        channel: { send: (packet: Uint8Array) => this.recordEffect(`it sends ${formatPacket(packet)}`) },
        pendingTxns: new PendingTxns(numbered(0)),
        reconfig: { onInform: () => this.recordEffect('the new configuration is activated') },
      },
    };
    // Only the parts of the context that an observer uses.
    this.observer = new Observer(context as unknown as LearnerContext);
  }

  /**
   * Delivers an INFORM.
   * @param count 1 for the first transaction that the observer lacks
   */
  processInform(count: number, isLong = false): void {
    const txn = { zxid: numbered(count), bytes: isLong ? LONG : Buffer.from('txn') };
    this.call(`processInform(${nameOf(txn.zxid)}${isLong ? ', which is 32 MiB long' : ''})`, () =>
      this.observer.processInform(txn),
    );
  }

  /** Completes the oldest pending log write. */
  completeLogWrite(): void {
    const txn = this.unsynced.shift();
    if (txn) this.call(`onLogged(${nameOf(txn.zxid)})`, () => this.observer.onLogged(txn));
  }

  processPacket(name: PacketName, count: number): void {
    const data = Buffer.from(PAYLOADS[name] ?? 'txn');
    const packet = { type: PacketType[name], zxid: numbered(count), data, authinfo: null };
    this.call(`processPacket(${name.toUpperCase()} ${nameOf(packet.zxid)})`, () => this.observer.processPacket(packet));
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

  private call(what: string, run: () => void): void {
    if (this.hasThrown) return;
    this.attempt.record(what);
    try {
      run();
    } catch (error) {
      if (error instanceof OutOfOrderError) this.recordEffect('throws OutOfOrderError');
      else if (error instanceof ChannelError) this.recordEffect('throws ChannelError');
      else throw error;
      this.hasThrown = true;
    }
  }

  private recordEffect(what: string): void {
    this.effects.push(what);
  }
}

function formatPacket(bytes: Uint8Array): string {
  const { type, zxid: number, data } = QuorumPacket.read(new BinaryInputArchive(Buffer.from(bytes)));
  const name = Object.entries(PacketType).find(([, value]) => value === type)?.[0] ?? `type ${type}`;
  return `${name.toUpperCase()} ${nameOf(number)}${data?.length ? `, with ${data}` : ''}`;
}

// ------------------------------------------------------------------------------------------ observer masters

export interface Ensemble {
  readonly voters: number;
  readonly observers: number;
  /** The number of addresses per server. */
  readonly addresses: number;
  readonly leader: number;
  readonly port: number;
  readonly reconnectDelayMs: number;
}

/** @returns the masters that the answer lists, as `host:port after delay`, with the followers sorted */
export function mastersIn(
  { observerMasterAddresses }: ObserverModule,
  ensemble: Ensemble,
  random = (below: number): number => below - 1,
): { readonly followers: string[]; readonly leader: string[] } {
  const { voters, observers, addresses, leader, port, reconnectDelayMs } = ensemble;
  const lines = Array.from({ length: voters + observers }, (_, index) => {
    const role = index < voters ? 'participant' : 'observer';
    const hosts = Array.from(
      { length: addresses },
      (_, net) => `zoo${index + 1}${net === 0 ? '' : '-b'}:2888:3888:${role}`,
    );
    return `server.${index + 1}=${hosts.join('|')}`;
  });
  const member = {
    quorumConfig: { observerMasterPort: port, observerReconnectDelayMs: reconnectDelayMs, syncLimitTicks: 5 },
    serverConfig: { tickTimeMs: 2000 },
    world: { random: { integer: random } },
    verifier: parseQuorum(lines.join('\n'), 'the ensemble', { multiAddressEnabled: true }),
  };
  const masters = observerMasterAddresses(member as unknown as EnsembleMember, serverId(BigInt(leader)));
  const texts = masters.map(
    ({ address, delayMs = 0 }) => `${address.host}:${address.port}${delayMs > 0 ? ` after ${delayMs} ms` : ''}`,
  );
  const firstOfLeader = texts.findIndex((text) => text.includes(':2888'));
  const split = firstOfLeader === -1 ? texts.length : firstOfLeader;
  return { followers: texts.slice(0, split).sort(), leader: texts.slice(split) };
}
