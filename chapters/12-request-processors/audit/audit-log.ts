/**
 * The audit log, which records successful and failed writes and who made them. Each server logs the requests of its own
 * clients when it answers them. Reads are not logged.
 *
 * @apache audit.AuditHelper, audit.ZKAuditProvider
 */

import type { Log, World } from '#00-introduction/world.js';
import type { TxnResult } from '#01-data-model/apply-txn.js';
import type { AccessControl, Identities } from '#03-acl/access-control.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, type SessionId } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { formatPerms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { type AuditEvent, formatAuditEvent } from '#runtime/audit-event.js';

/**
 * Clients choose their user names, which are logged for every operation. Each name is truncated separately, so that
 * none can hide another. If they add up to more than twice this length, they share it after the connection's first
 * record, or else the records of one multi could take a gigabyte.
 */
const MAX_NAME_CHARACTERS = 256;
/** The fraction of the heap that records may take while they wait for the log's reader, before they slow down clients. */
const FREE_UNSENT = 1 / 32;

export interface AuditSettings {
  readonly auditEnabled: boolean;
}

const OPERATIONS: ReadonlyMap<number, string> = new Map([
  [OpCode.create, 'create'],
  [OpCode.create2, 'create'],
  [OpCode.createContainer, 'create'],
  [OpCode.createTTL, 'create'],
  [OpCode.delete, 'delete'],
  [OpCode.setData, 'setData'],
  [OpCode.setACL, 'setAcl'],
  [OpCode.reconfig, 'reconfig'],
]);

/** Names such as `persistent_sequential`, keyed by create mode. */
const NODE_TYPES: ReadonlyMap<unknown, string> = new Map(
  Object.entries(CreateMode).map(([name, mode]) => [
    mode,
    name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
  ]),
);

/** The parts of a request that the audit log uses. */
interface Request {
  readonly requester: { readonly flow?: { reserveOutput(bytes: number): () => void } } | null;
  readonly session: Session;
  readonly identities: Identities;
  readonly operation: { readonly opcode: number };
  readonly record: unknown;
}

/** The fields of a request body that are logged. */
interface AuditedFields {
  readonly path?: string | null;
  readonly flags?: number;
  readonly acl?: readonly ACL[] | null;
}

export class AuditLog {
  private readonly log: Log;
  private readonly freeUnsentBytes: number;
  private readonly access: AccessControl;
  /** The `user` field of later records. A connection that authenticates again has new `Identities`. */
  private readonly shortUsers = new WeakMap<Identities, string>();

  constructor({ log, heapBytes = 0 }: Pick<World, 'log' | 'heapBytes'>, access: AccessControl) {
    this.log = log;
    this.freeUnsentBytes = FREE_UNSENT * heapBytes;
    this.access = access;
  }

  /** Logs a client's write, whether it succeeded or failed. */
  logRequest(request: Request, result: TxnResult): void {
    const unsentBytes = Math.max(this.log.unsentBytes ?? 0, this.freeUnsentBytes);
    this.logSteps(request, result);
    // Java would block on a full pipe. Here the records wait in memory, and count as their connection's unread output.
    const queuedBytes = (this.log.unsentBytes ?? 0) - unsentBytes;
    const release = queuedBytes > 0 && request.requester?.flow?.reserveOutput(queuedBytes);
    if (release) this.log.afterSent?.(release);
  }

  private logSteps(request: Request, result: TxnResult): void {
    const { opcode } = request.operation;
    if (opcode !== OpCode.multi) this.logOperation(request, opcode, request.record, result);
    else if (result.error !== ErrorCode.OK)
      this.logClientEvent(request, { operation: 'multiOperation', result: 'failure' });
    else {
      const steps = request.record as readonly MultiStep[];
      for (const [i, { type, record }] of steps.entries()) {
        this.logOperation(request, type, record, result.steps[i] ?? result);
      }
    }
  }

  /** Logs the ephemeral nodes deleted by a session's close or expiry. */
  logSessionClose(id: SessionId, paths: Iterable<string>): void {
    const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
    for (const znode of paths) {
      this.write({ session: `0x${hex(id)}`, user: null, operation, znode, result: 'success' });
    }
  }

  private logOperation(
    request: Request,
    opcode: number,
    record: unknown,
    { error, path: resultPath }: TxnResult,
  ): void {
    const operation = OPERATIONS.get(opcode);
    if (operation === undefined) return;
    const { path, flags, acl } = record as AuditedFields;
    const succeeded = error === ErrorCode.OK;
    this.logClientEvent(request, {
      operation,
      // For a sequential node, only the result has the full path.
      znode: succeeded ? resultPath : (path ?? undefined),
      znode_type: NODE_TYPES.get(flags),
      acl: opcode === OpCode.setACL ? (acl ?? []).map((entry) => this.formatAclEntry(entry)).join(',') : undefined,
      result: succeeded ? 'success' : 'failure',
    });
  }

  private logClientEvent({ session, identities }: Request, details: Omit<AuditEvent, 'session' | 'user' | 'ip'>): void {
    const ip = identities.find(({ scheme }) => scheme === 'ip')?.id ?? undefined;
    this.write({ session: `0x${hex(session.id)}`, user: this.formatUsers(identities), ip, ...details });
  }

  private formatUsers(identities: Identities): string {
    const short = this.shortUsers.get(identities);
    if (short !== undefined) return short;
    const names = identities.map((identity) => this.access.userName(identity)).filter((name) => name.trim() !== '');
    const truncated = (length: number): string => names.map((name) => name.slice(0, length)).join(',');
    const full = truncated(MAX_NAME_CHARACTERS);
    const maxLength = 2 * MAX_NAME_CHARACTERS;
    this.shortUsers.set(identities, full.length <= maxLength ? full : truncated(MAX_NAME_CHARACTERS / names.length));
    return full;
  }

  /**
   * Masks secrets: a digest allows offline password guessing, and clients often put a password in the unused ID of an
   * `auth` entry.
   */
  private formatAclEntry({ perms, id }: ACL): string {
    const maskedId = id.scheme === 'digest' ? `${this.access.userName(id)}:x` : id.id;
    return `${id.scheme}:${id.scheme === 'auth' ? '' : maskedId}:${formatPerms(perms)}`;
  }

  private write(event: AuditEvent): void {
    writeAuditEvent(this.log, event);
  }
}

/** Logs the server's start or stop. */
export function auditServerEvent(
  log: Log,
  settings: AuditSettings,
  operation: 'serverStart' | 'serverStop',
  result: AuditEvent['result'],
): void {
  if (settings.auditEnabled) writeAuditEvent(log, { user: null, operation, result });
}

function writeAuditEvent(log: Log, event: AuditEvent): void {
  if (log.audit) log.audit(event);
  else log.info(formatAuditEvent(event));
}
