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
   * Leaves the looking state with the result of an election. The winner leads. Among the other servers, participants
   * follow and observers observe.
   *
   * @lab 08.1
   */
  elected(vote: Vote): void {
    invariant('elected-while-looking', this.currentState === 'looking');
    const state = this.stateForVote(vote);
    this.currentState = state;
    // Servers that are still looking get this vote as a reply, so it carries this server's state, not its sender's.
    this.currentVote = { ...vote, state };
  }

  /**
   * The state that this server enters under the leader that `vote` names.
   *
   * @lab 08.1 helper
   */
  private stateForVote(vote: Vote): PeerState {
    if (vote.leader === this.deps.id) return 'leading';
    return this.deps.role() === 'participant' ? 'following' : 'observing';
  }

  // ------------------------------------------------------------------------------------- steps of `run`

  /**
   * Runs one election, and enters the state that its result calls for. The `Election` is reused, because it owns the
   * election port and keeps answering other servers while this one has a role.
   * @throws any error from the election, because a server cannot run without one
   * @lab 08.2
   */
  async lookForLeader(): Promise<void> {
    this.election ??= this.deps.createElection();
    const vote = await this.election.lookForLeader();
    // Null means that the election was shut down, by `stop` or a membership change, so the next call needs a new one.
    if (vote === null) this.election = null;
    // An election may have called `elected` already, so that no message finds this server still looking.
    else if (this.currentState === 'looking') this.elected(vote);
  }

  /**
   * Leads, follows or observes until the role ends, and only then returns to looking. A role that fails has simply
   * ended: a new election is the remedy for a lost leader, a lost quorum and most other problems.
   * @throws {InvariantViolation | DiskError} Zoowalk only: no election would fix these, so they stop the server
   * @lab 08.3
   */
  async runRole(vote: Vote): Promise<void> {
    const { state } = vote;
    invariant('one-role-at-a-time', this.role === null && state !== 'looking');
    try {
      this.role = this.deps.roles[state](vote);
      await this.role.run();
    } catch (error) {
      if (isFatal(error)) throw error;
      this.deps.world.log.warn(`${state} under server ${vote.leader} has failed`, error);
    } finally {
      this.role = null;
    }
    this.currentState = 'looking';
    this.currentVote = null;
  }

  /**
   * The delay before the next election. Zoowalk only: roles that keep ending within a tick cause exponential backoff
   * with jitter, so that a lasting fault does not run elections in a tight loop. After a longer role there is no
   * backoff, which would only prolong the outage.
   * @param state the state of the role that ended
   * @lab 08.4
   */
  backoffMs(state: PeerState, roleDurationMs: number): number {
    const { tickTimeMs, observerElectionDelayMs } = this.deps;
    this.shortRoleCount = roleDurationMs < tickTimeMs ? this.shortRoleCount + 1 : 0;
    const limitMs =
      this.shortRoleCount === 0 ? 0 : Math.min(INITIAL_BACKOFF_MS * 2 ** (this.shortRoleCount - 1), tickTimeMs);
    // Observers always add a random delay, because there can be many, and they all lose the leader at once.
    return this.randomBelow(limitMs) + (state === 'observing' ? this.randomBelow(observerElectionDelayMs) : 0);
  }

  /**
   * The main loop: an election, the role that it leads to, a backoff, and the next election. Each step is awaited
   * before the next one starts, so a server never votes while it still has a role.
   * @throws any error from `lookForLeader` or `runRole`
   * @lab 08.5
   */
  private async runLoop(): Promise<void> {
    const { clock } = this.deps.world;
    // An election and its role take separate iterations, so a server that is stopped as it wins starts no role.
    while (!this.isStopped) {
      const { vote } = this;
      if (vote === null) {
        await this.lookForLeader();
      } else {
        const startMs = clock.monotonicMs();
        await this.runRole(vote);
        await this.sleep(this.backoffMs(vote.state, clock.monotonicMs() - startMs));
      }
    }
  }

  // ------------------------------------------------------------------------------------ external control

  /** Aborts the current election after a configuration change, so that a new one starts with the new members. */
  restartElection(): void {
    this.election?.shutdown();
  }

  /**
   * Interrupts the election, role or sleep in progress, and waits for the main loop to end. The caller can then close
   * the database that the role was using.
   *
   * @lab 08.6
   */
  async stop(): Promise<void> {
    this.isStopped = true;
    // Even during a role, because the election port is open in every state.
    this.election?.shutdown();
    this.role?.stop();
    this.pendingSleep?.wake();
    // `run` reports a failure of the loop.
    await this.mainLoop?.catch(() => {});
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
