/**
 * The main loop of a peer: it looks for a leader, then leads, follows or observes until that role ends, and looks
 * again.
 *
 * A *peer* is one server of the ensemble. It is configured as a *participant*, which votes and can lead, or as an
 * *observer*, which only receives committed transactions. A `Role` runs Zab's discovery, synchronization and broadcast
 * under one leader.
 *
 * Invariants:
 * - `one-role-at-a-time`: a role ends before the next role or election starts. Otherwise a server could vote for a new
 *   leader while it still acknowledges proposals from the old one.
 * - The state changes synchronously when the election ends, before the peer replies to any other message.
 *
 * @apache server.quorum.QuorumPeer#run
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import { InvariantViolation, invariant } from '#00-introduction/invariant.js';
import { DiskError, type Timer, type World } from '#00-introduction/world.js';
import type { Election, Role, Roles } from '#08-cluster-startup/role.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';

export interface PeerStateDependencies {
  readonly world: Pick<World, 'clock' | 'random' | 'log'>;
  readonly id: ServerId;
  /** Whether this server is currently configured as a participant or as an observer. */
  readonly role: () => PeerRole;
  /** Creates an election, either the first one or a replacement for one that was shut down. */
  readonly createElection: () => Election;
  /** Creates the leader, follower or observer from the winning vote. */
  readonly roles: Roles;
  /** The length of a *tick*, the unit of ZooKeeper's timeouts. It is typically two seconds. */
  readonly tickTimeMs: number;
  /** The upper bound of an observer's random delay before an election, which prevents a thundering herd. */
  readonly observerElectionDelayMs: number;
}

/** The backoff limit after the first short-lived role. It doubles with each consecutive one. */
const INITIAL_BACKOFF_MS = 100;

export class PeerStateMachine {
  private readonly deps: PeerStateDependencies;
  private election: Election | null = null;
  private role: Role | null = null;
  private pendingSleep: { readonly timer: Timer; readonly wake: () => void } | null = null;
  private isStopped = false;
  /** The number of consecutive roles that lasted less than a tick. */
  private shortRoleCount = 0;
  private currentState: PeerState = 'looking';
  private currentVote: Vote | null = null;
  private mainLoop: Promise<void> | null = null;

  constructor(deps: PeerStateDependencies) {
    this.deps = deps;
  }

  get state(): PeerState {
    return this.currentState;
  }

  /** The vote that decided the current role; null while looking. */
  get vote(): Vote | null {
    return this.currentVote;
  }

  /**
   * Runs until `stop` is called.
   * @throws {InvariantViolation | DiskError | NetworkError} (as a rejection) on a fatal error
   */
  run(): Promise<void> {
    this.mainLoop ??= this.runLoop();
    return this.mainLoop;
  }

  /**
   * Handles the result of an election: sets the current state, and sets the current vote to `vote` with that state in
   * it. Must be called only while this server is looking. The winner leads, whatever its configured role. Among the
   * other servers, participants follow and observers observe.
   *
   * @lab 08.1
   */
  elected(vote: Vote): void {
    throw new Error('lab 08.1 is not written yet: PeerStateMachine.elected');
  }

  // ------------------------------------------------------------------------------------- steps of `run`

  /**
   * Looks for a leader once. If the election finds one, this server is in its new state afterward. Some elections call
   * `elected` before they return the winning vote, and others only return it. Both kinds must work.
   *
   * An election holds a port, so the same one (`election`) serves every call until it reports that it was shut down.
   * This server is then still looking, and the next call needs a new election.
   * @throws any error from the election, because a server cannot run without one
   * @lab 08.2
   */
  async lookForLeader(): Promise<void> {
    throw new Error('lab 08.2 is not written yet: PeerStateMachine.lookForLeader');
  }

  /**
   * Starts the role for the vote's state, runs it until it ends, and only then returns to looking. If the role fails,
   * the error is logged and the role counts as ended, unless the error is fatal (`isFatal`). That also holds while the
   * peer is being stopped.
   * @param vote the current vote, whose state is never `looking`. Assert this with `invariant` to narrow the type.
   * @throws the fatal error
   * @lab 08.3
   */
  async runRole(vote: Vote): Promise<void> {
    throw new Error('lab 08.3 is not written yet: PeerStateMachine.runRole');
  }

  /**
   * Computes the delay before the next election. After a role that lasted at least one tick, the backoff is zero. After
   * a shorter role, it is a random time below a limit. The limit is 100 ms after the first short role, doubles with
   * each consecutive short role, and is capped at one tick. An observer always adds a random time below
   * `observerElectionDelayMs`, no matter how long its role lasted.
   * @param state the state of the role that ended
   * @param roleDurationMs how long that role lasted
   * @returns the delay in milliseconds
   * @lab 08.4
   */
  backoffMs(state: PeerState, roleDurationMs: number): number {
    throw new Error('lab 08.4 is not written yet: PeerStateMachine.backoffMs');
  }

  /**
   * The main loop, which ends only when the peer is stopped or fails. Each election that finds a leader is followed by
   * its role, and each role by its backoff and the next election. A role's duration does not include the election.
   * @throws any error from `lookForLeader` or `runRole`
   * @lab 08.5
   */
  private async runLoop(): Promise<void> {
    throw new Error('lab 08.5 is not written yet: PeerStateMachine.runLoop');
  }

  // ------------------------------------------------------------------------------------ external control

  /** Aborts the current election after a configuration change, so that a new one starts with the new members. */
  restartElection(): void {
    this.election?.shutdown();
  }

  /**
   * Stops the main loop by interrupting the election, role or sleep in progress. No role starts afterward, and the
   * election is always shut down.
   * @returns a promise that resolves when the main loop has ended, even if it failed, or immediately if it never
   * started
   * @lab 08.6
   */
  async stop(): Promise<void> {
    throw new Error('lab 08.6 is not written yet: PeerStateMachine.stop');
  }

  /** A random integer in [0, limit), or 0 if the limit is 0. */
  private randomBelow(limit: number): number {
    return limit === 0 ? 0 : this.deps.world.random.integer(limit);
  }

  /** Waits for `durationMs`, or until the peer is stopped. */
  private async sleep(durationMs: number): Promise<void> {
    if (durationMs === 0 || this.isStopped) return;
    await new Promise<void>((resolve) => {
      const timer = this.deps.world.clock.schedule(durationMs, resolve);
      const wake = (): void => {
        timer.cancel();
        resolve();
      };
      this.pendingSleep = { timer, wake };
    });
    this.pendingSleep = null;
  }
}

/** Whether the error is one that a new election cannot fix. */
function isFatal(error: unknown): boolean {
  return error instanceof InvariantViolation || error instanceof DiskError;
}
