/**
 * Lets observers learn from a follower, which spares the leader: it sends each transaction once to this server, and not to each
 * of them. A follower hears of everything that is committed, so it has what they need.
 *
 *     leader ── COMMIT ──▶ follower ── INFORM ──▶ observers
 *            ◀── REQUEST, REVALIDATE, who lives ──
 *
 * What observers ask goes to the leader over the connection of this server, among its own questions. The answers don't say
 * whose they are, but they come in the order of the questions.
 *
 * @apache server.quorum.ObserverMaster
 */
import { Buffer } from 'node:buffer';
import type { Listener, Timer } from '#00-introduction/world.js';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { sessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { listenForLearners } from '#17-leader/learner-cnx-acceptor.js';
import type { LearnerHandler, MasterOfLearners } from '#17-leader/learner-handler.js';
import type { Asking } from '#17-leader/learner-packet-processor.js';
import { Learners } from '#17-leader/learner-registry.js';
import type { Company } from '#18-follower/follower.js';
import type { LearnerPlace } from '#18-follower/learner.js';
import { isChange } from '#18-follower/learner-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
import { encodeInt, encodePacket, epochZxid, PacketType, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

export class ObserverMaster implements Company, MasterOfLearners {
  readonly member: EnsembleMember;
  readonly serving = Promise.resolve();
  readonly newEpoch: MasterOfLearners['newEpoch'] = {
    admit: (channel) => this.admit(channel),
    follow: () => this.serving,
  };
  private readonly place: LearnerPlace;
  private readonly observers: Learners;
  private readonly listening: Promise<readonly Listener[]>;
  private timer: Timer | null = null;
  /** Who has asked the leader something that it has not answered; null: this server. The oldest question first. */
  private readonly askers = { sync: new Fifo<Asking | null>(), revalidate: new Fifo<Asking | null>() };
  /** Observers that have heard of more than this server has. */
  private readonly waiting = new Set<{ readonly last: Zxid; readonly go: () => void }>();

  constructor(place: LearnerPlace) {
    const { member, joined } = place;
    this.place = place;
    this.member = member;
    this.observers = new Learners(this, { left: () => {}, failed: (error) => joined.channel.fail(error) });
    member.metrics.listObservers = () => this.observers.syncedObservers;
    const port = member.limits.observerMasterPort;
    this.listening = listenForLearners(member, (connection) => this.observers.accept(connection), port).catch(
      (error) => {
        member.world.log.warn(`observers can't learn from this server: it can't listen on port ${port}`, error);
        return [];
      },
    );
    this.ping();
  }

  async stop(): Promise<void> {
    this.timer?.cancel();
    this.member.metrics.listObservers = null;
    this.observers.close('has no leader any more from which it could learn');
    for (const listener of await this.listening) await listener.close();
  }

  private ping(): void {
    const { world, server, database } = this.member;
    this.observers.ping(encodePacket(PacketType.ping, database.tree.lastProcessedZxid));
    this.timer = world.clock.schedule(server.tickTimeMs / 2, () => this.ping());
  }

  // ------------------------------------------------------------------------------------ an observer comes

  /** @throws {ChannelError} it wants to follow, and only the leader counts votes */
  introduced(learner: LearnerHandler, id: ServerId | null): ServerId {
    if (learner.isFollower) throw new ChannelError('wants to follow a server that does not lead');
    return this.observers.introduced(learner, id);
  }

  /** The epoch is that of the leader, and nobody's promise is waited for. */
  private async admit(channel: Pick<QuorumChannel, 'next' | 'send'>): Promise<{ epoch: bigint; lastZxid: Zxid }> {
    const { epoch } = this.place.joined;
    channel.send(encodePacket(PacketType.leaderInfo, epochZxid(epoch), encodeInt(PROTOCOL_VERSION)));
    const { type, zxid: lastZxid } = await channel.next();
    if (type !== PacketType.ackEpoch) {
      throw new ChannelError(`has answered to an epoch with a packet of type ${type}`);
    }
    await this.reach(lastZxid);
    return { epoch, lastZxid };
  }

  /**
   * An observer may have come from a server that was quicker. What it has of this epoch will be here in a moment, and it need
   * not go back. A number without a transaction, with which an epoch begins, is as good as reached.
   */
  private async reach(last: Zxid): Promise<void> {
    const { world, server, database } = this.member;
    const { epoch } = this.place.joined;
    if (epochOf(last) !== epoch || last === epochZxid(epoch) || last <= database.tree.lastProcessedZxid) return;
    await new Promise<void>((resolve) => {
      const waiter = {
        last,
        go: (): void => {
          this.waiting.delete(waiter);
          resolve();
        },
      };
      this.waiting.add(waiter);
      world.clock.schedule(server.tickTimeMs, waiter.go);
    });
  }

  keepInformed(learner: LearnerHandler): void {
    this.observers.keepInformed(learner);
  }

  committed(txn: LoggedTxn): void {
    const { zxid } = txn;
    this.observers.toObservers(this.informOf(txn));
    for (const { last, go } of this.waiting) if (last <= zxid) go();
  }

  /** Who changes the ensemble says who leads from then on. */
  private informOf({ zxid, bytes }: LoggedTxn): Buffer {
    if (!isChange(bytes)) return encodePacket(PacketType.inform, zxid, bytes);
    const leader = Buffer.alloc(8);
    leader.writeBigInt64BE(this.place.joined.channel.named ?? this.place.joined.master);
    return encodePacket(PacketType.informAndActivate, zxid, Buffer.concat([leader, bytes]));
  }

  // -------------------------------------------------------------------------- what observers say and ask

  take(observer: Asking, packet: QuorumPacket): void {
    const { type, zxid, authinfo } = packet;
    const data = packet.data ?? NO_BYTES;
    if (type === PacketType.ping) this.touched(data);
    else if (type === PacketType.request || type === PacketType.revalidate) {
      this.note(type, data, observer);
      this.place.joined.channel.send(encodePacket(type, zxid, data, authinfo));
    } else if (type !== PacketType.ack) {
      throw new ChannelError(`has sent a packet of type ${type}, which is none of an observer's`);
    } else if (zxid !== epochZxid(epochOf(zxid)))
      throw new ChannelError('has acknowledged a transaction, without a vote');
  }

  batchDone(): void {}

  /** Clients of an observer live. The leader hears of it with the next answer to its pings. */
  private touched(data: Buffer): void {
    const archive = new BinaryInputArchive(data);
    while (archive.remainingBytes > 0) {
      const id = sessionId(archive.readLong());
      this.place.chain.touch({ id, timeoutMs: archive.readInt(), isClosing: false, owner: this.member.id });
    }
  }

  // ------------------------------------------------------------------------------------ whose answer is it?

  asks(packet: Uint8Array): void {
    const { buffer, byteOffset, length } = packet;
    const bytes = Buffer.from(buffer, byteOffset, length);
    this.note(bytes.readInt32BE(0), bytes.subarray(DATA_AT), null);
  }

  takeAnswer({ type, zxid, data }: QuorumPacket): boolean {
    const asker = (type === PacketType.sync ? this.askers.sync : this.askers.revalidate).shift();
    asker?.send(encodePacket(type, zxid, data));
    return Boolean(asker);
  }

  /** The answer to a write is the transaction, and says whose it is. */
  private note(type: number, data: Buffer, asker: Asking | null): void {
    if (type === PacketType.revalidate) this.askers.revalidate.push(asker);
    else if (type === PacketType.request && opcodeOf(data) === OpCode.sync) this.askers.sync.push(asker);
  }
}

/** Type, zxid and length stand before the data of a packet. */
const DATA_AT = 16;

/** @throws {ArchiveError} */
function opcodeOf(request: Buffer): number {
  const archive = new BinaryInputArchive(request);
  archive.readLong(); // the session
  archive.readInt(); // its number
  return archive.readInt();
}

const NO_BYTES = Buffer.alloc(0);
