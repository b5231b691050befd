/** The whole exchange, for a world without faults. */
import {
  epochZxid,
  type FollowerHost,
  type LeaderHost,
  type ServerId,
  type ZabFollower,
  type ZabLeader,
  type Zxid,
} from '#33-outlook/capstone/zab-api.js';

export function createLeader(host: LeaderHost): ZabLeader {
  const { storage } = host;
  let epoch = storage.acceptedEpoch + 1n;
  let phase: 'collecting' | 'discovery' | 'synchronization' = 'collecting';
  const connected = new Set<ServerId>();
  const promised = new Set<ServerId>();
  const waiting = new Map<ServerId, Zxid>();
  const followers = new Set<ServerId>();
  const synchronized = new Set<ServerId>();
  const acks = new Map<Zxid, Set<ServerId>>();
  let isServing = false;

  let deliveredZxid = storage.lastZxid;
  function onFollowerInfo(id: ServerId, acceptedEpoch: bigint): void {
    if (phase === 'collecting') {
      if (acceptedEpoch >= epoch) epoch = acceptedEpoch + 1n;
      connected.add(id);
      tryToChooseEpoch();
    } else host.send(id, { type: 'LEADERINFO', epoch });
  }
  function tryToChooseEpoch(): void {
    if (!host.isQuorum([host.id, ...connected])) return;
    phase = 'discovery';
    storage.setAcceptedEpoch(epoch);
    for (const id of connected) host.send(id, { type: 'LEADERINFO', epoch });
  }
  function onAckEpoch(id: ServerId, currentEpoch: bigint | null, lastZxid: Zxid): void {
    if (phase === 'synchronization') synchronize(id, lastZxid);
    else waiting.set(id, lastZxid);
    if (phase === 'discovery' && currentEpoch !== null) {
      const isTie = currentEpoch === storage.currentEpoch;
      if (isTie ? lastZxid > storage.lastZxid : currentEpoch > storage.currentEpoch) {
        host.stepDown(`server ${id} has a more recent history`);
        return;
      }
      promised.add(id);
      tryToEndDiscovery();
    }
  }
  function tryToEndDiscovery(): void {
    if (!host.isQuorum([host.id, ...promised])) return;
    phase = 'synchronization';
    storage.setCurrentEpoch(epoch);
    for (const [id, lastZxid] of waiting) synchronize(id, lastZxid);
  }
  function synchronize(id: ServerId, lastZxid: Zxid): void {
    const needsSnapshot = lastZxid < storage.snapshotZxid;
    const shared = storage.log.findLast(({ zxid }) => zxid <= lastZxid && zxid <= deliveredZxid);
    const commonZxid = needsSnapshot ? deliveredZxid : (shared?.zxid ?? storage.snapshotZxid);
    if (needsSnapshot) host.send(id, { type: 'SNAP', snapshot: host.takeSnapshot() });
    else host.send(id, commonZxid === lastZxid ? { type: 'DIFF' } : { type: 'TRUNC', zxid: commonZxid });
    for (const txn of storage.log.filter(({ zxid }) => zxid > commonZxid)) {
      host.send(id, { type: 'PROPOSAL', txn });
      if (txn.zxid <= deliveredZxid) host.send(id, { type: 'COMMIT', zxid: txn.zxid });
    }
    host.send(id, { type: 'NEWLEADER', epoch });
    followers.add(id);
  }

  function onNewLeaderAck(id: ServerId): void {
    synchronized.add(id);
    if (isServing) host.send(id, { type: 'UPTODATE' });
    else if (host.isQuorum([host.id, ...synchronized])) {
      isServing = true;
      host.serve();
      for (const each of synchronized) host.send(each, { type: 'UPTODATE' });
    }
  }

  function onAck(id: ServerId, zxid: Zxid): void {
    acks.get(zxid)?.add(id);
    for (const [oldest, ids] of acks) {
      if (!host.isQuorum(ids)) return;
      acks.delete(oldest);
      host.deliver(oldest);
      deliveredZxid = oldest;
      for (const each of followers) host.send(each, { type: 'COMMIT', zxid: oldest });
    }
  }

  return {
    onMessage(from, message): void {
      if (message.type === 'FOLLOWERINFO') onFollowerInfo(from, message.acceptedEpoch);
      else if (message.type === 'ACKEPOCH') onAckEpoch(from, message.currentEpoch, message.lastZxid);
      else if (message.zxid === epochZxid(epoch)) onNewLeaderAck(from);
      else onAck(from, message.zxid);
    },
    onRequest(txn): void {
      acks.set(txn.zxid, new Set());
      for (const id of followers) host.send(id, { type: 'PROPOSAL', txn });
    },
    onDurable(durableZxid): void {
      for (const zxid of acks.keys()) if (zxid <= durableZxid) onAck(host.id, zxid);
    },
    onDisconnect(id): void {
      for (const group of [connected, waiting, followers, synchronized]) group.delete(id);
    },
  };
}

export function createFollower(host: FollowerHost): ZabFollower {
  const { storage } = host;
  const unacknowledged = new Set<Zxid>();
  let durableZxid = storage.lastZxid;
  let isSynchronized = false;
  function acknowledge(): void {
    if (!isSynchronized) return;
    for (const zxid of unacknowledged) {
      if (zxid > durableZxid) return;
      unacknowledged.delete(zxid);
      host.send({ type: 'ACK', zxid });
    }
  }
  host.send({ type: 'FOLLOWERINFO', acceptedEpoch: storage.acceptedEpoch });
  return {
    onMessage(message): void {
      if (message.type === 'LEADERINFO') {
        if (message.epoch < storage.acceptedEpoch) {
          host.stepDown('a later epoch has begun');
          return;
        }
        const currentEpoch = message.epoch === storage.acceptedEpoch ? null : storage.currentEpoch;
        storage.setAcceptedEpoch(message.epoch);
        host.send({ type: 'ACKEPOCH', currentEpoch, lastZxid: storage.lastZxid });
      } else if (message.type === 'NEWLEADER') {
        storage.setCurrentEpoch(message.epoch);
        host.send({ type: 'ACK', zxid: epochZxid(message.epoch) });
        isSynchronized = true;
        acknowledge();
      } else if (message.type === 'TRUNC') {
        storage.truncate(message.zxid);
        durableZxid = storage.lastZxid;
      } else if (message.type === 'SNAP') {
        storage.installSnapshot(message.snapshot);
        durableZxid = storage.lastZxid;
      } else if (message.type === 'PROPOSAL') {
        storage.append(message.txn);
        unacknowledged.add(message.txn.zxid);
      } else if (message.type === 'COMMIT') host.deliver(message.zxid);
      else if (message.type === 'UPTODATE') host.serve();
    },
    onDurable(zxid): void {
      durableZxid = zxid;
      acknowledge();
    },
  };
}
