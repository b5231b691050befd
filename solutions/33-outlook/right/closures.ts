/**
 * Closures instead of classes. The follower buffers until NEWLEADER and acknowledges every proposal, and the leader keeps
 * a set of ACKs for each.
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

export function createLeader(host: LeaderHost): ZabLeader {
  const { storage } = host;
  const accepted = new Map<ServerId, bigint>([[host.id, storage.acceptedEpoch]]);
  const promises = new Set<ServerId>([host.id]);
  const connected = new Set<ServerId>();
  const waiting = new Map<ServerId, Zxid>();
  const forwarding = new Set<ServerId>();
  const adopted = new Set<ServerId>();
  const acks = new Map<Zxid, Set<ServerId>>();
  let epoch: bigint | null = null;
  let discovered = false;
  let serving = false;
  let delivered = storage.lastZxid;

  function sync(id: ServerId, last: Zxid, epoch: bigint): void {
    const log = storage.log;
    let from = storage.snapshotZxid;
    if (last < from) {
      host.send(id, { type: 'SNAP', snapshot: host.takeSnapshot() });
      from = delivered;
    } else {
      for (const txn of log) if (txn.zxid <= last && txn.zxid <= delivered) from = txn.zxid;
      host.send(id, from === last ? { type: 'DIFF' } : { type: 'TRUNC', zxid: from });
    }
    const missing = log.filter((txn) => txn.zxid > from);
    for (const txn of missing) host.send(id, { type: 'PROPOSAL', txn });
    for (const { zxid } of missing) if (zxid <= delivered) host.send(id, { type: 'COMMIT', zxid });
    host.send(id, { type: 'NEWLEADER', epoch });
    forwarding.add(id);
  }

  function step(): void {
    if (epoch === null) {
      if (!host.isQuorum(accepted.keys())) return;
      epoch = [...accepted.values()].reduce((a, b) => (a > b ? a : b)) + 1n;
      storage.setAcceptedEpoch(epoch);
    }
    for (const id of connected) host.send(id, { type: 'LEADERINFO', epoch });
    connected.clear();
    if (!discovered) {
      if (!host.isQuorum(promises)) return;
      storage.setCurrentEpoch(epoch);
      discovered = true;
    }
    for (const [id, last] of waiting) sync(id, last, epoch);
    waiting.clear();
    if (!serving) {
      if (!host.isQuorum([host.id, ...adopted])) return;
      serving = true;
      host.serve();
      for (const id of adopted) if (forwarding.has(id)) host.send(id, { type: 'UPTODATE' });
    }
    for (const [zxid, ids] of acks) {
      if (!ids.has(host.id) || !host.isQuorum(ids)) break;
      acks.delete(zxid);
      host.deliver(zxid);
      delivered = zxid;
      for (const id of forwarding) host.send(id, { type: 'COMMIT', zxid });
    }
  }

  step();
  return {
    onMessage(from: ServerId, message: FollowerMessage): void {
      if (message.type === 'FOLLOWERINFO') {
        accepted.set(from, message.acceptedEpoch);
        connected.add(from);
      } else if (message.type === 'ACKEPOCH') {
        const { currentEpoch, lastZxid } = message;
        if (!discovered && currentEpoch !== null) {
          const tied = currentEpoch === storage.currentEpoch;
          const ahead = tied ? lastZxid > storage.lastZxid : currentEpoch > storage.currentEpoch;
          if (ahead) {
            host.disconnect(from, 'it has a more recent history');
            return;
          }
          promises.add(from);
        }
        waiting.set(from, lastZxid);
      } else if (epoch !== null && message.zxid === epochZxid(epoch)) {
        if (serving && !adopted.has(from)) host.send(from, { type: 'UPTODATE' });
        adopted.add(from);
      } else {
        acks.get(message.zxid)?.add(from);
      }
      step();
    },
    onDisconnect(id: ServerId): void {
      for (const group of [connected, waiting, forwarding, adopted]) group.delete(id);
      for (const ids of acks.values()) ids.delete(id);
    },
    onRequest(txn: Txn): void {
      acks.set(txn.zxid, new Set());
      for (const id of forwarding) host.send(id, { type: 'PROPOSAL', txn });
    },
    onDurable(upTo: Zxid): void {
      for (const [zxid, ids] of acks) if (zxid <= upTo) ids.add(host.id);
      step();
    },
  };
}

export function createFollower(host: FollowerHost): ZabFollower {
  const { storage } = host;
  const toAck: Zxid[] = [];
  const toDeliver: Zxid[] = [];
  let buffer: LeaderMessage[] | null = [];
  let onDisk = NO_ZXID;
  let pending: bigint | null = null;
  let joined = false;
  let mayServe = false;

  function apply(message: LeaderMessage): void {
    if (message.type === 'TRUNC') storage.truncate(message.zxid);
    else if (message.type === 'SNAP') storage.installSnapshot(message.snapshot);
    else if (message.type === 'COMMIT') toDeliver.push(message.zxid);
    else if (message.type === 'UPTODATE') mayServe = true;
    else if (message.type === 'PROPOSAL') {
      storage.append(message.txn);
      toAck.push(message.txn.zxid);
    }
  }

  function takeDurable(queue: Zxid[]): Zxid[] {
    const end = queue.findIndex((zxid) => zxid > onDisk);
    return queue.splice(0, end < 0 ? queue.length : end);
  }

  function pump(): void {
    if (pending !== null) {
      const start = epochZxid(pending);
      if (toAck.some((zxid) => zxid < start && zxid > onDisk)) return;
      storage.setCurrentEpoch(pending);
      host.send({ type: 'ACK', zxid: start });
      pending = null;
      joined = true;
    }
    if (!joined) return;
    for (const zxid of takeDurable(toAck)) host.send({ type: 'ACK', zxid });
    for (const zxid of takeDurable(toDeliver)) host.deliver(zxid);
    if (mayServe) host.serve();
    mayServe = false;
  }

  host.send({ type: 'FOLLOWERINFO', acceptedEpoch: storage.acceptedEpoch });
  return {
    onMessage(message: LeaderMessage): void {
      if (message.type === 'LEADERINFO') {
        if (message.epoch < storage.acceptedEpoch) {
          host.stepDown('the leader is stale');
          return;
        }
        const currentEpoch = message.epoch === storage.acceptedEpoch ? null : storage.currentEpoch;
        storage.setAcceptedEpoch(message.epoch);
        host.send({ type: 'ACKEPOCH', currentEpoch, lastZxid: storage.lastZxid });
      } else if (message.type === 'NEWLEADER') {
        buffer?.forEach(apply);
        buffer = null;
        pending = message.epoch;
      } else if (buffer !== null) buffer.push(message);
      else apply(message);
      pump();
    },
    onDurable(zxid: Zxid): void {
      onDisk = zxid;
      pump();
    },
  };
}
