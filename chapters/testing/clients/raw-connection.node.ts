/**
 * A bare TCP connection to a server that sends exactly the bytes a test wants, frames or garbage, and hands out what
 * comes back, frame by frame, in the order of arrival.
 */
import { Buffer } from 'node:buffer';
import { connect, type Socket } from 'node:net';
import tls from 'node:tls';
import { HANG_TIMEOUT_MS } from '#testing/processes/child-process.node.js';

export class ConnectionClosedError extends Error {
  override readonly name = 'ConnectionClosedError';
}

export interface RawConnection extends Disposable {
  /** Sends a frame: its length, then the bytes. */
  send(frame: Uint8Array): void;
  /** Sends bytes as they are. */
  sendBytes(bytes: Uint8Array): void;
  /**
   * The next frame that has not been received yet, without its length.
   * @throws {ConnectionClosedError} (as a rejection) when the connection ends before one comes
   */
  receive(): Promise<Buffer>;
  /** Every byte that no `receive` has taken, once the server has closed the connection. */
  receiveRemaining(): Promise<Buffer>;
  /** Settles when the connection is closed, by whomever. */
  readonly closed: Promise<void>;
  /** Sends nothing more; the server closes its side too when it has seen that. */
  end(): void;
  /** Closes at once, without a goodbye, as a crash would. */
  destroy(): void;
}

/**
 * @param tlsOptions with which key and certificates; left out: without TLS
 * @throws {Error} (as a rejection) when there is no connection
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

/** An int with the length, then the bytes. */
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
  /** Called when bytes arrived or the connection ended. */
  private readonly waiters = new Set<() => void>();

  constructor(socket: Socket) {
    this.socket = socket;
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()));
    socket.on('data', (chunk) => {
      this.received = Buffer.concat([this.received, chunk]);
      this.wake();
    });
    // A reset by the server is one of the ways to be closed; `close` follows.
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
    return this.waitFor('the end of the connection', () => (this.isClosed ? this.received : null));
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
        `the server closed the connection; ${this.received.length} bytes of no whole frame were left`,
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
          new Error(`waited ${HANG_TIMEOUT_MS} ms for ${description}, with ${this.received.length} bytes received`),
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
