/**
 * One session of the load generator: a closed loop that keeps K requests in flight, or an open loop on a schedule.
 *
 * The generator shares the machine with the server, so it must be cheap. It parses only the length, xid and error code
 * of a reply. For a chunk with n replies, it sends the next n requests in one write, and they share one timestamp.
 *
 * Invariant: replies arrive in request order, so each reply belongs to the oldest outstanding group of requests.
 */
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { readMultiResponse } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { LatencyHistogram } from '#runtime/latency-histogram.js';
import { connectTo, type Target } from './connection.node.js';
import { assertSessionOpened, connectFrame } from './handshake.js';
import { headerOnlyTemplate, RequestRing, type RequestTemplate } from './request-ring.js';
import type { Schedule } from './schedule.js';

const MAX_REPLY_BYTES = 1 << 20;
const READ_BUFFER_BYTES = 256 * 1024;

/** Offsets in a reply after its length prefix: `int xid, long zxid, int err`. */
const XID_OFFSET = 0;
export const ERR_OFFSET = 12;
const BODY_OFFSET = 16;

/** Shared by all sessions, which is safe because each chunk is fully processed before its callback returns. */
const readBuffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);

/** Counters shared by all sessions of a load. */
export interface LoadCounters {
  /** Whether replies and latencies are being recorded. */
  recording: boolean;
  operations: number;
  readonly latencies: LatencyHistogram;
  readonly errors: Map<string, number>;
}

/** @throws {Error} (as a rejection) if the session cannot be established */
export async function openLoadSession(target: Target, counts: LoadCounters): Promise<LoadSession> {
  const session = new LoadSession(target, counts);
  await session.opened;
  return session;
}

export class LoadSession {
  readonly opened: Promise<void>;

  private readonly counts: LoadCounters;
  private readonly socket: Socket;
  private readonly parser = new FrameParser(MAX_REPLY_BYTES);
  private handle = this.handleConnectResponse;
  private resolve: () => void = ignore;
  private reject: (error: Error) => void = ignore;
  private closing = false;
  private failure: Error | null = null;

  private ring: RequestRing | null = null;
  private replies = 0;
  /** The maximum number of requests that the current loop sends. */
  private requestLimit = 0;
  /** Null in a closed loop. */
  private schedule: Schedule | null = null;
  /** An error code that the current loop treats as success. */
  private allowedErrorCode: number = ErrorCode.OK;

  /** A ring of K groups of requests written together: the send time of each, and its number of pending replies. */
  private groupTimesMs = new Float64Array(1);
  private groupSizes = new Int32Array(1);
  private oldestGroup = 0;
  private newestGroup = -1;

  constructor(target: Target, counts: LoadCounters) {
    this.counts = counts;
    this.opened = new Promise((resolve, reject) => this.setCallbacks(resolve, reject));
    this.socket = connectTo(target, { buffer: readBuffer, callback: (bytes) => this.read(bytes) });
    this.socket.on('error', (error) => this.fail(error));
    this.socket.on('close', () => this.fail(new Error('the server closed the connection')));
    this.socket.write(connectFrame());
  }

  /**
   * Repeats the requests until `stop` is called or `limit` have been sent, and resolves when all replies have arrived.
   * @param outstanding the number of requests to keep in flight
   * @param allowedError an error code that counts as success
   * @throws {Error} (as a rejection) if the connection is lost or a reply does not match its request
   */
  loop(
    templates: readonly RequestTemplate[],
    outstanding: number,
    limit = Number.POSITIVE_INFINITY,
    allowedError: ErrorCode = ErrorCode.OK,
  ): Promise<void> {
    const done = this.begin(templates, outstanding, limit, allowedError, null);
    if (limit > 0 && this.failure === null) this.send(Math.min(outstanding, limit));
    return done;
  }

  /** Like `loop`, but a request is sent only once it is due, which `sendDue` must be called to check. */
  follow(templates: readonly RequestTemplate[], maxOutstanding: number, schedule: Schedule): Promise<void> {
    return this.begin(templates, maxOutstanding, schedule.count, ErrorCode.OK, schedule);
  }

  /** Sends the scheduled requests that are due, up to the limit on requests in flight. */
  sendDue(nowMs: number): void {
    if (this.schedule === null || this.failure !== null) return;
    const end = Math.min(this.schedule.dueBy(nowMs), this.requestLimit, this.replies + this.groupSizes.length);
    if (end > this.sent) this.send(end - this.sent);
  }

  /** Stops sending. `loop` resolves once the outstanding replies have arrived. */
  stop(): void {
    this.requestLimit = this.sent;
    if (this.replies === this.sent) this.resolve();
  }

  /** The number of requests sent by the most recent loop. */
  get sent(): number {
    return this.ring?.count ?? 0;
  }

  /** The number of replies received by the most recent loop. */
  get answered(): number {
    return this.replies;
  }

  /** Closes the session cleanly, so that the server does not have to expire it during a later run. */
  async close(): Promise<void> {
    await this.loop([headerOnlyTemplate(OpCode.closeSession)], 1, 1);
    this.closing = true;
    this.socket.destroy();
  }

  destroy(): void {
    this.closing = true;
    this.socket.destroy();
  }

  private begin(
    templates: readonly RequestTemplate[],
    outstanding: number,
    limit: number,
    allowedError: ErrorCode,
    schedule: Schedule | null,
  ): Promise<void> {
    this.schedule = schedule;
    this.requestLimit = limit;
    this.ring = null;
    this.replies = 0;
    if (limit === 0) return Promise.resolve();
    if (this.failure !== null) return Promise.reject(this.failure);
    const done = new Promise<void>((resolve, reject) => this.setCallbacks(resolve, reject));
    this.ring = new RequestRing(templates, outstanding);
    this.allowedErrorCode = allowedError;
    this.groupTimesMs = new Float64Array(outstanding);
    this.groupSizes = new Int32Array(outstanding);
    this.oldestGroup = 0;
    this.newestGroup = -1;
    this.handle = this.handleReply;
    return done;
  }

  private read(bytes: number): boolean {
    const nowMs = performance.now();
    const before = this.replies;
    try {
      this.parser.push(readBuffer.subarray(0, bytes));
      while (this.parser.next()) this.handle();
      this.parser.saveRemainder();
    } catch (error) {
      this.fail(error as Error);
      return false;
    }
    const replyCount = this.replies - before;
    if (replyCount === 0) return true;
    if (this.counts.recording) this.counts.operations += replyCount;
    if (this.schedule === null) this.onReplies(replyCount, nowMs);
    else this.onScheduledReplies(this.schedule, before, nowMs);
    return true;
  }

  private onScheduledReplies(schedule: Schedule, firstReply: number, nowMs: number): void {
    schedule.record(this.counts.latencies, firstReply, this.replies, nowMs);
    if (this.replies === this.requestLimit) this.resolve();
    else this.sendDue(nowMs);
  }

  private onReplies(replyCount: number, nowMs: number): void {
    this.recordLatencies(replyCount, nowMs);
    const next = Math.min(replyCount, this.requestLimit - this.sent);
    if (next > 0) this.send(next);
    else if (this.replies === this.sent) this.resolve();
  }

  private send(count: number): void {
    const ring = this.ring as RequestRing;
    ring.prepare(count);
    this.newestGroup = (this.newestGroup + 1) % this.groupSizes.length;
    this.groupSizes[this.newestGroup] = count;
    this.groupTimesMs[this.newestGroup] = performance.now();
    if (ring.second === null) {
      this.socket.write(ring.first);
    } else {
      this.socket.cork();
      this.socket.write(ring.first);
      this.socket.write(ring.second);
      this.socket.uncork();
    }
  }

  private handleConnectResponse(): void {
    assertSessionOpened(this.parser);
    this.resolve();
  }

  private handleReply(): void {
    const ring = this.ring as RequestRing;
    const { buffer, start, end } = this.parser;
    if (end - start <= ERR_OFFSET) throw new Error(`reply too short: ${end - start} bytes`);
    const xid = buffer.readInt32BE(start + XID_OFFSET);
    if (this.replies === ring.count) throw new Error(`unexpected reply with xid ${xid}: no request is outstanding`);
    if (xid !== ring.xidOf(this.replies)) {
      throw new Error(`reply has xid ${xid}, expected ${ring.xidOf(this.replies)}`);
    }
    let code = buffer.readInt32BE(start + ERR_OFFSET);
    if (code === ErrorCode.OK && ring.templateOf(this.replies).isMulti) code = multiErrorCode(this.parser);
    this.replies++;
    if (code !== ErrorCode.OK && code !== this.allowedErrorCode) recordError(this.counts, code);
  }

  private recordLatencies(replyCount: number, nowMs: number): void {
    const { counts, groupSizes } = this;
    for (let remaining = replyCount; remaining > 0;) {
      const waiting = groupSizes[this.oldestGroup] as number;
      const completed = Math.min(remaining, waiting);
      if (counts.recording) {
        counts.latencies.record((nowMs - (this.groupTimesMs[this.oldestGroup] as number)) * 1000, completed);
      }
      groupSizes[this.oldestGroup] = waiting - completed;
      if (completed === waiting) this.oldestGroup = (this.oldestGroup + 1) % groupSizes.length;
      remaining -= completed;
    }
  }

  private setCallbacks(resolve: () => void, reject: (error: Error) => void): void {
    this.resolve = resolve;
    this.reject = reject;
  }

  private fail(error: Error): void {
    if (this.closing) return;
    this.failure = error;
    this.destroy();
    this.reject(error);
  }
}

export function recordError({ errors }: LoadCounters, code: number): void {
  const name = errorCodeName(code);
  errors.set(name, (errors.get(name) ?? 0) + 1);
}

/** A failed multi has OK in its header. All of its results are errors, so the first one shows whether it failed. */
function multiErrorCode({ buffer, start, end }: FrameParser): number {
  const body = (): BinaryInputArchive => new BinaryInputArchive(buffer, start + BODY_OFFSET, end);
  if (body().readInt() !== OpCode.error) return ErrorCode.OK;
  const codes = readMultiResponse(body()).flatMap((result) => (result.type === OpCode.error ? result.error : []));
  return codes.find((code) => code !== ErrorCode.OK) ?? ErrorCode.RuntimeInconsistency;
}

function ignore(): void {}
