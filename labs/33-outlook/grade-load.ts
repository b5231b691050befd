/**
 * The `progress` invariant under sustained load. Time passes in rounds. Each round starts with a write, and messages and
 * disk writes take a fixed number of rounds, so there is never a moment at which a slow disk or the pipeline is idle.
 */
import type { Zab } from '#33-outlook/capstone/zab-api.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { Model } from './grade-model.js';
import { requireProgress } from './grade-progress.js';
import { SCENARIOS } from './grade-scenarios.js';
import { mixWithReference, randomQuorum } from './grade-schedules.js';
import { explainStall } from './grade-stall.js';
import { connectionOf, type Scenario, type Server, type Term } from './grade-state.js';

export const LOAD_SITUATIONS = {
  behind: 'every disk of a minimal quorum is behind',
  flapping: 'a follower outside the quorum keeps reconnecting',
  lateJoin: 'a follower joins under load',
  rejoin: 'a follower that the quorum needs reconnects under load',
  burst: 'the last writes are a burst',
} as const;

export const BROADCAST_EVENT = /PROPOSAL|COMMIT|ACK\(\d+:[1-9]|appends|delivers|on disk|into its snapshot/;

/** The README's limit on batching, in writes. Every round has at least one. */
const MAX_STALLED_ROUNDS = 200;
const BURST_WRITES = 300;
/** In the other scenarios, a latecomer can have accepted a higher epoch, and rightly refuses to follow. */
const LOAD_SCENARIOS = Object.values(SCENARIOS).filter(({ servers }) => servers.every((each) => !each.acceptedEpoch));

/** A quorum works under load, the others join it, a follower reconnects, and finally the writes stop. */
export async function runUnderLoad(
  attempt: Attempt,
  seed: number,
  zab: Zab,
  scenarios: readonly Scenario[] = LOAD_SCENARIOS,
): Promise<void> {
  const random = new SeededRandom(seed);
  const scenario = oneOf(random, scenarios);
  const { zabOf, recordMix } = await mixWithReference(zab, scenario, random);
  recordMix(attempt);
  const model = new Model(attempt, zabOf, scenario, 'broadcast');
  const { ensemble } = model;
  const all = ensemble.servers.map(({ id }) => id);
  const quorum = randomQuorum(model, random);
  requireProgress(model, quorum);
  const load = new Load(model, random, quorum);
  load.requireDeliveries();
  if (quorum.length < all.length) reach(LOAD_SITUATIONS.lateJoin);
  load.restrictTo(all);
  load.requireDeliveries();
  load.restrictTo(randomQuorum(model, random, load.leader.id));
  const hasBurst = random.integer(6) === 0;
  if (hasBurst) reach(LOAD_SITUATIONS.burst);
  if (hasBurst && random.integer(2) === 0) load.runRound(BURST_WRITES);
  if (random.integer(3) > 0) load.reconnectFollower();
  load.requireDeliveries();
  if (hasBurst) load.runRound(BURST_WRITES);
  load.requireCompletion();
}

export class Load {
  readonly leader: Server;
  /** How many delivered transactions stay in the leader's log. */
  logCount = 20;
  /** The most transactions that a disk writes in a round. */
  diskBatch = Number.POSITIVE_INFINITY;
  stalledDisks: readonly Server[] = [];
  /** Whether the servers outside the quorum keep reconnecting. Otherwise, they are paused. */
  private readonly isFlapping: boolean;
  /** Whether a follower that the quorum needs is away. The leader may then step down, which ends the run. */
  mayStepDown = false;
  private readonly model: Model;
  private readonly random: SeededRandom;
  private readonly term: Term;
  private readonly writesPerRound: number;
  /** For each server, the rounds that its messages and its disk writes take. */
  private readonly delays: readonly { readonly link: number; readonly disk: number }[];
  /** The round in which each entry of a queue was first seen. The key of a disk's queue is the server's role. */
  private readonly arrivals = new WeakMap<object, number[]>();
  /** The servers that are free of faults. */
  private quorum: readonly Server[] = [];
  private round = 0;

  /** @param ids a quorum with a leader */
  constructor(model: Model, random: SeededRandom, ids: readonly number[], mayFlap = true) {
    const { servers } = model.ensemble;
    this.model = model;
    this.random = random;
    this.leader = servers.find(({ role }) => role?.kind === 'leader') as Server;
    this.term = this.leader.role as Term;
    this.writesPerRound = oneOf(random, [1, 1, 2]);
    this.delays = servers.map(() => ({ link: oneOf(random, [0, 1, 1, 2]), disk: oneOf(random, [0, 1, 1, 1, 2, 6]) }));
    this.isFlapping = mayFlap && random.integer(2) === 0;
    this.restrictTo(ids);
    if (ids.length < servers.length && ids.every((id) => this.delays[id - 1]?.disk)) reach(LOAD_SITUATIONS.behind);
  }

  restrictTo(ids: readonly number[]): void {
    const { ensemble } = this.model;
    this.quorum = ids.map((id) => ensemble.server(id));
    const others =
      ids.length < ensemble.servers.length
        ? `; the others ${this.isFlapping ? 'keep reconnecting' : 'are paused'}`
        : '';
    ensemble.record(() => `writes keep coming, and no faults affect server ${ids.join(', ')}${others}`);
  }

  /** Requires each server of the quorum to serve, and then to deliver several times, while writes keep coming. */
  requireDeliveries(): void {
    for (let pass = 0; pass < 3; pass++) {
      // A follower that is ahead is about to be truncated.
      const counts = this.quorum.map(({ deliveredCount }) => Math.min(deliveredCount, this.leader.deliveredCount));
      const findStalled = (): Server | undefined =>
        this.quorum.find((each, index) => !each.isServing || each.deliveredCount <= (counts[index] ?? 0));
      for (let rounds = 0; rounds < MAX_STALLED_ROUNDS && findStalled(); rounds++) this.runRound(this.writesPerRound);
      if (!this.isLeading()) return;
      const stalled = findStalled();
      this.mayStepDown = false;
      if (stalled === undefined) continue;
      const goal = stalled.isServing ? 'delivers a write' : 'starts to serve';
      this.fail(`server ${stalled.id} ${goal} within ${MAX_STALLED_ROUNDS} further writes, under steady load`, stalled);
    }
  }

  /** Stops the writes, and requires the quorum to deliver all of them without the help of another. */
  requireCompletion(): void {
    this.model.ensemble.record(() => 'the writes stop');
    const findBehind = (): Server | undefined =>
      this.quorum.find(({ deliveredCount }) => deliveredCount < this.term.history.length);
    const countDelivered = (): number => this.quorum.reduce((sum, { deliveredCount }) => sum + deliveredCount, 0);
    for (let idle = 0, behind = findBehind(); behind !== undefined && this.isLeading(); behind = findBehind()) {
      if (idle === MAX_STALLED_ROUNDS) this.fail(`server ${behind.id} delivers every write once they stop`, behind);
      const before = countDelivered();
      // The events that a flapping server causes could do the work of the missing write.
      this.runRound(0, false);
      idle = countDelivered() > before ? 0 : idle + 1;
    }
  }

  /** Breaks the connection of a follower in the quorum, and then again at any point of its return. */
  reconnectFollower(): void {
    const { leader, random, quorum } = this;
    const followers = quorum.filter((each) => each !== leader);
    if (followers.length === 0) return;
    const follower = oneOf(random, followers);
    this.mayStepDown = !this.model.ensemble.isQuorum(quorum.filter((each) => each !== follower).map(({ id }) => id));
    if (this.mayStepDown) reach(LOAD_SITUATIONS.rejoin);
    for (let count = oneOf(random, [1, 2, 3]); count > 0; count--) {
      this.reconnect(follower);
      for (let rounds = random.integer(8); rounds > 0; rounds--) this.runRound(this.writesPerRound);
    }
  }

  runRound(writes: number, isFlapping = this.isFlapping): void {
    const { model, leader, quorum } = this;
    this.round++;
    for (let count = 0; count < writes && this.isLeading() && leader.isServing; count++)
      model.apply({ kind: 'write', server: leader.id });
    for (const server of model.ensemble.servers) {
      const isInQuorum = quorum.includes(server);
      if (server === leader || !(isInQuorum || isFlapping)) continue;
      if (!isInQuorum) reach(LOAD_SITUATIONS.flapping);
      const isBroken = !isInQuorum && this.random.integer(4) === 0;
      if (isBroken || server.role === null) this.reconnect(server);
      this.runFollower(server);
    }
    if (!this.isLeading()) return;
    this.runDisk(leader);
    while (leader.snapshotCount + this.logCount < Math.min(leader.deliveredCount, leader.durableCount))
      model.apply({ kind: 'compact', server: leader.id });
  }

  /** The disk comes after the new proposals, so a slow one always has an append left. */
  private runFollower(follower: Server): void {
    const { model, leader } = this;
    const { id } = follower;
    const connection = connectionOf(follower);
    if (connection === null) return;
    const { toFollower, toLeader } = connection;
    const delay = this.delays[id - 1]?.link ?? 0;
    for (let due = this.takeDue(toFollower, toFollower.length, delay); due > 0 && follower.role; due--)
      model.apply({ kind: 'receive', server: id });
    this.runDisk(follower);
    for (let due = this.takeDue(toLeader, toLeader.length, delay); due > 0 && this.isLeading(); due--)
      model.apply({ kind: 'receive from', server: leader.id, peer: id });
  }

  private runDisk(server: Server): void {
    const { id, role, history, durableCount } = server;
    if (role === null || this.stalledDisks.includes(server)) return;
    const length = Math.min(history.length - durableCount, this.diskBatch);
    const due = this.takeDue(role, length, this.delays[id - 1]?.disk ?? 0);
    if (due > 0) this.model.apply({ kind: 'fsync some', server: id, count: due });
  }

  /** @returns how many entries at the head of a queue have waited long enough. The caller removes them */
  private takeDue(queue: object, length: number, delay: number): number {
    const rounds = this.arrivals.get(queue) ?? [];
    while (rounds.length < length) rounds.push(this.round);
    const waiting = rounds.filter((round) => round + delay > this.round);
    this.arrivals.set(queue, waiting);
    return length - waiting.length;
  }

  /** Drops the follower's connection with the messages in flight, and lets it open a new one. */
  reconnect({ id: server, role }: Server): void {
    const { model, leader, term } = this;
    if (role !== null) model.apply({ kind: 'break', server });
    while (this.isLeading() && model.unreadAt(term, server))
      model.apply({ kind: 'receive from', server: leader.id, peer: server });
    if (this.isLeading()) model.apply({ kind: 'follow', server, peer: leader.id });
  }

  private isLeading(): boolean {
    const isLeading = this.leader.role === this.term;
    if (!isLeading && !this.mayStepDown) this.fail('the leader stays while a quorum follows it', this.leader);
    return isLeading;
  }

  private fail(expected: string, stalled: Server): void {
    const { ensemble } = this.model;
    ensemble.require('progress', false, () => [expected, explainStall(ensemble, this.term, stalled, this.quorum)]);
  }
}
