/**
 * The way between servers that log in to each other by SASL: a `Network` like the other. Whoever connects logs in, and neither side
 * is told of anything before that, but for what a server says first on a port for elections:
 *
 *     to a port for elections     who it is → log-in → votes
 *     to a leader                 log-in → FOLLOWERINFO …
 *
 * Which of the two it is shows in the first bytes.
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
import { addressText } from '#runtime/network-error.js';
import {
  type Credentials,
  DigestMd5Client,
  DigestMd5Server,
  MAX_TOKEN_BYTES,
  QUORUM_SERVICE,
  SaslError,
} from '#security/sasl/digest-md5.js';

export interface QuorumSasl {
  /** As whom this server logs in to others; null: it does not. */
  readonly credentials: Credentials | null;
  /** Who may log in here, and the passwords. */
  readonly users: ReadonlyMap<string, string>;
  /** Whether servers that do not log in are refused. */
  readonly isRequired: boolean;
  /** So long a log-in may take. */
  readonly timeoutMs: number;
}

type Surroundings = Pick<World, 'network' | 'clock' | 'random' | 'log'>;

export class SaslNetwork implements Network {
  private readonly world: Surroundings;
  private readonly sasl: QuorumSasl;

  constructor(world: Surroundings, sasl: QuorumSasl) {
    this.world = world;
    this.sasl = sasl;
  }

  listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    const take = (connection: Connection): void => accept(new AcceptedConnection(this.world, this.sasl, connection));
    return this.world.network.listen(address, take, backlog);
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    const { credentials } = this.sasl;
    if (credentials === null) return this.world.network.connect(address, handler);
    const login = new DigestMd5Client(QUORUM_SERVICE, credentials, this.world.random);
    return new OpenedConnection(this.world, this.sasl, { address, handler, login });
  }
}

// ---------------------------------------------------------------------------------------------- packets

const MAGIC = BigInt.asIntN(64, -0xa0dbcafecafe1234n);
const MAGIC_BYTES = 8;
/** Where the length of the token stands, behind the magic number and the status. */
const LENGTH_POSITION = 12;
const TOKEN_POSITION = 16;
/** The length where there is none. */
const NO_TOKEN = -1;

const Status = { inProgress: 0, success: 1, error: -1 } as const;

const NO_BYTES = Buffer.alloc(0);

/** What a server says first on a port for elections begins with a small negative number, and nothing else does. */
const isInitialMessage = (bytes: Uint8Array): boolean =>
  bytes.length >= 4 && bytes.subarray(0, 4).every((byte) => byte === 0xff);

// ------------------------------------------------------------------------------------------- connections

/** A connection on which nothing is passed on before the log-in is over. */
abstract class LoginConnection implements Connection, ConnectionHandler {
  protected abstract readonly connection: Connection;
  protected handler: ConnectionHandler | null = null;
  /** What has come, and is not understood yet. */
  protected received: Buffer = NO_BYTES;
  private readonly log: World['log'];
  private readonly timer: Timer;
  private held: Buffer[] = [];
  protected isLoggedIn = false;
  /** Whether its user has done with it. */
  protected isEnded = false;
  private failure: NetworkError | null = null;

  constructor({ clock, log }: Surroundings, { timeoutMs }: QuorumSasl) {
    this.log = log;
    this.timer = clock.schedule(timeoutMs, () => this.tookTooLong());
  }

  /** Makes what it can of the bytes that have come. @throws {SaslError | InitialMessageError} */
  protected abstract read(): void;
  protected abstract tookTooLong(): void;

  // ------------------------------------------------------------------------------- for who uses the connection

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
    return this.connection.unsentBytes + this.held.reduce((sum, { length }) => sum + length, 0);
  }

  setHandler(handler: ConnectionHandler): void {
    this.handler = handler;
    this.connection.setHandler(this);
  }

  write(bytes: Uint8Array): boolean {
    if (this.isLoggedIn) return this.connection.write(bytes);
    if (!this.isEnded) this.held.push(Buffer.from(bytes));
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

  // ---------------------------------------------------------------------------------- what the network calls

  opened(): void {
    this.handler?.opened?.();
  }

  data(chunk: Buffer): void {
    if (this.isLoggedIn) {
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
    if (this.isLoggedIn) this.handler?.drained?.();
  }

  protected get hasFailed(): boolean {
    return this.failure !== null;
  }

  closed(error: Error | null): void {
    this.timer.cancel();
    this.handler?.closed(this.failure ?? error);
  }

  // -------------------------------------------------------------------------------------------- the log-in

  protected say(status: number, token: Buffer): void {
    const archive = new BinaryOutputArchive();
    QuorumAuthPacket.write(archive, { magic: MAGIC, status, token });
    this.connection.write(archive.bytes());
  }

  /** @returns what the other side has said; null when more has to come */
  protected hear(): { readonly status: number; readonly token: Buffer } | null {
    const { received } = this;
    if (received.length < TOKEN_POSITION) return null;
    const tokenBytes = received.readInt32BE(LENGTH_POSITION);
    if (tokenBytes < NO_TOKEN || tokenBytes > MAX_TOKEN_BYTES) {
      throw new SaslError(`a step has ${tokenBytes} bytes; ${MAX_TOKEN_BYTES} may be`);
    }
    const end = TOKEN_POSITION + Math.max(0, tokenBytes);
    if (received.length < end) return null;
    const { magic, status, token } = QuorumAuthPacket.read(new BinaryInputArchive(received, 0, end));
    if (magic !== MAGIC) throw new SaslError('it has answered something else');
    this.received = received.subarray(end);
    return { status, token: token ?? NO_BYTES };
  }

  /** From here on the connection is like any other. */
  protected goOn(): void {
    const { held, received, connection, handler } = this;
    this.timer.cancel();
    this.isLoggedIn = true;
    this.held = [];
    this.received = NO_BYTES;
    for (const bytes of held) connection.write(bytes);
    if (this.isEnded) {
      connection.end();
      return;
    }
    if (received.length > 0) handler?.data(received);
    if (held.length > 0 && connection.unsentBytes === 0) handler?.drained?.();
  }

  protected fail(why: string): void {
    this.failure = new NetworkError('ESASL', `${addressText(this.remote)}: the log-in by SASL has failed: ${why}`);
    // Who has ended it does not hear of the reason.
    if (this.isEnded) this.log.warn(this.failure.message);
    this.timer.cancel();
    // The other side may have to read why.
    this.connection.end();
  }
}

/** This server logs in. */
class OpenedConnection extends LoginConnection {
  protected override readonly connection: Connection;
  private readonly login: DigestMd5Client;
  private hasBegun = false;

  constructor(
    world: Surroundings,
    sasl: QuorumSasl,
    to: { readonly address: Address; readonly handler: ConnectionHandler; readonly login: DigestMd5Client },
  ) {
    super(world, sasl);
    this.handler = to.handler;
    this.login = to.login;
    this.connection = world.network.connect(to.address, this);
  }

  override write(bytes: Uint8Array): boolean {
    if (this.hasBegun) return super.write(bytes);
    this.hasBegun = true;
    if (isInitialMessage(bytes)) this.connection.write(Buffer.from(bytes));
    else super.write(bytes);
    this.say(Status.inProgress, NO_BYTES);
    return true;
  }

  /** A server that says only who it is, so that it is called back, has to log in all the same. */
  override end(): void {
    if (this.isLoggedIn || !this.hasBegun) super.end();
    else this.isEnded = true;
  }

  override closed(error: Error | null): void {
    const isRefusal = error === null && this.hasBegun && !this.isLoggedIn && !this.hasFailed;
    super.closed(isRefusal ? new NetworkError('ESASL', `${addressText(this.remote)} has hung up on ${HINT}`) : error);
  }

  protected override read(): void {
    for (let heard = this.hear(); heard !== null; heard = this.hear()) {
      if (heard.status === Status.error)
        throw new SaslError('it does not know the user, or the password is another one');
      const step = this.login.next(heard.token);
      if (step !== null) this.say(Status.inProgress, step);
      else if (heard.status === Status.success) {
        this.goOn();
        return;
      }
    }
  }

  protected override tookTooLong(): void {
    this.fail(`there was no answer in time to ${HINT}`);
    // It may not even be open.
    this.connection.destroy();
  }
}

const HINT = 'a log-in by SASL; does that server have quorum.auth.enableSasl=true?';

/** Another server logs in here. */
class AcceptedConnection extends LoginConnection {
  protected override readonly connection: Connection;
  private readonly world: Surroundings;
  private readonly sasl: QuorumSasl;
  /** Who the other one says that he is; null as long as that may still come. */
  private introduction: Buffer | null = null;
  private login: DigestMd5Server | null = null;

  constructor(world: Surroundings, sasl: QuorumSasl, connection: Connection) {
    super(world, sasl);
    this.world = world;
    this.sasl = sasl;
    this.connection = connection;
  }

  protected override read(): void {
    this.introduction ??= this.readIntroduction();
    if (this.introduction === null || this.isEnded) return;
    if (this.login === null) {
      if (this.received.length < MAGIC_BYTES) return;
      if (this.received.readBigInt64BE(0) !== MAGIC) {
        if (this.sasl.isRequired) throw new SaslError('it does not log in');
        this.goOn();
        return;
      }
      this.login = new DigestMd5Server(QUORUM_SERVICE, (name) => this.sasl.users.get(name) ?? null, this.world.random);
    }
    for (let heard = this.hear(); heard !== null; heard = this.hear()) {
      const answer = this.answerTo(heard.token, this.login);
      const isKnown = this.login.user !== null;
      this.say(isKnown ? Status.success : Status.inProgress, answer);
      if (!isKnown) continue;
      this.received = Buffer.concat([this.introduction, this.received]);
      this.goOn();
      return;
    }
  }

  /** @returns null when more has to come; no bytes where nobody says who he is */
  private readIntroduction(): Buffer | null {
    const { received } = this;
    if (received.length < MAGIC_BYTES) return null;
    if (!isInitialMessage(received)) return NO_BYTES;
    const decoded = decodeInitialMessage(received);
    if (decoded === null) return null;
    const introduction = received.subarray(0, decoded.sizeBytes);
    this.received = received.subarray(decoded.sizeBytes);
    if (this.sasl.isRequired) return introduction;
    // He may say no more than that, and wait to be called back.
    this.handler?.data(introduction);
    return NO_BYTES;
  }

  private answerTo(token: Buffer, login: DigestMd5Server): Buffer {
    try {
      return login.next(token);
    } catch (error) {
      if (error instanceof SaslError) this.say(Status.error, NO_BYTES);
      throw error;
    }
  }

  protected override tookTooLong(): void {
    if (this.sasl.isRequired || this.login !== null) this.fail('it took too long');
    else this.goOn();
  }
}
