/**
 * A number that many programs change, and of which no change is lost. Who changes it says which version of the node it has
 * read, and begins again when there is another one by then.
 *
 * @apache curator.DistributedAtomicLong, curator.SharedCount
 */
import { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { Step } from '#10-client-cnxn/requests/multi-steps.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode, withRetry } from '#13-curator/retry-loop.js';
import { abortable, runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { writeOnce } from '#21-distributed-lock/support/write-once.js';
import { integerInRange, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

export interface CounterOptions {
  /**
   * How the number stands in the node; all programs must say the same. Default: `int64`.
   *
   * - `int64`: 8 bytes, as Curator's `DistributedAtomicLong` has it
   * - `int32`: 4 bytes, as its `SharedCount` and `DistributedAtomicInteger`, and kazoo's `Counter` with `support_curator=True`
   * - `text`: digits, as kazoo's `Counter` has it
   */
  readonly format?: CounterFormat;
}

export type CounterFormat = 'int64' | 'int32' | 'text';

interface CounterCodec {
  readonly max: number;
  write(value: number): Buffer;
  /** @returns what is no whole number when there is none */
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
const COUNTER_OPTIONS: OptionSchema<CounterOptions> = { format: FORMAT_OPTION };

/** Somebody else was quicker. */
const CONFLICT_CODES = [ErrorCode.BadVersion, ErrorCode.NodeExists, ErrorCode.NoNode];

interface CounterState {
  readonly value: number;
  /** Null when there is no node yet. */
  readonly stat: Stat | null;
}

/**
 * A number that many programs change. It counts each change once, also when the connection breaks before the answer.
 * @example
 * ```ts
 * const orders = new Counter(client, '/orders/count');
 * const number = await orders.add(1); // 1, when nobody has counted before
 * ```
 */
export class Counter {
  private readonly client: ZooKeeper;
  private readonly path: string;
  private readonly format: CounterCodec;
  private readonly formatName: CounterFormat;
  /** Ends when all changes so far are made, or given up. */
  private updateChain: Promise<void> = Promise.resolve();

  /**
   * @param path its node; it is created when it is needed, and has a child for a moment with each change
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, options: CounterOptions = {}) {
    checkOptions('the options of Counter', options, COUNTER_OPTIONS);
    this.client = client;
    this.path = checkedPath(path);
    this.formatName = options.format ?? 'int64';
    this.format = CODECS[this.formatName];
  }

  /**
   * What it stands at, as this client's server knows it; 0 when nobody has counted yet.
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {InvalidArgumentError} (as a rejection) when the node holds something else
   */
  async value(limits: CallOptions = {}): Promise<number> {
    checkOptions('the options of value', limits, CALL_OPTIONS);
    return runWithLimits(this.client, { operation: 'value', path: this.path }, limits, async (signal) => {
      return (await this.read(signal)).value;
    });
  }

  /**
   * Adds to it; with less than 0, it takes away.
   * @returns what it stands at then
   * @throws {OperationError} RequestTimeout; SessionExpired. The `outcome` says whether it may have been added
   * @throws {AbortError}
   * @throws {InvalidArgumentError} (as a rejection) when the result would be too large
   */
  async add(delta: number, limits: CallOptions = {}): Promise<number> {
    this.checkValue('difference', delta);
    return (await this.update('add', limits, (value) => value + delta)) as number;
  }

  /**
   * Sets it, whatever it stands at.
   * @throws {OperationError} as `add`
   * @throws {AbortError}
   */
  async set(value: number, limits: CallOptions = {}): Promise<void> {
    this.checkValue('value', value);
    await this.update('set', limits, () => value);
  }

  /**
   * Sets it if it stands at what is expected.
   * @returns whether it did
   * @throws {OperationError} as `add`
   * @throws {AbortError}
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

  /** @param computeNext gives what is to be written; null when nothing is */
  private async update(
    operation: string,
    limits: CallOptions,
    computeNext: (value: number) => number | null,
  ): Promise<number | null> {
    checkOptions(`the options of ${operation}`, limits, CALL_OPTIONS);
    const { client, path } = this;
    return runWithLimits(client, { operation, path }, limits, async (signal, attempt) => {
      const unlock = await this.acquireLocalLock(signal);
      try {
        for (;;) {
          const current = await this.read(signal);
          const value = computeNext(current.value);
          if (value === null) return null;
          const steps = [await this.buildWriteStep(current, value, signal)];
          try {
            await writeOnce(client, path, steps, attempt, signal);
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

  /** Changes that one program makes at the same time would only get in each other's way. @returns what ends the turn */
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

  private async read(signal: AbortSignal): Promise<CounterState> {
    const { client, path, format } = this;
    try {
      const { data, stat } = await withRetry(client, () => client.getData(path, { signal }), signal);
      const value = data?.length ? format.read(data) : 0;
      if (Number.isSafeInteger(value)) return { value, stat };
      const expected = `${this.formatName} up to ${format.max}`;
      throw new InvalidArgumentError(`what ${path} holds is no ${expected}: has it another format?`);
    } catch (error) {
      if (hasErrorCode(error, ErrorCode.NoNode)) return { value: 0, stat: null };
      throw error;
    }
  }

  private async buildWriteStep({ stat }: CounterState, value: number, signal: AbortSignal): Promise<Step> {
    const { client, path, format } = this;
    if (Math.abs(value) > format.max) {
      throw new InvalidArgumentError(`${path} can't be ${value}: that is too large for ${this.formatName}`);
    }
    const data = format.write(value);
    if (stat) return { op: 'setData', path, data, version: stat.version };
    const parent = path.slice(0, path.lastIndexOf('/')) || '/';
    await withRetry(client, () => client.ensurePath(parent, { signal }), signal);
    return { op: 'create', path, data };
  }
}
