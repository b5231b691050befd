/**
 * Tells a request that exceeds a server's lowered `jute.maxbuffer` from one that met a bad network. The server closes
 * the connection without saying why, so the client probes it with reads, which have no effect.
 *
 * Invariant: the size is blamed only if a connection that answers small reads is lost on one of the request's size.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** No server has a lower limit in practice. */
const MIN_SUSPECT_BYTES = 512;
/** A probe can cost a connection, so the first losses are simply retried. */
const LOSSES_BEFORE_PROBE = 3;
/** The round trips that show a connection to be stable. */
const SMALL_READS = 10;
const SMALL_READ_BYTES = 32;
const FAILED_PROBES = 2;
/** The size of an `exists` request without its path. */
const EXISTS_OVERHEAD_BYTES = 13;

/** The evidence that one call to `retry` has gathered. */
export class SizeCheck {
  private readonly client: ZooKeeper;
  private readonly signal: AbortSignal | undefined;
  private losses = 0;
  private failedProbes = 0;
  /** The size of the largest probe that a server has answered. */
  private acceptedBytes = MIN_SUSPECT_BYTES - 1;

  constructor(client: ZooKeeper, signal: AbortSignal | undefined) {
    this.client = client;
    this.signal = signal;
  }

  /** Records a failed attempt, and returns whether it calls for a probe. */
  isSuspect({ code, requestBytes }: OperationError): boolean {
    if (code !== ErrorCode.ConnectionLoss || requestBytes <= this.acceptedBytes) return false;
    return ++this.losses >= LOSSES_BEFORE_PROBE;
  }

  /** @throws {OperationError} a copy of `error` with `isTooLong`, once consecutive probes have blamed the size */
  async throwIfTooLong(error: OperationError, requestBytes: number): Promise<void> {
    this.failedProbes = (await this.isLostForSize(requestBytes)) ? this.failedProbes + 1 : 0;
    if (this.failedProbes < FAILED_PROBES) return;
    const detail = `the server answers small requests, but closes the connection on one of ${requestBytes} bytes; that probably exceeds its jute.maxbuffer`;
    throw new OperationError(error.code, { ...error, isTooLong: true }, detail);
  }

  private async isLostForSize(requestBytes: number): Promise<boolean> {
    const { client, signal } = this;
    // A missing node needs no permission.
    const read = (bytes: number) => client.exists('/'.padEnd(bytes - EXISTS_OVERHEAD_BYTES, 'x'), { signal });
    let isStable = false;
    try {
      for (let i = 0; i < SMALL_READS; i++) await read(SMALL_READ_BYTES);
      isStable = true;
      await read(requestBytes);
      this.acceptedBytes = requestBytes;
      return false;
    } catch (error) {
      return isStable && error instanceof OperationError && error.code === ErrorCode.ConnectionLoss && error.isSent;
    }
  }
}
