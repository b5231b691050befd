/**
 * A scheme of one's own: how a program says who its clients are, beside the schemes that every server has. Whatever goes wrong
 * in it refuses what was asked for, is in the log, and does the server no harm.
 *
 * @apache server.auth.AuthenticationProvider
 */
import { Buffer } from 'node:buffer';
import type { World } from '#00-introduction/world.js';
import { type AuthProvider, ipIdentity, type PeerInfo, SUPER_SCHEME } from '#03-acl/auth-providers.js';
import { describeValue } from '#runtime/option-validation.js';

/**
 * A way to say who somebody is, for `startServer({ authSchemes })`, or as the default export of a module that zoo.cfg names:
 * `authProvider.1=./token-scheme.mjs`. In an ensemble every server needs it.
 * @example
 * ```ts
 * const tokens: AuthScheme = {
 *   scheme: 'token',
 *   authenticate: (credentials) => (String(credentials) === 'a secret' ? 'w1' : null),
 * };
 * ```
 */
export interface AuthScheme {
  /** Its name: clients say it when they log in, and a list has it before an id, as in `token:w1:r`. */
  readonly scheme: string;
  /**
   * Finds out who a client is. What it asks for next waits for the answer.
   * @param credentials as the client has sent them
   * @returns its id, or several; null when it has proved nothing, and is to be disconnected. Ids are no secrets: lists and
   *   logs show them
   */
  authenticate(credentials: Buffer, client: AuthClient): AuthIds | Promise<AuthIds>;
  /** Whether a list may name this id. Default: any text that is not empty. */
  isValid?(id: string): boolean;
  /** Whether an entry of a list means a client. Default: when both have the same id. */
  matches?(clientId: string, entryId: string): boolean;
}

export type AuthIds = string | readonly string[] | null;

/** What is known of a client before it logs in. */
export interface AuthClient {
  /** The IP address that it comes from. */
  readonly address: string;
  /** The certificate by which it has connected with TLS, in DER; null when there is none. */
  readonly certificate: Buffer | null;
}

/** Those of every server, and those that mean something else. */
const RESERVED_SCHEMES: readonly string[] = ['world', 'auth', 'ip', 'digest', 'x509', 'sasl', SUPER_SCHEME];

/** @returns what keeps it from being a scheme, in words; null when nothing does */
export function validateAuthScheme(candidate: unknown): string | null {
  if (typeof candidate !== 'object' || candidate === null)
    return `a scheme has to be an object, not ${describeValue(candidate)}`;
  const { scheme, authenticate, isValid, matches } = candidate as Partial<Record<keyof AuthScheme, unknown>>;
  if (typeof scheme !== 'string' || !/^[^\s:,\p{Cc}]+$/u.test(scheme)) {
    return 'its scheme must be a name without spaces, colons and commas';
  }
  if (RESERVED_SCHEMES.includes(scheme)) return `the scheme ${scheme} is there already; choose another name`;
  if (typeof authenticate !== 'function') return `authenticate must be a function, not ${describeValue(authenticate)}`;
  for (const [name, value] of Object.entries({ isValid, matches })) {
    if (value !== undefined && typeof value !== 'function')
      return `${name} must be a function, not ${describeValue(value)}`;
  }
  return null;
}

/** A mistake in `matches` may show thousands of times in a second. */
const ERROR_LOG_INTERVAL_MS = 1000;

/** What the server makes of it. */
export function createCustomProvider(custom: AuthScheme, { log, clock }: Pick<World, 'log' | 'clock'>): AuthProvider {
  const { scheme } = custom;
  let nextReportMs = Number.NEGATIVE_INFINITY;
  const callSafely = (name: 'isValid' | 'matches', callback: () => unknown): boolean => {
    try {
      const result = callback();
      if (typeof result === 'boolean') return result;
      throw new TypeError(`it has to return true or false, not ${describeValue(result)}`);
    } catch (error) {
      const nowMs = clock.monotonicMs();
      if (nowMs >= nextReportMs) {
        nextReportMs = nowMs + ERROR_LOG_INTERVAL_MS;
        log.error(`${name} of the scheme "${scheme}" has failed, which counts as a no`, error);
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
        log.error(`authenticate of the scheme "${scheme}" has failed, and its client is refused`, redactedStack(error));
        return null;
      }
      const list: unknown[] = ids === null || ids === undefined ? [] : Array.isArray(ids) ? ids : [ids];
      if (!list.every((id) => typeof id === 'string' && id !== '')) {
        log.error(`authenticate of the scheme "${scheme}" has to return ids or null, not ${describeValue(ids)}`);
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

/** What went wrong and where, without the message of the error: it may quote the credentials. */
function redactedStack(error: unknown): string {
  if (!(error instanceof Error)) return `${describeValue(error)} was thrown`;
  const { name, message, stack = '' } = error;
  const start = stack.indexOf(message);
  return start < 0 ? name : name + stack.slice(start + message.length);
}
