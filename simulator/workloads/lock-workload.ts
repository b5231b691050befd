/** A workload in which clients contend for a mutex and write to a fenced resource. The caller injects the faults. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Fence } from '#21-distributed-lock/fence.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { sleepOnClientClock } from '#simulator/workloads/sleep-on-client-clock.js';

const MAX_WRITE_DELAY_MS = 300;
const WRITES_PER_HOLD = 5;
const ACQUIRE_TIMEOUT_MS = 10_000;

export interface LockWorkloadOptions {
  /** The path of the lock. */
  readonly path: string;
  readonly connect: (name: string) => Promise<ZooKeeper>;
  /** Receives a message for each acquisition and release. */
  readonly onProgress?: (message: string) => void;
}

export class LockWorkload {
  /** The clients that acquired the lock, in order. */
  readonly holders: string[] = [];
  /** For each write that the fence accepted, in order, the lock under which it was made. */
  readonly acceptedWrites: HeldLock[] = [];
  rejectedWrites = 0;
  /** How often two clients held the lock at the same time with neither signal aborted. */
  overlaps = 0;
  /** How often a client found its signal not aborted although another client had since acquired the lock. */
  staleHolderCount = 0;
  private readonly options: LockWorkloadOptions;
  private readonly fence = new Fence();
  private readonly signals = new Set<AbortSignal>();
  private highestToken = 0n;
  private isStopped = false;

  constructor(options: LockWorkloadOptions) {
    this.options = options;
  }

  /** `acceptedWrites` with consecutive duplicates removed: one entry per change of writer. */
  get writerSequence(): HeldLock[] {
    return this.acceptedWrites.filter((lock, index) => lock !== this.acceptedWrites[index - 1]);
  }

  /** Makes each client exit after its current acquisition. */
  stop(): void {
    this.isStopped = true;
  }

  /** Runs one client until `stop` is called, with a new session whenever it loses one. */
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
    onProgress(`${name} acquires the lock`);
    this.holders.push(name);
    if (lock.token > this.highestToken) this.highestToken = lock.token;
    const { signal } = lock;
    this.signals.add(signal);
    for (let writes = 0; writes < WRITES_PER_HOLD && !lock.signal.aborted; writes++) {
      if (lock.token < this.highestToken) this.staleHolderCount++;
      if ([...this.signals].filter(({ aborted }) => !aborted).length > 1) this.overlaps++;
      // The lock can be lost between the check and the write.
      await sleepOnClientClock(client, client.world.random.integer(MAX_WRITE_DELAY_MS));
      if (this.fence.accept(lock.token)) this.acceptedWrites.push(lock);
      else this.rejectedWrites++;
    }
    onProgress(`${name} releases the lock${signal.aborted ? ', which it may have lost' : ''}`);
    await lock.release();
    this.signals.delete(signal);
  }
}

/** A rejection handler for callers that retry after a failed connect, an expired session or a timeout. */
export function ignoreSessionLoss(error: unknown): null {
  if (error instanceof ConnectError || hasErrorCode(error, ErrorCode.SessionExpired)) return null;
  if (hasErrorCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
