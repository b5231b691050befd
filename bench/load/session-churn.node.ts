/**
 * The client of the session churn workload: it repeatedly connects, opens a session and closes it. One operation covers
 * the whole cycle, up to the reply to closeSession.
 *
 * Like `LoadSession`, it must be cheap because it shares the machine with the server.
 */
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { connectTo, type Target } from './connection.node.js';
import { assertSessionOpened, connectFrame } from './handshake.js';
import { ERR_OFFSET, type LoadCounters, recordError } from './load-session.node.js';
import { headerOnlyTemplate } from './request-ring.js';

const MAX_REPLY_BYTES = 1024;

const CONNECT = connectFrame();
const CLOSE_SESSION = headerOnlyTemplate(OpCode.closeSession).frame;

/** Shared by all connections, which is safe because each chunk is fully processed before its callback returns. */
const readBuffer = Buffer.allocUnsafeSlow(MAX_REPLY_BYTES);

export class SessionChurn {
  private readonly target: Target;
  private readonly counts: LoadCounters;
  private isStopped = false;

  constructor(target: Target, counts: LoadCounters) {
    this.target = target;
    this.counts = counts;
  }

  /**
   * Opens and closes sessions until `stop` is called.
   * @throws {Error} (as a rejection) if a session is rejected, or a connection is lost before its session is closed
   */
  loop(): Promise<void> {
    return new Promise((resolve, reject) => {
      const next = (): void => {
        if (this.isStopped) resolve();
        else this.openAndClose(next, reject);
      };
      next();
    });
  }

  /** The current cycle still runs to completion. */
  stop(): void {
    this.isStopped = true;
  }

  private openAndClose(onDone: () => void, onError: (error: Error) => void): void {
    const startMs = performance.now();
    const parser = new FrameParser(MAX_REPLY_BYTES);
    let isOpen = false;
    let isDone = false;
    const handle = (): void => {
      if (isOpen) {
        isDone = true;
        this.recordResult(startMs, parser);
      } else {
        assertSessionOpened(parser);
        isOpen = true;
        socket.write(CLOSE_SESSION);
      }
    };
    const read = (bytes: number): boolean => {
      if (isDone) return true;
      try {
        parser.push(readBuffer.subarray(0, bytes));
        while (!isDone && parser.next()) handle();
        parser.saveRemainder();
      } catch (error) {
        socket.destroy(error as Error);
      }
      if (isDone) {
        socket.destroy();
        onDone();
      }
      return true;
    };
    const socket: Socket = connectTo(this.target, { buffer: readBuffer, callback: read });
    socket.on('error', onError);
    socket.on('close', () => {
      if (!isDone) onError(new Error('the server closed the connection'));
    });
    socket.write(CONNECT);
  }

  private recordResult(startMs: number, reply: FrameParser): void {
    const { counts } = this;
    const code = reply.buffer.readInt32BE(reply.start + ERR_OFFSET);
    if (code !== ErrorCode.OK) recordError(counts, code);
    if (!counts.recording) return;
    counts.operations++;
    counts.latencies.record((performance.now() - startMs) * 1000, 1);
  }
}
