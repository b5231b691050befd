/**
 * A model of an ensemble that runs the student's Zab on every server. Each message, disk write and fault is a step of its
 * own, and the check chooses the next one. The election is arbitrary: any server may lead, and any other may follow it.
 */

import { epochOf, epochZxid, type Zab, type Zxid, zxid } from '#33-outlook/capstone/zab-api.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fingerprintOf } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { parseUnwritten } from '../runner/grading/unwritten.js';
import { Ensemble } from './grade-ensemble.js';
import { createConnection, ModelFollowerHost, observeAtFollower } from './grade-follower-host.js';
import { createTerm, ModelLeaderHost, observeAtLeader } from './grade-leader-host.js';
import { SITUATIONS } from './grade-scenarios.js';
import {
  type Connection,
  type Following,
  formatMessage,
  formatZxid,
  lastOf,
  type Scenario,
  type Server,
  type Term,
} from './grade-state.js';

/** A stage does not see the messages of later ones, so it can be passed before they are written. */
export const STAGES = { discovery: '33.1', synchronization: '33.2', broadcast: '33.3' } as const;
export type Stage = keyof typeof STAGES;

export type Step =
  | { readonly kind: 'lead' | 'write' | 'leave' | 'crash' | 'compact' | 'receive' | 'reorder'; readonly server: number }
  /** Like `leave`, but the follower's messages in flight are lost too. */
  | { readonly kind: 'break'; readonly server: number }
  | { readonly kind: 'follow' | 'receive from'; readonly server: number; readonly peer: number }
  /** The oldest pending append becomes durable, or all of them. */
  | { readonly kind: 'fsync one' | 'fsync all'; readonly server: number }
  /** That many become durable. Only a check that times the disks takes this step. */
  | { readonly kind: 'fsync some'; readonly server: number; readonly count: number };

export class Model {
  readonly ensemble: Ensemble;
  readonly stage: Stage;
  beforeWrite: (leader: Server) => void = () => {};
  afterStep: () => void = () => {};
  private readonly zabOf: (id: number) => Zab;
  /** The connections with unread messages for their leader, oldest first. */
  private connections: Connection[] = [];
  private readonly hosts: object[] = [];

  /** @param zabOf the implementation that a server runs */
  constructor(attempt: Attempt, zabOf: (id: number) => Zab, scenario: Scenario, stage: Stage) {
    this.ensemble = new Ensemble(attempt, scenario);
    this.zabOf = zabOf;
    this.stage = stage;
  }

  enabledSteps(): Step[] {
    const steps: Step[] = [];
    for (const disk of this.ensemble.servers) {
      const { id: server, role, history } = disk;
      if (role === null) {
        steps.push({ kind: 'lead', server });
        for (const { id: peer, role: other } of this.ensemble.servers)
          if (other?.kind === 'leader') steps.push({ kind: 'follow', server, peer });
        continue;
      }
      if (role.kind === 'follower' && this.isVisible(role.connection.toFollower[0]))
        steps.push({ kind: 'receive', server });
      if (role.kind === 'follower' && canReorder(role.connection)) steps.push({ kind: 'reorder', server });
      for (const { id: peer } of role.kind === 'leader' ? this.ensemble.servers : [])
        if (this.unreadAt(role as Term, peer)) steps.push({ kind: 'receive from', server, peer });
      const pending = history.length - disk.durableCount;
      if (pending > 0) steps.push({ kind: 'fsync all', server });
      if (pending > 1) steps.push({ kind: 'fsync one', server });
      if (role.kind === 'leader' && disk.isServing && this.stage === 'broadcast') steps.push({ kind: 'write', server });
      if (role.kind === 'leader' && disk.snapshotCount < Math.min(disk.deliveredCount, disk.durableCount))
        steps.push({ kind: 'compact', server });
      steps.push({ kind: 'leave', server });
      if (role.kind === 'follower' && role.connection.toLeader.length > 0) steps.push({ kind: 'break', server });
      if (pending > 0) steps.push({ kind: 'crash', server });
    }
    return steps;
  }

  /** Takes an enabled step. */
  apply(step: Step): void {
    const { ensemble } = this;
    const server = ensemble.server(step.server);
    const { id, role } = server;
    ensemble.setActor(id);
    if (step.kind === 'lead') this.lead(server);
    else if (step.kind === 'follow') this.follow(server, ensemble.server(step.peer).role as Term);
    else if (step.kind === 'receive') this.receiveAtFollower(server, role as Following);
    else if (step.kind === 'receive from') this.receiveAtLeader(this.unreadAt(role as Term, step.peer) as Connection);
    else if (step.kind === 'reorder') this.reorder(role as Following);
    else if (step.kind === 'break') this.breakConnection(role as Following);
    else if (step.kind === 'write') this.write(role as Term);
    else if (step.kind === 'fsync one') this.fsync(server, server.durableCount + 1);
    else if (step.kind === 'fsync some') this.fsync(server, server.durableCount + step.count);
    else if (step.kind === 'fsync all') this.fsync(server, server.history.length);
    else if (step.kind === 'compact') {
      const moved = server.history[server.snapshotCount++] as Zxid;
      ensemble.record(() => `server ${id} moves ${formatZxid(moved)} into its snapshot`);
    } else {
      ensemble.record(() => `server ${id} ${step.kind === 'crash' ? 'loses power, and restarts' : 'times out'}`);
      if (step.kind === 'crash') server.history.length = server.durableCount;
      ensemble.endRole(server);
    }
    ensemble.setActor(null);
    this.afterStep();
  }

  /** The hosts are left out, because they only refer back to the servers. */
  fingerprint(): string {
    const { servers, committed } = this.ensemble;
    const live = this.connections.filter(({ term }) => term.server.role === term);
    const links = [...servers, ...live];
    const ignored = [
      ...this.hosts,
      ...links,
      ...servers.flatMap(({ role }) => (role?.kind === 'leader' ? [role] : [])),
    ];
    const parts = servers.map((server) => [
      { ...server },
      server.role?.kind === 'leader' && { ...server.role },
      server.role?.kind === 'follower' && { ...server.role.connection },
    ]);
    const unread = live.map(
      (each) =>
        `${each.term.server.id}<${each.follower.id}${fingerprintOf(isCurrent(each) ? null : { ...each }, ignored)}`,
    );
    return `${committed.length}${fingerprintOf(parts, ignored)}${unread.sort()}`;
  }

  private isVisible(message: { readonly type: string } | undefined): boolean {
    return message !== undefined && (this.stage !== 'discovery' || ['LEADERINFO', 'CLOSE'].includes(message.type));
  }

  /** The oldest connection from a follower that has a message for this leader. */
  unreadAt(term: Term, followerId: number): Connection | undefined {
    return this.connections.find(
      (each) => each.term === term && each.follower.id === followerId && each.toLeader.length > 0,
    );
  }

  private lead(server: Server): void {
    this.ensemble.record(() => `server ${server.id} is elected`);
    const term = createTerm(server);
    const host = new ModelLeaderHost(this.ensemble, term);
    server.role = term;
    this.hosts.push(host, host.storage);
    this.callLeader(term, () => {
      term.machine = this.zabOf(server.id).createLeader(host);
    });
  }

  private follow(server: Server, term: Term): void {
    this.ensemble.record(() => `server ${server.id} connects to server ${term.server.id}`);
    const role: Following = { kind: 'follower', machine: null, connection: createConnection(term, server) };
    const host = new ModelFollowerHost(this.ensemble, role);
    server.role = role;
    this.connections.push(role.connection);
    this.hosts.push(host, host.storage);
    this.call(() => {
      role.machine = this.zabOf(server.id).createFollower(host);
    });
  }

  private receiveAtFollower(server: Server, { connection, machine }: Following): void {
    const message = connection.toFollower.shift();
    if (message === undefined || message.type === 'CLOSE') {
      this.ensemble.record(() => `server ${server.id} loses its connection`);
      this.ensemble.endRole(server);
      return;
    }
    this.ensemble.recordMessage(server.id, connection.term.server.id, () => formatMessage(message));
    const isStale = message.type === 'LEADERINFO' && message.epoch < server.acceptedEpoch;
    if (isStale) reach(SITUATIONS.staleLeader);
    observeAtFollower(connection, message);
    this.call(() => machine?.onMessage(message));
    this.ensemble.require('durable-promise', !isStale || server.role === null, () => [
      `server ${server.id} leaves a leader whose epoch is below its accepted one`,
      'it does not step down',
    ]);
  }

  private receiveAtLeader(connection: Connection): void {
    const { term, follower } = connection;
    const message = connection.toLeader.shift();
    if (message === undefined || message.type === 'CLOSE') {
      this.connections = this.connections.filter((each) => each !== connection);
      if (term.connections.get(follower.id) !== connection) return;
      this.ensemble.record(() => `server ${term.server.id} loses its connection to ${follower.id}`);
      term.connections.delete(follower.id);
      this.callLeader(term, () => term.machine?.onDisconnect(follower.sid));
      return;
    }
    if (message.type === 'FOLLOWERINFO') term.connections.set(follower.id, connection);
    // The leader has closed this connection.
    if (term.connections.get(follower.id) !== connection) return;
    this.ensemble.recordMessage(term.server.id, follower.id, () => formatMessage(message), ` from ${follower.id}`);
    observeAtLeader(connection, message);
    this.callLeader(term, () => term.machine?.onMessage(follower.sid, message));
  }

  private breakConnection({ connection: { toLeader, follower } }: Following): void {
    const lost = toLeader.splice(0).map(({ type }) => type);
    const loss = lost.length === 0 ? '' : `, and its ${[...new Set(lost)].join(' and ')} is lost`;
    this.ensemble.record(() => `the connection of server ${follower.id} breaks${loss}`);
    this.ensemble.endRole(follower);
  }

  /** Leaders differ in where they put NEWLEADER, and the real host sends it late after a snapshot. */
  private reorder({ connection: { toFollower, follower } }: Following): void {
    toFollower.unshift(...toFollower.splice(0, 2).reverse());
    this.ensemble.record(() => `NEWLEADER and the broadcast change places on their way to server ${follower.id}`);
  }

  private write(term: Term): void {
    const { server } = term;
    this.beforeWrite(server);
    const next = zxid(epochZxid(server.currentEpoch) + BigInt(server.history.length - term.initialCount + 1));
    this.ensemble.record(() => `server ${server.id} appends a client's write, ${formatZxid(next)}`);
    server.history.push(next);
    term.history.push(next);
    this.callLeader(term, () => term.machine?.onRequest(this.ensemble.toTxn(next)));
  }

  private fsync(server: Server, count: number): void {
    const { role, history } = server;
    const durableZxid = lastOf(history.slice(0, count));
    this.ensemble.record(() => `server ${server.id} has ${formatZxid(durableZxid)} on disk`);
    server.durableCount = count;
    if (role?.kind === 'leader') this.callLeader(role, () => role.machine?.onDurable(durableZxid));
    else this.call(() => role?.machine?.onDurable(durableZxid));
  }

  private callLeader(term: Term, handler: () => void): void {
    this.call(handler);
    for (let id = term.disconnected.shift(); id !== undefined; id = term.disconnected.shift()) {
      const followerId = this.ensemble.server(id).sid;
      if (term.server.role === term) this.call(() => term.machine?.onDisconnect(followerId));
    }
  }

  /** A later stage that is not written yet does nothing. */
  private call(handler: () => void): void {
    try {
      handler();
    } catch (error) {
      const gap = error instanceof Error ? parseUnwritten(error.message)?.id : undefined;
      if (gap === undefined || gap <= STAGES[this.stage]) throw error;
    }
  }
}

/** Whether the next two messages are NEWLEADER and one of the broadcast, in either order. */
function canReorder({ toFollower, term }: Connection): boolean {
  const next = toFollower.slice(0, 2);
  const isBroadcast = (message: (typeof next)[number]): boolean =>
    (message.type === 'PROPOSAL' && epochOf(message.txn.zxid) === term.epoch) ||
    (message.type === 'COMMIT' && epochOf(message.zxid) === term.epoch);
  return next.some(({ type }) => type === 'NEWLEADER') && next.some(isBroadcast);
}

const isCurrent = (connection: Connection): boolean =>
  connection.follower.role?.kind === 'follower' && connection.follower.role.connection === connection;
