/**
 * Programs that take a lock in turns, and what the lock protects: an account with a fence. Whatever becomes of connections,
 * servers and machines meanwhile, is up to whoever starts them.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ConnectError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isCode } from '#13-curator/retry-loop.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Fence } from '#21-distributed-lock/simulation/fence.js';
import { ownTime } from '#21-distributed-lock/simulation/sleep-on-client-clock.js';

const LONGEST_PAUSE_MS = 300;
const CHANGES = 5;
const PATIENCE_MS = 10_000;

export interface LockUsersOptions {
  /** The lock's. */
  readonly path: string;
  readonly connect: (name: string) => Promise<ZooKeeper>;
  /** Is told what they do. */
  readonly note?: (what: string) => void;
}

export class LockUsers {
  /** Who had the lock, in this order. */
  readonly holders: string[] = [];
  /** With which lock each change of the account was made that was taken, in their order. */
  readonly taken: HeldLock[] = [];
  refused = 0;
  /** How often two had the lock at the same time, as far as they were told. */
  overlaps = 0;
  /** How often somebody looked, was told that the lock is still his, and another one had had it since. */
  mistaken = 0;
  private readonly options: LockUsersOptions;
  private readonly fence = new Fence();
  private readonly signals = new Set<AbortSignal>();
  private highestToken = 0n;
  private isStopped = false;

  constructor(options: LockUsersOptions) {
    this.options = options;
  }

  /** Each time that somebody else was the last to change the account. */
  get turns(): HeldLock[] {
    return this.taken.filter((lock, index) => lock !== this.taken[index - 1]);
  }

  /** Lets them end when they have released what they have. */
  stop(): void {
    this.isStopped = true;
  }

  /** @returns when it was stopped, and has ended */
  async work(name: string): Promise<void> {
    while (!this.isStopped) {
      const client = await this.options.connect(name).catch(unlessLost);
      if (!client) continue;
      const mutex = new Mutex(client, this.options.path, name);
      while (!this.isStopped && client.status !== 'lost') {
        const lock = await mutex.acquire({ timeoutMs: PATIENCE_MS }).catch(unlessLost);
        if (lock) await this.use(name, client, lock);
      }
      await client.close();
    }
  }

  private async use(name: string, client: ZooKeeper, lock: HeldLock): Promise<void> {
    const { note = () => {} } = this.options;
    note(`${name} has the lock`);
    this.holders.push(name);
    if (lock.token > this.highestToken) this.highestToken = lock.token;
    const { signal } = lock;
    this.signals.add(signal);
    for (let changes = 0; changes < CHANGES && !lock.signal.aborted; changes++) {
      if (lock.token < this.highestToken) this.mistaken++;
      if ([...this.signals].filter(({ aborted }) => !aborted).length > 1) this.overlaps++;
      // Between the look and the change there is time.
      await ownTime(client, client.world.random.integer(LONGEST_PAUSE_MS));
      if (this.fence.admits(lock.token)) this.taken.push(lock);
      else this.refused++;
    }
    note(`${name} gives the lock back${signal.aborted ? ', since it may be lost' : ''}`);
    await lock.release();
    this.signals.delete(signal);
  }
}

/** For `catch`, where somebody begins anew with the next client. */
export function unlessLost(error: unknown): null {
  if (error instanceof ConnectError || isCode(error, ErrorCode.SessionExpired)) return null;
  if (isCode(error, ErrorCode.RequestTimeout)) return null;
  throw error;
}
