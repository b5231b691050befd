/**
 * A raw TCP connection for tests. It sends arbitrary bytes, valid frames or not, and returns the server's frames in
 * arrival order.
 */
import { Buffer } from 'node:buffer';
import { connect, type Socket } from 'node:net';
import tls from 'node:tls';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

export class ConnectionClosedError extends Error {
  override readonly name = 'ConnectionClosedError';
}

export interface RawConnection extends Disposable {
  /** Sends a frame with its length prefix. */
  send(frame: Uint8Array): void;
  /** Sends bytes without framing. */
  sendBytes(bytes: Uint8Array): void;
  /**
   * Returns the next frame, without its length prefix.
   * @throws {ConnectionClosedError} (as a rejection) if the connection closes first
   */
  receive(): Promise<Buffer>;
  /** Waits for the server to close the connection, then returns the bytes that `receive` has not consumed. */
  receiveRemaining(): Promise<Buffer>;
  /** Discards everything that arrives from now on. */
  discardInput(): void;
  /** Stops reading as soon as more bytes arrive. Resolves then, or when the connection closes. */
  stopReading(): Promise<void>;
  /** Resolves when either side closes the connection. */
  readonly closed: Promise<void>;
  /** Half-closes the connection. The server responds by closing its side. */
  end(): void;
  /** Closes the socket abruptly, as a client crash would. */
  destroy(): void;
}

/**
 * @param tlsOptions the TLS key and certificates; omit for plaintext
 * @throws {Error} (as a rejection) if the connection fails
 */
export function connectRaw(
  port: number,
  host = '127.0.0.1',
  tlsOptions: tls.ConnectionOptions | null = null,
): Promise<RawConnection> {
  return new Promise((resolve, reject) => {
    const socket = tlsOptions ? tls.connect({ ...tlsOptions, port, host }) : connect({ port, host });
    socket.setNoDelay(true);
    socket.once('error', reject);
    socket.once(tlsOptions ? 'secureConnect' : 'connect', () => {
      socket.removeListener('error', reject);
      resolve(new SocketConnection(socket));
    });
  });
}

/** Prepends the 4-byte length prefix. */
export function framed(frame: Uint8Array): Buffer {
  const bytes = Buffer.alloc(4 + frame.length);
  bytes.writeInt32BE(frame.length);
  bytes.set(frame, 4);
  return bytes;
}

class SocketConnection implements RawConnection {
  readonly closed: Promise<void>;
  private readonly socket: Socket;
  private received: Buffer = Buffer.alloc(0);
  private isClosed = false;
  /** Called when data arrives or the connection closes. */
  private readonly waiters = new Set<() => void>();

  constructor(socket: Socket) {
    this.socket = socket;
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()));
    socket.on('data', (chunk: Buffer) => {
      this.received = Buffer.concat([this.received, chunk]);
      this.wake();
    });
    // A connection reset counts as a close, and a `close` event follows it.
    socket.on('error', () => {});
    socket.once('close', () => {
      this.isClosed = true;
      this.wake();
    });
  }

  send(frame: Uint8Array): void {
    this.sendBytes(framed(frame));
  }

  sendBytes(bytes: Uint8Array): void {
    this.socket.write(bytes);
  }

  receive(): Promise<Buffer> {
    return this.waitFor('a frame', () => this.readFrame());
  }

  receiveRemaining(): Promise<Buffer> {
    return this.waitFor('the connection to close', () => (this.isClosed ? this.received : null));
  }

  discardInput(): void {
    this.socket.removeAllListeners('data');
  }

  stopReading(): Promise<void> {
    const paused = new Promise<void>((resolve) => {
      this.socket.once('data', () => {
        this.socket.pause();
        resolve();
      });
    });
    return Promise.race([paused, this.closed]);
  }

  end(): void {
    this.socket.end();
  }

  destroy(): void {
    this.socket.destroy();
  }

  [Symbol.dispose](): void {
    this.destroy();
  }

  private readFrame(): Buffer | null {
    if (this.received.length < 4) return this.throwIfClosed();
    const end = 4 + this.received.readInt32BE();
    if (this.received.length < end) return this.throwIfClosed();
    const frame = this.received.subarray(4, end);
    this.received = this.received.subarray(end);
    return frame;
  }

  private throwIfClosed(): null {
    if (this.isClosed) {
      throw new ConnectionClosedError(
        `the server closed the connection with ${this.received.length} bytes of an incomplete frame buffered`,
      );
    }
    return null;
  }

  private waitFor<T>(description: string, poll: () => T | null): Promise<T> {
    return new Promise((resolve, reject) => {
      const attempt = () => {
        try {
          const value = poll();
          if (value === null) return;
          done();
          resolve(value);
        } catch (error) {
          done();
          reject(error);
        }
      };
      const timer = setTimeout(() => {
        done();
        reject(
          new Error(
            `timeout after ${HANG_TIMEOUT_MS} ms waiting for ${description} (${this.received.length} bytes buffered)`,
          ),
        );
      }, HANG_TIMEOUT_MS);
      const done = () => {
        clearTimeout(timer);
        this.waiters.delete(attempt);
      };
      this.waiters.add(attempt);
      attempt();
    });
  }

  private wake(): void {
    for (const attempt of [...this.waiters]) attempt();
  }
}
