/**
 * The `World` interface: all the I/O and nondeterminism that a server or client depends on.
 *
 * There are two implementations. `realWorld` (real-world.node.ts) uses Node's clock, sockets and files. A machine in a
 * `Simulation` (simulation.ts) runs in virtual time, driven by a seed, so a test can inject delays, partitions, crashes
 * and data loss, and reproduce the run exactly. The site's pages use the simulated one.
 *
 * Code that receives a `World` must not be able to tell the two apart.
 * tests/chapters/00-introduction/world-contract.node.test.ts runs the same tests against both.
 */
import type { Buffer } from 'node:buffer';
import type { AuditEvent } from '#runtime/audit-event.js';

export interface World {
  readonly clock: Clock;
  readonly network: Network;
  readonly disk: Disk;
  readonly random: Random;
  readonly log: Log;
  /** The limit on the heap, less what the program itself takes. A simulated machine has none. */
  readonly heapBytes?: number;
}

// ---------------------------------------------------------------------------------------------- time

export interface Clock {
  /** Milliseconds since an arbitrary origin. Never decreases, so use it for timeouts. */
  monotonicMs(): number;

  /** Milliseconds since the Unix epoch, by this machine's clock. May jump either way, so use it only for timestamps. */
  wallMs(): number;

  /**
   * Calls `run` once, after at least `delayMs` milliseconds as measured by `monotonicMs`.
   * @param isBackground if true, the timer does not keep the process alive. Default: false
   */
  schedule(delayMs: number, run: () => void, isBackground?: boolean): Timer;

  /**
   * Calls `run` once, after all I/O that arrived in this turn of the event loop has been handled. Use it to batch many
   * small operations into one system call.
   */
  atEndOfTurn(run: () => void): void;
}

export interface Timer {
  /** Prevents the callback from running. Does nothing if it has already run. */
  cancel(): void;
}

// ------------------------------------------------------------------------------------------- network

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Network {
  /**
   * Listens for connections. Port 0 picks a free port, and the host '' binds all local addresses.
   * @param backlog the maximum number of connections waiting to be accepted. Default: the platform's default
   * @throws {NetworkError} as a rejection, for example with the code `EADDRINUSE`
   */
  listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener>;

  /**
   * Opens a connection. The result is reported through the handler's `opened` or `closed`, never before this call
   * returns.
   */
  connect(address: Address, handler: ConnectionHandler): Connection;
}

export interface Listener {
  readonly address: Address;
  /** Stops accepting connections. Established connections stay open. */
  close(): Promise<void>;
}

export interface Connection {
  readonly local: Address;
  /** The peer's address. Until an outgoing connection is established, this is the address passed to `connect`. */
  readonly remote: Address;
  /** On a TLS connection, the DER-encoded certificate that the peer presented, if any. */
  readonly peerCertificate?: Buffer | null;

  /** The number of written bytes that the operating system has not accepted yet. Grows if the peer does not read. */
  readonly unsentBytes: number;

  /** Sets the handler of an accepted connection. Must be called before the `accept` callback returns. */
  setHandler(handler: ConnectionHandler): void;

  /**
   * Sends bytes in order. Writes are buffered until the connection is established, and discarded after either side has
   * ended or closed it.
   * @returns true if the caller may reuse the buffer; false if the connection retains it until `drained` or `closed`
   */
  write(bytes: Uint8Array): boolean;

  /** Pauses reading until `resume`. TCP flow control then applies back-pressure to the peer. */
  pause(): void;
  resume(): void;

  /** Keeps the connection writable after the peer has finished sending. The caller must then end it itself. */
  allowHalfOpen?(): void;

  /** Sends TCP keepalive probes while the connection is idle. */
  enableKeepAlive?(): void;

  /**
   * Flushes pending writes, then closes. No more `data` is delivered. A peer that does not read can delay the close
   * indefinitely.
   */
  end(): void;

  /** Closes immediately and discards unsent data. */
  destroy(): void;
}

/** Exceptions from these callbacks are not caught. They terminate the process, as an invariant violation should. */
export interface ConnectionHandler {
  /** Called before `opened` on an outgoing TLS connection, when TCP has connected and the TLS handshake begins. */
  handshakeStarted?(): void;
  /** Called when an outgoing connection is established. */
  opened?(): void;
  /** Called with received bytes. The chunk is valid only during the call, so copy anything you need to keep. */
  data(chunk: Buffer): void;
  /** Called when `unsentBytes` drops back to 0. */
  drained?(): void;
  /**
   * Called when the connection has closed for any reason. It is called exactly once, after all other callbacks, and
   * never reentrantly.
   * @param error null after an orderly close by either side; otherwise a `NetworkError`
   */
  closed(error: Error | null): void;
}

export class NetworkError extends Error {
  override readonly name = 'NetworkError';
  readonly code: string;
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

// ---------------------------------------------------------------------------------------------- disk

/**
 * The file system operations that a database needs. Paths are absolute and use `/` as the separator.
 *
 * Nothing is durable until it has been fsynced: file contents need `DiskFile.sync`, and a created, renamed or removed
 * directory entry needs `syncDirectory` on its directory. Methods that do not return a promise block the event loop, so
 * they are meant for startup and tools. An ensemble member that is serving clients modifies the disk only through the
 * asynchronous methods.
 *
 * Any method may fail with a `DiskError`.
 */
export interface Disk {
  exists(path: string): boolean;
  /** Returns the sorted names (not paths) of a directory's entries. */
  list(directory: string): string[];
  /** Creates a directory and its missing parents, all closed to other users. Existing ones keep their permissions. */
  makeDirectories(directory: string): void;
  /**
   * Opens a file. The mode `create` creates the file, or truncates it if it exists.
   * @param permissions only with `create`. Default: those of any new file in that directory
   */
  open(path: string, mode: 'read' | 'write' | 'create', permissions?: Permissions): DiskFile;
  readFile(path: string): Buffer;
  /** Renames a file, atomically replacing any existing file at `to`. */
  rename(from: string, to: string): void;
  /** Removes a file. */
  remove(path: string): void;
  /** Fsyncs a directory, so that its entries survive a power loss. For a new directory, also fsync its parent. */
  syncDirectory(directory: string): void;

  // The same operations, without blocking the event loop.
  listAsync(directory: string): Promise<string[]>;
  /** The length of a file in bytes. */
  sizeAsync(path: string): Promise<number>;
  /** @param range the bytes to read; the result is shorter if the file ends first. Default: the whole file */
  readFileAsync(path: string, range?: ByteRange): Promise<Buffer>;
  openAsync(path: string, mode: 'read' | 'write' | 'create', permissions?: Permissions): Promise<DiskFile>;
  renameAsync(from: string, to: string): Promise<void>;
  removeAsync(path: string): Promise<void>;
  syncDirectoryAsync(directory: string): Promise<void>;

  /** The space that is available in a directory. Absent on a disk that cannot tell. */
  freeBytes?(directory: string): Promise<number>;
  /** Whether a file is a symbolic link, a mount point or read-only. Absent on a disk that has no such files. */
  isExternallyManaged?(path: string): Promise<boolean>;

  /**
   * Compresses bytes into a complete gzip member without blocking the event loop. Concatenated members form a valid
   * gzip file. The buffer must not be modified until the promise settles.
   */
  gzip(bytes: Uint8Array): Promise<Uint8Array>;
}

/** A new file is closed to other users, or is at most as open as the file at the path `like`. */
export type Permissions = 'owner-only' | { readonly like: string };

export interface ByteRange {
  readonly startBytes: number;
  /** Exclusive. */
  readonly endBytes: number;
}

export interface DiskFile {
  readonly path: string;
  sizeBytes(): number;
  /** Reads up to `into.length` bytes. @returns the number of bytes read; 0 at the end of the file */
  read(into: Uint8Array, positionBytes: number): number;
  /** Like `read`, but does not block the event loop. */
  readAsync(into: Uint8Array, positionBytes: number): Promise<number>;
  /** Writes all the bytes, blocking until done. */
  writeNow(bytes: Uint8Array, positionBytes: number): void;
  /** Writes all the bytes without blocking. The buffer must not be modified until the promise settles. */
  write(bytes: Uint8Array, positionBytes: number): Promise<void>;
  /**
   * Makes all earlier writes survive a power loss (fdatasync). After a failure it is unknown which data is durable, and
   * a retry does not help, because the operating system may already have dropped the dirty pages.
   */
  sync(): Promise<void>;
  /** Like `sync`, but blocks until done. */
  syncNow(): void;
  /** Truncates the file, or extends it with zeros. */
  truncate(sizeBytes: number): void;
  /** Closes the file once in-flight operations have completed. Does nothing if it is already closed. */
  close(): void;
}

export class DiskError extends Error {
  override readonly name = 'DiskError';
  /** The operating system's error code, such as ENOENT, ENOSPC, EIO or EACCES. */
  readonly code: string;
  readonly path: string;
  constructor(code: string, path: string, message = `${code}: ${path}`) {
    super(message);
    this.code = code;
    this.path = path;
  }
}

// -------------------------------------------------------------------------------- randomness, logging

export interface Random {
  /** Returns an integer from 0 (inclusive) to `bound` (exclusive). @throws {RangeError} unless `bound` is 1 to 2^32 */
  integer(bound: number): number;
}

export interface Log {
  info(message: string): void;
  warn(message: string, cause?: unknown): void;
  error(message: string, cause?: unknown): void;
  /** Records an event on a server with audit logging enabled. If absent, the event is logged with `info`. */
  audit?(event: AuditEvent): void;
  /** The length of the entries that wait in memory for a slow reader. Absent if entries never wait. */
  readonly unsentBytes?: number;
  /** Calls `run` once the entries that are waiting now have been sent. */
  afterSent?(run: () => void): void;
}
