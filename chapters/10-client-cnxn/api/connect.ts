/** The platform-independent `connect`: validates the options and resolves to a client once it has a session. */

import type { Log, World } from '#00-introduction/world.js';
import { DEFAULT_MAX_BUFFER_BYTES } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { AbortError, ConnectError, type FailedOperation } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, milliseconds } from '#10-client-cnxn/requests/call-limits.js';
import {
  checkAuthInfo,
  checkedAcl,
  checkOptions,
  checkSession,
  NULLABLE_WATCHER_OPTION,
} from '#10-client-cnxn/requests/request-arguments.js';
import type {
  AuthInfo,
  ClientCnxnOptions,
  ClientPlatform,
  SessionCredentials,
} from '#10-client-cnxn/session/client-cnxn-options.js';
import { scopedSignal } from '#10-client-cnxn/session/connect-scope.js';
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import { SessionSource } from '#10-client-cnxn/session/session-source.js';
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

/** Options for `connect`. */
export interface ConnectOptions {
  /**
   * The session timeout to request. The server clamps it to the range from `minSessionTimeout` to `maxSessionTimeout`;
   * `client.sessionTimeoutMs` has the result. Default: 30,000.
   */
  readonly sessionTimeoutMs?: number;
  /** How long `connect` keeps trying before it rejects with a `ConnectError`. Default: `sessionTimeoutMs`. */
  readonly connectTimeoutMs?: number;
  /** Cancels `connect` with an `AbortError`. It has no effect once the client is connected. */
  readonly signal?: AbortSignal;
  /** The timeout for operations that do not set their own `timeoutMs`. Default: no timeout. */
  readonly requestTimeoutMs?: number;
  /**
   * The delay after every server has been tried once, and the maximum random jitter before each reconnect attempt.
   * Default: 1000.
   */
  readonly retryDelayMs?: number;
  /** The largest reply that the client accepts, like Apache's `jute.maxbuffer`. Default: 1,048,575. */
  readonly maxFrameBytes?: number;
  /** The default watcher. It receives session events, and the events of watches set with `watch: true`. */
  readonly watcher?: Watcher;
  /**
   * Whether to accept a read-only server, which is one that is partitioned from the quorum. Reads from it may be stale
   * and writes fail with NotReadOnly. The client switches to a writable server as soon as it finds one. Default: false.
   */
  readonly canBeReadOnly?: boolean;
  /** Resumes an existing session instead of creating one. Pass another client's `sessionId` and `sessionPassword`. */
  readonly session?: SessionCredentials;
  /**
   * Opens a new session whenever the current one expires, until the client is closed or fails to authenticate. The
   * client keeps its credentials, servers, listeners and watches. Ephemeral nodes and locks end with their session.
   * Default: false.
   */
  readonly renewSession?: boolean;
  /**
   * The ACL of every node that the client or a recipe creates without an explicit one. Default: `OPEN_ACL_UNSAFE`,
   * which grants every permission to everyone.
   */
  readonly defaultAcl?: readonly ACL[];
  /** Credentials to send on every connection, as with `addAuthInfo`. */
  readonly auth?: readonly AuthInfo[];
  /** Authenticates with SASL on every connection, before any request is sent. */
  readonly sasl?: SaslOptions;
  /** Where the client logs. Default on Node.js: warnings and errors go to standard error. */
  readonly log?: Log;
}

/** Credentials for SASL authentication. */
export interface SaslOptions {
  readonly username: string;
  readonly password: string;
  /** DIGEST-MD5 is the default and the only supported mechanism. */
  readonly mechanism?: 'DIGEST-MD5';
}

/** The wire protocol stores a frame's length in a 32-bit signed integer. */
const INT_MAX = 2 ** 31 - 1;

export const CONNECT_OPTIONS: OptionSchema<ConnectOptions> = {
  sessionTimeoutMs: milliseconds(1),
  connectTimeoutMs: milliseconds(1),
  signal: CALL_OPTIONS.signal,
  requestTimeoutMs: milliseconds(1),
  retryDelayMs: milliseconds(0),
  maxFrameBytes: integerInRange(1, INT_MAX),
  watcher: NULLABLE_WATCHER_OPTION,
  canBeReadOnly: aBoolean,
  session: anything,
  renewSession: aBoolean,
  defaultAcl: {
    expected: 'a nonempty array of ACL entries',
    matches: (value) => Array.isArray(value) && value.length > 0,
  },
  auth: { expected: 'an array of { scheme, auth } objects', matches: Array.isArray },
  sasl: anything,
  log: { expected: 'an object with info, warn and error methods', matches: isLog },
};

const SASL_OPTIONS: OptionSchema<SaslOptions> = {
  username: required(aString),
  password: required(aString),
  mechanism: {
    expected: '"DIGEST-MD5" (Kerberos/GSSAPI is not supported; use client certificates with the tls option)',
    matches: (value) => value === 'DIGEST-MD5',
  },
};

const DEFAULT_SESSION_TIMEOUT_MS = 30_000;
const DEFAULT_RETRY_DELAY_MS = 1000;

/**
 * Connects to an ensemble.
 * @param connectString `host:port,host:port/chroot`
 * @returns the client, once it has a session
 * @throws {InvalidArgumentError} (as a rejection) if the connect string or an option is invalid
 * @throws {ConnectError} if no session is established in time; the message includes the last connection error
 * @throws {AbortError} if `signal` is aborted first
 * @throws {KeeperException} SessionExpired if `session` has expired; AuthFailed if the server rejects `sasl`. Invalid
 * credentials in `auth` are reported later, as the AuthFailed state.
 */
export async function connect(
  world: World,
  connectString: string,
  options: ConnectOptions = {},
  platform: ClientPlatform = { isPermanentlyClosed: () => false },
): Promise<ZooKeeper> {
  checkOptions('connect options', options, CONNECT_OPTIONS);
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
    defaultAcl: options.defaultAcl && checkedAcl(options.defaultAcl),
    sasl: options.sasl,
    canBeReadOnly: options.canBeReadOnly ?? false,
    ...platform,
  };
  const clientWorld = { ...world, log: options.log ?? world.log };
  const limits = { signal: scopedSignal(options.signal), limitMs: connectTimeoutMs, connectString };
  const cnxn = await withCallerStack(() => openConnection(clientWorld, cnxnOptions, limits));
  return new ZooKeeper(new SessionSource(cnxn, options.renewSession ?? false));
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
      const reason = last ? `last error: ${last.message}` : 'no server responded';
      fail(new ConnectError(`cannot establish a session with "${connectString}" within ${limitMs} ms; ${reason}`));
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
