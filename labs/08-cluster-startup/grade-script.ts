/** A test harness for the state machine, whose elections and roles end when the check says so. */

import { format } from 'node:util';
import { InvariantViolation } from '#00-introduction/invariant.js';
import { DiskError, NetworkError, type Random } from '#00-introduction/world.js';
import { zxid } from '#06-network-protocol/ids.js';
import { type PeerStateDependencies, PeerStateMachine } from '#08-cluster-startup/peer-state-machine.js';
import type { Election } from '#08-cluster-startup/role.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { Role } from '#29-zab/member/ensemble-member.js';
import { checkRandomBound } from '#runtime/random-bound.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { withDisplayName } from '../runner/report/format-value.js';

export const TICK_MS = 1000;

export function voteFor(leader: bigint, state: PeerState = 'looking'): Vote {
  const vote = {
    leader: serverId(leader),
    zxid: zxid(0x400000007n),
    peerEpoch: 5n,
    electionEpoch: 6n,
    state,
    version: 2,
  };
  return withDisplayName(vote, `a vote for server ${leader}, ${state}`);
}

/** The errors that the checks inject. They are shared, because creating a stack trace is slow. */
export const ERRORS = {
  network: new NetworkError('ECONNRESET', 'the connection was reset'),
  malformed: new RangeError('the packet is too short'),
  disk: new DiskError('EIO', '/data/version-2/log.1'),
  invariant: new InvariantViolation('zxids-increase'),
} as const;
export type ErrorKind = keyof typeof ERRORS;

export const isFatal = (kind: ErrorKind): boolean => kind === 'disk' || kind === 'invariant';

export interface ScriptedPeerOptions {
  /** Default: `TICK_MS`. */
  readonly tickTimeMs?: number;
  readonly observerElectionDelayMs?: number;
  /** Default: always returns the largest possible value. */
  readonly random?: Random;
  /** The implementation under test. Default: the learner's. */
  readonly Machine?: typeof PeerStateMachine;
}

/** The server is always server 1, and starts as a participant. */
export class ScriptedPeer {
  readonly machine: PeerStateMachine;
  /** The elections and roles that started and ended, in order. */
  readonly events: string[] = [];
  readonly simulation = new Simulation({ seed: 1 });
  /** The error that creating a role throws; null if it succeeds. */
  roleCreationError: Error | null = null;
  /** If set, the next election calls `elected` for this server as soon as it starts, as after a reconfiguration. */
  designatedLeader: bigint | null = null;
  /** The vote with which the running role was created; null if no role is running. */
  roleVote: Vote | null = null;
  isRoleStopping = false;
  /** When the latest election started; null before the first. */
  electionStartMs: number | null = null;
  /** Called just before an election starts or a role is created. */
  onStart: (what: 'an election' | 'a role') => void = () => {};
  private pendingElection: { resolve(vote: Vote | null): void; reject(error: unknown): void } | null = null;
  private pendingRole: { resolve(): void; reject(error: unknown): void } | null = null;
  private readonly elections: { isShutDown: boolean }[] = [];
  /** The arguments of each warning since the last `expectLogged`. */
  private readonly warnings: unknown[][] = [];
  private failure: { readonly error: unknown } | null = null;
  private readonly attempt: Attempt;
  /** The role in the committed configuration. */
  private role: PeerRole = 'participant';

  constructor(attempt: Attempt, options: ScriptedPeerOptions = {}) {
    const { tickTimeMs = TICK_MS, observerElectionDelayMs = 0, random, Machine = PeerStateMachine } = options;
    this.attempt = attempt;
    const { clock } = this.simulation.machine('server').world;
    const warn = (...parts: unknown[]): void => void this.warnings.push(parts);
    const log = { info: (): void => {}, warn, error: warn };
    const integer = (bound: number): number => {
      checkRandomBound(bound);
      return random?.integer(bound) ?? bound - 1;
    };
    const factoryFor = (state: PeerState) => (vote: Vote) => this.createRole(state, vote);
    const deps: PeerStateDependencies = {
      world: { clock, log, random: { integer } },
      id: serverId(1n),
      role: () => this.role,
      createElection: () => this.createElection(),
      roles: { leading: factoryFor('leading'), following: factoryFor('following'), observing: factoryFor('observing') },
      tickTimeMs,
      observerElectionDelayMs,
    };
    const delay = observerElectionDelayMs === 0 ? '' : `, observers wait up to ${observerElectionDelayMs} ms`;
    this.machine = attempt.construct(
      'machine',
      Machine,
      withDisplayName(deps, `server 1, a tick is ${tickTimeMs} ms${delay}`),
    );
  }

  /** Changes this server's configured role. */
  configure(role: PeerRole): void {
    if (role === this.role) return;
    this.role = role;
    this.attempt.record(`server 1 is configured as ${role === 'observer' ? 'an' : 'a'} ${role}`);
  }

  /** Tracks a background promise. If it rejects, the check fails. */
  begin(work: Promise<void>): Promise<void> {
    work.catch((error: unknown) => {
      this.failure = { error };
    });
    return work;
  }

  /**
   * Advances the simulation.
   * @returns the events since the last call
   */
  async runFor(durationMs = 0): Promise<string[]> {
    await this.simulation.runFor(durationMs);
    if (durationMs > 0) this.attempt.record(`${durationMs} ms have passed`);
    if (this.failure) throw this.failure.error;
    return this.events.splice(0);
  }

  jumpWallClock(byMs: number): void {
    this.attempt.record(`the wall clock jumps by ${byMs} ms`);
    this.simulation.machine('server').jumpWallClock(byMs);
  }

  /**
   * Ends the election with a winner.
   * @param state the state of the server that cast the winning vote
   */
  elect(leader: bigint, state: PeerState = 'looking'): void {
    this.attempt.record(`server ${leader} wins the election`);
    this.pendingElection?.resolve(voteFor(leader, state));
    this.pendingElection = null;
  }

  shutDown(): void {
    this.attempt.record('the election reports that it was shut down');
    for (const election of this.elections) election.isShutDown = true;
    this.pendingElection?.resolve(null);
    this.pendingElection = null;
  }

  failElection(error: Error): void {
    this.attempt.record(`the election fails: ${error.name}`);
    this.pendingElection?.reject(error);
    this.pendingElection = null;
  }

  endRole(): void {
    this.attempt.record('the role ends');
    this.pendingRole?.resolve();
  }

  failRole(error: Error): void {
    this.attempt.record(`the role fails: ${error.name}`);
    this.pendingRole?.reject(error);
  }

  /** Asserts that the machine has logged the error, either as a cause or as part of a message. */
  expectLogged(error: Error): void {
    const parts = this.warnings.splice(0).flat();
    const isLogged = parts.includes(error) || format(...parts).includes(error.message);
    const got = parts.length === 0 ? 'no warning in the log' : 'a warning without the error';
    this.attempt.assert(isLogged, 'that the failure is logged', got);
  }

  get isLooking(): boolean {
    return this.pendingElection !== null;
  }

  get hasRole(): boolean {
    return this.pendingRole !== null;
  }

  /** The machine's vote, read without recording the access. */
  get vote(): Vote | null {
    return this.attempt.withoutRecording(() => this.machine.vote);
  }

  get state(): PeerState {
    return this.attempt.withoutRecording(() => this.machine.state);
  }

  /** Describes the machine's state and vote. */
  get description(): string {
    const { vote, state } = this;
    return `${state}, ${vote ? `its vote is for server ${vote.leader}, ${vote.state}` : 'no vote'}`;
  }

  /** The number of elections that still hold their port. */
  get openElections(): number {
    return this.elections.filter(({ isShutDown }) => !isShutDown).length;
  }

  private recordEvent(event: string): void {
    this.events.push(event);
    this.attempt.record(event);
  }

  private createElection(): Election {
    const election = { isShutDown: false };
    const number = this.elections.push(election);
    return {
      lookForLeader: () => {
        this.onStart('an election');
        this.electionStartMs = this.simulation.nowMs;
        this.recordEvent(`election ${number} starts`);
        if (election.isShutDown) return Promise.resolve(null);
        if (this.designatedLeader !== null) {
          const vote = voteFor(this.designatedLeader);
          this.designatedLeader = null;
          this.machine.elected(vote);
          return Promise.resolve(vote);
        }
        return new Promise((resolve, reject) => {
          this.pendingElection = { resolve, reject };
        });
      },
      shutdown: () => {
        if (election.isShutDown) return;
        election.isShutDown = true;
        this.pendingElection?.resolve(null);
        this.pendingElection = null;
      },
    };
  }

  private createRole(state: PeerState, vote: Vote): Role {
    this.onStart('a role');
    if (this.roleCreationError !== null) {
      this.attempt.record(`creating the role fails: ${this.roleCreationError.name}`);
      throw this.roleCreationError;
    }
    const name = `${state} under ${vote.leader}`;
    let isRunning = false;
    return {
      run: () => {
        this.recordEvent(`${name} starts`);
        isRunning = true;
        this.roleVote = vote;
        return new Promise<void>((resolve, reject) => {
          this.pendingRole = { resolve, reject };
        }).finally(() => {
          isRunning = false;
          this.pendingRole = null;
          this.roleVote = null;
          this.isRoleStopping = false;
          this.recordEvent(`${name} ends`);
        });
      },
      stop: () => {
        if (!isRunning) return;
        this.isRoleStopping = true;
        // Stopping takes time, because connections must be closed.
        this.simulation.schedule(TICK_MS / 10, () => isRunning && this.pendingRole?.resolve());
      },
    };
  }
}

/** The outcome of a promise, which a check can read without waiting for it. */
export class TrackedPromise {
  private result: string | { readonly thrown: unknown } = 'pending';

  constructor(promise: Promise<void>) {
    promise.then(
      () => {
        this.result = 'resolved';
      },
      (thrown: unknown) => {
        const injected = Object.values(ERRORS).find((error) => error === thrown);
        this.result = injected ? `rejected with ${injected.name}` : { thrown };
      },
    );
  }

  /** @throws any error that the learner's own code threw */
  get outcome(): string {
    if (typeof this.result === 'string') return this.result;
    throw this.result.thrown;
  }
}
