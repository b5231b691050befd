/**
 * The leader election recipe: a lock that the leader holds for as long as it can. When the leader resigns or fails, the
 * next candidate takes over. Interoperates with Curator's LeaderLatch, or with kazoo's Election if `format` is `kazoo`.
 *
 * @apache curator.LeaderLatch
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { acquireHeldLock, type HeldLock } from '#21-distributed-lock/held-lock.js';
import { sortBySequence } from '#21-distributed-lock/lock-internals.js';
import {
  type ContenderSpec,
  fifoSpec,
  KAZOO_LOCK_NAME,
  listChildren,
  readContenders,
  readHolders,
} from '#21-distributed-lock/support/contenders.js';
import { nullOnTimeout, Recipe } from '#21-distributed-lock/support/recipe.js';
import {
  FORMAT_OPTION,
  type LockOptions,
  parseOptions,
  RECIPE_OPTIONS,
} from '#21-distributed-lock/support/recipe-options.js';
import { aString, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `LeaderElection`. */
export interface ElectionOptions extends Omit<LockOptions, 'holder'> {
  /** Identifies this candidate in `leader`, `observe` and `candidates`. Default: an empty string. */
  readonly name?: string;
}

const ELECTION_OPTIONS: OptionSchema<ElectionOptions> = { name: aString, format: FORMAT_OPTION, ...RECIPE_OPTIONS };

const LOCK_NAME = 'latch-';
/** Candidates in either format are recognized. */
const LOCK_NAMES = [LOCK_NAME, KAZOO_LOCK_NAME];

/**
 * Elects one leader among the processes that use the same path. Candidates become leader in the order in which they
 * joined.
 * @example
 * ```ts
 * const election = new LeaderElection(client, '/scheduler', 'host-7');
 * for (;;) {
 *   await using leadership = await election.lead();
 *   await schedule(leadership.signal); // aborted when this client detects that it may have been replaced
 * }
 * ```
 */
export class LeaderElection {
  private readonly recipe: Recipe;
  private readonly spec: ContenderSpec;

  /**
   * @param path the parent of the candidate nodes, created on demand
   * @param options a string stands for `{ name }`
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, options: ElectionOptions | string = {}) {
    const { name = '', ...rest } = parseOptions('LeaderElection', options, 'name', ELECTION_OPTIONS);
    this.recipe = new Recipe(client, path, rest);
    this.spec = fifoSpec(path, rest.format === 'kazoo' ? KAZOO_LOCK_NAME : LOCK_NAME, LOCK_NAMES, {
      ...rest,
      holder: name,
    });
  }

  /**
   * Joins the election and waits until this candidate is the leader. If the call fails, the candidate is withdrawn.
   * @returns the leadership as a lock. Release it to resign. Stop acting as the leader once its `signal` is aborted.
   * The next leader may have started by then, so fence writes with its `token`. See `HeldLock.signal`.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  lead(limits: CallOptions = {}): Promise<HeldLock> {
    return acquireHeldLock(this.recipe, 'leadership', this.spec, 'lead', limits);
  }

  /** Like `lead`, but returns null unless it is elected within `timeoutMs` (default: 0). See `Mutex.tryAcquire`. */
  tryLead(limits: CallOptions = {}): Promise<HeldLock | null> {
    return nullOnTimeout(limits, (limited) => this.lead(limited));
  }

  /** Returns the names of all candidates in order of succession. The first is the leader, or is about to become it. */
  candidates(limits: CallOptions = {}): Promise<string[]> {
    const { recipe } = this;
    return recipe.inspect('candidates', limits, (session, signal) =>
      readContenders(session, recipe.path, LOCK_NAMES, signal),
    );
  }

  /** Returns the name of the leader, or null if there is no candidate. The caller does not join the election. */
  async leader(limits: CallOptions = {}): Promise<string | null> {
    return (await this.readLeader('leader', limits))?.name ?? null;
  }

  /**
   * Yields the name of the leader, or null if there is none: first at once, and then whenever the leader changes. A
   * term that ends before the loop has read it is skipped. The caller does not join the election. The loop ends
   * normally when the client is closed.
   * @example
   * ```ts
   * for await (const leader of new LeaderElection(client, '/scheduler').observe({ signal })) routeTo(leader);
   * ```
   * @throws {AbortError} (from the loop) if `signal` is aborted
   * @throws {OperationError} (from the loop) SessionExpired, unless the client renews its session
   */
  async *observe(options: Pick<CallOptions, 'signal'> = {}): AsyncGenerator<string | null, void, void> {
    checkOptions('the options of observe', options, { signal: CALL_OPTIONS.signal });
    const { client, path } = this.recipe;
    let lastNode: string | null | undefined;
    for await (const _ of client.changes(path, options.signal && { signal: options.signal })) {
      try {
        const { node = null, name = null } = (await this.readLeader('observe', options)) ?? {};
        if (node !== lastNode) yield name;
        lastNode = node;
      } catch (error) {
        // The stream ends normally if the client was closed, and throws if the session expired.
        if (!hasErrorCode(error, ErrorCode.SessionExpired)) throw error;
      }
    }
  }

  private readLeader(operation: string, limits: CallOptions): Promise<{ node: string; name: string } | null> {
    const { path } = this.recipe;
    return this.recipe.inspect(operation, limits, async (session, signal) => {
      for (;;) {
        const [node] = sortBySequence(await listChildren(session, path, signal), LOCK_NAMES);
        if (node === undefined) return null;
        const [name] = await readHolders(session, path, [node], signal);
        if (name !== undefined) return { node, name };
      }
    });
  }
}
