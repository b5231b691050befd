/**
 * How a connection logs in by SASL, with requests of its own (`sasl`), and what it is then.
 *
 * There is one log-in for a connection. Who has failed, or was let in, can't begin another one there: so nobody becomes somebody
 * else halfway.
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
  /** Users and their passwords. Null: nobody can log in. */
  readonly saslUsers: ReadonlyMap<string, string> | null;
  /** Those of them who may do everything. */
  readonly saslSuperUsers: readonly string[];
  /** The name by which an access list means all of them; empty: none does. */
  readonly saslAnyUserName: string;
  /** Whether somebody who has failed may go on as nobody. */
  readonly allowSaslFailedClients: boolean;
}

export interface SaslResult {
  /** Null: there is nothing more to say. */
  readonly token: Buffer | null;
  /** Unless it is OK, the connection ends with this answer. */
  readonly error: ErrorCode;
  /** What the client has proved to be with this step. */
  readonly authenticatedIds: Identities;
  /** Why it has failed, for the log. */
  readonly failure: SaslError | null;
}

/** Where nobody can log in. The client is told so; after an error it would come back and try for ever. */
export const SASL_DISABLED: SaslResult = { token: null, error: ErrorCode.OK, authenticatedIds: [], failure: null };

const NO_USERS = new SaslError('this server has no users');

export class SaslLogin {
  private readonly settings: SaslSettings;
  /** Null: this server has no users. */
  private readonly exchange: DigestMd5Server | null;
  private hasStarted = false;

  constructor(settings: SaslSettings, random: Random) {
    const { saslUsers: users } = settings;
    this.settings = settings;
    this.exchange = users && new DigestMd5Server(CLIENT_SERVICE, (name) => users.get(name) ?? null, random);
  }

  /** @param token what the client sends */
  next(token: Buffer): SaslResult {
    if (this.exchange === null) {
      // kazoo does not take the hint, and would ask again without end.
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
