/**
 * The counter recipe: an integer in a znode, updated with optimistic concurrency. Each write is conditional on the
 * version that was read and is retried on a conflict, so no update is lost.
 *
 * @apache curator.DistributedAtomicLong, curator.SharedCount
 */

import { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import { checkArgument, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { syncUnlessReadOnly } from '#13-curator/retries/catch-up.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { listChildren } from '#21-distributed-lock/support/contenders.js';
import { pinNode } from '#21-distributed-lock/support/pin-node.js';
import { ReadAhead } from '#21-distributed-lock/support/read-ahead.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';
import { MARKER_NAME, writeOnce } from '#21-distributed-lock/support/write-once.js';
import { integerInRange, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

export interface CounterOptions extends RecipeOptions {
  /**
   * How the value is encoded in the znode. All clients of a counter must use the same format. Default: `int64`.
   *
   * - `int64`: 8 bytes, big-endian, as in Curator's `DistributedAtomicLong`
   * - `int32`: 4 bytes, big-endian, as in Curator's `SharedCount` and `DistributedAtomicInteger`, and in kazoo's
   *   `Counter` with `support_curator=True`
   * - `text`: decimal digits, as in kazoo's `Counter`
   */
  readonly format?: CounterFormat;
}

export type CounterFormat = 'int64' | 'int32' | 'text';

interface CounterCodec {
  readonly max: number;
  write(value: number): Buffer;
  /** @returns a value that is not a safe integer if `data` is not in this format */
  read(data: Buffer): number;
}

const CODECS: { readonly [Name in CounterFormat]: CounterCodec } = {
  int64: {
    max: Number.MAX_SAFE_INTEGER,
    write: (value) => {
      const data = Buffer.alloc(8);
      data.writeBigInt64BE(BigInt(value));
      return data;
    },
    read: (data) => (data.length === 8 ? Number(data.readBigInt64BE()) : Number.NaN),
  },
  int32: {
    max: 2 ** 31 - 1,
    write: (value) => {
      const data = Buffer.alloc(4);
      data.writeInt32BE(value);
      return data;
    },
    read: (data) => (data.length === 4 ? data.readInt32BE() : Number.NaN),
  },
  text: {
    max: Number.MAX_SAFE_INTEGER,
    write: (value) => Buffer.from(String(value)),
    read: (data) => Number(data.toString('latin1')),
  },
};

const FORMAT_OPTION: OptionValidator = {
  expected: 'int64, int32 or text',
  matches: (value) => typeof value === 'string' && Object.hasOwn(CODECS, value),
};
const COUNTER_OPTIONS: OptionSchema<CounterOptions> = { format: FORMAT_OPTION, ...RECIPE_OPTIONS };

/** Errors that mean another client changed the node between our read and our write. `Recipe` handles NoNode. */
const CONFLICT_CODES = [ErrorCode.BadVersion, ErrorCode.NodeExists];

/** More children than this are not all markers, and listing them could exceed the limit on a reply's size. */
const MAX_MARKERS = 10_000;

type NodeData = Awaited<ReturnType<ZooKeeper['getData']>>;

interface CounterState {
  readonly value: number;
  /** Null if the node does not exist yet. */
  readonly stat: Stat | null;
}

/**
 * A distributed atomic counter. Each update is applied exactly once, even if the connection is lost before the reply
 * arrives, or a renewing client replaces its session.
 * @example
 * ```ts
 * const orders = new Counter(client, '/orders/count');
 * const number = await orders.add(1); // 1 for a new counter
 * ```
 */
export class Counter {
  private readonly recipe: Recipe;
  private readonly format: CounterCodec;
  private readonly formatName: CounterFormat;
  /** Resolves when all updates started so far have finished or been aborted. */
  private updateChain: Promise<void> = Promise.resolve();
  /** Identifies the node whose children have been examined, which is done only once. */
  private examinedCzxid: bigint | null = null;
  private readonly readAhead = new ReadAhead<NodeData>();

  /**
   * @param path the counter's znode, created by the first update. Each update briefly adds a child to it, which is used
   * to detect whether the update was applied. An existing node that may be a container gets a persistent child.
   * @throws {InvalidArgumentError} if `path` or an option is invalid
   */
  constructor(client: ZooKeeper, path: string, options: CounterOptions = {}) {
    checkOptions('the options of Counter', options, COUNTER_OPTIONS);
    this.recipe = new Recipe(client, path, options);
    this.formatName = options.format ?? 'int64';
    this.format = CODECS[this.formatName];
  }

  /**
   * Returns the current value, or 0 if the counter has never been written.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {InvalidArgumentError} (as a rejection) if the node's data is not in the configured format
   */
  async value(limits: CallOptions = {}): Promise<number> {
    return (await this.recipe.run('value', limits, (session, signal) => this.read(session, signal, true))).value;
  }

  /**
   * Atomically adds `delta`, which may be negative.
   * @returns the new value
   * @throws {OperationError} RequestTimeout or SessionExpired. The error's `outcome` says whether the update may have
   * been applied.
   * @throws {AbortError} if `signal` is aborted
   * @throws {InvalidArgumentError} (as a rejection) if the result is out of range for the format
   */
  async add(delta: number, limits: CallOptions = {}): Promise<number> {
    this.checkValue('delta', delta);
    return (await this.update('add', limits, (value) => value + delta)) as number;
  }

  /**
   * Sets the value unconditionally.
   * @throws {OperationError} see `Counter.add`
   * @throws {AbortError} if `signal` is aborted
   */
  async set(value: number, limits: CallOptions = {}): Promise<void> {
    this.checkValue('value', value);
    await this.update('set', limits, () => value);
  }

  /**
   * Atomically sets the value to `value` if it currently equals `expected`.
   * @returns whether the value was set
   * @throws {OperationError} see `Counter.add`
   * @throws {AbortError} if `signal` is aborted
   */
  async compareAndSet(expected: number, value: number, limits: CallOptions = {}): Promise<boolean> {
    this.checkValue('expected', expected);
    this.checkValue('value', value);
    const set = await this.update('compareAndSet', limits, (current) => (current === expected ? value : null));
    return set !== null;
  }

  private checkValue(name: string, value: unknown): void {
    checkArgument(name, value, integerInRange(-this.format.max, this.format.max));
  }

  /** @param computeNext returns the value to write, or null to leave the counter unchanged */
  private async update(
    operation: string,
    limits: CallOptions,
    computeNext: (value: number) => number | null,
  ): Promise<number | null> {
    return this.recipe.run(operation, limits, async (session, signal, writeStatus) => {
      const unlock = await this.acquireLocalLock(signal);
      try {
        for (;;) {
          const ahead = await this.readAhead.take(signal);
          let current = ahead ? this.stateOf(ahead) : await this.read(session, signal);
          // A write proves that the value was current, but a refusal needs a current read.
          if (!this.isStorable(computeNext(current.value))) current = await this.read(session, signal, true);
          const value = computeNext(current.value);
          if (value === null) return null;
          if (!this.isStorable(value))
            throw new InvalidArgumentError(
              `cannot set ${this.recipe.path} to ${value}: out of range for ${this.formatName}`,
            );
          const step = await this.buildWriteStep(session, current, value, signal);
          try {
            await writeOnce(this.recipe, [step], [writeStatus], signal, (sender) =>
              this.readAhead.start(sender.world.clock, sender.getData(this.recipe.path)),
            );
            return value;
          } catch (error) {
            if (!CONFLICT_CODES.some((code) => hasErrorCode(error, code))) throw error;
          }
        }
      } finally {
        unlock();
      }
    });
  }

  /**
   * Serializes the updates made through this object, which would otherwise only conflict with each other.
   * @returns a function that releases the local lock
   */
  private async acquireLocalLock(signal: AbortSignal): Promise<() => void> {
    const previous = this.updateChain;
    let unlock = (): void => {};
    const unlocked = new Promise<void>((resolve) => {
      unlock = resolve;
    });
    this.updateChain = previous.then(() => unlocked);
    try {
      await abortable(previous, signal);
    } catch (error) {
      unlock();
      throw error;
    }
    return unlock;
  }

  private async read(session: ZooKeeper, signal: AbortSignal, mustBeCurrent = false): Promise<CounterState> {
    const getData = () => session.getData(this.recipe.path, { signal }).catch(ignoreNoNode);
    const read = () => Promise.all([mustBeCurrent && syncUnlessReadOnly(session, signal), getData()]);
    const [, node] = await withRetry(session, read, signal);
    return this.stateOf(node);
  }

  private stateOf(node: NodeData | null): CounterState {
    return { value: this.decode(node?.data), stat: node?.stat ?? null };
  }

  private decode(data: Buffer | null | undefined): number {
    const { format, formatName, recipe } = this;
    const value = data?.length ? format.read(data) : 0;
    if (Number.isSafeInteger(value)) return value;
    const expected = `${formatName} up to ${format.max}`;
    throw new InvalidArgumentError(`the data of ${recipe.path} is not a valid ${expected}; check the format option`);
  }

  private isStorable(value: number | null): boolean {
    return value !== null && Math.abs(value) <= this.format.max;
  }

  private async buildWriteStep(
    session: ZooKeeper,
    { stat }: CounterState,
    value: number,
    signal: AbortSignal,
  ): Promise<Op> {
    const { path } = this.recipe;
    const data = this.format.write(value);
    if (stat) {
      if (stat.czxid !== this.examinedCzxid) await this.pin(session, stat, signal);
      return { op: 'setData', path, data, version: stat.version };
    }
    await withRetry(session, () => session.ensurePath(parentOf(path), { signal }), signal);
    return { op: 'create', path, data };
  }

  private async pin(session: ZooKeeper, stat: Stat, signal: AbortSignal): Promise<void> {
    const { path } = this.recipe;
    const names =
      stat.numChildren > 0 && stat.numChildren <= MAX_MARKERS ? await listChildren(session, path, signal) : [];
    const isDirectory = stat.numChildren > MAX_MARKERS || names.some((name) => !MARKER_NAME.test(name));
    await withRetry(session, () => abortable(pinNode(session, path, stat, isDirectory), signal), signal);
    if (stat.numChildren > 0) this.examinedCzxid = stat.czxid;
  }
}
