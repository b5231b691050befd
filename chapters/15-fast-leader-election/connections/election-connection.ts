/**
 * One TCP connection between the election ports of two servers, incoming or outgoing. It splits the byte stream into
 * messages. The accepting side first reads the peer's initial message; after that, both sides send length-prefixed
 * frames.
 *
 * @apache quorum.QuorumCnxManager.RecvWorker
 */
import { Buffer } from 'node:buffer';
import type { Address, Connection, ConnectionHandler } from '#00-introduction/world.js';
import { FrameLengthError, FrameParser } from '#06-network-protocol/framing.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import {
  decodeInitialMessage,
  type InitialMessage,
  InitialMessageError,
  MAX_INITIAL_MESSAGE_BYTES,
} from '#15-fast-leader-election/connections/initial-message.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';

/** A longer notification closes the connection. */
const MAX_NOTIFICATION_BYTES = 512 * 1024;

/** Receives a connection's events. None is delivered after `closed`, or after this side has closed the connection. */
export interface ElectionConnectionOwner {
  /** An outgoing connection has connected over TCP and begun its TLS handshake. */
  handshakeStarted?(connection: ElectionConnection): void;
  /** An outgoing connection has been established. */
  opened?(connection: ElectionConnection): void;
  /** The peer has sent its initial message. Called only on accepted connections. */
  onInitialMessage?(connection: ElectionConnection, message: InitialMessage): void;
  /** @param message a copy that the owner may keep */
  received?(connection: ElectionConnection, message: Buffer): void;
  /** The connection is writable again. */
  drained?(connection: ElectionConnection): void;
  /** @param error null after a clean close; otherwise the network or protocol error */
  closed(connection: ElectionConnection, error: Error | null): void;
}

export class ElectionConnection implements ConnectionHandler {
  /** Mutable, because the connector hands an established connection over to the manager. */
  owner: ElectionConnectionOwner;
  /** The peer's ID; null until it is known. */
  peer: ServerId | null = null;
  /** The addresses in the peer's initial message. */
  advertised: readonly Address[] = [];
  /** Whether the peer is known to be the server at its ID's configured address; see duplicate-ids.ts. */
  isAtConfiguredAddress = false;
  /** An outgoing connection on which nothing has arrived by this monotonic time may end at a silent proxy. */
  replyDeadlineMs = Number.POSITIVE_INFINITY;
  private readonly frames = new FrameParser(MAX_NOTIFICATION_BYTES);
  private connection: Connection | null = null;
  /** The bytes of the initial message so far; null on an outgoing connection and once the message is complete. */
  private partialInitialMessage: Buffer | null;
  private isClosed = false;

  private constructor(owner: ElectionConnectionOwner, partialInitialMessage: Buffer | null) {
    this.owner = owner;
    this.partialInitialMessage = partialInitialMessage;
  }

  /** Must be called from a listener's `accept` callback. */
  static accepted(owner: ElectionConnectionOwner, connection: Connection): ElectionConnection {
    const accepted = new ElectionConnection(owner, Buffer.alloc(0));
    accepted.connection = connection;
    connection.setHandler(accepted);
    return accepted;
  }

  /** @param connect opens the underlying connection, like `World.network.connect` */
  static open(owner: ElectionConnectionOwner, connect: (handler: ConnectionHandler) => Connection): ElectionConnection {
    const outgoing = new ElectionConnection(owner, null);
    outgoing.connection = connect(outgoing);
    return outgoing;
  }

  get remote(): Address {
    return (this.connection as Connection).remote;
  }

  /** Whether the peer may act as this server; see peer-identity.ts. */
  acceptClaim(id: ServerId): boolean {
    return acceptClaim(this.connection as Connection, id);
  }

  get isOpen(): boolean {
    return !this.isClosed;
  }

  /** Whether the connection is open and has no unsent bytes. */
  get isWritable(): boolean {
    return !this.isClosed && this.connection?.unsentBytes === 0;
  }

  /** @param bytes must not be modified afterward */
  write(bytes: Buffer): void {
    if (!this.isClosed) this.connection?.write(bytes);
  }

  /** Flushes the written data and closes the connection, without notifying the owner. */
  end(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.connection?.end();
  }

  /** Closes the connection immediately, without notifying the owner. */
  destroy(): void {
    this.isClosed = true;
    this.connection?.destroy();
  }

  // ----------------------------------------------------------------------------------- ConnectionHandler

  handshakeStarted(): void {
    if (!this.isClosed) this.owner.handshakeStarted?.(this);
  }

  opened(): void {
    if (!this.isClosed) this.owner.opened?.(this);
  }

  data(chunk: Buffer): void {
    if (this.isClosed) return;
    try {
      const rest =
        this.partialInitialMessage === null ? chunk : this.readInitialMessage(this.partialInitialMessage, chunk);
      if (rest !== null) this.readFrames(rest);
    } catch (error) {
      if (!(error instanceof InitialMessageError || error instanceof FrameLengthError)) throw error;
      this.destroy();
      this.owner.closed(this, error);
    }
  }

  drained(): void {
    if (!this.isClosed) this.owner.drained?.(this);
  }

  closed(error: Error | null): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.owner.closed(this, error);
  }

  // ------------------------------------------------------------------------------------------- helpers

  /** @returns the bytes after the initial message; null if the message is incomplete */
  private readInitialMessage(buffered: Buffer, chunk: Buffer): Buffer | null {
    const bytes = Buffer.concat([buffered, chunk]);
    const decoded = decodeInitialMessage(bytes);
    if (decoded === null) {
      this.partialInitialMessage = bytes.subarray(0, MAX_INITIAL_MESSAGE_BYTES);
      return null;
    }
    this.partialInitialMessage = null;
    this.advertised = decoded.message.addresses;
    this.owner.onInitialMessage?.(this, decoded.message);
    return bytes.subarray(decoded.sizeBytes);
  }

  private readFrames(bytes: Buffer): void {
    this.frames.push(bytes);
    while (!this.isClosed && this.frames.next()) {
      const { buffer, start, end } = this.frames;
      if (start === end) throw new FrameLengthError(0, MAX_NOTIFICATION_BYTES);
      this.replyDeadlineMs = Number.POSITIVE_INFINITY;
      this.owner.received?.(this, Buffer.from(buffer.subarray(start, end)));
    }
    this.frames.saveRemainder();
  }
}
