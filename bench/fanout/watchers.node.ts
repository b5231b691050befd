/**
 * Sessions that all watch one znode, and one more that writes to it. They share the machine with the server, so a
 * notification costs only one read into a shared buffer and a look at its xid.
 */
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import { GetDataRequest } from '#05-jute/records/proto.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { connectTo } from '../load/connection.node.js';
import { assertSessionOpened, connectFrame } from '../load/handshake.js';
import { ERR_OFFSET } from '../load/load-session.node.js';
import { requestTemplate } from '../load/request-ring.js';
import { create, setData, WATCHED_PATH } from '../workloads.js';

/** Below the 50 connections of Java's listen backlog. A connection that overflows it is retried only after a second. */
const OPEN_BATCH_SIZE = 40;
const MAX_REPLY_BYTES = 1024;
const CONNECT = connectFrame();
const WATCH = requestTemplate(OpCode.getData, GetDataRequest, { path: WATCHED_PATH, watch: true }).frame;
const WRITE = setData(WATCHED_PATH).frame;

const readBuffer = Buffer.allocUnsafeSlow(MAX_REPLY_BYTES);

interface Session {
  readonly socket: Socket;
  readonly parser: FrameParser;
  isOpen: boolean;
  notifications: number;
}

export class Watchers {
  private readonly port: number;
  private readonly writer: Session;
  private readonly sessions: Session[] = [];
  private writes = 0;
  private pendingReplies = 0;
  private pendingNotifications = 0;
  private lastNotifiedAtMs = 0;
  private failure: Error | null = null;
  private wake: () => void = () => {};

  constructor(port: number) {
    this.port = port;
    this.writer = this.connect();
  }

  /** Creates the znode, opens the sessions and sets their watches. */
  async open(count: number): Promise<void> {
    await this.exchange([this.writer], CONNECT);
    await this.exchange([this.writer], create(WATCHED_PATH).frame);
    while (this.sessions.length < count) {
      const batch = Array.from({ length: Math.min(OPEN_BATCH_SIZE, count - this.sessions.length) }, () =>
        this.connect(),
      );
      this.sessions.push(...batch);
      await this.exchange(batch, CONNECT);
    }
    await this.exchange(this.sessions, WATCH);
  }

  /**
   * Writes once, and then sets the watches again.
   * @returns the milliseconds from sending the write until the last session was notified
   * @throws {Error} (as a rejection) unless every session received exactly one notification
   */
  async timeWrite(): Promise<number> {
    this.writes++;
    this.pendingNotifications = this.sessions.length;
    const startMs = performance.now();
    await this.exchange([this.writer], WRITE);
    // A duplicate notification would arrive before the reply to this request.
    await this.exchange(this.sessions, WATCH);
    const wrong = this.sessions.filter(({ notifications }) => notifications !== this.writes).length;
    if (wrong > 0) throw new Error(`${wrong} of ${this.sessions.length} sessions did not get exactly one notification`);
    return this.lastNotifiedAtMs - startMs;
  }

  close(): void {
    for (const { socket } of [this.writer, ...this.sessions]) socket.destroy();
  }

  /** Sends a request on each session, and waits for the replies and for any pending notifications. */
  private async exchange(sessions: readonly Session[], frame: Buffer): Promise<void> {
    if (this.failure === null) {
      this.pendingReplies = sessions.length;
      for (const { socket } of sessions) socket.write(frame);
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
    if (this.failure !== null) throw this.failure;
  }

  private connect(): Session {
    const socket = connectTo(
      { port: this.port },
      { buffer: readBuffer, callback: (bytes) => this.read(session, bytes) },
    );
    const session: Session = { socket, parser: new FrameParser(MAX_REPLY_BYTES), isOpen: false, notifications: 0 };
    socket.on('error', (error) => this.fail(error));
    socket.on('close', () => this.fail(new Error('the server closed the connection')));
    return session;
  }

  private read(session: Session, bytes: number): boolean {
    try {
      session.parser.push(readBuffer.subarray(0, bytes));
      while (session.parser.next()) this.handleFrame(session);
      session.parser.saveRemainder();
    } catch (error) {
      this.fail(error as Error);
    }
    if (this.pendingReplies === 0 && this.pendingNotifications <= 0) this.wake();
    return true;
  }

  private handleFrame(session: Session): void {
    const { buffer, start } = session.parser;
    if (!session.isOpen) {
      assertSessionOpened(session.parser);
      session.isOpen = true;
      this.pendingReplies--;
    } else if (buffer.readInt32BE(start) === Xid.notification) {
      session.notifications++;
      if (--this.pendingNotifications === 0) this.lastNotifiedAtMs = performance.now();
    } else {
      const code = buffer.readInt32BE(start + ERR_OFFSET);
      if (code !== ErrorCode.OK) throw new Error(`the server returned ${errorCodeName(code)}`);
      this.pendingReplies--;
    }
  }

  private fail(error: Error): void {
    this.failure ??= error;
    this.wake();
  }
}
