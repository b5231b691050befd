/**
 * Programs that take a lock in turns, and what the lock protects: an account with a fence. Whatever becomes of connections,
 * servers and machines meanwhile, is up to whoever starts them.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Fence } from '#21-distributed-lock/simulation/fence.js';
import { sleepOnClientClock } from '#21-distributed-lock/simulation/sleep-on-client-clock.js';

const MAX_WRITE_DELAY_MS = 300;
const WRITES_PER_HOLD = 5;
const ACQUIRE_TIMEOUT_MS = 10_000;

export interface LockWorkloadOptions {
  /** The lock's. */
  readonly path: string;
  readonly connect: (name: string) => Promise<ZooKeeper>;
  /** Is told what they do. */
  readonly onProgress?: (message: string) => void;
}

export class LockWorkload {
  /** Who had the lock, in this order. */
  readonly holders: string[] = [];
  /** With which lock each change of the account was made that was taken, in their order. */
  readonly acceptedWrites: HeldLock[] = [];
  rejectedWrites = 0;
  /** How often two had the lock at the same time, as far as they were told. */
  overlaps = 0;
  /** How often somebody looked, was told that the lock is still his, and another one had had it since. */
  staleHolderCount = 0;
  private readonly options: LockWorkloadOptions;
  private readonly fence = new Fence();
  private readonly signals = new Set<AbortSignal>();
  private highestToken = 0n;
  private isStopped = false;

  constructor(options: LockWorkloadOptions) {
    this.options = options;
  }

  /** Each time that somebody else was the last to change the account. */
  get writerSequence(): HeldLock[] {
    return this.acceptedWrites.filter((lock, index) => lock !== this.acceptedWrites[index - 1]);
  }

  /** Lets them end when they have released what they have. */
  stop(): void {
    this.isStopped = true;
  }

  /** @returns when it was stopped, and has ended */
  async runClient(name: string): Promise<void> {
    while (!this.isStopped) {
      const client = await this.options.connect(name).catch(ignoreSessionLoss);
      if (!client) continue;
      const mutex = new Mutex(client, this.options.path, name);
      while (!this.isStopped && client.status !== 'lost') {
        const lock = await mutex.acquire({ timeoutMs: ACQUIRE_TIMEOUT_MS }).catch(ignoreSessionLoss);
        if (lock) await this.runCriticalSection(name, client, lock);
      }
      await client.close();
    }
  }

  private async runCriticalSection(name: string, client: ZooKeeper, lock: HeldLock): Promise<void> {
    const { onProgress = () => {} } = this.options;
    onProgress(`${name} has the lock`);
    this.holders.push(name);
    if (lock.token > this.highestToken) this.highestToken = lock.token;
    const { signal } = lock;
    this.signals.add(signal);
    for (let writes = 0; writes < WRITES_PER_HOLD && !lock.signal.aborted; writes++) {
      if (lock.token < this.highestToken) this.staleHolderCount++;
      if ([...this.signals].filter(({ aborted }) => !aborted).length > 1) this.overlaps++;
      // Between the look and the change there is time.
      await sleepOnClientClock(client, client.world.random.integer(MAX_WRITE_DELAY_MS));
      if (this.fence.accept(lock.token)) this.acceptedWrites.push(lock);
      else this.rejectedWrites++;
    }
    onProgress(`${name} gives the lock back${signal.aborted ? ', since it may be lost' : ''}`);
    await lock.release();
    this.signals.delete(signal);
  }
}

/** For `catch`, where somebody begins anew with the next client. */
export function ignoreSessionLoss(error: unknown): null {
  if (error instanceof ConnectError || hasErrorCode(error, ErrorCode.SessionExpired)) return null;
  if (hasErrorCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
