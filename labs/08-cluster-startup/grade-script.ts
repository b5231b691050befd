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
  withDisplayText(`a vote for server ${leader}, ${state}`, {
    leader: serverId(leader),
    zxid: NO_ZXID,
    peerEpoch: 0n,
    electionEpoch: 1n,
    state,
    version: 2,
  });

export interface ScriptedPeerOptions {
  /** The role of this server, which is always server 1. Default: participant. */
  readonly role?: PeerRole;
  readonly observerElectionDelayMs?: number;
  /** Default: always returns the largest possible value. */
  readonly random?: Random;
  /** The implementation under test. Default: the learner's. */
  readonly Machine?: typeof PeerStateMachine;
}

export class ScriptedPeer {
  readonly machine: PeerStateMachine;
  /** The elections and roles that started and ended, in order. */
  readonly events: string[] = [];
  readonly simulation = new Simulation({ seed: 1 });
  /** If false, creating the next role throws. */
  canStartRole = true;
  private pendingElection: { resolve(vote: Vote | null): void; reject(error: unknown): void } | null = null;
  private pendingRole: { resolve(): void; reject(error: unknown): void } | null = null;
  private readonly elections: { isShutDown: boolean }[] = [];
  private failure: { readonly error: unknown } | null = null;
  private readonly attempt: Attempt;
  /** The role in the committed configuration. */
  private role: PeerRole;

  constructor(attempt: Attempt, options: ScriptedPeerOptions = {}) {
    const { role = 'participant', observerElectionDelayMs = 0, random, Machine = PeerStateMachine } = options;
    this.attempt = attempt;
    this.role = role;
    const { clock, log } = this.simulation.machine('server').world;
    const begin = (vote: Vote): Role => this.createRole(vote);
    const deps: PeerStateDependencies = {
      world: { clock, log, random: random ?? { integer: (below) => below - 1 } },
      id: serverId(1n),
      role: () => this.role,
      createElection: () => this.createElection(),
      roles: { leading: begin, following: begin, observing: begin },
      tickTimeMs: TICK_MS,
      observerElectionDelayMs,
    };
    const delay = observerElectionDelayMs === 0 ? '' : `, observers wait up to ${observerElectionDelayMs} ms`;
    this.machine = attempt.construct(
      'machine',
      Machine,
      withDisplayText(`server 1, a tick is ${TICK_MS} ms${delay}`, deps),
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

  /** Ends the election with a winner. */
  elect(leader: bigint): void {
    this.attempt.record(`server ${leader} wins the election`);
    this.pendingElection?.resolve(voteFor(leader));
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

  /** Describes the machine's state and vote. */
  get description(): string {
    const { vote } = this;
    const state = this.attempt.withoutRecording(() => this.machine.state);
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
      lookForLeader: () =>
        new Promise((resolve, reject) => {
          this.recordEvent(`election ${number} starts`);
          this.pendingElection = { resolve, reject };
          if (election.isShutDown) resolve(null);
        }),
      shutdown: () => {
        election.isShutDown = true;
        this.pendingElection?.resolve(null);
      },
    };
  }

  private createRole(vote: Vote): Role {
    const { state, leader } = vote;
    if (!this.canStartRole) throw new NetworkError('EADDRINUSE', 'the quorum port is in use');
    return {
      run: () => {
        this.recordEvent(`${state} under ${leader} starts`);
        return new Promise<void>((resolve, reject) => {
          this.pendingRole = { resolve, reject };
        }).finally(() => {
          this.pendingRole = null;
          this.recordEvent(`${state} under ${leader} ends`);
        });
      },
      // Stopping takes time, because connections must be closed.
      stop: () => void this.simulation.schedule(TICK_MS / 10, () => this.pendingRole?.resolve()),
    };
  }
}

/** Gives a large value a short display name for reports. */
function withDisplayText<T extends object>(text: string, value: T): T {
  return Object.defineProperty(value, Symbol.for('nodejs.util.inspect.custom'), { value: () => text });
}
