/** The model's `FollowerHost`. It checks each call against the invariants at the moment that the follower makes it. */

import {
  epochZxid,
  type FollowerHost,
  type FollowerMessage,
  type FollowerStorage,
  type LeaderMessage,
  NO_ZXID,
  type Zxid,
} from '#33-outlook/capstone/zab-api.js';
import { reach } from '../runner/checks/situations.js';
import type { Ensemble } from './grade-ensemble.js';
import { SITUATIONS } from './grade-scenarios.js';
import {
  type Connection,
  type Following,
  formatHistory,
  formatMessage,
  formatZxid,
  isPrefix,
  lastOf,
  type ModelSnapshot,
  type Server,
  type Term,
} from './grade-state.js';

export function createConnection(term: Term, follower: Server): Connection {
  return {
    term,
    follower,
    toLeader: [],
    toFollower: [],
    sent: new Set(),
    received: new Set(),
    acceptedEpoch: follower.acceptedEpoch,
    history: [...follower.history],
    proposedCount: 0,
    committedCount: 0,
    wronglyKeptCount: 0,
    unacknowledged: [],
    ackedZxid: NO_ZXID,
    commitZxid: NO_ZXID,
  };
}

/** Records what the follower learns from a message. */
export function observeAtFollower(connection: Connection, message: LeaderMessage): void {
  const { follower, unacknowledged } = connection;
  connection.received.add(message.type);
  if (message.type === 'NEWLEADER' && follower.durableCount < follower.history.length)
    reach(SITUATIONS.newLeaderBeforeDisk);
  if (message.type === 'PROPOSAL') unacknowledged.push(message.txn.zxid);
  if (message.type !== 'COMMIT') return;
  connection.commitZxid = message.zxid;
  if (unacknowledged[0] === message.zxid) unacknowledged.shift();
}

export class ModelFollowerHost implements FollowerHost {
  readonly id: FollowerHost['id'];
  readonly storage: FollowerStorage;
  private readonly ensemble: Ensemble;
  private readonly role: Following;
  private readonly connection: Connection;
  private readonly server: Server;
  private firstAppendedZxid: Zxid | null = null;

  constructor(ensemble: Ensemble, role: Following) {
    this.ensemble = ensemble;
    this.role = role;
    this.connection = role.connection;
    this.server = role.connection.follower;
    this.id = this.server.sid;
    const epochs = ensemble.createStorage(this.server, (effect) => this.unlessEnded(effect), {
      accepted: (epoch) => this.checkAccepted(epoch),
      current: () => this.checkHistoryIsDurable('setCurrentEpoch'),
    });
    const log: Omit<FollowerStorage, keyof typeof epochs> = {
      append: ({ zxid }) => this.unlessEnded(() => this.append(zxid)),
      truncate: (zxid) => this.unlessEnded(() => this.truncate(zxid)),
      installSnapshot: (snapshot) => this.unlessEnded(() => this.installSnapshot(snapshot as ModelSnapshot)),
    };
    this.storage = Object.assign(epochs, log);
  }

  readonly send: FollowerHost['send'] = (message) =>
    this.unlessEnded(() => {
      const { connection, ensemble } = this;
      ensemble.record(() => `  sends ${formatMessage(message)}`);
      const isNewLeaderAck = message.type === 'ACK' && (message.zxid & 0xffff_ffffn) === 0n;
      const type = isNewLeaderAck ? 'ACK NEWLEADER' : message.type;
      this.requireOrder(type === 'ACK' || !connection.sent.has(type), `one ${type} per connection`, message);
      if (message.type !== 'ACK') this.checkReport(message);
      else if (isNewLeaderAck) this.checkNewLeaderAck(message);
      else this.checkAck(message);
      connection.sent.add(type);
      connection.toLeader.push(message);
    });

  readonly deliver: FollowerHost['deliver'] = (zxid) =>
    this.unlessEnded(() => {
      this.ensemble.deliverNext(this.server, zxid);
      this.ensemble.require('agreement', zxid <= this.connection.commitZxid, () => [
        'a delivery after the COMMIT',
        `${formatZxid(zxid)} is delivered before it`,
      ]);
      this.ensemble.requireDeliveredIsCommitted(this.server);
    });

  readonly serve = (): void =>
    this.unlessEnded(() => {
      const { connection, ensemble, server } = this;
      ensemble.startServing(server);
      ensemble.require('established-before-serving', connection.received.has('UPTODATE'), () => [
        'a follower serves after UPTODATE',
        'it serves before',
      ]);
      ensemble.require('established-before-serving', server.deliveredCount >= connection.term.initialCount, () => [
        "a follower delivers the epoch's initial history before it serves",
        `it has delivered ${formatHistory(server.history.slice(0, server.deliveredCount))}`,
      ]);
      ensemble.requireDeliveredIsCommitted(server);
    });

  readonly stepDown = (reason: string): void => this.unlessEnded(() => this.ensemble.stepDown(this.server, reason));

  private unlessEnded(effect: () => void): void {
    if (this.server.role === this.role) effect();
  }

  // ------------------------------------------------------------------------------------------------------ storage

  private append(zxid: Zxid): void {
    const { server, connection } = this;
    this.ensemble.record(() => `  appends ${formatZxid(zxid)}`);
    this.firstAppendedZxid ??= zxid;
    server.history.push(zxid);
    this.ensemble.require(
      'prefix-history',
      isPrefix(server.history, connection.term.history),
      () => [
        `a prefix of the leader's history: ${formatHistory(connection.term.history)}`,
        `server ${server.id} has ${formatHistory(server.history)}`,
      ],
      'replicas-agree',
    );
  }

  private truncate(zxid: Zxid): void {
    const { history } = this.server;
    this.ensemble.record(() => `  truncates its history after ${formatZxid(zxid)}`);
    this.ensemble.enforce('prefix-history', zxid === NO_ZXID || history.includes(zxid), () => [
      `a truncation to one of ${formatHistory(history)}`,
      `truncate(${formatZxid(zxid)})`,
    ]);
    this.replaceHistory(history.slice(0, history.indexOf(zxid) + 1));
  }

  private installSnapshot({ zxid, history }: ModelSnapshot): void {
    this.ensemble.record(() => `  installs the snapshot of ${formatZxid(zxid)}`);
    this.replaceHistory([...history]);
    this.server.snapshotCount = history.length;
  }

  private replaceHistory(history: Zxid[]): void {
    const { server } = this;
    this.ensemble.enforce('prefix-history', this.firstAppendedZxid === null, () => [
      'truncate and installSnapshot before the first append',
      'a call after it',
    ]);
    Object.assign(server, { history, durableCount: history.length, deliveredCount: history.length });
    server.snapshotCount = Math.min(server.snapshotCount, history.length);
    this.ensemble.requireCommitsDurable();
  }

  // ------------------------------------------------------------------------------------------------------- checks

  private requireOrder(holds: boolean, expected: string, message: FollowerMessage): void {
    this.ensemble.enforce('message-order', holds, () => [expected, formatMessage(message)]);
  }

  private checkAccepted(epoch: bigint): void {
    const { term, received } = this.connection;
    this.ensemble.require('durable-promise', received.has('LEADERINFO') && epoch === term.epoch, () => [
      'a follower accepts only the epoch of a LEADERINFO',
      `it accepts epoch ${epoch}`,
    ]);
  }

  private checkReport(message: FollowerMessage): void {
    const { connection, ensemble, server } = this;
    let truth: FollowerMessage = { type: 'FOLLOWERINFO', acceptedEpoch: server.acceptedEpoch };
    if (message.type === 'ACKEPOCH') {
      const { epoch } = connection.term;
      this.requireOrder(connection.received.has('LEADERINFO'), 'LEADERINFO first', message);
      ensemble.require(
        'durable-promise',
        server.acceptedEpoch === epoch,
        () => [
          `an ACKEPOCH for epoch ${epoch} only while that is the accepted epoch`,
          `the accepted epoch is ${server.acceptedEpoch}`,
        ],
        'promises-are-kept',
      );
      const currentEpoch = connection.acceptedEpoch === epoch ? null : server.currentEpoch;
      truth = { type: 'ACKEPOCH', currentEpoch, lastZxid: lastOf(server.history) };
    }
    const [expected, got] = [formatMessage(truth), formatMessage(message)];
    ensemble.require('durable-promise', expected === got, () => [expected, got]);
  }

  private checkHistoryIsDurable(action: string): void {
    const { history, durableCount, id } = this.server;
    const { term, received } = this.connection;
    const holds = received.has('NEWLEADER') && durableCount >= term.initialCount && isPrefix(history, term.history);
    this.ensemble.require('history-before-epoch', holds, () => [
      `${action} after NEWLEADER, with the leader's ${formatHistory(term.history.slice(0, term.initialCount))} on disk`,
      received.has('NEWLEADER')
        ? `server ${id} has ${formatHistory(history.slice(0, durableCount))} on disk`
        : 'it comes before NEWLEADER',
    ]);
  }

  private checkNewLeaderAck(message: FollowerMessage & { type: 'ACK' }): void {
    const { server } = this;
    const { epoch } = this.connection.term;
    this.checkHistoryIsDurable('the ACK of NEWLEADER');
    this.requireOrder(message.zxid === epochZxid(epoch ?? 0n), `ACK(${epoch}:0)`, message);
    this.ensemble.require('history-before-epoch', server.currentEpoch === epoch, () => [
      `the ACK of NEWLEADER after setCurrentEpoch(${epoch})`,
      `the current epoch is ${server.currentEpoch}`,
    ]);
  }

  private checkAck(message: FollowerMessage & { type: 'ACK' }): void {
    const { connection, server } = this;
    const { zxid } = message;
    const { unacknowledged } = connection;
    const { history, durableCount } = server;
    const isDurable = durableCount > 0 && history.lastIndexOf(zxid, durableCount - 1) >= 0;
    this.ensemble.require('durable-ack', isDurable, () => [
      `an ACK once ${formatZxid(zxid)} is durable`,
      `server ${server.id} has ${formatHistory(history.slice(0, durableCount))} on disk`,
    ]);
    this.requireOrder(connection.sent.has('ACK NEWLEADER'), 'the ACK of NEWLEADER first', message);
    const wasProposed = this.firstAppendedZxid !== null && zxid >= this.firstAppendedZxid;
    this.requireOrder(wasProposed, 'an ACK only for a PROPOSAL appended on this connection', message);
    this.requireOrder(zxid > connection.ackedZxid, `an ACK after ${formatZxid(connection.ackedZxid)}`, message);
    const next = unacknowledged[0] ?? zxid;
    this.requireOrder(zxid <= next, `ACK(${formatZxid(next)}) first: each uncommitted PROPOSAL gets its own`, message);
    if (zxid === next) unacknowledged.shift();
    connection.ackedZxid = zxid;
  }
}
