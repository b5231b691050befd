/**
 * Custom auth schemes, with which an application authenticates clients in addition to the built-in schemes. Any error
 * in a custom scheme denies the request and is logged, without affecting the server.
 *
 * @apache server.auth.AuthenticationProvider
 */
import { Buffer } from 'node:buffer';
import type { World } from '#00-introduction/world.js';
import { type AuthProvider, ipIdentity, type PeerInfo, SUPER_SCHEME } from '#03-acl/auth-providers.js';
import { describeValue } from '#runtime/option-validation.js';

/**
 * A custom authentication scheme. Pass it to `startServer({ authSchemes })`, or make it the default export of a module
 * named in zoo.cfg: `authProvider.1=./token-scheme.mjs`. Every server in an ensemble needs it.
 * @example
 * ```ts
 * const tokens: AuthScheme = {
 *   scheme: 'token',
 *   authenticate: (credentials) => (String(credentials) === 'a secret' ? 'w1' : null),
 * };
 * ```
 */
export interface AuthScheme {
  /** The scheme name. Clients send it when they authenticate, and it precedes the id in an ACL, as in `token:w1:r`. */
  readonly scheme: string;
  /**
   * Authenticates a client. The client's later requests wait for the result.
   * @param credentials the bytes that the client sent
   * @returns one or more ids, or null to reject and disconnect the client. Ids must not be secret, because they appear
   * in ACLs and logs
   */
  authenticate(credentials: Buffer, client: AuthClient): AuthIds | Promise<AuthIds>;
  /** Whether this id may appear in an ACL. By default, any non-empty string may. */
  isValid?(id: string): boolean;
  /** Whether an ACL entry matches a client. By default, the two ids must be equal. */
  matches?(clientId: string, entryId: string): boolean;
}

export type AuthIds = string | readonly string[] | null;

/** What is known about a client before it authenticates. */
export interface AuthClient {
  /** The client's IP address. */
  readonly address: string;
  /** The client's TLS certificate in DER format, or null if there is none. */
  readonly certificate: Buffer | null;
}

/** The built-in schemes, and names with a special meaning. */
const RESERVED_SCHEMES: readonly string[] = ['world', 'auth', 'ip', 'digest', 'x509', 'sasl', SUPER_SCHEME];

/** @returns a description of the problem, or null if `candidate` is a valid scheme */
export function validateAuthScheme(candidate: unknown): string | null {
  if (typeof candidate !== 'object' || candidate === null)
    return `an auth scheme must be an object, not ${describeValue(candidate)}`;
  const { scheme, authenticate, isValid, matches } = candidate as Partial<Record<keyof AuthScheme, unknown>>;
  if (typeof scheme !== 'string' || !/^[^\s:,\p{Cc}]+$/u.test(scheme)) {
    return 'scheme must be a non-empty string without whitespace, colons or commas';
  }
  if (RESERVED_SCHEMES.includes(scheme)) return `the scheme name ${scheme} is reserved; choose another name`;
  if (typeof authenticate !== 'function') return `authenticate must be a function, not ${describeValue(authenticate)}`;
  for (const [name, value] of Object.entries({ isValid, matches })) {
    if (value !== undefined && typeof value !== 'function')
      return `${name} must be a function, not ${describeValue(value)}`;
  }
  return null;
}

/** Rate-limits the log, because a bug in `matches` can occur thousands of times per second. */
const ERROR_LOG_INTERVAL_MS = 1000;

/** Adapts a custom scheme to `AuthProvider`, and contains any errors that it throws. */
export function createCustomProvider(custom: AuthScheme, { log, clock }: Pick<World, 'log' | 'clock'>): AuthProvider {
  const { scheme } = custom;
  let nextReportMs = Number.NEGATIVE_INFINITY;
  const callSafely = (name: 'isValid' | 'matches', callback: () => unknown): boolean => {
    try {
      const result = callback();
      if (typeof result === 'boolean') return result;
      throw new TypeError(`it must return a boolean, not ${describeValue(result)}`);
    } catch (error) {
      const nowMs = clock.monotonicMs();
      if (nowMs >= nextReportMs) {
        nextReportMs = nowMs + ERROR_LOG_INTERVAL_MS;
        log.error(`${name} of auth scheme "${scheme}" failed; treating the result as false`, error);
      }
      return false;
    }
  };
  return {
    scheme,
    isAuthenticated: true,
    async authenticate(auth, peer) {
      let ids: unknown;
      try {
        ids = await custom.authenticate(auth ?? Buffer.alloc(0), toAuthClient(peer));
      } catch (error) {
        log.error(`authenticate of auth scheme "${scheme}" failed; rejecting the client`, redactedStack(error));
        return null;
      }
      const list: unknown[] = ids === null || ids === undefined ? [] : Array.isArray(ids) ? ids : [ids];
      if (!list.every((id) => typeof id === 'string' && id !== '')) {
        log.error(`authenticate of auth scheme "${scheme}" must return ids or null, not ${describeValue(ids)}`);
        return null;
      }
      return list.length === 0 ? null : list.map((id) => ({ scheme, id: id as string }));
    },
    isValid: (aclId) => callSafely('isValid', () => (custom.isValid ? custom.isValid(aclId) : aclId !== '')),
    matches: (id, aclId) => callSafely('matches', () => (custom.matches ? custom.matches(id, aclId) : id === aclId)),
    matchingIds: (id) => (custom.matches ? null : [id]),
    userName: (id) => id,
  };
}

const toAuthClient = ({ remote, peerCertificate }: PeerInfo): AuthClient => ({
  address: ipIdentity(remote.host).id ?? '',
  certificate: peerCertificate ?? null,
});

/** The error's name and stack trace without its message, which may contain the credentials. */
function redactedStack(error: unknown): string {
  if (!(error instanceof Error)) return `${describeValue(error)} was thrown`;
  const { name, message, stack = '' } = error;
  const start = stack.indexOf(message);
  return start < 0 ? name : name + stack.slice(start + message.length);
}
