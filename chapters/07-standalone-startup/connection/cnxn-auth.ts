/**
 * The identities of one connection, and the auth and SASL packets that add to them. These packets bypass the request
 * processors. New identities apply to all later requests and to no earlier ones. Only Zoowalk has asynchronous schemes
 * and a limit on identities.
 *
 * @apache server.ZooKeeperServer#processPacket, server.ZooKeeperServer#processSasl
 */
import type { Buffer } from 'node:buffer';
import type { Address, World } from '#00-introduction/world.js';
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { AuthResult, PeerInfo } from '#03-acl/auth-providers.js';
import { checkEnsembleName, ENSEMBLE_SCHEME } from '#03-acl/schemes/ensemble-auth.js';
import { SaslLogin } from '#03-acl/schemes/sasl-login.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { Id } from '#05-jute/records/data.js';
import { AuthPacket, GetSASLRequest, SetSASLResponse } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { Requester } from '#12-request-processors/request.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { formatAddress } from '#runtime/network-error.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

/** Per connection. An `auth` ACL expands to all of them, and every permission check scans them. */
const MAX_IDENTITIES = 64;
/** The total length of a connection's identities, which are forwarded to the leader with every write. */
const MAX_IDENTITIES_CHARACTERS = 0x1_0000;
/** Scheme names come from unauthenticated clients, so they are truncated in the log. */
const MAX_LOGGED_SCHEME_LENGTH = 100;
/** The last field of a ReplyHeader. */
const ERROR_CODE_BYTES = 4;

interface AuthServer {
  readonly world: Pick<World, 'log' | 'random'>;
  readonly config: ServerConfig;
  readonly stats: ServerStats;
  readonly access: AccessControl;
  flushReplies(): void;
  fail(error: unknown): void;
}

interface AuthCnxn extends PeerInfo, Pick<Requester, 'beginReply' | 'endReply' | 'closeAfterReplies'> {
  readonly remote: Address;
  readonly isClosing: boolean;
  resumeIfReady(): void;
}

export class CnxnAuth {
  /** Copy-on-write, so in-flight requests keep the identities they arrived with. */
  identities: Identities;
  /** An asynchronous scheme is checking credentials. The connection must not process further frames until it is done. */
  isPending = false;
  private readonly server: AuthServer;
  private readonly cnxn: AuthCnxn;
  /** Null until the client starts SASL authentication. */
  private saslLogin: SaslLogin | null = null;

  constructor(server: AuthServer, cnxn: AuthCnxn) {
    this.server = server;
    this.cnxn = cnxn;
    // The TLS handshake has already verified the client certificate, if any.
    this.identities = server.access.identitiesOf(cnxn);
  }

  /**
   * Answers an authentication packet, or rejects a request if the server requires an identity that the client lacks.
   *
   * @returns false if the request should go on to the request processors
   */
  intercept(xid: number, opcode: number, body: BinaryInputArchive): boolean {
    if (opcode === OpCode.auth) this.authenticate(xid, AuthPacket.read(body));
    else if (opcode === OpCode.sasl) this.processSasl(xid, GetSASLRequest.read(body).token ?? NO_BYTES);
    else if (this.server.access.meetsAuthRequirement(this.identities)) return false;
    else this.reply(xid, ErrorCode.SessionClosedRequireSaslAuth);
    return true;
  }

  private authenticate(xid: number, { scheme, auth }: AuthPacket): void {
    const { server, cnxn } = this;
    if (scheme === ENSEMBLE_SCHEME && server.config.hasEnsembleScheme) {
      this.authenticateEnsemble(xid, auth);
      return;
    }
    const result = server.access.authenticate(scheme ?? '', auth, cnxn);
    if (!(result instanceof Promise)) {
      this.reply(xid, this.applyResult(scheme, result));
      return;
    }
    this.isPending = true;
    result
      .then((resolved) => this.applyResult(scheme, resolved))
      .then((error) => {
        if (cnxn.isClosing) return;
        this.isPending = false;
        this.reply(xid, error);
        cnxn.resumeIfReady();
        server.flushReplies();
      })
      .catch((error) => server.fail(error));
  }

  private applyResult(scheme: string | null, result: AuthResult): ErrorCode {
    if (result === null || !areWithinLimits([...this.identities, ...result])) {
      this.recordFailure(`failed authentication with scheme "${scheme?.slice(0, MAX_LOGGED_SCHEME_LENGTH)}"`);
      return ErrorCode.AuthFailed;
    }
    this.addIdentities(result);
    return ErrorCode.OK;
  }

  /** A wrong name gets no reply: AuthFailed would end the client's session, whereas a close makes it try the next server. */
  private authenticateEnsemble(xid: number, auth: Buffer | null): void {
    const { config, stats, world } = this.server;
    const outcome = checkEnsembleName(config.ensembleNames, auth);
    stats.ensembleAuth[outcome]++;
    if (outcome !== 'fail') {
      this.reply(xid, ErrorCode.OK);
      return;
    }
    world.log.warn(
      `closing connection of ${formatAddress(this.cnxn.remote)}: it expects the ensemble "${auth?.toString('utf8', 0, MAX_LOGGED_SCHEME_LENGTH)}", ` +
        `but ensembleAuthName is ${config.ensembleNames.join()}; check the client's connect string`,
    );
    this.cnxn.closeAfterReplies();
  }

  /** Handles one step of a multi-step SASL exchange. */
  private processSasl(xid: number, clientToken: Buffer): void {
    this.saslLogin ??= new SaslLogin(this.server.config, this.server.world.random);
    const { token, error, authenticatedIds, failure } = this.saslLogin.next(clientToken);
    this.addIdentities(authenticatedIds);
    if (failure) this.recordFailure(`failed SASL authentication: ${failure.message}`);
    const reply = this.cnxn.beginReply(xid);
    // This reply keeps its body after an error. Java's client ignores the code, and detects the failure by the null token.
    reply.patchInt(reply.position - ERROR_CODE_BYTES, error);
    SetSASLResponse.write(reply, { token });
    this.cnxn.endReply(NO_ZXID, ErrorCode.OK);
    if (error !== ErrorCode.OK) this.cnxn.closeAfterReplies();
  }

  private reply(xid: number, error: ErrorCode): void {
    if (this.cnxn.isClosing) return;
    this.cnxn.beginReply(xid);
    this.cnxn.endReply(NO_ZXID, error);
    if (error !== ErrorCode.OK) this.cnxn.closeAfterReplies();
  }

  private addIdentities(authenticated: Identities): void {
    const isNew = ({ scheme, id }: Id): boolean =>
      !this.identities.some((existing) => existing.scheme === scheme && existing.id === id);
    this.identities = [...this.identities, ...authenticated.filter(isNew).map(copyIdentity)];
  }

  private recordFailure(description: string): void {
    this.server.stats.authFailures++;
    this.server.world.log.warn(`${formatAddress(this.cnxn.remote)} ${description}`);
  }
}

const areWithinLimits = (identities: Identities): boolean =>
  identities.length <= MAX_IDENTITIES &&
  identities.reduce((sum, { id }) => sum + (id?.length ?? 0), 0) <= MAX_IDENTITIES_CHARACTERS;

/** An id may be a slice of the credentials that it was parsed from, and would keep them in memory. Joining makes a copy. */
const copyIdentity = ({ scheme, id }: Id): Id => ({ scheme, id: id && [id.slice(0, 1), id.slice(1)].join('') });
