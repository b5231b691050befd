/**
 * The server side of a connection's SASL login, which uses `sasl` requests, and the identities that it yields.
 *
 * A connection gets one login attempt. After it succeeds or fails, no other can start, so a client cannot switch
 * identities in the middle of a connection.
 *
 * @apache server.ZooKeeperServer#processSasl, server.auth.SaslServerCallbackHandler
 */
import type { Buffer } from 'node:buffer';
import type { Random } from '#00-introduction/world.js';
import type { AccessSettings, Identities } from '#03-acl/access-control.js';
import { SASL_SCHEME, SUPER_SCHEME } from '#03-acl/auth-providers.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CLIENT_SERVICE, DigestMd5Server, SaslError } from '#security/sasl/digest-md5.js';

export interface SaslSettings extends Pick<AccessSettings, 'enforceAuthEnabled' | 'enforceAuthSchemes'> {
  /** Passwords by user name. Null disables SASL. */
  readonly saslUsers: ReadonlyMap<string, string> | null;
  /** The users who bypass ACL checks. */
  readonly saslSuperUsers: readonly string[];
  /** An ACL id that matches every SASL user, or empty if there is none. */
  readonly saslAnyUserName: string;
  /** Whether a client that fails to authenticate may continue unauthenticated. */
  readonly allowSaslFailedClients: boolean;
}

export interface SaslResult {
  /** The token to send to the client, or null if there is none. */
  readonly token: Buffer | null;
  /** Any code other than OK closes the connection after the reply. */
  readonly error: ErrorCode;
  /** The identities that this step authenticated. */
  readonly authenticatedIds: Identities;
  /** The reason for a failure, for the log. */
  readonly failure: SaslError | null;
}

/** The reply when SASL is disabled. It is not an error, which would make the client reconnect and retry forever. */
export const SASL_DISABLED: SaslResult = { token: null, error: ErrorCode.OK, authenticatedIds: [], failure: null };

const NO_USERS = new SaslError('no SASL users are configured on this server');

export class SaslLogin {
  private readonly settings: SaslSettings;
  /** Null if SASL is disabled. */
  private readonly exchange: DigestMd5Server | null;
  private hasStarted = false;

  constructor(settings: SaslSettings, random: Random) {
    const { saslUsers: users } = settings;
    this.settings = settings;
    this.exchange = users && new DigestMd5Server(CLIENT_SERVICE, (name) => users.get(name) ?? null, random);
  }

  /** @param token the token received from the client */
  next(token: Buffer): SaslResult {
    if (this.exchange === null) {
      // kazoo ignores the null token and would retry forever, so a second attempt fails.
      const isRepeated = this.hasStarted;
      this.hasStarted = true;
      return isRepeated ? { ...SASL_DISABLED, error: ErrorCode.AuthFailed, failure: NO_USERS } : SASL_DISABLED;
    }
    try {
      const response = this.exchange.next(token);
      return { ...SASL_DISABLED, token: response, authenticatedIds: this.identities(this.exchange.user) };
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      return { ...SASL_DISABLED, error: this.failureCode(), failure: error };
    }
  }

  private identities(user: string | null): Identities {
    if (user === null) return [];
    const identity = { scheme: SASL_SCHEME, id: user };
    return this.settings.saslSuperUsers.includes(user) ? [{ scheme: SUPER_SCHEME, id: '' }, identity] : [identity];
  }

  private failureCode(): ErrorCode {
    const { enforceAuthEnabled, enforceAuthSchemes, allowSaslFailedClients } = this.settings;
    if (enforceAuthEnabled && enforceAuthSchemes.includes(SASL_SCHEME)) return ErrorCode.SessionClosedRequireSaslAuth;
    return allowSaslFailedClients ? ErrorCode.OK : ErrorCode.AuthFailed;
  }
}
