/** The test harness of lab 10. It drives the learner's `OutstandingRequests` and records its behavior as strings. */

import { Buffer } from 'node:buffer';
import type { Clock } from '#00-introduction/world.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { RequestHeader, SetWatches } from '#05-jute/records/proto.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import type { OutstandingRequests, RequestSocket } from '#10-client-cnxn/outstanding-requests.js';
import { Packet } from '#10-client-cnxn/requests/client-request.js';
import { ClientWatchRegistry } from '#10-client-cnxn/watches/client-watch-registry.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fingerprintOf } from '../runner/checks/search.js';

export type RequestsModule = typeof import('#10-client-cnxn/outstanding-requests.js');

const MAX_FRAME_BYTES = 1024 * 1024;
/** 66 kB in UTF-8. With paths this long, each watch needs its own SetWatches request. */
const PADDING = '…'.repeat(22_000);
const UNSENT_REQUEST: SentRequest = { name: 'a request that was never sent', xid: 1, restores: null };

export interface SentRequest {
  readonly name: string;
  readonly xid: number;
  /** The contents of a SetWatches request; null for any other request. */
  readonly restores: { readonly paths: readonly string[]; readonly sinceZxid: number } | null;
}

export interface Reply {
  /** The zxid in the reply header. */
  readonly zxid?: number | bigint;
  readonly err?: ErrorCode;
  /** Whether the body is truncated. */
  readonly isTruncated?: boolean;
}

export class PipelineHarness {
  readonly requests: OutstandingRequests;
  /** The requests that the socket has accepted and that have no reply yet, oldest first. */
  readonly unanswered: SentRequest[] = [];
  readonly watchedPaths = new Set<string>();
  private readonly attempt: Attempt;
  private readonly watches = new ClientWatchRegistry(null);
  private readonly deliveries: DeliveryQueue;
  /** The calls that have no result yet, by name. */
  private readonly pendingCalls = new Map<string, Packet>();
  private readonly atEndOfTurn: (() => void)[] = [];
  private readonly sent: SentRequest[] = [];
  private readonly delivered: string[] = [];

  constructor(attempt: Attempt, { OutstandingRequests }: RequestsModule) {
    this.attempt = attempt;
    const clock: Clock = {
      monotonicMs: () => 0,
      wallMs: () => 0,
      schedule: () => ({ cancel: () => {} }),
      atEndOfTurn: (run) => this.atEndOfTurn.push(run),
    };
    this.deliveries = new DeliveryQueue(clock, SILENT_LOG);
    this.requests = new OutstandingRequests(this.watches, this.deliveries);
  }

  // ----------------------------------------------------------------------------------------- the application

  /** Queues one request per name. */
  call(...names: readonly string[]): void {
    for (const name of names) {
      this.attempt.record(`the application calls ${name}`);
      this.add(name, (archive) => archive.writeInt(0));
    }
  }

  /** Queues a request that throws when it is serialized. */
  callInvalid(name: string, error: Error): void {
    this.attempt.record(`the application calls ${name} with an argument that cannot be serialized`);
    this.add(name, () => {
      throw error;
    });
  }

  /** Does nothing if the call already has a result. */
  cancel(name: string): void {
    const packet = this.pendingCalls.get(name);
    if (!packet) return;
    this.attempt.record(`the application cancels ${name}`);
    packet.cancel(new Error('canceled'));
  }

  /** Registers watches as if the server had confirmed them. */
  watch(...paths: readonly string[]): void {
    for (const path of paths) {
      this.attempt.record(`the application watches ${path}`);
      this.watchedPaths.add(path);
      this.watches.register('data', padded(path), () => {});
    }
  }

  // ------------------------------------------------------------------------------------------ the connection

  /** @param capacity the number of requests that the socket accepts before it is congested */
  send(capacity = Number.POSITIVE_INFINITY): void {
    this.attempt.record(`send(${describeSocket(capacity)})`);
    this.requests.send(this.socket(capacity));
  }

  restoreWatches(capacity = Number.POSITIVE_INFINITY): void {
    this.attempt.record(`restoreWatches(${describeSocket(capacity)})`);
    this.requests.restoreWatches(this.socket(capacity));
  }

  /**
   * Replies to the oldest in-flight request. SetWatches requests never get an error code.
   * @returns the name of the request that the learner's code matched the reply to
   */
  reply(reply: Reply = {}): string {
    const { xid, name, restores } = this.unanswered[0] ?? UNSENT_REQUEST;
    const matched = this.receive(xid, name, restores ? { ...reply, err: ErrorCode.OK } : reply);
    this.unanswered.shift();
    return matched;
  }

  /** Replies to a request other than the oldest in-flight one, as only a faulty server does. */
  replyOutOfOrder({ xid, name }: SentRequest = UNSENT_REQUEST, reply: Reply = {}): string {
    return this.receive(xid, name, reply);
  }

  fail(code: ErrorCode = ErrorCode.ConnectionLoss): void {
    this.attempt.record(`fail(${errorCodeName(code)})`);
    this.unanswered.length = 0;
    this.requests.fail(code);
  }

  failNext(code: ErrorCode = ErrorCode.ConnectionLoss): void {
    this.attempt.record(`failNext(${errorCodeName(code)}, 'the reply is too large')`);
    this.unanswered.shift();
    this.requests.failNext(code, 'the reply is too large');
  }

  /** Fires the watch on a path, if there is one. The event is delivered at the end of the turn. */
  event(path: string): void {
    this.attempt.record(`a watch event for ${path} arrives`);
    if (this.watchedPaths.delete(path)) this.watches.materialize('NodeDataChanged', padded(path));
    const event = { type: 'NodeDataChanged', state: 'SyncConnected', path } as const;
    this.deliveries.queueEvent(event, new Set([() => this.delivered.push(`${path}: watch event`)]));
  }

  endTurn(): void {
    while (this.atEndOfTurn.length > 0) for (const run of this.atEndOfTurn.splice(0)) run();
  }

  // -------------------------------------------------------------------------------------------- observations

  /** Returns the requests sent since the previous call. */
  drainSent(): SentRequest[] {
    return this.sent.splice(0);
  }

  /** Returns the results and events delivered to the application since the previous call. */
  drainDelivered(): string[] {
    return this.delivered.splice(0);
  }

  expectSent(...expected: readonly string[]): void {
    this.attempt.equal(
      this.drainSent().map(({ name }) => name),
      expected,
      'the requests sent',
    );
  }

  expectDelivered(...expected: readonly string[]): void {
    this.attempt.equal(this.drainDelivered(), expected, 'the results delivered');
  }

  get hasQueuedDeliveries(): boolean {
    return this.atEndOfTurn.length > 0;
  }

  /** The client's state, for a search. */
  get fingerprint(): string {
    return fingerprintOf([this.requests, [...this.watchedPaths]], [this.watches]);
  }

  // ------------------------------------------------------------------------------------------------- helpers

  private add(name: string, writeBody: (archive: BinaryOutputArchive) => void): void {
    const request = { type: OpCode.getData, operation: name, writeBody, readReply: readInt };
    let hasCanceledResult = false;
    const deliver = (result: string): void => {
      // The caller's promise is already rejected, so settling a canceled call is harmless, and so is skipping it.
      if (hasCanceledResult) return;
      hasCanceledResult = packet.isCanceled;
      this.pendingCalls.delete(name);
      this.delivered.push(`${name}: ${result}`);
    };
    const packet: Packet = new Packet<unknown>(
      request,
      () => deliver('done'),
      (error) => deliver(formatError(error)),
    );
    this.pendingCalls.set(name, packet);
    this.requests.add(packet);
  }

  private socket(capacity: number): RequestSocket {
    let accepted = 0;
    return {
      get isCongested() {
        return accepted >= capacity;
      },
      send: (packet) => {
        const archive = new UnpaddedArchive(128);
        packet.writeFrame(archive);
        accepted++;
        const request = parseFrame(packet.request.operation, archive.bytes());
        this.sent.push(request);
        this.unanswered.push(request);
      },
    };
  }

  private receive(xid: number, name: string, { zxid: at = 0, err = ErrorCode.OK, isTruncated = false }: Reply): string {
    const details = [
      err === ErrorCode.OK ? '' : errorCodeName(err),
      isTruncated ? 'truncated' : '',
      `zxid ${at}`,
    ].filter(Boolean);
    this.attempt.record(`receive(the reply to ${name}: ${details.join(', ')})`);
    const body = Buffer.alloc(isTruncated ? 0 : 4);
    const archive = new BinaryInputArchive(body, 0, body.length, MAX_FRAME_BYTES);
    return this.requests.receive({ xid, zxid: zxid(BigInt(at)), err }, archive).request.operation;
  }
}

/** Omits the padding of paths, which would take most of a check's time to write. */
class UnpaddedArchive extends BinaryOutputArchive {
  override writeString(value: string | null): void {
    super.writeString(value?.slice(0, -PADDING.length) ?? null);
  }
}

const paddedPaths = new Map<string, string>();

function padded(path: string): string {
  const result = paddedPaths.get(path) ?? path + PADDING;
  paddedPaths.set(path, result);
  return result;
}

const describeSocket = (capacity: number): string =>
  capacity === Number.POSITIVE_INFINITY ? 'a socket' : `a socket that is congested after ${capacity}`;

const readInt = (archive: BinaryInputArchive): number => archive.readInt();

function formatError(error: unknown): string {
  if (error instanceof OperationError) return `${error.message}, ${error.outcome}`;
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}

/** Names a request by its operation or, for SetWatches, by its paths and relative zxid. */
function parseFrame(operation: string, frame: Buffer): SentRequest {
  const archive = new BinaryInputArchive(frame, 0, frame.length, MAX_FRAME_BYTES);
  const { xid, type } = RequestHeader.read(archive);
  if (type !== OpCode.setWatches) return { name: operation, xid, restores: null };
  const { relativeZxid, dataWatches } = SetWatches.read(archive);
  const paths = (dataWatches ?? []).map(String);
  const name = `setWatches ${paths.join(' ')} since zxid ${relativeZxid}`;
  return { name, xid, restores: { paths, sinceZxid: Number(relativeZxid) } };
}
