/** Random sequences of client requests and leader packets on two servers. */
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { exists } from '#12-request-processors/operations/reads.js';
import { closeSession } from '#12-request-processors/operations/session.js';
import { newRequest } from '#tests/fixtures/processor-fixtures.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { type Client, ScriptedEnsemble } from './grade-ensemble.js';
import type { ClientAction, Follower, FollowerModule, Mode } from './grade-follower.js';

export const COMPARISON_SITUATIONS = {
  sameXid: "another session's transaction has the xid of a waiting write",
  earlierWrite: 'a session has moved here, and a write that it sent elsewhere commits',
  laterWrite: 'a session has moved away, and its next write commits before the one that it sent here',
  lostConnection: 'a write commits after its connection was lost',
  failedWrite: 'a forwarded write fails',
  expiryInFlight: 'a session ends with requests in flight',
  newSession: 'a session is created or upgraded',
  secondResume: 'a session is resumed while an earlier revalidation is pending',
  closedResume: 'a known session is resumed after the leader has closed it',
  strayReply: 'a REVALIDATE reply is not about the oldest request',
  newTimeout: 'the timeout of an active session changes before it is reported',
} as const;

const GAPS = {
  submit: '18.1',
  createSession: '18.1',
  upgradeSession: '18.1',
  submitWithoutRequester: '18.1',
  leaderReceives: '18.1',
  answer: '18.2',
  writeOnLeader: '18.2',
  expire: '18.2',
  resume: '18.3',
  revalidate: '18.3',
  strayRevalidation: '18.3',
  touch: '18.4',
  drain: '18.4',
} as const;
type Call = keyof typeof GAPS;

interface Workload {
  /** A call that is listed several times is more likely. */
  readonly calls: readonly Call[];
  readonly names: readonly string[];
  readonly mode: Mode;
}

const REQUESTS: readonly Call[] = ['submit', 'submit', 'submit', 'answer', 'answer', 'answer'];
const MOVES: readonly Call[] = ['resume', 'revalidate', 'revalidate'];
const REPORTS: readonly Call[] = ['touch', 'touch', 'drain'];
const WORKLOADS: readonly Workload[] = [
  { calls: [...REQUESTS, 'writeOnLeader', 'expire'], names: ['alice', 'bob', 'carol'], mode: 'follower' },
  { calls: [...REQUESTS, ...MOVES], names: ['alice'], mode: 'follower' },
  { calls: [...REQUESTS, ...MOVES], names: ['alice', 'bob'], mode: 'observer' },
  { calls: [...MOVES, ...REPORTS], names: ['alice', 'dave'], mode: 'follower' },
  { calls: [...MOVES, 'expire', 'answer', 'strayRevalidation'], names: ['alice', 'dave'], mode: 'follower' },
  { calls: [...REQUESTS, ...(Object.keys(GAPS) as Call[])], names: ['alice', 'dave', 'erin'], mode: 'observer' },
];
const ACTIONS: readonly ClientAction[] = ['reads', 'reads', 'writes', 'writes', 'writes', 'writes', 'syncs', 'syncs'];

interface Step {
  readonly call: Call;
  readonly name: string;
  /** An index into the followers. */
  readonly server: number;
  readonly action: ClientAction;
  readonly timeoutMs: number;
  readonly rejects: boolean;
  readonly xid: number;
}

class Fixture {
  readonly ensemble: ScriptedEnsemble;
  private readonly attempt: Attempt;
  /** For each follower and client since the last report: whether `touch` was called, or there was only other activity. */
  private readonly activity = [new Map<string, boolean>(), new Map<string, boolean>()];
  /** The client and server of each session whose timeout has changed since its last `touch`. */
  private readonly resumed = new Set<string>();

  constructor(module: FollowerModule, attempt: Attempt, { mode }: Workload) {
    this.attempt = attempt;
    this.ensemble = new ScriptedEnsemble(attempt, module, [mode, 'follower']);
    // The IDs of these two differ by 1, which a conversion to `number` loses.
    for (const name of ['alice', 'bob']) this.ensemble.addClient(name);
    this.ensemble.addClient('carol', this.ensemble.followers[1]);
  }

  submit({ name, action }: Step): void {
    const connection = this.ensemble.connectionOf(name);
    if (connection === null || connection.sent.at(-1)?.action === 'closes its session') return;
    this.noteActivity(connection.follower, name, false);
    this.ensemble.submit(name, action);
  }

  createSession({ name }: Step, follower: Follower): void {
    if (this.ensemble.clients.has(name)) return;
    this.noteActivity(follower, name, false);
    this.ensemble.createSession(name, follower);
  }

  upgradeSession({ name }: Step, follower: Follower): void {
    if (!this.ensemble.clients.has(name)) this.ensemble.upgradeSession(name, follower);
  }

  submitWithoutRequester({ action }: Step, { processor }: Follower): void {
    const [kind, operation] = action === 'reads' ? ['read', exists] : ['write', closeSession];
    this.attempt.record(`submit(a ${kind} without a requester)`);
    this.attempt.throws(() => processor.submit(newRequest(processor.newSession(4000), operation, {})), Error);
  }

  leaderReceives({ rejects }: Step, follower: Follower): void {
    this.ensemble.receive(follower, rejects);
  }

  answer(step: Step, follower: Follower): void {
    if (follower.link.toFollower.length === 0) this.leaderReceives(step, follower);
    const packet = follower.link.toFollower.peek();
    if (packet?.kind === 'revalidation') return;
    if (packet?.kind === 'commit') this.countCommit(follower, packet.transaction);
    this.ensemble.deliver(follower);
  }

  writeOnLeader({ xid }: Step): void {
    this.ensemble.writeOnLeader(xid);
  }

  expire({ name }: Step): void {
    if (this.isKnownToLeader(name)) this.ensemble.expire(name);
  }

  resume({ name, timeoutMs }: Step, follower: Follower): void {
    const client = this.ensemble.clients.get(name);
    if (client && !this.isKnownToLeader(name)) return;
    if (client?.pendingTimeoutsMs.length) reach(COMPARISON_SITUATIONS.secondResume);
    if (client && this.isClosed(client) && follower.knows(client.id)) reach(COMPARISON_SITUATIONS.closedResume);
    this.noteActivity(follower, name, false);
    this.resumed.add(`${name} ${follower.id}`);
    this.ensemble.resume(name, timeoutMs, follower);
  }

  revalidate(step: Step, follower: Follower): void {
    const isNext = (): boolean => follower.link.toFollower.peek()?.kind === 'revalidation';
    while (!isNext() && follower.link.toLeader.length > 0) this.leaderReceives(step, follower);
    const packet = follower.link.toFollower.peek();
    if (packet?.kind !== 'revalidation') return;
    for (const { id, name } of this.ensemble.clients.values())
      if (id === packet.sessionId) this.noteActivity(follower, name, false);
    this.ensemble.deliver(follower);
  }

  strayRevalidation(_: Step, follower: Follower): void {
    if (follower.link.toFollower.peek()?.kind === 'revalidation') reach(COMPARISON_SITUATIONS.strayReply);
    this.ensemble.deliverRevalidation(follower);
  }

  touch({ name }: Step): void {
    const follower = this.ensemble.connectionOf(name)?.follower;
    if (follower === undefined) return;
    this.noteActivity(follower, name, true);
    this.resumed.delete(`${name} ${follower.id}`);
    this.ensemble.touch(name);
  }

  /** Omits what may be reported or not: closed sessions, which the leader ignores, and activity without a `touch`. */
  drain(_: Step, follower: Follower): string[] {
    const activity = this.activity[follower.id - 1] as Map<string, boolean>;
    const report = this.ensemble.drainTouchedSessions(follower).flatMap(([name, timeoutMs]) => {
      const client = this.ensemble.clients.get(name);
      if (client === undefined) return [name];
      if (this.isClosed(client) || activity.get(name) === false) return [];
      if (client.pendingTimeoutsMs.length > 0) return [name];
      if (this.resumed.has(`${name} ${follower.id}`)) reach(COMPARISON_SITUATIONS.newTimeout);
      return [`${name}, ${timeoutMs} ms`];
    });
    activity.clear();
    return report;
  }

  /** Omits the sessions that are being revalidated or closed, for which the contract leaves the timing open. */
  knownSessions(follower: Follower): string[] {
    const closing = follower.link.toFollower
      .toArray()
      .flatMap((packet) => (packet.kind === 'commit' ? [packet.transaction] : []))
      .filter(({ body }) => body.type === OpCode.closeSession);
    return [...this.ensemble.clients.values()]
      .filter(({ id }) => follower.knows(id) && !closing.some(({ header }) => header.clientId === id))
      .filter(({ pendingTimeoutsMs }) => pendingTimeoutsMs.length === 0)
      .map(({ id, name }) => `${name}, ${follower.processor.findSession(id).timeoutMs} ms`);
  }

  private noteActivity({ id }: Follower, name: string, isTouched: boolean): void {
    const activity = this.activity[id - 1];
    activity?.set(name, isTouched || (activity.get(name) ?? false));
  }

  private isClosed({ id }: Client): boolean {
    return this.ensemble.leader.closedSessions.has(id);
  }

  private isKnownToLeader(name: string): boolean {
    const id = this.ensemble.clients.get(name)?.id;
    const packets = this.ensemble.followers.flatMap(({ link }) => link.toLeader.toArray());
    return !packets.some((packet) => packet.sessionId === id && 'xid' in packet && packet.xid === 0);
  }

  private countCommit(follower: Follower, { header, body }: Transaction): void {
    if (body.type === OpCode.createSession) reach(COMPARISON_SITUATIONS.newSession);
    const connections = [...this.ensemble.clients.values()].flatMap((client) => client.connections);
    for (const { follower: server, session, sent, order, isClosed } of connections) {
      const waiting = sent[sent.length - order.length];
      if (server !== follower || waiting?.action !== 'writes') continue;
      if (session.id !== header.clientId) {
        if (waiting.xid === header.cxid) reach(COMPARISON_SITUATIONS.sameXid);
      } else if (body.type === OpCode.closeSession) reach(COMPARISON_SITUATIONS.expiryInFlight);
      else if (header.cxid < waiting.xid) reach(COMPARISON_SITUATIONS.earlierWrite);
      else if (header.cxid > waiting.xid) reach(COMPARISON_SITUATIONS.laterWrite);
      else if (isClosed) reach(COMPARISON_SITUATIONS.lostConnection);
      else if (body.type === OpCode.error) reach(COMPARISON_SITUATIONS.failedWrite);
    }
  }
}

export const FOLLOWER_COMPARISON: ComparisonSpec<FollowerModule, Fixture, Step, Workload> = {
  configurations: WORKLOADS,
  setup: (module, attempt, workload) => new Fixture(module, attempt, workload),
  generate: (random, _index, { calls, names }) => ({
    call: oneOf(random, calls),
    name: oneOf(random, names),
    server: oneOf(random, [0, 0, 1]),
    action: random.integer(12) === 0 ? 'closes its session' : oneOf(random, ACTIONS),
    timeoutMs: oneOf(random, [2000, 4000, 6000]),
    rejects: random.integer(5) === 0,
    xid: 1 + random.integer(3),
  }),
  sequences: 900,
  maxSteps: 60,
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture[step.call](step, fixture.ensemble.followers[step.server] as Follower),
  observe: (fixture) => ({
    'the effects': fixture.ensemble.drainEffects(),
    'the number of transactions that each server has applied': fixture.ensemble.followers.map(({ applied }) => applied),
    'the sessions that each server knows': fixture.ensemble.followers.map((each) => fixture.knownSessions(each)),
  }),
  simplify: simplifyToward<Step>({ name: 'alice', action: 'reads', server: 0, rejects: false }),
};
