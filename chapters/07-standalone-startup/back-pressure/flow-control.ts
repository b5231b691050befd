/**
 * Decides when the server stops reading from one connection. Apache's server counts outstanding requests; only Zoowalk
 * also counts the bytes of requests and replies, and the time that a connection takes.
 *
 * Invariant: no request is read while the unsent replies, plus the estimated replies to waiting reads, exceed
 * `PAUSE_ABOVE_BYTES`.
 *
 * @apache server.ServerCnxn#incrOutstandingAndCheckThrottle
 */
import type { Connection } from '#00-introduction/world.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ClientLimits } from '#07-standalone-startup/back-pressure/client-limits.js';
import { ReplyBudget } from '#07-standalone-startup/back-pressure/reply-budget.js';
import type { RequestSender } from '#07-standalone-startup/back-pressure/request-budget.js';
import type { RequestParser } from '#07-standalone-startup/back-pressure/request-parser.js';
import { isBrief, type TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import { type CnxnOutput, PAUSE_ABOVE_BYTES } from '#07-standalone-startup/connection/cnxn-output.js';
import { threshold } from '#runtime/threshold.js';

/** How much input is buffered for a slow reader before its socket is paused. */
const MAX_BUFFERED_BYTES = 0x1_0000;
const TIMED_GROUP = 16;
const SIMPLE_OPCODES: readonly number[] = [
  OpCode.getData,
  OpCode.exists,
  OpCode.setData,
  OpCode.create,
  OpCode.create2,
  OpCode.delete,
];

interface ControlledCnxn extends RequestSender {
  /** Its next frame must wait for the handshake or for authentication. */
  readonly isSuspended: boolean;
  readonly isClosing: boolean;
  readonly receivedMs: number;
  readonly output: Pick<CnxnOutput, 'unsentBytes'>;
  resumeIfReady(): void;
}

interface Scheduler {
  readonly timeShare: TimeShare;
  onPaused(cnxn: ControlledCnxn): void;
}

export class FlowControl {
  isPaused = false;
  readonly replyBudget = new ReplyBudget();
  private readonly cnxn: ControlledCnxn;
  private readonly connection: Connection;
  private readonly parser: RequestParser;
  private readonly limits: ClientLimits | null;
  private readonly cnxns: Scheduler;
  private isWaitingForTurn = false;
  /** The rest of an interrupted chunk is read even if the server is overloaded, as it would have been at once. */
  private isTurnDue = false;
  private chargedUntilMs = 0;
  private simpleRequests = 0;

  constructor(
    cnxn: ControlledCnxn,
    connection: Connection,
    parser: RequestParser,
    limits: ClientLimits | null,
    cnxns: Scheduler,
  ) {
    this.cnxn = cnxn;
    this.connection = connection;
    this.parser = parser;
    this.limits = limits;
    this.cnxns = cnxns;
  }

  afterRequest(opcode: number): void {
    // The simplest requests are timed in groups, because reading the clock would slow them down.
    if (!SIMPLE_OPCODES.includes(opcode) || ++this.simpleRequests % TIMED_GROUP === 0)
      this.chargedUntilMs = this.cnxns.timeShare.chargeSince(Math.max(this.chargedUntilMs, this.cnxn.receivedMs));
    // Reads that wait behind a write reserve room for their replies, and can use it up in the middle of a chunk.
    if (this.replyBudget.reservedBytes > 0 && this.isFull) this.pauseIfNeeded();
  }

  /** Whether the connection may read another frame now. If not, it resumes in a later turn. */
  keepsTurn(): boolean {
    const frameBytes = this.cnxns.timeShare.isUsedUp ? this.parser.nextFrameBytes : null;
    if (frameBytes === null || isBrief(this.chargedUntilMs - this.cnxn.receivedMs, frameBytes)) return true;
    this.isWaitingForTurn = true;
    this.cnxns.timeShare.wait(() => {
      this.isWaitingForTurn = false;
      this.isTurnDue = true;
      this.cnxn.resumeIfReady();
      this.isTurnDue = false;
    });
    return false;
  }

  /** If the connection is waiting for its turn, queues `run` behind it. @returns whether it did */
  deferIfWaiting(run: () => void): boolean {
    if (this.isWaitingForTurn) this.cnxns.timeShare.wait(run);
    return this.isWaitingForTurn;
  }

  /** Counts audit records as the connection's unread replies, until the returned function is called. */
  reserveOutput(bytes: number): () => void {
    this.replyBudget.reservedBytes += bytes;
    this.limits?.requestBudget.addUnlogged(bytes);
    this.pauseIfNeeded();
    return () => {
      this.replyBudget.reservedBytes -= bytes;
      this.limits?.requestBudget.addUnlogged(-bytes);
      this.cnxn.resumeIfReady();
    };
  }

  pauseIfNeeded(): void {
    const wasPaused = this.isPaused;
    if (this.cnxn.isClosing || (!wasPaused && !this.mustPause())) return;
    this.isPaused = true;
    // Keep buffering a slow reader's input for a while without processing it, so that its pings keep the session alive.
    if (!this.isFull || this.parser.bufferedBytes > threshold(MAX_BUFFERED_BYTES)) this.connection.pause();
    if (!wasPaused) this.cnxns.onPaused(this.cnxn);
  }

  /** @returns false if there is still a reason to pause */
  tryResume(): boolean {
    if (this.isTurnDue ? this.isFull : this.mustPause()) return false;
    this.isPaused = false;
    this.connection.resume();
    return true;
  }

  private mustPause(): boolean {
    if (this.cnxn.isSuspended || this.isFull || this.parser.isWaitingForRoom || this.isWaitingForTurn) return true;
    return this.cnxn.outstanding > 0 && this.limits?.isOverloaded === true;
  }

  private get isFull(): boolean {
    return this.cnxn.output.unsentBytes + this.replyBudget.reservedBytes > threshold(PAUSE_ABOVE_BYTES);
  }
}
