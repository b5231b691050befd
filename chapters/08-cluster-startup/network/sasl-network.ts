/**
 * A `Network` that authenticates connections between servers with SASL. The connecting side authenticates. No data is
 * delivered to either side before that, and only the initial message of an election connection is sent ahead of it:
 *
 *     to an election port     initial message → SASL → votes
 *     to a leader             SASL → FOLLOWERINFO …
 *
 * The first bytes tell the two cases apart.
 *
 * @apache server.quorum.auth.SaslQuorumAuthLearner, server.quorum.auth.SaslQuorumAuthServer
 */
import { Buffer } from 'node:buffer';
import {
  type Address,
  type Connection,
  type ConnectionHandler,
  type Listener,
  type Network,
  NetworkError,
  type Timer,
  type World,
} from '#00-introduction/world.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { QuorumAuthPacket } from '#05-jute/records/quorum.js';
import { decodeInitialMessage, InitialMessageError } from '#15-fast-leader-election/connections/initial-message.js';
import { formatAddress } from '#runtime/network-error.js';
import { NO_BYTES } from '#runtime/no-bytes.js';
import {
  type Credentials,
  DigestMd5Client,
  DigestMd5Server,
  MAX_TOKEN_BYTES,
  QUORUM_SERVICE,
  SaslError,
} from '#security/sasl/digest-md5.js';

export interface QuorumSasl {
  /** This server's credentials; null if it does not authenticate on outgoing connections. */
  readonly credentials: Credentials | null;
  /** The users that may authenticate to this server, with their passwords. */
  readonly users: ReadonlyMap<string, string>;
  /** Whether unauthenticated servers are rejected. */
  readonly isRequired: boolean;
  /** The timeout for the SASL handshake. */
  readonly timeoutMs: number;
}

type Dependencies = Pick<World, 'network' | 'clock' | 'random' | 'log'>;

export class SaslNetwork implements Network {
  private readonly world: Dependencies;
  private readonly sasl: QuorumSasl;

  constructor(world: Dependencies, sasl: QuorumSasl) {
    this.world = world;
    this.sasl = sasl;
  }

  listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    const onConnection = (connection: Connection): void =>
      accept(new SaslServerConnection(this.world, this.sasl, connection));
    return this.world.network.listen(address, onConnection, backlog);
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    const { credentials } = this.sasl;
    if (credentials === null) return this.world.network.connect(address, handler);
    const login = new DigestMd5Client(QUORUM_SERVICE, credentials, this.world.random);
    return new SaslClientConnection(this.world, this.sasl, { address, handler, login });
  }
}

// ---------------------------------------------------------------------------------------------- packets

const MAGIC = BigInt.asIntN(64, -0xa0dbcafecafe1234n);
const MAGIC_BYTES = 8;
/** The offset of the token length, after the magic number and the status. */
const LENGTH_OFFSET = 12;
const TOKEN_OFFSET = 16;
/** The length that encodes a null token. */
const NO_TOKEN = -1;

const Status = { inProgress: 0, success: 1, error: -1 } as const;

/** Only the initial message on an election port starts with a small negative number, the protocol version. */
const isInitialMessage = (bytes: Uint8Array): boolean =>
  bytes.length >= 4 && bytes.subarray(0, 4).every((byte) => byte === 0xff);

// ------------------------------------------------------------------------------------------- connections

/** A connection that holds back data in both directions until the SASL handshake is complete. */
abstract class SaslConnection implements Connection, ConnectionHandler {
  protected abstract readonly connection: Connection;
  protected handler: ConnectionHandler | null = null;
  /** Bytes that have been received but not parsed yet. */
  protected received: Buffer = NO_BYTES;
  private readonly log: World['log'];
  private readonly timer: Timer;
  private pendingWrites: Buffer[] = [];
  /** The caller may be waiting for it: over TLS, even the initial message counts as unsent at first. */
  private isDrainedDeferred = false;
  protected isAuthenticated = false;
  /** Whether the caller has ended or destroyed the connection. */
  protected isEnded = false;
  private failure: NetworkError | null = null;

  constructor({ clock, log }: Dependencies, { timeoutMs }: QuorumSasl) {
    this.log = log;
    this.timer = clock.schedule(timeoutMs, () => this.onTimeout());
  }

  /**
   * Parses as much of `received` as possible.
   * @throws {SaslError | InitialMessageError}
   */
  protected abstract read(): void;
  protected abstract onTimeout(): void;

  // ------------------------------------------------------------------------------------------- Connection

  get local(): Address {
    return this.connection.local;
  }

  get remote(): Address {
    return this.connection.remote;
  }

  get peerCertificate(): Buffer | null {
    return this.connection.peerCertificate ?? null;
  }

  get unsentBytes(): number {
    return this.connection.unsentBytes + this.pendingWrites.reduce((sum, { length }) => sum + length, 0);
  }

  setHandler(handler: ConnectionHandler): void {
    this.handler = handler;
    this.connection.setHandler(this);
  }

  write(bytes: Uint8Array): boolean {
    if (this.isAuthenticated) return this.connection.write(bytes);
    if (!this.isEnded) this.pendingWrites.push(Buffer.from(bytes));
    return true;
  }

  pause(): void {
    this.connection.pause();
  }

  resume(): void {
    this.connection.resume();
  }

  end(): void {
    this.isEnded = true;
    this.connection.end();
  }

  destroy(): void {
    this.isEnded = true;
    this.timer.cancel();
    this.connection.destroy();
  }

  // ------------------------------------------------------------------------------------ ConnectionHandler

  handshakeStarted(): void {
    this.handler?.handshakeStarted?.();
  }

  opened(): void {
    this.handler?.opened?.();
  }

  data(chunk: Buffer): void {
    if (this.isAuthenticated) {
      this.handler?.data(chunk);
      return;
    }
    this.received = Buffer.concat([this.received, chunk]);
    try {
      this.read();
    } catch (error) {
      if (!(error instanceof SaslError || error instanceof InitialMessageError)) throw error;
      this.fail(error.message);
    }
  }

  drained(): void {
    if (this.isAuthenticated) this.handler?.drained?.();
    else this.isDrainedDeferred = true;
  }

  protected get hasFailed(): boolean {
    return this.failure !== null;
  }

  closed(error: Error | null): void {
    this.timer.cancel();
    this.handler?.closed(this.failure ?? error);
  }

  // -------------------------------------------------------------------------------------------- handshake

  protected writeAuthPacket(status: number, token: Buffer): void {
    const archive = new BinaryOutputArchive();
    QuorumAuthPacket.write(archive, { magic: MAGIC, status, token });
    this.connection.write(archive.bytes());
  }

  /** @returns the next packet, or null if it is incomplete */
  protected readAuthPacket(): { readonly status: number; readonly token: Buffer } | null {
    const { received } = this;
    if (received.length < TOKEN_OFFSET) return null;
    const tokenBytes = received.readInt32BE(LENGTH_OFFSET);
    if (tokenBytes < NO_TOKEN || tokenBytes > MAX_TOKEN_BYTES) {
      throw new SaslError(`invalid token length ${tokenBytes}; the limit is ${MAX_TOKEN_BYTES} bytes`);
    }
    const end = TOKEN_OFFSET + Math.max(0, tokenBytes);
    if (received.length < end) return null;
    const { magic, status, token } = QuorumAuthPacket.read(new BinaryInputArchive(received, 0, end));
    if (magic !== MAGIC) throw new SaslError('the packet has the wrong magic number');
    this.received = received.subarray(end);
    return { status, token: token ?? NO_BYTES };
  }

  /** Flushes the buffered data. From here on, the connection passes everything through. */
  protected completeHandshake(): void {
    const { pendingWrites, received, connection, handler } = this;
    this.timer.cancel();
    this.isAuthenticated = true;
    this.pendingWrites = [];
    this.received = NO_BYTES;
    for (const bytes of pendingWrites) connection.write(bytes);
    if (this.isEnded) {
      connection.end();
      return;
    }
    if (received.length > 0) handler?.data(received);
    if ((this.isDrainedDeferred || pendingWrites.length > 0) && connection.unsentBytes === 0) handler?.drained?.();
  }

  protected fail(reason: string): void {
    this.failure = new NetworkError('ESASL', `${formatAddress(this.remote)}: SASL authentication failed: ${reason}`);
    // A caller that has ended the connection does not report the error, so log it here.
    if (this.isEnded) this.log.warn(this.failure.message);
    this.timer.cancel();
    // Close gracefully, so that the peer can read the error status.
    this.connection.end();
  }
}

/** The connecting side, which authenticates. */
class SaslClientConnection extends SaslConnection {
  protected override readonly connection: Connection;
  private readonly login: DigestMd5Client;
  private hasStarted = false;

  constructor(
    world: Dependencies,
    sasl: QuorumSasl,
    target: { readonly address: Address; readonly handler: ConnectionHandler; readonly login: DigestMd5Client },
  ) {
    super(world, sasl);
    this.handler = target.handler;
    this.login = target.login;
    this.connection = world.network.connect(target.address, this);
  }

  override write(bytes: Uint8Array): boolean {
    if (this.hasStarted) return super.write(bytes);
    this.hasStarted = true;
    if (isInitialMessage(bytes)) this.connection.write(Buffer.from(bytes));
    else super.write(bytes);
    this.writeAuthPacket(Status.inProgress, NO_BYTES);
    return true;
  }

  /** A server that only sends its ID to request a connection back must still authenticate, so the close is deferred. */
  override end(): void {
    if (this.isAuthenticated || !this.hasStarted) super.end();
    else this.isEnded = true;
  }

  override closed(error: Error | null): void {
    const isRejected = error === null && this.hasStarted && !this.isAuthenticated && !this.hasFailed;
    super.closed(
      isRejected
        ? new NetworkError('ESASL', `${formatAddress(this.remote)} closed the connection during ${HINT}`)
        : error,
    );
  }

  protected override read(): void {
    for (let packet = this.readAuthPacket(); packet !== null; packet = this.readAuthPacket()) {
      if (packet.status === Status.error) throw new SaslError('unknown user or wrong password');
      const response = this.login.next(packet.token);
      if (response !== null) this.writeAuthPacket(Status.inProgress, response);
      else if (packet.status === Status.success) {
        this.completeHandshake();
        return;
      }
    }
  }

  protected override onTimeout(): void {
    this.fail(`timeout during ${HINT}`);
    // The connection may not be open yet.
    this.connection.destroy();
  }
}

const HINT = 'the SASL handshake; does that server have quorum.auth.enableSasl=true?';

/** The accepting side, which verifies the peer's credentials. */
class SaslServerConnection extends SaslConnection {
  protected override readonly connection: Connection;
  private readonly world: Dependencies;
  private readonly sasl: QuorumSasl;
  /** The peer's initial message; null while one may still arrive. */
  private initialMessage: Buffer | null = null;
  private login: DigestMd5Server | null = null;

  constructor(world: Dependencies, sasl: QuorumSasl, connection: Connection) {
    super(world, sasl);
    this.world = world;
    this.sasl = sasl;
    this.connection = connection;
  }

  protected override read(): void {
    this.initialMessage ??= this.readInitialMessage();
    if (this.initialMessage === null || this.isEnded) return;
    if (this.login === null) {
      if (this.received.length < MAGIC_BYTES) return;
      if (this.received.readBigInt64BE(0) !== MAGIC) {
        if (this.sasl.isRequired) throw new SaslError('the peer did not authenticate');
        this.completeHandshake();
        return;
      }
      this.login = new DigestMd5Server(QUORUM_SERVICE, (name) => this.sasl.users.get(name) ?? null, this.world.random);
    }
    for (let packet = this.readAuthPacket(); packet !== null; packet = this.readAuthPacket()) {
      const challenge = this.evaluateResponse(packet.token, this.login);
      const isComplete = this.login.user !== null;
      this.writeAuthPacket(isComplete ? Status.success : Status.inProgress, challenge);
      if (!isComplete) continue;
      this.received = Buffer.concat([this.initialMessage, this.received]);
      this.completeHandshake();
      return;
    }
  }

  /** @returns the message; null if it is incomplete; an empty buffer if there is none to hold back */
  private readInitialMessage(): Buffer | null {
    const { received } = this;
    if (received.length < MAGIC_BYTES) return null;
    if (!isInitialMessage(received)) return NO_BYTES;
    const decoded = decodeInitialMessage(received);
    if (decoded === null) return null;
    const initialMessage = received.subarray(0, decoded.sizeBytes);
    this.received = received.subarray(decoded.sizeBytes);
    if (this.sasl.isRequired) return initialMessage;
    // Deliver it immediately: the peer may send nothing else and wait for a connection back.
    this.handler?.data(initialMessage);
    return NO_BYTES;
  }

  private evaluateResponse(token: Buffer, login: DigestMd5Server): Buffer {
    try {
      return login.next(token);
    } catch (error) {
      if (error instanceof SaslError) this.writeAuthPacket(Status.error, NO_BYTES);
      throw error;
    }
  }

  protected override onTimeout(): void {
    if (this.sasl.isRequired || this.login !== null) this.fail('the handshake timed out');
    else this.completeHandshake();
  }
}
