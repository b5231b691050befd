/** The model's `LeaderHost`. It checks each call against the invariants at the moment that the leader makes it. */

import {
  epochZxid,
  type FollowerMessage,
  type LeaderHost,
  type LeaderMessage,
  type LeaderStorage,
  NO_ZXID,
  type Zxid,
} from '#33-outlook/capstone/zab-api.js';
import { reach } from '../runner/checks/situations.js';
import type { Ensemble } from './grade-ensemble.js';
import { SITUATIONS } from './grade-scenarios.js';
import {
  CLOSE,
  type Connection,
  connectionOf,
  formatHistory,
  formatMessage,
  formatZxid,
  isMoreRecent,
  isPrefix,
  lastOf,
  type ModelSnapshot,
  type Server,
  type Term,
} from './grade-state.js';

export function createTerm(server: Server): Term {
  return {
    kind: 'leader',
    server,
    machine: null,
    epoch: null,
    initialCount: server.history.length,
    history: [...server.history],
    acceptedEpochs: new Map([[server.id, server.acceptedEpoch]]),
    promises: new Map(),
    newLeaderAcks: new Set(),
    connections: new Map(),
    disconnected: [],
  };
}

export const hasCompletedDiscovery = ({ server, epoch }: Term): boolean => server.currentEpoch === epoch;

/** Records what the leader learns from a message. */
export function observeAtLeader(connection: Connection, message: FollowerMessage): void {
  const { term, follower, history } = connection;
  if (message.type === 'FOLLOWERINFO') {
    term.acceptedEpochs.set(follower.id, message.acceptedEpoch);
    if (term.server.history.length > term.server.deliveredCount) reach(SITUATIONS.joinsDuringProposal);
  } else if (message.type === 'ACKEPOCH' && message.currentEpoch === null) {
    if (!hasCompletedDiscovery(term)) reach(SITUATIONS.repeatedPromise);
  } else if (message.type === 'ACKEPOCH' && message.currentEpoch !== null) {
    const isAhead = isMoreRecent({ currentEpoch: message.currentEpoch, history: [...history] }, term.server);
    if (isAhead) reach(SITUATIONS.followerAhead);
    term.promises.set(follower.id, isAhead ? 'ahead' : 'behind');
  } else if (message.type === 'ACK' && message.zxid === epochZxid(term.epoch ?? 0n)) {
    term.newLeaderAcks.add(follower.id);
    connection.received.add('ACK NEWLEADER');
  }
  connection.received.add(message.type);
}

export class ModelLeaderHost implements LeaderHost {
  readonly id: LeaderHost['id'];
  readonly storage: LeaderStorage;
  private readonly ensemble: Ensemble;
  private readonly term: Term;
  private readonly server: Server;

  constructor(ensemble: Ensemble, term: Term) {
    const { server } = term;
    this.ensemble = ensemble;
    this.term = term;
    this.server = server;
    this.id = server.sid;
    const epochs = ensemble.createStorage(server, (effect) => this.unlessEnded(effect), {
      accepted: (epoch) => this.chooseEpoch(epoch),
      current: (epoch) => this.completeDiscovery(epoch),
    });
    this.storage = Object.defineProperties(epochs, {
      snapshotZxid: { get: () => server.history[server.snapshotCount - 1] ?? NO_ZXID },
      log: { get: () => server.history.slice(server.snapshotCount).map(ensemble.toTxn) },
    }) as LeaderStorage;
  }

  readonly isQuorum: LeaderHost['isQuorum'] = (ids) => this.ensemble.isQuorum([...ids].map(this.ensemble.numberOf));

  readonly takeSnapshot = (): ModelSnapshot => {
    const history = this.server.history.slice(0, this.server.deliveredCount);
    return { zxid: lastOf(history), history };
  };

  readonly send: LeaderHost['send'] = (to, message) =>
    this.unlessEnded(() => {
      const connection = this.term.connections.get(this.ensemble.numberOf(to));
      if (connection === undefined) return;
      this.ensemble.record(() => `  sends ${formatMessage(message)} to ${connection.follower.id}`);
      this.checkOrder(connection, message);
      this.checkContent(connection, message);
      connection.sent.add(message.type);
      connection.toFollower.push(message);
    });

  readonly disconnect: LeaderHost['disconnect'] = (id, reason) =>
    this.unlessEnded(() => {
      const connection = this.term.connections.get(this.ensemble.numberOf(id));
      if (connection === undefined) return;
      this.ensemble.record(() => `  disconnects ${connection.follower.id}: ${reason}`);
      this.term.connections.delete(connection.follower.id);
      this.term.disconnected.push(connection.follower.id);
      connection.toFollower.push(CLOSE);
    });

  readonly deliver: LeaderHost['deliver'] = (zxid) =>
    this.unlessEnded(() => {
      const { ensemble, server } = this;
      ensemble.deliverNext(server, zxid);
      if (server.durableCount < server.deliveredCount) reach(SITUATIONS.commitBeforeLeaderDisk);
      ensemble.commit(server.history.slice(0, server.deliveredCount));
    });

  readonly serve = (): void =>
    this.unlessEnded(() => {
      const { ensemble, server, term } = this;
      ensemble.startServing(server);
      const isEstablished = hasCompletedDiscovery(term) && ensemble.isQuorum([server.id, ...term.newLeaderAcks]);
      ensemble.require(
        'established-before-serving',
        isEstablished,
        () => [
          'the leader serves in its new current epoch, once a quorum has acknowledged NEWLEADER',
          `its current epoch is ${server.currentEpoch}, and it has that ACK from ${formatIds(term.newLeaderAcks)}`,
        ],
        'quorums-intersect',
      );
      if (server.history.length > ensemble.committed.length) reach(SITUATIONS.inheritedProposal);
      ensemble.commit([...server.history]);
    });

  readonly stepDown = (reason: string): void =>
    this.unlessEnded(() => {
      const { ensemble, server, term } = this;
      const followers = [...term.connections.values()]
        .filter((each) => each.received.has('ACK NEWLEADER') && connectionOf(each.follower) === each)
        .map(({ follower }) => follower.id);
      const mustStay = server.isServing && ensemble.isQuorum([server.id, ...followers]);
      ensemble.stepDown(server, reason);
      ensemble.require('progress', !mustStay, () => [
        'the leader stays while a quorum follows it',
        `it steps down while it is followed by ${formatIds(followers)}`,
      ]);
    });

  private unlessEnded(effect: () => void): void {
    if (this.server.role === this.term) effect();
  }

  private chooseEpoch(epoch: bigint): void {
    const { ensemble, server, term } = this;
    if (epoch === term.epoch) return;
    ensemble.require('fresh-epoch', term.epoch === null, () => [`the epoch stays ${term.epoch}`, `epoch ${epoch}`]);
    const below = [...term.acceptedEpochs].flatMap(([id, accepted]) => (accepted < epoch ? [id] : []));
    ensemble.require('fresh-epoch', below.includes(server.id) && ensemble.isQuorum(below), () => [
      'an epoch above the accepted epochs of a quorum that includes the leader',
      `epoch ${epoch}, when the leader knows only of ${[...term.acceptedEpochs].map(([id, each]) => `server ${id} (accepted ${each})`).join(' and ')}`,
    ]);
    if (ensemble.servers.some(({ role }) => role?.kind === 'leader' && role.epoch === epoch))
      reach(SITUATIONS.sameEpoch);
    term.epoch = epoch;
  }

  private completeDiscovery(epoch: bigint): void {
    const { ensemble, server, term } = this;
    this.chooseEpoch(epoch);
    ensemble.require('one-leader-per-epoch', ensemble.isQuorum([server.id, ...term.promises.keys()]), () => [
      `discovery ends once a quorum has promised epoch ${epoch} to this leader`,
      `too few promises. It has an ACKEPOCH with a current epoch from ${formatIds(term.promises.keys())}`,
    ]);
    const [behind, ahead] = ['behind', 'ahead'].map((kind) =>
      [...term.promises].flatMap(([id, each]) => (each === kind ? [id] : [])),
    );
    ensemble.require('leader-completeness', ensemble.isQuorum([server.id, ...(behind ?? [])]), () => [
      "promises from a quorum whose histories are not more recent than the leader's",
      `it counts ${formatIds(ahead ?? [])}, whose history is more recent`,
    ]);
  }

  private checkOrder(connection: Connection, { type }: LeaderMessage): void {
    const { sent, received } = connection;
    const isSynchronizing = SYNC_TYPES.some((each) => sent.has(each));
    const requireOrder = (holds: boolean, expected: string): void =>
      this.ensemble.enforce('message-order', holds, () => [expected, `${type} to server ${connection.follower.id}`]);
    if (type === 'PROPOSAL' || type === 'COMMIT') requireOrder(isSynchronizing, 'DIFF, TRUNC or SNAP first');
    else requireOrder(!sent.has(type), `one ${type} per connection`);
    if (type === 'NEWLEADER') requireOrder(isSynchronizing, 'DIFF, TRUNC or SNAP first');
    if (type === 'UPTODATE') {
      this.ensemble.require(
        'established-before-serving',
        this.server.isServing && received.has('ACK NEWLEADER'),
        () => [
          'UPTODATE once the leader serves and that follower has acknowledged NEWLEADER on its current connection',
          `UPTODATE to server ${connection.follower.id} before that`,
        ],
      );
    }
    if (!SYNC_TYPES.includes(type)) return;
    requireOrder(!isSynchronizing, 'only one of DIFF, TRUNC and SNAP per connection');
    requireOrder(received.has('ACKEPOCH'), "that follower's ACKEPOCH first");
    requireOrder(hasCompletedDiscovery(this.term), `discovery ends first, with setCurrentEpoch(${this.term.epoch})`);
  }

  /** Tracks the history that a correct follower ends up with, so that the leader's mistakes are blamed on the leader. */
  private checkContent(connection: Connection, message: LeaderMessage): void {
    const { ensemble, server, term } = this;
    const requireNext = (key: 'proposedCount' | 'committedCount', limit: number, zxid: Zxid, reason: string): void => {
      const count = connection[key];
      // A wrong message must not count as the right one, because `explainStall` reads the counts.
      if (zxid === server.history[count]) connection[key]++;
      const next = count < limit ? server.history[count] : undefined;
      // A follower can discard a duplicate, but not make up for a PROPOSAL that this message has passed over.
      const unproposed = server.history[connection.proposedCount];
      const leavesGap =
        message.type === 'PROPOSAL'
          ? next !== undefined && zxid > next
          : unproposed !== undefined && zxid >= unproposed;
      ensemble.require(
        'prefix-history',
        zxid === next,
        () => [
          next === undefined ? `no ${message.type}, because ${reason}` : `${message.type}(${formatZxid(next)})`,
          `${formatMessage(message)} to server ${connection.follower.id}`,
        ],
        leavesGap ? 'replicas-agree' : undefined,
      );
    };
    switch (message.type) {
      case 'LEADERINFO':
        this.chooseEpoch(message.epoch);
        break;
      case 'DIFF':
      case 'TRUNC':
      case 'SNAP':
        this.startSynchronization(connection, message);
        break;
      case 'PROPOSAL':
        requireNext('proposedCount', server.history.length, message.txn.zxid, 'nothing is left to propose');
        break;
      case 'COMMIT': {
        const limit = Math.min(connection.proposedCount, server.deliveredCount);
        requireNext('committedCount', limit, message.zxid, 'a write gets only one, after its PROPOSAL and delivery');
        break;
      }
      case 'NEWLEADER':
        this.chooseEpoch(message.epoch);
        ensemble.require('prefix-history', connection.committedCount >= term.initialCount, () => [
          `NEWLEADER after the PROPOSAL and COMMIT of everything up to ${formatZxid(term.history[term.initialCount - 1] ?? NO_ZXID)}`,
          `NEWLEADER to server ${connection.follower.id} before ${formatNextMessage(connection)}`,
        ]);
    }
  }

  private startSynchronization(connection: Connection, message: LeaderMessage): void {
    const { ensemble, server } = this;
    const { follower, history } = connection;
    let kept = history;
    if (message.type === 'SNAP') {
      kept = (message.snapshot as ModelSnapshot).history;
      ensemble.enforce('prefix-history', kept?.length === server.deliveredCount, () => [
        'a snapshot from takeSnapshot, taken since the last delivery',
        formatMessage(message),
      ]);
    } else if (message.type === 'TRUNC') {
      ensemble.require('prefix-history', message.zxid === NO_ZXID || history.includes(message.zxid), () => [
        `a TRUNC to a transaction of server ${follower.id}: ${formatHistory(history)}`,
        formatMessage(message),
      ]);
      kept = history.slice(0, history.indexOf(message.zxid) + 1);
    }
    const delivered = server.history.slice(0, server.deliveredCount);
    ensemble.require(
      'prefix-history',
      isPrefix(kept, delivered),
      () => [
        `server ${follower.id} keeps a prefix of what the leader has delivered: ${formatHistory(delivered)}`,
        `after ${formatMessage(message)}, it has ${formatHistory(kept)}`,
      ],
      'replicas-agree',
    );
    if (!isPrefix(history, server.history)) reach(SITUATIONS.divergedFollower);
    else if (history.length > delivered.length) reach(SITUATIONS.rejoinsWithProposal);
    else if (history.length < server.snapshotCount) reach(SITUATIONS.behindSnapshot);
    connection.proposedCount = kept.length;
    connection.committedCount = kept.length;
    if (kept.length > delivered.length) connection.wronglyKeptCount = kept.length;
  }
}

const SYNC_TYPES: readonly string[] = ['DIFF', 'TRUNC', 'SNAP'];

const formatNextMessage = ({ term, proposedCount, committedCount }: Connection): string =>
  `${proposedCount > committedCount ? 'COMMIT' : 'PROPOSAL'}(${formatZxid(term.history[committedCount] ?? NO_ZXID)})`;

function formatIds(ids: Iterable<number>): string {
  const list = [...ids];
  return list.length === 0 ? 'no follower' : `server ${list.join(' and ')}`;
}
