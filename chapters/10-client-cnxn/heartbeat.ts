/**
 * Keeps a connection alive, and finds out when it is not. With a time-out of T agreed on, a ping is sent when nothing
 * else was sent for T/3, and the connection is given up when nothing came for 2/3 T: the last third is for finding
 * another server before the session expires.
 *
 * A program that stood still, because its process was stopped or had no processor, sent no pings either. If that took less
 * than T, the silence says nothing about the server, and the next ping shows how it is. After T the session may be over, and
 * the connection is given up at once: whoever goes on now must not believe that a lock is still held.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import { RequestHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import type { ClientCnxnSocket, FrameWriter } from '#10-client-cnxn/client-cnxn-socket.js';

/** A ping is sent at least so often, however long the time-out is. */
const MAX_PING_INTERVAL_MS = 10_000;

export class Heartbeat implements Timer {
  private readonly clock: Clock;
  private readonly socket: ClientCnxnSocket;
  private readonly timeoutMs: number;
  private readonly readTimeoutMs: number;
  private readonly pingIntervalMs: number;
  private timer: Timer;
  private dueMs = 0;

  /** @param timeoutMs of the session, as the server has granted it */
  constructor(clock: Clock, socket: ClientCnxnSocket, timeoutMs: number) {
    this.clock = clock;
    this.socket = socket;
    this.timeoutMs = timeoutMs;
    this.readTimeoutMs = Math.floor((timeoutMs * 2) / 3);
    this.pingIntervalMs = Math.min(this.readTimeoutMs / 2, MAX_PING_INTERVAL_MS);
    this.timer = this.scheduleNext();
  }

  /** Whether the session may be over. True before `onTick` notices, when the program has stood still. */
  get isOverdue(): boolean {
    return this.clock.monotonicMs() - this.socket.lastHeardMs >= this.timeoutMs;
  }

  /** Stops it. */
  cancel(): void {
    this.timer.cancel();
  }

  /** One timer for both. It is not moved by every frame: it looks when it fires what is due, and sets itself again. */
  private scheduleNext(): Timer {
    const { lastHeardMs, lastSendMs } = this.socket;
    const dueMs = Math.min(lastHeardMs + this.readTimeoutMs, lastSendMs + this.pingIntervalMs);
    return this.scheduleAt(dueMs);
  }

  private scheduleAt(dueMs: number): Timer {
    this.dueMs = dueMs;
    return this.clock.schedule(Math.max(1, dueMs - this.clock.monotonicMs()), this.onTick);
  }

  private readonly onTick = (): void => {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.dueMs >= this.pingIntervalMs && !this.isOverdue) {
      this.socket.send(PING);
      this.timer = this.scheduleAt(Math.min(nowMs + this.pingIntervalMs, this.socket.lastHeardMs + this.timeoutMs));
      return;
    }
    const idleMs = nowMs - this.socket.lastHeardMs;
    if (idleMs >= this.readTimeoutMs) {
      this.socket.fail(new Error(`not a word from the server for ${Math.floor(idleMs)} ms`));
      return;
    }
    if (nowMs - this.socket.lastSendMs >= this.pingIntervalMs) this.socket.send(PING);
    this.timer = this.scheduleNext();
  };
}

const PING: FrameWriter = {
  writeFrame: (archive) => RequestHeader.write(archive, { xid: Xid.ping, type: OpCode.ping }),
};
