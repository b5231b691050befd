/**
 * The capstone: Zab's discovery, synchronization and broadcast, for the leader and the follower, in one file.
 * `capstone/zab-api.ts` defines the messages, the storage and the host.
 *
 * @apache server.quorum.Leader, server.quorum.LearnerHandler, server.quorum.Follower
 */
import {
  epochZxid,
  type FollowerHost,
  type FollowerMessage,
  type LeaderHost,
  type LeaderMessage,
  NO_ZXID,
  type ServerId,
  type Txn,
  type ZabFollower,
  type ZabLeader,
  type Zxid,
} from '#33-outlook/capstone/zab-api.js';

/**
 * Starts leading, when the election has chosen this server. The election can be wrong, so discovery checks that no
 * other leader has the same epoch and that no server of a quorum has a more recent history.
 *
 * @lab 33.1
 */
export function createLeader(host: LeaderHost): ZabLeader {
  return new Leader(host);
}

/**
 * Starts following, when this server has connected to its prospective leader, by sending FOLLOWERINFO.
 *
 * @lab 33.1
 */
export function createFollower(host: FollowerHost): ZabFollower {
  return new Follower(host);
}

/**
 * What the leader knows about one connection. A phase names the last step that the follower has completed.
 * @lab 33.1 helper
 */
interface Peer {
  phase: 'connected' | 'promised' | 'forwarding' | 'synchronized';
  /** The end of the follower's history when it connected. */
  lastZxid: Zxid;
  /** Per connection, because synchronizing again can truncate what the follower has acknowledged. */
  ackedZxid: Zxid;
}

/** @lab 33.1 helper */
class Leader implements ZabLeader {
  private readonly host: LeaderHost;
  private readonly peers = new Map<ServerId, Peer>();
  private phase: 'collecting' | 'discovery' | 'synchronization' | 'broadcast' = 'collecting';
  /** The new epoch. While collecting, the highest accepted epoch so far plus one. */
  private epoch: bigint;
  /** The followers that have completed the current phase. The leader always counts in addition to them. */
  private readonly votes = new Set<ServerId>();
  private readonly outstanding: Txn[] = [];
  private durableZxid = NO_ZXID;
  private deliveredZxid: Zxid;

  constructor(host: LeaderHost) {
    this.host = host;
    this.epoch = host.storage.acceptedEpoch + 1n;
    this.deliveredZxid = host.storage.lastZxid;
    this.advance();
  }

  onMessage(from: ServerId, message: FollowerMessage): void {
    if (message.type === 'FOLLOWERINFO') this.onFollowerInfo(from, message.acceptedEpoch);
    else if (message.type === 'ACKEPOCH') this.onAckEpoch(from, message.currentEpoch, message.lastZxid);
    else if (message.zxid === epochZxid(this.epoch)) this.onNewLeaderAck(from);
    else this.onAck(from, message.zxid);
  }

  onDisconnect(id: ServerId): void {
    this.peers.delete(id);
  }

  /** Moves through every phase that a quorum has completed. A single voter completes them all at once. */
  private advance(): void {
    const { host, votes } = this;
    while (this.phase !== 'broadcast' && host.isQuorum([host.id, ...votes])) {
      votes.clear();
      if (this.phase === 'collecting') this.startDiscovery();
      else if (this.phase === 'discovery') this.startSynchronization();
      else this.startBroadcast();
    }
  }

  private peer(id: ServerId): Peer {
    return this.peers.get(id) as Peer;
  }

  // ---------------------------------------------------------------------------------------------------- discovery

  private onFollowerInfo(from: ServerId, acceptedEpoch: bigint): void {
    this.peers.set(from, { phase: 'connected', lastZxid: NO_ZXID, ackedZxid: NO_ZXID });
    if (this.phase !== 'collecting') {
      this.host.send(from, { type: 'LEADERINFO', epoch: this.epoch });
      return;
    }
    if (acceptedEpoch >= this.epoch) this.epoch = acceptedEpoch + 1n;
    this.votes.add(from);
    this.advance();
  }

  private startDiscovery(): void {
    this.phase = 'discovery';
    this.host.storage.setAcceptedEpoch(this.epoch);
    for (const id of this.peers.keys()) this.host.send(id, { type: 'LEADERINFO', epoch: this.epoch });
  }

  private onAckEpoch(from: ServerId, currentEpoch: bigint | null, lastZxid: Zxid): void {
    const { storage } = this.host;
    Object.assign(this.peer(from), { phase: 'promised', lastZxid });
    if (this.phase !== 'discovery') {
      // Whatever the quorum that promised lacks was never committed, so a latecomer may lose transactions.
      this.synchronize(from);
      return;
    }
    // A follower that had already accepted this epoch may have promised it to another leader.
    if (currentEpoch === null) return;
    if (currentEpoch > storage.currentEpoch || (currentEpoch === storage.currentEpoch && lastZxid > storage.lastZxid)) {
      this.host.stepDown(`server ${from} has a more recent history`);
      return;
    }
    this.votes.add(from);
    this.advance();
  }

  // ---------------------------------------------------------------------------------------------- synchronization

  private startSynchronization(): void {
    this.phase = 'synchronization';
    this.host.storage.setCurrentEpoch(this.epoch);
    for (const [id, { phase }] of this.peers) if (phase === 'promised') this.synchronize(id);
  }

  /**
   * Sends the delivered history, then the outstanding proposals. From here on, the follower gets the broadcast.
   * @lab 33.2
   */
  private synchronize(id: ServerId): void {
    const { host, outstanding } = this;
    const peer = this.peer(id);
    const { snapshotZxid, log } = host.storage;
    const delivered = log.filter(({ zxid }) => zxid <= this.deliveredZxid);
    // The follower has this transaction too: both histories start with the initial history of its last epoch.
    const commonZxid = delivered.findLast(({ zxid }) => zxid <= peer.lastZxid)?.zxid ?? snapshotZxid;
    if (peer.lastZxid < snapshotZxid) host.send(id, { type: 'SNAP', snapshot: host.takeSnapshot() });
    else {
      host.send(id, commonZxid === peer.lastZxid ? { type: 'DIFF' } : { type: 'TRUNC', zxid: commonZxid });
      for (const txn of delivered.filter(({ zxid }) => zxid > commonZxid)) {
        host.send(id, { type: 'PROPOSAL', txn });
        host.send(id, { type: 'COMMIT', zxid: txn.zxid });
      }
    }
    host.send(id, { type: 'NEWLEADER', epoch: this.epoch });
    for (const txn of outstanding) host.send(id, { type: 'PROPOSAL', txn });
    peer.phase = 'forwarding';
  }

  /** @lab 33.2 */
  private onNewLeaderAck(from: ServerId): void {
    this.peer(from).phase = 'synchronized';
    if (this.phase === 'broadcast') this.host.send(from, { type: 'UPTODATE' });
    this.votes.add(from);
    this.advance();
  }

  /** @lab 33.2 */
  private startBroadcast(): void {
    this.phase = 'broadcast';
    this.host.serve();
    for (const [id, { phase }] of this.peers) if (phase === 'synchronized') this.host.send(id, { type: 'UPTODATE' });
  }

  // ---------------------------------------------------------------------------------------------------- broadcast

  /** @lab 33.3 */
  onRequest(txn: Txn): void {
    this.outstanding.push(txn);
    this.broadcast({ type: 'PROPOSAL', txn });
  }

  /** @lab 33.3 */
  onDurable(zxid: Zxid): void {
    this.durableZxid = zxid;
    this.commitAcknowledged();
  }

  /** @lab 33.3 */
  private onAck(from: ServerId, zxid: Zxid): void {
    this.peer(from).ackedZxid = zxid;
    this.commitAcknowledged();
  }

  private commitAcknowledged(): void {
    const { host, outstanding } = this;
    for (let txn = outstanding[0]; txn !== undefined && this.hasQuorum(txn.zxid); txn = outstanding[0]) {
      outstanding.shift();
      this.deliveredZxid = txn.zxid;
      host.deliver(txn.zxid);
      this.broadcast({ type: 'COMMIT', zxid: txn.zxid });
    }
  }

  /** Logs are written in order, so an ACK covers all earlier transactions. */
  private hasQuorum(zxid: Zxid): boolean {
    const ids = [...this.peers].flatMap(([id, { ackedZxid }]) => (ackedZxid >= zxid ? [id] : []));
    return this.host.isQuorum(this.durableZxid >= zxid ? [this.host.id, ...ids] : ids);
  }

  private broadcast(message: LeaderMessage): void {
    for (const [id, { phase }] of this.peers) {
      if (phase === 'forwarding' || phase === 'synchronized') this.host.send(id, message);
    }
  }
}

/** @lab 33.1 helper */
class Follower implements ZabFollower {
  private readonly host: FollowerHost;
  /** What must be durable before NEWLEADER is acknowledged. Null before NEWLEADER and after its ACK. */
  private newLeaderZxid: Zxid | null = null;
  private isSynchronized = false;
  private durableZxid: Zxid;
  /** The proposals that were neither acknowledged nor committed, oldest first. */
  private readonly unacknowledged: Zxid[] = [];

  constructor(host: FollowerHost) {
    this.host = host;
    this.durableZxid = host.storage.lastZxid;
    host.send({ type: 'FOLLOWERINFO', acceptedEpoch: host.storage.acceptedEpoch });
  }

  onMessage(message: LeaderMessage): void {
    if (message.type === 'LEADERINFO') this.onLeaderInfo(message.epoch);
    else this.onHistory(message);
  }

  private onLeaderInfo(epoch: bigint): void {
    const { host } = this;
    const { acceptedEpoch, currentEpoch, lastZxid } = host.storage;
    if (epoch < acceptedEpoch) {
      host.stepDown(`the leader proposes epoch ${epoch}, but epoch ${acceptedEpoch} is accepted`);
      return;
    }
    host.storage.setAcceptedEpoch(epoch);
    host.send({ type: 'ACKEPOCH', currentEpoch: epoch === acceptedEpoch ? null : currentEpoch, lastZxid });
  }

  /**
   * Handles the messages of synchronization and broadcast, which are the same. Clients see nothing until UPTODATE.
   *
   * @lab 33.2
   */
  private onHistory(message: LeaderMessage): void {
    const { host, unacknowledged } = this;
    const { storage } = host;
    switch (message.type) {
      case 'TRUNC':
      case 'SNAP':
        if (message.type === 'TRUNC') storage.truncate(message.zxid);
        else storage.installSnapshot(message.snapshot);
        this.durableZxid = storage.lastZxid;
        break;
      case 'PROPOSAL':
        storage.append(message.txn);
        unacknowledged.push(message.txn.zxid);
        break;
      case 'COMMIT':
        if (unacknowledged[0] === message.zxid) unacknowledged.shift();
        host.deliver(message.zxid);
        break;
      case 'NEWLEADER':
        this.newLeaderZxid = storage.lastZxid;
        this.acknowledge();
        break;
      case 'UPTODATE':
        host.serve();
    }
  }

  /** @lab 33.2 */
  onDurable(zxid: Zxid): void {
    this.durableZxid = zxid;
    this.acknowledge();
  }

  /** Acknowledges what is durable. NEWLEADER comes first, and only after the history and then the epoch are on disk. */
  private acknowledge(): void {
    const { host, unacknowledged } = this;
    if (this.newLeaderZxid !== null && this.durableZxid >= this.newLeaderZxid) {
      this.newLeaderZxid = null;
      this.isSynchronized = true;
      host.storage.setCurrentEpoch(host.storage.acceptedEpoch);
      host.send({ type: 'ACK', zxid: epochZxid(host.storage.acceptedEpoch) });
    }
    if (!this.isSynchronized) return;
    for (let zxid = unacknowledged[0]; zxid !== undefined && zxid <= this.durableZxid; zxid = unacknowledged[0]) {
      unacknowledged.shift();
      host.send({ type: 'ACK', zxid });
    }
  }
}
