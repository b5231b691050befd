/**
 * A minimal client session over a raw connection: handshake, single or pipelined requests, and watch notifications. It
 * sends no automatic pings and is strict: a reply with missing bytes, trailing bytes or the wrong xid is an error.
 */
import { Buffer } from 'node:buffer';
import type { ConnectionOptions } from 'node:tls';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ConnectRequest, ConnectResponse, ReplyHeader, RequestHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { NO_SESSION, NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { type OperationName, operations, type RequestOf, type ResponseOf } from '#tests/clients/operations.js';
import { connectRaw, type RawConnection } from '#tests/clients/raw-connection.node.js';

/**
 * The maximum session timeout for a two-second tick. A raw session sends no pings, and an abandoned one that expires
 * consumes a zxid in the middle of a later test.
 */
const DEFAULT_TIMEOUT_MS = 40_000;

export interface SessionOptions {
  /** The requested session timeout. */
  readonly timeoutMs?: number;
  /** Resumes an existing session. Requires `password`. */
  readonly sessionId?: SessionId;
  readonly password?: Buffer;
  readonly readOnly?: boolean;
  readonly lastZxidSeen?: Zxid;
  /** The TLS key and certificates. Default: plaintext. */
  readonly tls?: ConnectionOptions;
}

export interface RawReply {
  readonly header: ReplyHeader;
  /** The bytes after the header. */
  readonly body: BinaryInputArchive;
}

/** A reply decoded for a known operation. */
export interface DecodedReply<Response> {
  readonly err: number;
  readonly zxid: Zxid;
  /** Null if the request failed or the operation has no response body. */
  readonly response: Response | null;
}

export interface Notification {
  readonly header: ReplyHeader;
  readonly type: number;
  readonly state: number;
  readonly path: string | null;
}

/**
 * Connects and opens a session.
 * @throws {Error} (as a rejection) if the server rejects the session
 */
export async function openSession(port: number, options: SessionOptions = {}): Promise<RawSession> {
  const connection = await connectRaw(port, '127.0.0.1', options.tls);
  const response = await handshake(connection, options);
  if (response.timeOut <= 0) throw new Error('the server reports that the session has expired');
  return new RawSession(connection, response);
}

/** Sends a ConnectRequest and returns the response, even if it is a rejection. */
export async function handshake(connection: RawConnection, options: SessionOptions = {}): Promise<ConnectResponse> {
  const archive = new BinaryOutputArchive();
  ConnectRequest.write(archive, {
    protocolVersion: 0,
    lastZxidSeen: options.lastZxidSeen ?? NO_ZXID,
    timeOut: options.timeoutMs ?? DEFAULT_TIMEOUT_MS,
    sessionId: options.sessionId ?? NO_SESSION,
    passwd: options.password ?? Buffer.alloc(16),
    readOnly: options.readOnly ?? false,
  });
  connection.send(archive.bytes());
  const input = new BinaryInputArchive(await connection.receive());
  const response = ConnectResponse.read(input);
  assertFullyRead(input, 'a ConnectResponse');
  return response;
}

export class RawSession implements Disposable {
  readonly connection: RawConnection;
  readonly id: SessionId;
  readonly password: Buffer;
  /** The negotiated session timeout. */
  readonly timeoutMs: number;
  /** The packets received since the handshake, in order: `reply 3`, `event /a`. */
  readonly transcript: string[] = [];
  private readonly replies: RawReply[] = [];
  private readonly notifications: Notification[] = [];
  private receiving: Promise<void> | null = null;
  private lastXid = 0;

  constructor(connection: RawConnection, response: ConnectResponse) {
    this.connection = connection;
    this.id = response.sessionId;
    this.password = response.passwd ?? Buffer.alloc(0);
    this.timeoutMs = response.timeOut;
  }

  /** Sends a request and waits for its reply. To pipeline requests, use `send` and `reply`. */
  async call<N extends OperationName>(name: N, request: RequestOf<N>): Promise<DecodedReply<ResponseOf<N>>> {
    const xid = this.send(name, request);
    const reply = await this.reply();
    if (reply.header.xid !== xid) throw new Error(`expected a reply with xid ${xid}, got ${reply.header.xid}`);
    return this.decodeReply(name, reply);
  }

  /** Like `call`, but throws if the request fails. */
  async ok<N extends OperationName>(name: N, request: RequestOf<N>): Promise<NonNullable<ResponseOf<N>>> {
    const { err, response } = await this.call(name, request);
    if (err !== 0) throw new Error(`${name} failed with ${err}`);
    return response as NonNullable<ResponseOf<N>>;
  }

  /**
   * Sends a request without waiting for the reply.
   * @param xid defaults to the next xid
   * @returns the request's xid
   */
  send<N extends OperationName>(name: N, request: RequestOf<N>, xid?: number): number {
    const { code, request: record } = operations[name];
    const body = new BinaryOutputArchive();
    record?.write(body, request as never);
    return this.sendRaw(code, body.bytes(), xid);
  }

  /** Sends any opcode with any body. */
  sendRaw(opcode: number, body: Uint8Array, xid = this.nextXid(opcode)): number {
    const archive = new BinaryOutputArchive();
    RequestHeader.write(archive, { xid, type: opcode });
    archive.writeRaw(body);
    this.connection.send(archive.bytes());
    return xid;
  }

  /** Returns the next reply. Notifications that arrive before it are queued. */
  reply(): Promise<RawReply> {
    return this.receiveUntil(() => this.replies.shift());
  }

  /** Decodes the reply to a request sent with `send`. */
  decodeReply<N extends OperationName>(name: N, reply: RawReply): DecodedReply<ResponseOf<N>> {
    const { header, body } = reply;
    const record = operations[name].reply;
    const response = header.err === 0 && record ? (record.read(body) as ResponseOf<N>) : null;
    assertFullyRead(body, `the reply to ${name} (error ${header.err})`);
    return { err: header.err, zxid: header.zxid, response };
  }

  /** Returns the next notification, waiting if necessary. Replies that arrive before it are queued. */
  nextNotification(): Promise<Notification> {
    return this.receiveUntil(() => this.notifications.shift());
  }

  /**
   * Returns all notifications sent so far, using a ping as a barrier. The server sends in order, so any earlier
   * notification arrives before the ping's reply.
   */
  async drainNotifications(): Promise<Notification[]> {
    await this.call('ping', null);
    return this.notifications.splice(0);
  }

  /** Closes the session and waits for the connection to close. */
  async close(): Promise<void> {
    await this.call('closeSession', null);
    await this.connection.closed;
  }

  /** Drops the connection. The session lives on until it expires. */
  [Symbol.dispose](): void {
    this.connection.destroy();
  }

  private nextXid(opcode: number): number {
    if (opcode === OpCode.ping) return Xid.ping;
    if (opcode === OpCode.auth) return Xid.auth;
    this.lastXid++;
    return this.lastXid;
  }

  private async receiveUntil<T>(poll: () => T | undefined): Promise<T> {
    for (;;) {
      const value = poll();
      if (value !== undefined) return value;
      this.receiving ??= this.receiveOne().finally(() => {
        this.receiving = null;
      });
      await this.receiving;
    }
  }

  private async receiveOne(): Promise<void> {
    const body = new BinaryInputArchive(await this.connection.receive());
    const header = ReplyHeader.read(body);
    if (header.xid !== Xid.notification) {
      this.transcript.push(`reply ${header.xid}`);
      this.replies.push({ header, body });
      return;
    }
    const event = WatcherEvent.read(body);
    assertFullyRead(body, 'a notification');
    this.transcript.push(`event ${event.path}`);
    this.notifications.push({ header, ...event });
  }
}

function assertFullyRead(archive: BinaryInputArchive, description: string): void {
  if (archive.remainingBytes > 0) throw new Error(`${archive.remainingBytes} trailing bytes after ${description}`);
}
