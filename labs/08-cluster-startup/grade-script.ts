/** A test harness for the state machine, whose elections and roles end when the check says so. */

import { NetworkError, type Random } from '#00-introduction/world.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { type PeerStateDependencies, PeerStateMachine } from '#08-cluster-startup/peer-state-machine.js';
import type { Election, Role } from '#08-cluster-startup/role.js';
import type { PeerRole } from '#14-leader-election/quorum-server.js';
import { serverId } from '#14-leader-election/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';

export const TICK_MS = 1000;

export const voteFor = (leader: bigint, state: PeerState = 'looking'): Vote =>
  shownAs(`a vote for server ${leader}, ${state}`, {
    leader: serverId(leader),
    zxid: NO_ZXID,
    peerEpoch: 0n,
    electionEpoch: 1n,
    state,
    version: 2,
  });

export interface ScriptOptions {
  /** The role of this server, which is always server 1. Default: participant. */
  readonly role?: PeerRole;
  readonly observerElectionDelayMs?: number;
  /** Default: always returns the largest possible value. */
  readonly random?: Random;
  /** The implementation under test. Default: the learner's. */
  readonly Machine?: typeof PeerStateMachine;
}

export class Script {
  readonly machine: PeerStateMachine;
  /** The elections and roles that started and ended, in order. */
  readonly happened: string[] = [];
  readonly simulation = new Simulation({ seed: 1 });
  /** If false, creating the next role throws. */
  canBegin = true;
  private search: { resolve(vote: Vote | null): void; reject(error: unknown): void } | null = null;
  private acting: { resolve(): void; reject(error: unknown): void } | null = null;
  private readonly elections: { isShut: boolean }[] = [];
  private failure: { readonly error: unknown } | null = null;
  private readonly attempt: Attempt;
  /** The role in the committed configuration. */
  private role: PeerRole;

  constructor(attempt: Attempt, options: ScriptOptions = {}) {
    const { role = 'participant', observerElectionDelayMs = 0, random, Machine = PeerStateMachine } = options;
    this.attempt = attempt;
    this.role = role;
    const { clock, log } = this.simulation.machine('server').world;
    const begin = (vote: Vote): Role => this.makeRole(vote);
    const parts: PeerStateDependencies = {
      world: { clock, log, random: random ?? { integer: (below) => below - 1 } },
      id: serverId(1n),
      role: () => this.role,
      createElection: () => this.makeElection(),
      roles: { leading: begin, following: begin, observing: begin },
      tickTimeMs: TICK_MS,
      observerElectionDelayMs,
    };
    const delay = observerElectionDelayMs === 0 ? '' : `, observers wait up to ${observerElectionDelayMs} ms`;
    this.machine = attempt.construct('machine', Machine, shownAs(`server 1, a tick is ${TICK_MS} ms${delay}`, parts));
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
  async after(forMs = 0): Promise<string[]> {
    await this.simulation.runFor(forMs);
    if (forMs > 0) this.attempt.record(`${forMs} ms have passed`);
    if (this.failure) throw this.failure.error;
    return this.happened.splice(0);
  }

  /** Ends the election with a winner. */
  elect(leader: bigint): void {
    this.attempt.record(`server ${leader} wins the election`);
    this.search?.resolve(voteFor(leader));
    this.search = null;
  }

  shutDown(): void {
    this.attempt.record('the election reports that it was shut down');
    for (const election of this.elections) election.isShut = true;
    this.search?.resolve(null);
    this.search = null;
  }

  failSearch(error: Error): void {
    this.attempt.record(`the election fails: ${error.name}`);
    this.search?.reject(error);
    this.search = null;
  }

  endRole(): void {
    this.attempt.record('the role ends');
    this.acting?.resolve();
  }

  failRole(error: Error): void {
    this.attempt.record(`the role fails: ${error.name}`);
    this.acting?.reject(error);
  }

  get isLooking(): boolean {
    return this.search !== null;
  }

  get isActing(): boolean {
    return this.acting !== null;
  }

  /** The machine's vote, read without recording the access. */
  get vote(): Vote | null {
    return this.attempt.withoutRecording(() => this.machine.vote);
  }

  /** Describes the machine's state and vote. */
  get told(): string {
    const { vote } = this;
    const state = this.attempt.withoutRecording(() => this.machine.state);
    return `${state}, ${vote ? `its vote is for server ${vote.leader}, ${vote.state}` : 'no vote'}`;
  }

  /** The number of elections that still hold their port. */
  get openElections(): number {
    return this.elections.filter(({ isShut }) => !isShut).length;
  }

  private happens(what: string): void {
    this.happened.push(what);
    this.attempt.record(what);
  }

  private makeElection(): Election {
    const election = { isShut: false };
    const number = this.elections.push(election);
    return {
      lookForLeader: () =>
        new Promise((resolve, reject) => {
          this.happens(`election ${number} starts`);
          this.search = { resolve, reject };
          if (election.isShut) resolve(null);
        }),
      shutdown: () => {
        election.isShut = true;
        this.search?.resolve(null);
      },
    };
  }

  private makeRole(vote: Vote): Role {
    const { state, leader } = vote;
    if (!this.canBegin) throw new NetworkError('EADDRINUSE', 'the quorum port is in use');
    return {
      run: () => {
        this.happens(`${state} under ${leader} starts`);
        return new Promise<void>((resolve, reject) => {
          this.acting = { resolve, reject };
        }).finally(() => {
          this.acting = null;
          this.happens(`${state} under ${leader} ends`);
        });
      },
      // Stopping takes time, because connections must be closed.
      stop: () => void this.simulation.schedule(TICK_MS / 10, () => this.acting?.resolve()),
    };
  }
}

/** Gives a large value a short display name for reports. */
function shownAs<T extends object>(text: string, value: T): T {
  return Object.defineProperty(value, Symbol.for('nodejs.util.inspect.custom'), { value: () => text });
}
