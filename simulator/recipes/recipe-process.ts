/**
 * One process of a recipe's run, and the history of its calls. Each call gets a random timeout or abort, or
 * waits until the run is over.
 *
 * - `calls-outlast-transient-errors`: a call fails only for its own limits, or for the end of its client's last session.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import { AbortError, OperationError, type Outcome } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { skewedMs } from '#simulator/cluster/ensemble/ensemble-fault.js';
import { sleepOnClientClock } from '#simulator/workloads/sleep-on-client-clock.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';

/** The times order all starts and ends of calls. A call that has not ended has an infinite `end` and an unknown outcome. */
export interface Call<T = unknown> {
  readonly process: RecipeProcess;
  readonly operation: string;
  readonly input: string | number;
  readonly start: number;
  end: number;
  outcome: 'ok' | Outcome;
  /** Undefined unless the outcome is `ok`. */
  result: T | undefined;
  /** Ends a call that has no limits of its own. */
  readonly controller: AbortController;
}

/** What a recipe promises, as a small model. It is created for one run. */
export interface RecipeModel {
  /** Runs before the faults and the processes start. */
  setUp?(client: ZooKeeper): Promise<unknown>;
  /** @returns one step of the process's work, which is repeated */
  start(process: RecipeProcess): () => Promise<unknown>;
  /** Whether a call that has not ended still has something to wait for, once all others are idle. Default: no. */
  mayWait?(call: Call, client: ZooKeeper): Promise<boolean>;
  /** Runs when the faults have been over for a while. The processes are idle, but their clients are still open. */
  check(client: ZooKeeper): Promise<void>;
}

export class BrokenPromise extends Error {
  readonly invariant: string;

  constructor(invariant: string, details: string) {
    super(details);
    this.invariant = invariant;
  }
}

export function ensure(invariant: string, condition: boolean, details: string): void {
  if (!condition) throw new BrokenPromise(invariant, details);
}

/** @param directory that of a recipe that has been used */
export async function ensureAncestorStays(client: ZooKeeper, directory: string): Promise<void> {
  const parent = parentOf(directory);
  ensure('ancestors-stay', (await client.exists(parent)) !== null, `${parent} has been deleted`);
}

export class History {
  readonly calls: Call[] = [];
  /** A line for each start and end of a call. */
  readonly lines: string[] = [];

  of<T>(...operations: string[]): Call<T>[] {
    return this.calls.filter(({ operation }) => operations.includes(operation)) as Call<T>[];
  }

  /** The calls that have not ended, except those of crashed processes. */
  get pending(): Call[] {
    return this.calls.filter(({ end, process }) => end === Number.POSITIVE_INFINITY && !process.hasCrashed);
  }

  /** @returns the time of the event */
  record({ name, client }: RecipeProcess, text: string): number {
    return this.lines.push(`${client.world.clock.monotonicMs().toFixed(0).padStart(8)} ms: ${name} ${text}`);
  }
}

export const describeCall = ({ process, operation, input }: Call): string => `${process.name}'s ${operation}(${input})`;

/** A timeout would hide a deadlock or a lost wakeup. */
export const NO_LIMITS: CallOptions = {};
const MAX_SHORT_LIMIT_MS = 1500;
const MAX_PAUSE_MS = 300;

export class RecipeProcess {
  readonly name: string;
  readonly machine: SimulatedMachine;
  readonly client: ZooKeeper;
  readonly random: SeededRandom;
  private readonly history: History;

  constructor(machine: SimulatedMachine, client: ZooKeeper, random: SeededRandom, history: History) {
    this.name = machine.name;
    this.machine = machine;
    this.client = client;
    this.random = random;
    this.history = history;
  }

  /** True for one process at a time, which a model can let wait for the others. */
  get isFirst(): boolean {
    return this.name === 'client1';
  }

  get hasCrashed(): boolean {
    return this.client.world.clock !== this.machine.world.clock;
  }

  /** False after a crash, and after the client's last session. */
  get isAlive(): boolean {
    const { client } = this;
    return !this.hasCrashed && (client.willRenew || client.status !== 'lost');
  }

  pause(): Promise<void> {
    return sleepOnClientClock(this.client, skewedMs(this.random, MAX_PAUSE_MS));
  }

  async call<T>(
    operation: string,
    input: string | number,
    run: (limits: CallOptions) => Promise<T>,
    limits: CallOptions = this.randomLimits(),
  ): Promise<Call<T>> {
    const { history } = this;
    const start = history.record(this, `calls ${operation}(${input})`);
    const end = Number.POSITIVE_INFINITY;
    const controller = new AbortController();
    const call: Call<T> = {
      process: this,
      operation,
      input,
      start,
      end,
      outcome: 'unknown',
      result: undefined,
      controller,
    };
    history.calls.push(call);
    try {
      call.result = await run(limits === NO_LIMITS ? { signal: controller.signal } : limits);
      call.outcome = 'ok';
      call.end = history.record(
        this,
        `returns from ${operation} ${Object(call.result) === call.result ? '' : (call.result ?? '')}`,
      );
    } catch (error) {
      ensure('calls-outlast-transient-errors', this.isExpected(error), `${describeCall(call)} failed: ${error}`);
      call.outcome = (error as OperationError).outcome;
      call.end = history.record(this, `fails in ${operation}, ${call.outcome}: ${(error as Error).message}`);
    }
    return call;
  }

  /** Whether the session was still open after the call to this method, so that its ephemeral nodes existed until then. */
  confirmSession(session: ZooKeeper): Promise<boolean> {
    return session.setData('/', '').then(
      () => true,
      () => false,
    );
  }

  private randomLimits(): CallOptions {
    const { random, client } = this;
    if (random.withProbability(1 / 2)) return NO_LIMITS;
    const timeoutMs = 1 + skewedMs(random, MAX_SHORT_LIMIT_MS);
    if (random.withProbability(1 / 2)) return { timeoutMs };
    const controller = new AbortController();
    client.world.clock.schedule(timeoutMs, () => controller.abort());
    return { signal: controller.signal };
  }

  private isExpected(error: unknown): boolean {
    const code = error instanceof OperationError ? error.code : null;
    if (code === ErrorCode.SessionExpired) return !this.client.willRenew;
    return code === ErrorCode.RequestTimeout || error instanceof AbortError;
  }
}

/** Whether `inner` lies within `outer`, in the times of a history. */
export const isWithin = (inner: Interval, outer: Interval): boolean =>
  outer.start <= inner.start && inner.end <= outer.end;

export type Interval = Pick<Call, 'start' | 'end'>;
