/**
 * How a program gets a client: `connect` gives one that is connected.
 */

import type { Address, Log, World } from '#00-introduction/world.js';
import { DEFAULT_MAX_BUFFER_BYTES } from '#04-serialization/binary-archive.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { AbortError, ConnectError, type FailedOperation } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, milliseconds } from '#10-client-cnxn/requests/call-limits.js';
import {
  checkAuthInfo,
  checkOptions,
  checkSession,
  NULLABLE_WATCHER_OPTION,
} from '#10-client-cnxn/requests/request-arguments.js';
import type { AuthInfo, ClientCnxnOptions, SessionHandover } from '#10-client-cnxn/session/client-cnxn-options.js';
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import {
  aBoolean,
  anything,
  aString,
  integerInRange,
  type OptionSchema,
  required,
} from '#runtime/option-validation.js';

export interface ConnectOptions {
  /** What to ask for; the server decides (`minSessionTimeout` to `maxSessionTimeout`). Default: 30 000. */
  readonly sessionTimeoutMs?: number;
  /** How long to try before `connect` gives up. Default: `sessionTimeoutMs`. */
  readonly connectTimeoutMs?: number;
  /** Gives the attempt up when it is aborted. It has no meaning for the client that is connected. */
  readonly signal?: AbortSignal;
  /** How long each operation may take that says nothing else. Default: as long as it does. */
  readonly requestTimeoutMs?: number;
  /** The pause after a round of all servers, and the longest random pause before a reconnection. Default: 1000. */
  readonly retryDelayMs?: number;
  /** The longest frame that is taken from a server, as `jute.maxbuffer`. Default: 1 048 575. */
  readonly maxFrameBytes?: number;
  /** The default watcher: is called with session events. */
  readonly watcher?: Watcher;
  /**
   * Whether a server will do that is cut off from its ensemble, and that can only be read from. What is read there may be
   * old. The client goes on looking for a better one. Default: false.
   */
  readonly canBeReadOnly?: boolean;
  /** A session of another client to go on with. */
  readonly session?: SessionHandover;
  /** Who the client is. */
  readonly auth?: readonly AuthInfo[];
  /** A user who logs in by SASL, on each new connection before anything else. */
  readonly sasl?: SaslOptions;
  /** Default, on Node: warnings and errors, to standard error. */
  readonly log?: Log;
}

export interface SaslOptions {
  readonly username: string;
  readonly password: string;
  /** The only one there is. */
  readonly mechanism?: 'DIGEST-MD5';
}

/** The protocol has an int for it. */
const INT_MAX = 2 ** 31 - 1;

const CONNECT_OPTIONS: OptionSchema<ConnectOptions> = {
  sessionTimeoutMs: milliseconds(1),
  connectTimeoutMs: milliseconds(1),
  signal: CALL_OPTIONS.signal,
  requestTimeoutMs: milliseconds(1),
  retryDelayMs: milliseconds(0),
  maxFrameBytes: integerInRange(1, INT_MAX),
  watcher: NULLABLE_WATCHER_OPTION,
  canBeReadOnly: aBoolean,
  session: anything,
  auth: { expected: 'an array of proofs, each { scheme, auth }', matches: Array.isArray },
  sasl: anything,
  log: { expected: 'an object with info, warn and error', matches: isLog },
};

const SASL_OPTIONS: OptionSchema<SaslOptions> = {
  username: required(aString),
  password: required(aString),
  mechanism: {
    expected: '"DIGEST-MD5" (there is no Kerberos, GSSAPI; what it is for can be done with certificates: tls)',
    matches: (value) => value === 'DIGEST-MD5',
  },
};

const DEFAULT_SESSION_TIMEOUT_MS = 30_000;
const DEFAULT_RETRY_DELAY_MS = 1000;

/**
 * Connects to an ensemble.
 * @param connectString `host:port,host:port/chroot`
 * @param isPermanentlyClosed whether nobody will start the server there again
 * @returns the client, once a server has given it a session
 * @throws {InvalidArgumentError} (as a rejection) when the connect string or an option is wrong
 * @throws {ConnectError} when no server did so in time; the message has the reason of the last failure
 * @throws {AbortError} when `signal` was aborted before
 * @throws {KeeperException} SessionExpired when `session` is over; AuthFailed when the log-in by `sasl` is refused. A wrong proof
 * in `auth` shows later, as the state AuthFailed.
 */
export async function connect(
  world: World,
  connectString: string,
  options: ConnectOptions = {},
  isPermanentlyClosed: (address: Address) => boolean = () => false,
): Promise<ZooKeeper> {
  checkOptions('the options of connect', options, CONNECT_OPTIONS);
  const { sessionTimeoutMs = DEFAULT_SESSION_TIMEOUT_MS, connectTimeoutMs = sessionTimeoutMs } = options;
  for (const info of options.auth ?? []) checkAuthInfo(info);
  if (options.session) checkSession(options.session);
  if (options.sasl !== undefined) checkOptions('sasl', options.sasl, SASL_OPTIONS);
  const cnxnOptions: ClientCnxnOptions = {
    ...parseConnectString(connectString),
    sessionTimeoutMs,
    requestTimeoutMs: options.requestTimeoutMs,
    retryDelayMs: options.retryDelayMs ?? DEFAULT_RETRY_DELAY_MS,
    maxFrameBytes: options.maxFrameBytes ?? DEFAULT_MAX_BUFFER_BYTES,
    defaultWatcher: options.watcher ?? null,
    session: options.session ?? null,
    authInfos: options.auth ?? [],
    sasl: options.sasl,
    canBeReadOnly: options.canBeReadOnly ?? false,
    isPermanentlyClosed,
  };
  const clientWorld = { ...world, log: options.log ?? world.log };
  const limits = { signal: options.signal, limitMs: connectTimeoutMs, connectString };
  return new ZooKeeper(await withCallerStack(() => openConnection(clientWorld, cnxnOptions, limits)));
}

interface ConnectLimits {
  readonly signal: AbortSignal | undefined;
  readonly limitMs: number;
  readonly connectString: string;
}

function openConnection(world: World, options: ClientCnxnOptions, { signal, limitMs, connectString }: ConnectLimits) {
  return new Promise<ClientCnxn>((resolve, reject) => {
    let isSettled = false;
    const markSettled = (): void => {
      isSettled = true;
      timer.cancel();
      signal?.removeEventListener('abort', abort);
    };
    const onStateChange = (state: KeeperStateName): void => {
      if (isSettled || state === 'Disconnected') return;
      markSettled();
      if (state === 'Expired') reject(new KeeperException(ErrorCode.SessionExpired));
      else if (state === 'AuthFailed') reject(authFailedError(cnxn.failures.last));
      else resolve(cnxn);
    };
    const fail = (error: Error): void => {
      markSettled();
      if (options.session) cnxn.abandon();
      else void cnxn.close();
      reject(error);
    };
    const abort = (): void => fail(new AbortError(CONNECT_OPERATION, signal?.reason));
    const cnxn = new ClientCnxn(world, { ...options, onStateChange });
    const timer = world.clock.schedule(limitMs, () => {
      const { last } = cnxn.failures;
      const reason = last ? `the last failure: ${last.message}` : 'none has answered';
      fail(new ConnectError(`no server of "${connectString}" gave a session within ${limitMs} ms; ${reason}`));
    });
    if (signal?.aborted) abort();
    else signal?.addEventListener('abort', abort);
  });
}

const authFailedError = (cause: Error | null): KeeperException =>
  new KeeperException(ErrorCode.AuthFailed, undefined, cause?.message);

const CONNECT_OPERATION: FailedOperation = { operation: 'connect', path: undefined, isSent: false, outcome: 'notDone' };

function isLog(value: unknown): value is Log {
  const log = value as Log | null;
  return [log?.info, log?.warn, log?.error].every((method) => typeof method === 'function');
}
