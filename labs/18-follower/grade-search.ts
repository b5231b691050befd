/** Every interleaving of a few short client programs, two followers and their leader, checked against ZooKeeper's guarantees. */
import { OpCode } from '#06-network-protocol/opcodes.js';
import * as module from '#18-follower/learner-request-chain.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fingerprintOf, type SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { type Client, ScriptedEnsemble } from './grade-ensemble.js';
import type { ClientAction, Connection, Follower } from './grade-follower.js';

export const SEARCH_SITUATIONS = {
  staleSync: 'a sync is sent to a follower that is behind',
  movesInFlight: 'a client reconnects with a write in flight',
  expiresInFlight: 'a session expires with a write in flight',
  lateRequest: 'a request is submitted after its connection was lost',
} as const;

/** Requests that the throttler has held back. They belong to the client's first connection, which may be closed by now. */
const THROTTLED = { 'throttled read': 'reads', 'throttled write': 'writes', 'throttled sync': 'syncs' } as const;

type Action = ClientAction | 'moves to server 1' | 'moves to server 2' | 'expires' | keyof typeof THROTTLED;

const isThrottled = (action: Action): action is keyof typeof THROTTLED => action in THROTTLED;

interface Program {
  readonly name: string;
  /** An index into the followers. Default: 0. */
  readonly server?: number;
  /** Whether its first xid is 0, like the cxid of an expiry. */
  readonly countsFromZero?: boolean;
  readonly actions: readonly Action[];
}

/** The programs of one scenario run concurrently. */
const SCENARIOS: readonly (readonly Program[])[] = [
  [
    { name: 'alice', actions: ['writes', 'syncs', 'reads'] },
    { name: 'bob', server: 1, actions: ['writes'] },
  ],
  [{ name: 'alice', actions: ['writes', 'moves to server 2', 'writes', 'reads'] }],
  [{ name: 'alice', actions: ['writes', 'moves to server 1', 'writes', 'closes its session'] }],
  [
    { name: 'alice', actions: ['writes', 'expires'] },
    { name: 'bob', actions: ['writes', 'reads'] },
  ],
  [
    { name: 'alice', actions: ['expires'] },
    { name: 'alice', actions: ['writes', 'moves to server 1'] },
  ],
  [{ name: 'alice', actions: ['syncs', 'reads', 'moves to server 1', 'throttled read'] }],
  [{ name: 'alice', actions: ['expires', 'throttled read', 'throttled write', 'throttled sync'] }],
  [{ name: 'alice', countsFromZero: true, actions: ['writes', 'expires'] }],
  [{ name: 'alice', countsFromZero: true, actions: ['closes its session'] }],
];

/** `index` selects a program for `act`, and a follower otherwise. */
interface Step {
  readonly kind: 'act' | 'receive' | 'deliver';
  readonly index: number;
}

class System {
  private readonly attempt: Attempt;
  private readonly ensemble: ScriptedEnsemble;
  private readonly programs: readonly { readonly name: string; readonly actions: Action[] }[];

  constructor(attempt: Attempt, programs: readonly Program[]) {
    this.attempt = attempt;
    const needsTwo = programs.some(({ server, actions }) => server === 1 || actions.includes('moves to server 2'));
    this.ensemble = new ScriptedEnsemble(attempt, module, needsTwo ? ['follower', 'follower'] : ['follower']);
    this.programs = programs.map(({ name, actions }) => ({ name, actions: [...actions] }));
    for (const { name, server = 0, countsFromZero } of programs) {
      if (!this.ensemble.clients.has(name)) this.ensemble.addClient(name, this.ensemble.followers[server]);
      if (countsFromZero) (this.ensemble.clients.get(name) as Client).lastXid = -1;
    }
  }

  get enabledSteps(): Step[] {
    const steps: Step[] = [];
    for (const [index, { name, actions }] of this.programs.entries())
      if (actions[0] !== undefined && this.canAct(name, actions[0])) steps.push({ kind: 'act', index });
    for (const [index, { link }] of this.ensemble.followers.entries()) {
      if (link.toLeader.length > 0) steps.push({ kind: 'receive', index });
      if (link.toFollower.length > 0) steps.push({ kind: 'deliver', index });
    }
    return steps;
  }

  get fingerprint(): string {
    const { leader, followers, clients } = this.ensemble;
    return fingerprintOf([
      this.programs.map(({ actions }) => actions.length),
      leader.history.map(({ header }) => [header.clientId, header.cxid, header.type]),
      followers.map(({ link }) => [link.toLeader.length, link.toFollower.toArray().map(({ kind }) => kind)]),
      [...clients.values()].map(({ connections }) => connections.map(summarize)),
    ]);
  }

  apply({ kind, index }: Step): void {
    const { attempt, ensemble } = this;
    if (kind === 'act') this.act(index);
    else ensemble[kind](ensemble.followers[index]);
    for (const effect of ensemble.drainEffects()) attempt.record(`  ${effect}`);
    const isIdle = ensemble.followers.every(({ link }) => link.toLeader.length + link.toFollower.length === 0);
    for (const client of ensemble.clients.values()) {
      this.checkReplies(client);
      this.checkCompletedWrites(client);
      if (isIdle) this.checkNothingWaits(client);
    }
  }

  private canAct(name: string, action: Action): boolean {
    if (action === 'expires' || isThrottled(action)) return true;
    const target = this.targetOf(action);
    if (target === undefined) return this.ensemble.connectionOf(name) !== null;
    // A server refuses a client that has seen a later state than its own.
    const replies = (this.ensemble.clients.get(name) as Client).connections.flatMap((each) => each.replies);
    return replies.every(({ zxid }) => Number(zxid & 0xffff_ffffn) <= target.applied);
  }

  private targetOf(action: Action): Follower | undefined {
    return this.ensemble.followers.find(({ id }) => action === `moves to server ${id}`);
  }

  private act(index: number): void {
    const { ensemble } = this;
    const { name, actions } = this.programs[index] as (typeof this.programs)[number];
    const action = actions.shift() as Action;
    const connection = ensemble.connectionOf(name);
    const isWaiting = connection !== null && !connection.order.isIdle;
    const target = this.targetOf(action);
    if (action === 'expires') {
      if (isWaiting) reach(SEARCH_SITUATIONS.expiresInFlight);
      ensemble.expire(name);
    } else if (isThrottled(action)) {
      const first = ensemble.clients.get(name)?.connections[0];
      if (first?.isClosed) reach(SEARCH_SITUATIONS.lateRequest);
      this.attempt.record(
        `the throttler admits a request from ${first?.isClosed ? 'a closed' : 'the'} connection of ${name}`,
      );
      ensemble.submit(name, THROTTLED[action], first);
    } else if (target !== undefined) {
      if (isWaiting) reach(SEARCH_SITUATIONS.movesInFlight);
      ensemble.resume(name, 4000, target);
    } else {
      if (action === 'syncs' && connection?.follower.link.toFollower.length) reach(SEARCH_SITUATIONS.staleSync);
      ensemble.submit(name, action as ClientAction);
    }
  }

  /** FIFO client order, replies that match their requests, and reads that are neither stale nor out of order. */
  private checkReplies({ id, name, connections }: Client): void {
    const { attempt } = this;
    let minVersion = 0;
    for (const { sent, received } of connections) {
      for (const [position, { xid, version }] of received.entries()) {
        const request = sent[position];
        if (request?.xid !== xid)
          attempt
            .safety('consistent-order')
            .fail(`request ${request?.xid}`, `request ${xid}`, `the next reply to ${name}`);
        const subject = `the reply to request ${xid} of ${name}`;
        if (request?.action === 'syncs') minVersion = Math.max(minVersion, request.leaderVersion);
        if (request?.action === 'writes') {
          const own = this.ensemble.leader.history.find(({ header }) => header.clientId === id && header.cxid === xid);
          const ownVersion = own?.body.type === OpCode.setData ? own.body.record.version : null;
          if (own === undefined || version !== ownVersion)
            attempt.safety('consistent-order').fail('the result of its own transaction', 'that of another', subject);
        }
        if (version === null) continue;
        if (version < minVersion)
          attempt.safety('consistent-order').fail(`version ${minVersion} or later`, `version ${version}`, subject);
        minVersion = version;
      }
    }
  }

  /** A write on a closed connection gets no reply that would reveal a wrong match. */
  private checkCompletedWrites({ id, name, connections }: Client): void {
    for (const { follower, sent, inProcess } of connections) {
      const applied = this.ensemble.leader.history.slice(0, follower.applied);
      for (const { xid, action } of sent) {
        if (action !== 'writes' || inProcess.has(xid)) continue;
        if (!applied.some(({ header }) => header.clientId === id && header.cxid === xid))
          this.attempt.fail('it waits for its own transaction', 'it is completed', `request ${xid} of ${name}`);
      }
    }
  }

  /** With no packet in flight, every request has been completed, and no closed session has a connection. */
  private checkNothingWaits({ id, name, connections }: Client): void {
    const { isClosed, isEstablished, sent, received } = connections.at(-1) as Connection;
    const subject = `${name}, with no packet in flight`;
    const [leaked] = connections.flatMap((each) => (each.isClosed ? [...each.inProcess] : []));
    if (leaked !== undefined)
      this.attempt.fail(
        `request ${leaked} is completed, although its connection is closed`,
        'it is still in process',
        subject,
      );
    if (isClosed) return;
    if (!isEstablished) this.attempt.fail('a reply to its handshake', 'none', subject);
    if (this.ensemble.leader.closedSessions.has(id))
      this.attempt.fail('no connection, because its session is closed', 'an open connection', subject);
    const waiting = sent[received.length];
    if (waiting) this.attempt.fail(`a reply to request ${waiting.xid}`, 'none', subject);
  }
}

const summarize = ({ sent, received, inProcess, isClosed, isEstablished }: Connection): unknown => [
  sent.map(({ action, leaderVersion }) => (action === 'syncs' ? leaderVersion : 0)),
  received,
  inProcess,
  isClosed,
  isEstablished,
];

export const FOLLOWER_SEARCH: SearchSpec<System, Step, readonly Program[]> = {
  configurations: SCENARIOS,
  setup: (attempt, programs) => new System(attempt, programs),
  enabledSteps: (system) => system.enabledSteps,
  apply: (system, step) => system.apply(step),
  fingerprint: (system) => system.fingerprint,
  maxSteps: 14,
  maxStates: 3000,
};
