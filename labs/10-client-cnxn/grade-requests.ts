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
import type { Attempt } from '../runner/checks/attempt.js';

export type RequestsModule = typeof import('#10-client-cnxn/outstanding-requests.js');

const MAX_FRAME_BYTES = 1024 * 1024;
/** With paths this long, each watch needs its own SetWatches request. */
const LONG_PATH_BYTES = 70_000;
/** The prefix of the name of a SetWatches request. */
const SET_WATCHES_PREFIX = 'setWatches ';
const UNSENT_REQUEST = { name: 'a request that was never sent', xid: 1 };
const SILENT_LOG = { info: () => {}, warn: () => {}, error: () => {} };

export interface Reply {
  /** The zxid in the reply header. */
  readonly zxid?: number;
  readonly err?: ErrorCode;
  /** Whether the body is truncated. */
  readonly isTruncated?: boolean;
}

export class PipelineHarness {
  readonly requests: OutstandingRequests;
  private readonly attempt: Attempt;
  private readonly watches = new ClientWatchRegistry(null);
  private readonly deliveries: DeliveryQueue;
  private readonly packets = new Map<string, Packet>();
  /** The requests that the server has received but not answered. */
  private readonly unanswered: { readonly name: string; readonly xid: number }[] = [];
  private atEndOfTurn: (() => void)[] = [];
  private sent: string[] = [];
  private delivered: string[] = [];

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
  callInvalid(name: string): void {
    this.attempt.record(`the application calls ${name} with an argument that cannot be serialized`);
    this.add(name, () => {
      throw new RangeError('invalid number');
    });
  }

  cancel(name: string): void {
    this.attempt.record(`the application cancels ${name}`);
    this.packets.get(name)?.cancel(new Error('canceled'));
  }

  /** Registers watches as if the server had confirmed them. */
  watch(...paths: readonly string[]): void {
    for (const path of paths) {
      this.attempt.record(`the application watches ${path}`);
      this.watches.register('data', path.padEnd(LONG_PATH_BYTES, '.'), () => {});
    }
  }

  // ------------------------------------------------------------------------------------------ the connection

  /** @param capacity the number of requests that the socket accepts before it is congested */
  send(capacity = Number.POSITIVE_INFINITY): void {
    this.attempt.record(
      `send(a socket${capacity === Number.POSITIVE_INFINITY ? '' : ` that is congested after ${capacity}`})`,
    );
    this.requests.send(this.socket(capacity));
  }

  restoreWatches(): void {
    this.attempt.record('restoreWatches(a socket)');
    this.requests.restoreWatches(this.socket(Number.POSITIVE_INFINITY));
  }

  /**
   * Replies to the oldest in-flight request. SetWatches requests never get an error code.
   * @returns the name of the request that the learner's code matched the reply to
   */
  reply(reply: Reply = {}): string {
    const { xid, name: requestName } = this.unanswered[0] ?? UNSENT_REQUEST;
    const name = this.receive(
      xid,
      requestName,
      requestName.startsWith(SET_WATCHES_PREFIX) ? { ...reply, err: ErrorCode.OK } : reply,
    );
    this.unanswered.shift();
    return name;
  }

  /** Replies to the newest in-flight request, which is out of order if there are several. */
  replyToLast(): string {
    const { xid, name } = this.unanswered.at(-1) ?? UNSENT_REQUEST;
    return this.receive(xid, name, {});
  }

  fail(): void {
    this.attempt.record('fail(ConnectionLoss)');
    this.unanswered.length = 0;
    this.requests.fail(ErrorCode.ConnectionLoss);
  }

  failNext(): void {
    this.attempt.record("failNext(ConnectionLoss, 'the reply is too large')");
    this.unanswered.shift();
    this.requests.failNext(ErrorCode.ConnectionLoss, 'the reply is too large');
  }

  /** Queues a watch event, which is delivered at the end of the turn. */
  event(): void {
    this.attempt.record('a watch event arrives');
    const event = { type: 'NodeDataChanged', state: 'SyncConnected', path: '/' } as const;
    this.deliveries.queueEvent(event, new Set([() => this.delivered.push('watch event')]));
  }

  endTurn(): void {
    while (this.atEndOfTurn.length > 0) for (const run of this.atEndOfTurn.splice(0)) run();
  }

  // -------------------------------------------------------------------------------------------- observations

  /** Returns the requests sent since the previous call. */
  drainSent(): string[] {
    return this.sent.splice(0);
  }

  /** Returns the results and events delivered to the application since the previous call. */
  drainDelivered(): string[] {
    return this.delivered.splice(0);
  }

  expectSent(...expected: readonly string[]): void {
    this.attempt.equal(this.drainSent(), expected, 'the requests sent');
  }

  expectDelivered(...expected: readonly string[]): void {
    this.attempt.equal(this.drainDelivered(), expected, 'the results delivered');
  }

  /** The xids of the in-flight requests. */
  get inFlightXids(): number[] {
    return this.unanswered.map(({ xid }) => xid);
  }

  // ------------------------------------------------------------------------------------------------- helpers

  private add(name: string, writeBody: (archive: BinaryOutputArchive) => void): void {
    const request = { type: OpCode.getData, operation: name, writeBody, readReply: readInt };
    const packet = new Packet<unknown>(
      request,
      () => this.delivered.push(`${name}: done`),
      (error) => this.delivered.push(`${name}: ${formatError(error)}`),
    );
    this.packets.set(name, packet);
    this.requests.add(packet);
  }

  private socket(capacity: number): RequestSocket {
    let accepted = 0;
    return {
      get isCongested() {
        return accepted >= capacity;
      },
      send: (packet) => {
        const archive = new BinaryOutputArchive();
        packet.writeFrame(archive);
        accepted++;
        const name = formatFrame(packet.request.operation, archive.bytes());
        this.sent.push(name);
        this.unanswered.push({ name, xid: packet.xid });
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

const readInt = (archive: BinaryInputArchive): number => archive.readInt();

function formatError(error: unknown): string {
  if (error instanceof OperationError) return `${error.message}, ${error.outcome}`;
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}

/** Names a request by its operation or, for SetWatches, by its paths and relative zxid. */
function formatFrame(operation: string, frame: Uint8Array): string {
  const archive = new BinaryInputArchive(Buffer.from(frame), 0, frame.length, MAX_FRAME_BYTES);
  if (RequestHeader.read(archive).type !== OpCode.setWatches) return operation;
  const { relativeZxid, dataWatches } = SetWatches.read(archive);
  const paths = (dataWatches ?? []).map((path) => path?.replace(/\.+$/, ''));
  return `${SET_WATCHES_PREFIX}${paths.join(' ')} since zxid ${relativeZxid}`;
}
