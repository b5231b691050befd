/**
 * A minimal `World` for fuzzing, with no real time, sockets or waiting. Bytes are fed directly to a connection, and
 * `settle` runs the resulting work. That takes a few microseconds, where the simulator takes a few hundred.
 */

import { Buffer } from 'node:buffer';
import {
  type Address,
  type Clock,
  type Connection,
  type ConnectionHandler,
  type Disk,
  DiskError,
  type DiskFile,
  type Listener,
  type Log,
  type Network,
  type Timer,
  type World,
} from '#00-introduction/world.js';
import { InstantDisk } from '#runtime/instant-disk.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

/** More microtasks than a log commit takes, even if it creates a file. */
const MAX_PROMISE_CHAIN = 32;

export interface LogLine {
  readonly level: 'info' | 'warn' | 'error';
  readonly text: string;
}

export class DirectWorld implements World {
  readonly random = new SeededRandom('direct world');
  readonly clock: DirectClock = new DirectClock();
  readonly disk: Disk = new MemoryDisk();
  readonly network: Network;
  readonly log: Log;
  /** The lines logged since the caller last cleared this array. */
  readonly lines: LogLine[] = [];
  private accept: ((connection: Connection) => void) | null = null;
  /** Outbound connections, which the test responds to. */
  readonly opened: DirectConnection[] = [];

  constructor() {
    const write = (level: LogLine['level']) => (message: string, cause?: unknown) => {
      this.lines.push({ level, text: cause === undefined ? message : `${message}: ${String(cause)}` });
    };
    this.log = { info: write('info'), warn: write('warn'), error: write('error') };
    this.network = {
      listen: async (address, accept): Promise<Listener> => {
        this.accept = accept;
        return { address, close: async () => {} };
      },
      connect: (address, handler) => {
        const connection = new DirectConnection(this.clock, address);
        connection.setHandler(handler);
        this.opened.push(connection);
        return connection;
      },
    };
  }

  /** Connects a client to the listener. */
  connect(port: number): DirectConnection {
    const connection = new DirectConnection(this.clock, { host: '10.0.0.1', port });
    this.accept?.(connection);
    return connection;
  }

  /** Runs end-of-turn callbacks until none remain. */
  async settle(): Promise<void> {
    for (let idle = 0; idle < MAX_PROMISE_CHAIN; idle++) {
      await null;
      if (this.clock.runTurn()) idle = -1;
    }
  }
}

class DirectClock implements Clock {
  private nowMs = 1_000_000;
  private endOfTurnCallbacks: (() => void)[] = [];
  private readonly timers = new Set<{ readonly atMs: number; readonly run: () => void }>();

  monotonicMs(): number {
    return this.nowMs;
  }

  wallMs(): number {
    return this.nowMs;
  }

  schedule(delayMs: number, run: () => void): Timer {
    const timer = { atMs: this.nowMs + delayMs, run };
    this.timers.add(timer);
    return { cancel: () => void this.timers.delete(timer) };
  }

  atEndOfTurn(run: () => void): void {
    this.endOfTurnCallbacks.push(run);
  }

  /** @returns false if no callbacks were queued */
  runTurn(): boolean {
    const { endOfTurnCallbacks } = this;
    if (endOfTurnCallbacks.length === 0) return false;
    this.endOfTurnCallbacks = [];
    for (const run of endOfTurnCallbacks) run();
    return true;
  }

  /** Advances the time and runs the timers that become due. */
  advance(byMs: number): void {
    const untilMs = this.nowMs + byMs;
    for (;;) {
      const due = [...this.timers].filter(({ atMs }) => atMs <= untilMs).sort((a, b) => a.atMs - b.atMs)[0];
      if (!due) break;
      this.timers.delete(due);
      this.nowMs = Math.max(this.nowMs, due.atMs);
      due.run();
    }
    this.nowMs = untilMs;
  }
}

export class DirectConnection implements Connection {
  readonly local: Address = { host: '10.0.0.2', port: 2181 };
  readonly remote: Address;
  readonly unsentBytes = 0;
  /** `ended` is a graceful close after all writes. `destroyed` is an abrupt close. */
  state: 'open' | 'ended' | 'destroyed' = 'open';
  isPaused = false;
  private readonly clock: DirectClock;
  private handler: ConnectionHandler = { data() {}, closed() {} };
  private written: Buffer[] = [];
  private pendingChunks: Buffer[] = [];

  constructor(clock: DirectClock, remote: Address) {
    this.clock = clock;
    this.remote = remote;
  }

  setHandler(handler: ConnectionHandler): void {
    this.handler = handler;
  }

  write(bytes: Uint8Array): boolean {
    if (this.state === 'open') this.written.push(Buffer.from(bytes));
    return true;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.clock.atEndOfTurn(() => this.deliverPending());
  }

  end(): void {
    this.close('ended');
  }

  destroy(): void {
    this.close('destroyed');
  }

  // ------------------------------------------------------------------------------- remote side

  simulateOpen(): void {
    this.handler.opened?.();
  }

  /** Delivers bytes, or queues them while reading is paused. */
  feed(bytes: Buffer): void {
    if (this.isPaused) this.pendingChunks.push(bytes);
    else if (this.state === 'open') this.handler.data(bytes);
  }

  closeFromRemote(): void {
    this.close('destroyed');
  }

  /** Returns the bytes written since the previous call. */
  drainWritten(): Buffer {
    const bytes = Buffer.concat(this.written);
    this.written = [];
    return bytes;
  }

  private deliverPending(): void {
    while (this.pendingChunks.length > 0 && !this.isPaused && this.state === 'open') {
      this.handler.data(this.pendingChunks.shift() as Buffer);
    }
  }

  private close(state: 'ended' | 'destroyed'): void {
    if (this.state !== 'open') return;
    this.state = state;
    this.clock.atEndOfTurn(() => this.handler.closed(null));
  }
}

/** An in-memory disk that never loses data. */
class MemoryDisk extends InstantDisk implements Disk {
  private readonly files = new Map<string, { bytes: Buffer; sizeBytes: number }>();
  private readonly directories = new Set(['/', '']);

  exists(path: string): boolean {
    return this.files.has(path) || this.directories.has(path);
  }

  list(directory: string): string[] {
    const names = [...this.files.keys()].filter((name) => name.startsWith(`${directory}/`));
    return [...new Set(names.map((name) => name.slice(directory.length + 1).split('/', 1)[0] as string))].sort();
  }

  makeDirectories(directory: string): void {
    for (let at = directory; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) this.directories.add(at);
  }

  open(path: string, mode: 'read' | 'write' | 'create'): DiskFile {
    if (mode === 'create') this.files.set(path, { bytes: Buffer.alloc(0), sizeBytes: 0 });
    const content = this.files.get(path);
    if (!content) throw new Error(`${path} does not exist`);
    return createMemoryFile(path, content);
  }

  readFile(path: string): Buffer {
    const content = this.files.get(path);
    if (!content) throw new DiskError('ENOENT', path);
    return content.bytes.subarray(0, content.sizeBytes);
  }

  rename(from: string, to: string): void {
    const content = this.files.get(from);
    if (content) this.files.set(to, content);
    this.files.delete(from);
  }

  remove(path: string): void {
    this.files.delete(path);
  }

  async gzip(): Promise<never> {
    throw new Error('MemoryDisk does not support gzip');
  }
}

function createMemoryFile(path: string, content: { bytes: Buffer; sizeBytes: number }): DiskFile {
  const writeNow = (bytes: Uint8Array, at: number): void => {
    const endBytes = at + bytes.length;
    if (endBytes > content.bytes.length) {
      const grown = Buffer.alloc(Math.max(endBytes, 2 * content.bytes.length));
      content.bytes.copy(grown);
      content.bytes = grown;
    }
    content.bytes.set(bytes, at);
    content.sizeBytes = Math.max(content.sizeBytes, endBytes);
  };
  const read = (into: Uint8Array, at: number): number =>
    content.bytes.copy(into, 0, at, Math.min(content.sizeBytes, at + into.length));
  return {
    path,
    sizeBytes: () => content.sizeBytes,
    read,
    readAsync: async (into, at) => read(into, at),
    writeNow,
    write: async (bytes, at) => writeNow(bytes, at),
    sync: async () => {},
    syncNow() {},
    truncate(sizeBytes) {
      content.sizeBytes = sizeBytes;
    },
    close() {},
  };
}
