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
  const epoch = storage.acceptedEpoch + 1n;
  storage.setAcceptedEpoch(epoch);
  storage.setCurrentEpoch(epoch);
  const followers = new Set<ServerId>();
  const synchronized = new Set<ServerId>();
  const acks = new Map<Zxid, Set<ServerId>>();
  let isServing = false;

  function synchronize(id: ServerId): void {
    host.send(id, { type: 'DIFF' });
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
      for (const each of followers) host.send(each, { type: 'COMMIT', zxid: oldest });
    }
  }

  return {
    onMessage(from, message): void {
      if (message.type === 'FOLLOWERINFO') host.send(from, { type: 'LEADERINFO', epoch });
      else if (message.type === 'ACKEPOCH') synchronize(from);
      else if (message.zxid === epochZxid(epoch)) onNewLeaderAck(from);
      else onAck(from, message.zxid);
    },
    onRequest(txn): void {
      acks.set(txn.zxid, new Set([host.id]));
      for (const id of followers) host.send(id, { type: 'PROPOSAL', txn });
    },
    onDurable(): void {},
    onDisconnect(): void {},
  };
}

export function createFollower(host: FollowerHost): ZabFollower {
  const { storage } = host;
  host.send({ type: 'FOLLOWERINFO', acceptedEpoch: storage.acceptedEpoch });
  return {
    onMessage(message): void {
      if (message.type === 'LEADERINFO') {
        storage.setAcceptedEpoch(message.epoch);
        host.send({ type: 'ACKEPOCH', currentEpoch: storage.currentEpoch, lastZxid: storage.lastZxid });
      } else if (message.type === 'NEWLEADER') {
        storage.setCurrentEpoch(message.epoch);
        host.send({ type: 'ACK', zxid: epochZxid(message.epoch) });
      } else if (message.type === 'PROPOSAL') {
        storage.append(message.txn);
        host.send({ type: 'ACK', zxid: message.txn.zxid });
      } else if (message.type === 'COMMIT') host.deliver(message.zxid);
      else if (message.type === 'UPTODATE') host.serve();
    },
    onDurable(): void {},
  };
}
