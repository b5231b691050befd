/**
 * Sends pings and detects a dead connection. With a negotiated session timeout T, the client pings after T/3 without
 * sending anything, and closes the connection after 2T/3 without receiving anything. That leaves T/3 to reach another
 * server before the session expires.
 *
 * A paused process (stopped, or starved of CPU) sends no pings. If the silence has lasted less than T, it says nothing
 * about the server, so the client pings and waits for the reply. After T the session may have expired, so the client
 * disconnects immediately: the application must not assume that it still holds a lock.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import { RequestHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import type { ClientCnxnSocket, FrameWriter } from '#10-client-cnxn/session/client-cnxn-socket.js';

/** The upper bound on the ping interval, however long the session timeout is. */
const MAX_PING_INTERVAL_MS = 10_000;

export class Heartbeat implements Timer {
  private readonly clock: Clock;
  private readonly socket: ClientCnxnSocket;
  private readonly timeoutMs: number;
  private readonly readTimeoutMs: number;
  private readonly pingIntervalMs: number;
  private timer: Timer;
  private dueMs = 0;

  /** @param timeoutMs the negotiated session timeout */
  constructor(clock: Clock, socket: ClientCnxnSocket, timeoutMs: number) {
    this.clock = clock;
    this.socket = socket;
    this.timeoutMs = timeoutMs;
    this.readTimeoutMs = Math.floor((timeoutMs * 2) / 3);
    this.pingIntervalMs = Math.min(this.readTimeoutMs / 2, MAX_PING_INTERVAL_MS);
    this.timer = this.scheduleNext();
  }

  /**
   * Whether the session may have expired. After a process pause, this is true before `onTick` has run, and it stays
   * true if the process first reads data that arrived during the pause.
   */
  get isOverdue(): boolean {
    return this.socket.longestSilenceMs >= this.timeoutMs;
  }

  cancel(): void {
    this.timer.cancel();
  }

  /** One timer serves both deadlines. It is not reset on every frame: `onTick` checks what is due and reschedules. */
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
    const idleMs = this.isOverdue ? this.socket.longestSilenceMs : nowMs - this.socket.lastHeardMs;
    if (idleMs >= this.readTimeoutMs) {
      this.socket.fail(new Error(`read timeout: no data from the server for ${Math.floor(idleMs)} ms`));
      return;
    }
    if (nowMs - this.socket.lastSendMs >= this.pingIntervalMs) this.socket.send(PING);
    this.timer = this.scheduleNext();
  };
}

const PING: FrameWriter = {
  writeFrame: (archive) => RequestHeader.write(archive, { xid: Xid.ping, type: OpCode.ping }),
};
