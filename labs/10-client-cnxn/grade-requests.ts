/** The learner's loop between a program that asks and a server that answers, all of it in words. */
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
/** With a path as long as this, each watch needs a request of its own to be set again. */
const LONG_PATH_BYTES = 70_000;
/** What a request that sets watches again is called begins with this. */
const WATCH = 'watch ';
const NOTHING = { name: 'a request that was never sent', xid: 1 };
const SILENT_LOG = { info: () => {}, warn: () => {}, error: () => {} };

export interface Reply {
  /** The zxid of the header. */
  readonly zxid?: number;
  readonly err?: ErrorCode;
  /** It ends too early. */
  readonly isCut?: boolean;
}

export class LoopUnderTest {
  readonly requests: OutstandingRequests;
  private readonly attempt: Attempt;
  private readonly watches = new ClientWatchRegistry(null);
  private readonly deliveries: DeliveryQueue;
  private readonly packets = new Map<string, Packet>();
  /** Those that the server has, and has not answered, by what they are called. */
  private readonly atServer: { readonly name: string; readonly xid: number }[] = [];
  private atEndOfTurn: (() => void)[] = [];
  private left: string[] = [];
  private told: string[] = [];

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

  // ------------------------------------------------------------------------------------ the program

  /** The program makes calls. */
  call(...names: readonly string[]): void {
    for (const name of names) {
      this.attempt.record(`the program calls ${name}`);
      this.add(name, (archive) => archive.writeInt(0));
    }
  }

  /** One with an argument that can't be written. */
  callWrongly(name: string): void {
    this.attempt.record(`the program calls ${name}, with an argument that no request can be made of`);
    this.add(name, () => {
      throw new RangeError('no such number');
    });
  }

  giveUp(name: string): void {
    this.attempt.record(`the program gives ${name} up`);
    this.packets.get(name)?.cancel(new Error('given up'));
  }

  /** Watches are set, on a connection that answers well. */
  watch(...paths: readonly string[]): void {
    for (const path of paths) {
      this.attempt.record(`the program watches ${path}`);
      this.watches.register('data', path.padEnd(LONG_PATH_BYTES, '.'), () => {});
    }
  }

  // ------------------------------------------------------------------------------- the connection

  /** @param takes so many requests, and then it is congested */
  send(takes = Number.POSITIVE_INFINITY): void {
    this.attempt.record(
      `send(a socket${takes === Number.POSITIVE_INFINITY ? '' : ` that is congested after ${takes}`})`,
    );
    this.requests.send(this.socket(takes));
  }

  restoreWatches(): void {
    this.attempt.record('restoreWatches(a socket)');
    this.requests.restoreWatches(this.socket(Number.POSITIVE_INFINITY));
  }

  /**
   * The server answers the first of the requests that wait. It refuses nobody who sets watches again.
   * @returns what the learner's code takes it for
   */
  reply(reply: Reply = {}): string {
    const { xid, name: asked } = this.atServer[0] ?? NOTHING;
    const name = this.receive(xid, asked, asked.startsWith(WATCH) ? { ...reply, err: ErrorCode.OK } : reply);
    this.atServer.shift();
    return name;
  }

  /** The server answers the last of them first. */
  replyToLast(): string {
    const { xid, name } = this.atServer.at(-1) ?? NOTHING;
    return this.receive(xid, name, {});
  }

  fail(): void {
    this.attempt.record('fail(ConnectionLoss)');
    this.atServer.length = 0;
    this.requests.fail(ErrorCode.ConnectionLoss);
  }

  failNext(): void {
    this.attempt.record("failNext(ConnectionLoss, 'its answer is too long')");
    this.atServer.shift();
    this.requests.failNext(ErrorCode.ConnectionLoss, 'its answer is too long');
  }

  /** An event comes, of which the program hears at the end of the turn. */
  event(): void {
    this.attempt.record('an event comes');
    const event = { type: 'NodeDataChanged', state: 'SyncConnected', path: '/' } as const;
    this.deliveries.queueEvent(event, new Set([() => this.told.push('the event')]));
  }

  endTurn(): void {
    while (this.atEndOfTurn.length > 0) for (const run of this.atEndOfTurn.splice(0)) run();
  }

  // ------------------------------------------------------------------------------------ what is seen

  /** What was sent since the last time. */
  takeSent(): string[] {
    return this.left.splice(0);
  }

  /** What the program was told since the last time. */
  takeTold(): string[] {
    return this.told.splice(0);
  }

  expectSent(...expected: readonly string[]): void {
    this.attempt.equal(this.takeSent(), expected, 'what was sent');
  }

  expectTold(...expected: readonly string[]): void {
    this.attempt.equal(this.takeTold(), expected, 'what the program was told');
  }

  /** The numbers of the requests that wait for their replies. */
  get numbers(): number[] {
    return this.atServer.map(({ xid }) => xid);
  }

  // ----------------------------------------------------------------------------------------- helpers

  private add(name: string, writeBody: (archive: BinaryOutputArchive) => void): void {
    const request = { type: OpCode.getData, operation: name, writeBody, readReply: readInt };
    const packet = new Packet<unknown>(
      request,
      () => this.told.push(`${name}: done`),
      (error) => this.told.push(`${name}: ${errorText(error)}`),
    );
    this.packets.set(name, packet);
    this.requests.add(packet);
  }

  private socket(takes: number): RequestSocket {
    let taken = 0;
    return {
      get isCongested() {
        return taken >= takes;
      },
      send: (packet) => {
        const archive = new BinaryOutputArchive();
        packet.writeFrame(archive);
        taken++;
        const name = frameText(packet.request.operation, archive.bytes());
        this.left.push(name);
        this.atServer.push({ name, xid: packet.xid });
      },
    };
  }

  private receive(xid: number, name: string, { zxid: at = 0, err = ErrorCode.OK, isCut = false }: Reply): string {
    const what = [err === ErrorCode.OK ? '' : errorCodeName(err), isCut ? 'cut off' : '', `zxid ${at}`].filter(Boolean);
    this.attempt.record(`receive(the reply to ${name}: ${what.join(', ')})`);
    const body = Buffer.alloc(isCut ? 0 : 4);
    const archive = new BinaryInputArchive(body, 0, body.length, MAX_FRAME_BYTES);
    return this.requests.receive({ xid, zxid: zxid(BigInt(at)), err }, archive).request.operation;
  }
}

const readInt = (archive: BinaryInputArchive): number => archive.readInt();

function errorText(error: unknown): string {
  if (error instanceof OperationError) return `${error.message}, ${error.outcome}`;
  return error instanceof Error ? `${error.name}: ${error.message}` : String(error);
}

/** The name of a call; of a request that sets watches, which and since when. */
function frameText(operation: string, frame: Uint8Array): string {
  const archive = new BinaryInputArchive(Buffer.from(frame), 0, frame.length, MAX_FRAME_BYTES);
  if (RequestHeader.read(archive).type !== OpCode.setWatches) return operation;
  const { relativeZxid, dataWatches } = SetWatches.read(archive);
  const paths = (dataWatches ?? []).map((path) => path?.replace(/\.+$/, ''));
  return `${WATCH}${paths.join(' ')} again, since ${relativeZxid}`;
}
